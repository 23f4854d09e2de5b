using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using k8s.Models;

namespace Ballast.Laboratory.Rehearsals.Checks;

/// <summary>Pods without a controller stop the drains for another build. A change of the version alone drains nothing.</summary>
internal static class BarePods
{
    /// <param name="build">The image tag of this build.</param>
    public static IEnumerable<Finding> In(StoredState backup, string build)
    {
        var servers = backup.Of("pods").Where(item => item.Name.StartsWith("kube-system/kube-apiserver-", StringComparison.Ordinal));
        if (servers.All(server => ManifestDifference.VersionOf(server.As<V1Pod>()) == build))
            return [];
        return from item in backup.Of("pods")
            let pod = item.As<V1Pod>()
            where pod.Spec.NodeName is not null && NodeDrain.Evicts(pod) && NodeDrain.WouldBeLost(pod)
            select new Finding("drain", Breaks: true, item.Resource, item.Name, "it has no controller, so the upgrade stops at its node");
    }
}
