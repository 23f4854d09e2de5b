using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.DynamicResources;

/// <summary>Which ResourceClaims a pod and its containers use.</summary>
internal static class PodClaims
{
    /// <summary><c>IsOwned</c> holds for a claim that was made for this pod.</summary>
    /// <exception cref="RuntimeException">A claim has not been made from its template yet.</exception>
    public static IEnumerable<(string Name, bool IsOwned)> Of(V1Pod pod)
    {
        foreach (var claim in pod.Spec.ResourceClaims ?? [])
        {
            var status = StatusOf(pod, claim);
            if (claim.ResourceClaimName is null && status is null)
                throw new RuntimeException($"pod \"{pod.Name()}\": ResourceClaim {claim.Name} is not created yet");
            // A status without a name says that no claim is needed.
            if ((claim.ResourceClaimName ?? status!.ResourceClaimName) is { } name)
                yield return (name, claim.ResourceClaimName is null);
        }
        if (pod.Status?.ExtendedResourceClaimStatus is { } extended)
            yield return (extended.ResourceClaimName, false);
    }

    /// <summary>An empty request stands for all of the claim.</summary>
    public static IEnumerable<(string Name, string Request)> Of(V1Pod pod, V1Container container)
    {
        var named =
            from used in container.Resources?.Claims ?? []
            join claim in pod.Spec.ResourceClaims ?? [] on used.Name equals claim.Name
            let name = claim.ResourceClaimName ?? StatusOf(pod, claim)?.ResourceClaimName
            where name is not null
            select (name, used.Request ?? "");
        var extended = pod.Status?.ExtendedResourceClaimStatus;
        return named.Concat(
            from mapping in extended?.RequestMappings ?? []
            where mapping.ContainerName == container.Name
            select (extended!.ResourceClaimName, mapping.RequestName)
        );
    }

    private static V1PodResourceClaimStatus? StatusOf(V1Pod pod, V1PodResourceClaim claim) =>
        pod.Status?.ResourceClaimStatuses?.FirstOrDefault(s => s.Name == claim.Name);
}
