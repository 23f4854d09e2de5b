using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>Finds the ResourceClaims of a pod.</summary>
internal sealed class PodClaims(Store<Resourcev1ResourceClaim> claims)
{
    /// <summary>The claim of that name, if it was made for the pod and is not being deleted.</summary>
    public Resourcev1ResourceClaim? Own(PodInfo pod, string name) =>
        claims.Get(pod.Namespace, name) is { Metadata.DeletionTimestamp: null } claim && IsOwner(pod, claim) ? claim : null;

    /// <summary>The claims, or why the pod has to wait for them.</summary>
    public (IReadOnlyList<Resourcev1ResourceClaim> Claims, string? Problem) Of(PodInfo pod)
    {
        var found = new List<Resourcev1ResourceClaim>();
        foreach (var entry in pod.Pod.Spec.ResourceClaims ?? [])
        {
            var isGenerated = entry.ResourceClaimName is null;
            var name = entry.ResourceClaimName;
            if (isGenerated)
            {
                if (pod.Pod.Status?.ResourceClaimStatuses?.FirstOrDefault(s => s.Name == entry.Name) is not { } status)
                    return ([], $"pod \"{pod.Key}\": ResourceClaim not created yet");
                // The template may say that none is needed.
                if (status.ResourceClaimName is null)
                    continue;
                name = status.ResourceClaimName;
            }
            if (claims.Get(pod.Namespace, name!) is not { } claim)
                return ([], $"could not find v1.ResourceClaim \"{pod.Namespace}/{name}\"");
            if (claim.Metadata.DeletionTimestamp is not null)
                return ([], $"resourceclaim \"{name}\" is being deleted");
            if (isGenerated && !IsOwner(pod, claim))
                return ([], $"ResourceClaim {ObjectKey.Of(claim)} was not created for pod {pod.Key} (pod is not owner)");
            found.Add(claim);
        }
        return (found, null);
    }

    public static bool IsOwner(PodInfo pod, Resourcev1ResourceClaim claim) =>
        claim.Metadata.OwnerReferences?.Any(o => o.Controller == true && o.Uid == pod.Uid) == true;
}
