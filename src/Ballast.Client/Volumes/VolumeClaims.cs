using Ballast.ApiMachinery.Quantities;
using k8s.Models;

namespace Ballast.Client.Volumes;

/// <summary>What a claim asks for.</summary>
public static class VolumeClaims
{
    extension(V1PersistentVolumeClaim claim)
    {
        /// <summary>The class it asks for; empty for none, null if it leaves the choice to the cluster.</summary>
        public string? RequestedClass => claim.Metadata.Annotation(StorageAnnotations.BetaClass) ?? claim.Spec.StorageClassName;

        public string ClassName => claim.RequestedClass ?? "";

        public Quantity Size => Storage(claim.Spec.Resources?.Requests);
    }

    public static Quantity Storage(IDictionary<string, ResourceQuantity>? amounts) =>
        amounts is not null && amounts.TryGetValue("storage", out var amount) ? Quantity.Parse(amount.ToString()) : Quantity.Zero;
}
