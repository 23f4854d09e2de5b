using Ballast.ApiMachinery.Quantities;
using k8s.Models;

namespace Ballast.ApiMachinery.ResourceQuotas;

/// <summary>
/// A ResourceClaim's devices under the extended resources that stand for their classes (KEP-5004). Otherwise a claim would get around a
/// quota such as <c>requests.example.com/gpu</c>.
/// </summary>
/// <param name="findClass">By its name.</param>
/// <param name="findPod">By its name, in the claims' namespace.</param>
/// <param name="claims">All stored claims of the namespace.</param>
public sealed class ExtendedDeviceUsage(
    Func<string, V1DeviceClass?> findClass,
    Func<string, V1Pod?> findPod,
    IEnumerable<Resourcev1ResourceClaim> claims
)
{
    private const string Requests = "requests.";

    private ILookup<string?, Resourcev1ResourceClaim> ByPod =>
        field ??= claims.OrderBy(c => c.CreationTimestamp()).ThenBy(c => c.Name(), StringComparer.Ordinal).ToLookup(c => PodOf(c)?.Uid);

    public static bool Tracks(string name) =>
        name.StartsWith(Requests, StringComparison.Ordinal) && name.Contains('/', StringComparison.Ordinal);

    /// <summary>The pod whose extended resources the claim says that it serves; null for other claims.</summary>
    public static V1OwnerReference? PodOf(Resourcev1ResourceClaim claim) =>
        claim.GetAnnotation("resource.kubernetes.io/extended-resource-claim") == "true"
            ? claim.Metadata.OwnerReferences?.FirstOrDefault(owner => owner is { Controller: true, ApiVersion: "v1", Kind: "Pod" })
            : null;

    public Dictionary<string, Quantity> Of(Resourcev1ResourceClaim claim, DateTime now)
    {
        var usage = new Dictionary<string, Quantity>();
        foreach (var (className, count) in DeviceUsage.ByClass(claim))
        {
            usage[$"{Requests}deviceclass.resource.kubernetes.io/{className}"] = count;
            if (findClass(className)?.Spec?.ExtendedResourceName is { } name)
                usage[Requests + name] = usage.GetValueOrDefault(Requests + name) + count;
        }
        var paid = PayerOf(claim) is { } pod ? PodUsage.Of(pod, now) : [];
        return usage.Select(u => (u.Key, Left: u.Value - paid.GetValueOrDefault(u.Key))).Where(u => u.Left.Sign > 0).ToDictionary();
    }

    /// <summary>A pod's requests cover one claim only, since anybody can write one that looks like the scheduler's.</summary>
    private V1Pod? PayerOf(Resourcev1ResourceClaim claim)
    {
        if (PodOf(claim) is not { } owner || findPod(owner.Name) is not { } pod || pod.Uid() != owner.Uid)
            return null;
        var covered = pod.Status?.ExtendedResourceClaimStatus?.ResourceClaimName ?? ByPod[owner.Uid].FirstOrDefault(claim).Name();
        return covered == claim.Name() ? pod : null;
    }
}
