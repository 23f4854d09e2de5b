using Ballast.Admin.Pki;
using Ballast.Client.Fencing;
using Ballast.Client.Nodes;
using Ballast.ComponentBase;
using Ballast.ComponentBase.ClusterDns;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.VirtualAddresses;
using k8s.Models;
using static Ballast.Admin.Configuration.SettingRule;

namespace Ballast.Admin.Configuration;

/// <summary>The settings of a <see cref="ClusterConfiguration"/> beside its components' flags, and how each can change.</summary>
internal static class KnownSettings
{
    private const string Restore = "to change it, restore a backup onto new machines";

    /// <summary>A row is all that it takes to read, write, store, export and change such a field.</summary>
    public static IReadOnlyList<OwnSetting> Own { get; } =
    [
        new(VipGracePeriod.Field, VipGracePeriod.Key, FollowsIfSet, c => VipGracePeriod.Format(c.VirtualAddressGracePeriod))
        {
            Read = (c, given) => c with { VirtualAddressGracePeriod = VipGracePeriod.Read(given) },
            Load = (c, map) => c with { VirtualAddressGracePeriod = GracePeriodIn(map) },
            Take = (c, file) => c with { VirtualAddressGracePeriod = file.VirtualAddressGracePeriod },
            Default = VipGracePeriod.Format(VipGracePeriod.Default),
        },
        new(DeadNodeSetting.Field, DeadNodeSetting.Key, FollowsIfSet, c => c.EvictDeadNodes)
        {
            Read = (c, given) => c with { EvictDeadNodes = given.Flag() },
            Load = (c, map) => c with { EvictDeadNodes = DeadNodeSetting.In(map) },
            Take = (c, file) => c with { EvictDeadNodes = file.EvictDeadNodes },
            Default = "true",
        },
        new(FencingSettings.Field, FencingSettings.Key, FollowsIfSet, c => c.Fencing?.ToJson())
        {
            Read = (c, given) => c with { Fencing = FencingSettings.Read(given) },
            Load = (c, map) => c with { Fencing = FencingSettings.In(map, problems => new ClusterException(problems)) },
            Take = (c, file) => c with { Fencing = file.Fencing },
            Default = "false",
        },
        new("etcdSelfRepair", "EtcdSelfRepair", FollowsIfSet, c => c.EtcdSelfRepair)
        {
            Read = (c, given) => c with { EtcdSelfRepair = given.Flag() },
            Load = (c, map) => c with { EtcdSelfRepair = map.Data.TryGetValue("EtcdSelfRepair", out var text) ? text == "true" : null },
            Take = (c, file) => c with { EtcdSelfRepair = file.EtcdSelfRepair },
            Default = "true",
        },
        new(CisProfile.Field, CisProfile.Key, Follows, c => c.HasCisProfile ? CisProfile.Name : null)
        {
            Read = (c, given) => c with { HasCisProfile = given.Choice(CisProfile.Name) is not null },
            Load = (c, map) =>
                c with
                {
                    HasCisProfile = map.Data.TryGetValue(CisProfile.Key, out var text) && text.Trim() == CisProfile.Name,
                },
            Take = (c, file) => c with { HasCisProfile = file.HasCisProfile },
        },
    ];

    public static IReadOnlyList<ClusterSetting> All { get; } =
    [
        .. Own,
        new("extraVolumes", Follows, c => List(c.Volumes)) { Take = (c, file) => c with { Volumes = file.Volumes } },
        new("extraEnvs", Follows, c => List(c.Variables)) { Take = (c, file) => c with { Variables = file.Variables } },
        new(DnsSettings.Field, Follows, c => c.Dns.Render()) { Take = (c, file) => c with { Dns = file.Dns } },
        new("KubeProxyConfiguration", Follows, c => c.ProxyConfiguration)
        {
            Take = (c, file) => c with { ProxyConfiguration = file.ProxyConfiguration },
            NeedsApply = true,
        },
        new("kubernetesVersion", FollowsIfSet, c => c.KubernetesVersion?.ToString())
        {
            Take = (c, file) => c with { KubernetesVersion = file.KubernetesVersion },
            Default = $"{KubernetesVersion.Latest}",
        },
        new("podNetwork.forwardRules", FollowsIfSet, c => c.ForwardRules)
        {
            Take = (c, file) => c with { ForwardRules = file.ForwardRules },
        },
        new(LoadBalancerServices.Field, FollowsIfSet, c => c.LoadBalancerServices?.ToJson().ToJsonString())
        {
            Take = (c, file) => c with { LoadBalancerServices = file.LoadBalancerServices },
            Default = new LoadBalancerServices(Enabled: true, []).ToJson().ToJsonString(),
        },
        Sans("apiServer.certSANs", c => c.CertSans, (c, file) => c with { CertSans = file.CertSans }),
        Sans("etcd.local.serverCertSANs", c => c.EtcdServerSans, (c, file) => c with { EtcdServerSans = file.EtcdServerSans }),
        Sans("etcd.local.peerCertSANs", c => c.EtcdPeerSans, (c, file) => c with { EtcdPeerSans = file.EtcdPeerSans }),
        new("controlPlaneEndpoint", HasOwnSteps, c => c.ControlPlaneEndpoint) { NeedsApply = true },
        new("virtualAddress", HasOwnSteps, c => $"{c.VirtualAddress}") { NeedsApply = true },
        new(BgpSettings.Field, HasOwnSteps, c => $"{c.Bgp}") { NeedsApply = true },
        new("podNetwork.encryption", HasOwnSteps, c => c.PodEncryption) { NeedsApply = true },
        new("clusterName", Fixed, c => c.ClusterName) { Way = Restore },
        new("networking.dnsDomain", Fixed, c => c.DnsDomain),
        new("networking.serviceSubnet", Fixed, c => c.ServiceSubnet),
        new("networking.podSubnet", Fixed, c => c.PodSubnet),
        new("dns.disabled", Fixed, c => c.DnsDisabled ? "true" : "false") { Way = Restore },
        new("podNetwork.disabled", Fixed, c => c.PodNetworkDisabled ? "true" : "false") { Way = Restore },
        new("proxy.disabled", Fixed, c => c.ProxyDisabled ? "true" : "false") { Way = Restore },
        new("encryptionAlgorithm", Fixed, c => c.KeyAlgorithm.Name()),
        new("etcd.local.dataDir", Fixed, c => c.EtcdDataDir) { Way = Restore },
        new("etcd.external.endpoints", Fixed, c => List(c.ExternalEtcd?.Endpoints ?? []))
        {
            Way = "to use other members, set etcd-servers in apiServer.extraArgs",
        },
        new("etcd.external", Stays, c => c.ExternalEtcd is { } etcd ? List([etcd.CaFile, etcd.CertFile, etcd.KeyFile]) : null)
        {
            Way = "put new certificates at those paths",
        },
        new("bindPort", Stays, c => $"{c.ApiPort}") { Way = Restore },
    ];

    /// <param name="document">A ClusterConfiguration, or the first document of a cluster's file.</param>
    public static ClusterConfiguration WithOwnSettings(this ClusterConfiguration cluster, ConfigurationField document) =>
        Own.Aggregate(cluster, (all, setting) => setting.Read(all, document[setting.Name]));

    private static ClusterSetting Sans(
        string name,
        Func<ClusterConfiguration, IReadOnlyList<string>> names,
        Func<ClusterConfiguration, ClusterConfiguration, ClusterConfiguration> take
    ) =>
        new(name, FollowsIfSet, c => List(names(c)))
        {
            Take = take,
            NeedsApply = true,
            Default = "localhost",
            Way = "to remove them all, list only localhost",
        };

    private static string List<T>(IEnumerable<T> items) => string.Join(", ", items);

    private static TimeSpan? GracePeriodIn(V1ConfigMap map) =>
        map.Data.TryGetValue(VipGracePeriod.Key, out var text)
            ? VipGracePeriod.Parse(text)
                ?? throw new ClusterException($"{VipGracePeriod.Key} in the ConfigMap kubeadm-config {VipGracePeriod.Expected}")
            : null;
}
