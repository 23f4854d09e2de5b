using Ballast.Admin.Configuration;
using Ballast.Admin.Setup;
using Ballast.ComponentBase.PodEncryption;

namespace Ballast.Admin.Phases;

/// <summary>kubeadm installs kube-proxy and CoreDNS here. Ballast's kube-proxy does the work of both.</summary>
public sealed class AddonPhase : IPhase
{
    private static readonly Proxy KubeProxy = new();
    private static readonly Subphase Dns = new(
        "coredns",
        "Create the Service kube-dns, for which each node's kube-proxy answers",
        DnsObjects,
        EnsureDnsAsync
    );
    private static readonly Subphase PodNetwork = new("pod-network", "Use the CNI reference plugins on each node", _ => [], _ => { });

    public string Name => "addon";

    public string Title => KubeProxy.Title;

    public IReadOnlyList<IPhase> Subphases { get; } = [Dns, KubeProxy, PodNetwork, .. BuiltInAddons.All];

    public IEnumerable<string> Writes(PhaseContext context) => Subphases.SelectMany(p => p.Writes(context));

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        var result = await KubeProxy.RunAsync(context, cancel);
        foreach (var addon in BuiltInAddons.All.Prepend(Dns))
            await addon.RunAsync(context, cancel);
        return result;
    }

    /// <summary>As with kubeadm, an add-on that <c>init</c> skips is disabled for the hosts that join, too.</summary>
    public static ClusterConfiguration Without(IEnumerable<string> skipped, ClusterConfiguration cluster)
    {
        var phases = skipped.Select(name => HostPhases.Find(HostPhases.Init, name)).SelectMany(p => p.Subphases.Append(p)).ToList();
        if (cluster.WireGuard > WireGuardStage.Off && (phases.Contains(PodNetwork) || phases.Contains(KubeProxy)))
            throw new ClusterException(ClusterConfiguration.WireGuardNeedsOwnNetwork, 2);
        return cluster with
        {
            DnsDisabled = cluster.DnsDisabled || phases.Contains(Dns),
            PodNetworkDisabled = cluster.PodNetworkDisabled || phases.Contains(PodNetwork),
            ProxyDisabled = cluster.ProxyDisabled || phases.Contains(KubeProxy),
        };
    }

    /// <summary>The hosts of <c>up</c> are all alike. Elsewhere, a host that runs containers may join one that does not.</summary>
    internal static bool HasContainers(PhaseContext context) => context.Settings.RunsContainers || context.Neighbours is null;

    private static bool HasProxy(PhaseContext context) => !context.Cluster.ProxyDisabled && HasContainers(context);

    private static bool HasDns(PhaseContext context) => HasProxy(context) && !context.Cluster.DnsDisabled;

    private static string? CoreDnsImage(PhaseContext context) => HasContainers(context) ? context.Cluster.Dns.CoreDnsImage : null;

    private static IEnumerable<string> DnsObjects(PhaseContext context)
    {
        if (HasDns(context))
            yield return $"Role and RoleBinding kube-system/{DnsService.SettingsRole}";
        if (HasDns(context) || CoreDnsImage(context) is not null)
            yield return $"Service kube-system/{DnsService.Name}";
        if (CoreDnsImage(context) is not null)
            yield return $"Deployment kube-system/{CoreDns.Name}, with its ConfigMap, role and disruption budget";
    }

    private static async Task EnsureDnsAsync(PhaseContext context, CancellationToken cancel)
    {
        var cluster = context.Cluster;
        var image = CoreDnsImage(context);
        if (image != cluster.Dns.CoreDnsImage)
            context.Steps.Warn("dns.coreDNS has no effect: the pods of this cluster are hollow");
        if (HasDns(context))
            await DnsService.AllowNodesAsync(context.Admin, cancel);
        else if (image is null)
            return;
        if (await DnsService.EnsureAsync(context.Admin, cluster.DnsAddress, cluster.DnsDomain, cancel) is { } obstacle)
            context.Steps.Warn(obstacle);
        if (image is not null)
            await new CoreDns(context.Admin, context.Steps).EnsureAsync(cluster, image, cancel);
    }

    /// <summary>Sets up read access for every node's kube-proxy, and the first host's kube-proxy.</summary>
    private sealed class Proxy : IPhase
    {
        private readonly KubeProxyPhase _own = new();

        public string Name => _own.Name;

        public string Title => _own.Title;

        public IEnumerable<string> Writes(PhaseContext context) =>
            HasProxy(context)
                ?
                [
                    $"ClusterRoleBinding {HostProxy.ServicesBinding}",
                    $"ClusterRole and ClusterRoleBinding {HostProxy.PoliciesBinding}",
                    .. _own.Writes(context),
                ]
                : [];

        public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
        {
            if (HasProxy(context))
                await HostProxy.AllowNodesAsync(context.Admin, cancel);
            // They follow the encryption of pod traffic in the same ConfigMap.
            if (HasProxy(context) && !HasDns(context))
                await DnsService.AllowNodesAsync(context.Admin, cancel);
            return await _own.RunAsync(context, cancel);
        }
    }
}
