using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Phases;
using Ballast.Admin.Setup;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// Gives a cluster the roles and other objects that this build's <c>init</c> would have created, by running those phases again. It only
/// adds, so hosts that still run the old build are not affected. The exception is a CoreDNS that the configuration no longer asks for.
/// </summary>
internal sealed class ClusterObjectsUpgrade(IHostSet hostSet, string program, ISteps steps, TimeProvider time)
{
    private const string DefaultClass = "storageclass.kubernetes.io/is-default-class";

    public async Task<string> RunAsync(ApiClient api, ClusterConfiguration cluster, WriteFence fence, CancellationToken cancel)
    {
        var first = hostSet.Hosts.First(h => h.IsControlPlane);
        var runsContainers = first.Daemon.Command.Any(KubeletDaemon.NamesCriSocket);
        // As with kubeadm, a kube-proxy that was taken away stays away.
        var hasLostProxy = runsContainers && !File.Exists(first.Host.Paths.Manifest(HostProxy.Component));
        using var context = new PhaseContext(
            hasLostProxy ? cluster with { ProxyDisabled = true } : cluster,
            first.Host,
            new() { Runtime = runsContainers ? PodRuntime.Containerd : PodRuntime.Hollow },
            program,
            new Substeps(steps.Warn),
            time
        )
        {
            Neighbours = hostSet.Neighbours,
            Fence = fence,
        };
        var keepsStorage = await HasOwnStorageAsync(api, cancel) || await KubeadmOriginal.ExistsAsync(api, cancel);
        string[] skipped = keepsStorage ? [$"addon/{BuiltInAddons.StorageClass}"] : [];
        await HostPhases.RunAsync(HostPhases.Without(HostPhases.ClusterObjects, skipped), context, cancel);
        if (cluster.Dns.Problem is { } problem)
            steps.Warn($"the nodes keep their last DNS settings: {problem}");
        else if (cluster.Dns.CoreDnsImage is null && AddonPhase.HasContainers(context))
            await new CoreDns(context.Admin, steps).RemoveAsync(cancel);
        return "";
    }

    /// <summary>A new default class would decide where users' data goes. One that was deleted has left its role behind.</summary>
    internal static async Task<bool> HasOwnStorageAsync(ApiClient api, CancellationToken cancel)
    {
        var classes = (await api.Resources<V1StorageClass>().ListAsync(ListScope.All, cancel)).Items;
        return classes.All(c => c.Name() != BuiltInAddons.StorageClass)
            && (
                classes.Any(c => c.GetAnnotation(DefaultClass) == "true")
                || await api.Resources<V1ClusterRole>().FindAsync(null, $"ballast:{BuiltInAddons.Provisioner}", cancel) is not null
            );
    }
}
