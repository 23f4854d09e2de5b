using System.Net;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.ApiServers;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Policies;
using Ballast.Proxy.Services;
using Ballast.Proxy.WireGuard;
using k8s.Models;

namespace Ballast.Proxy;

/// <summary>Tries every form of rule that kube-proxy writes, on this node's nft and kernel. It changes nothing.</summary>
internal static class KernelSetup
{
    private const string Table = "kube-proxy-probe";

    private const string Policy = """
        {"metadata": {"name": "p", "namespace": "n"}, "spec": {"podSelector": {}, "policyTypes": ["Ingress"], "ingress": [{
          "from": [{"podSelector": {}}, {"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]}}, {"ipBlock": {"cidr": "fd00::/8"}}],
          "ports": [{"port": "http", "protocol": "TCP"}, {"port": 1, "endPort": 9, "protocol": "UDP"}]}]}}
        """;

    private const string Pod = """
        {"metadata": {"name": "p", "namespace": "n"}, "status": {"podIPs": [{"ip": "10.0.0.2"}, {"ip": "fd00::2"}]},
         "spec": {"nodeName": "node", "containers": [{"name": "c", "ports": [{"name": "http", "containerPort": 80, "protocol": "TCP"}]}]}}
        """;

    private static readonly IPNetwork[] Ranges = [IPNetwork.Parse("10.0.0.0/24"), IPNetwork.Parse("fd00::/64")];
    private static readonly IPEndPoint[] Endpoints = [IPEndPoint.Parse("10.0.0.2:80"), IPEndPoint.Parse("[fd00::2]:80")];

    public static async Task<bool> HasIntegerKeysAsync(NetworkTools tools, CancellationToken cancel) =>
        await new NftTable(Table, tools).RefusalAsync([new NftSet(IPFamily.V4, "s", "typeof ip daddr . numgen random mod 2")], cancel)
            is null;

    /// <returns>A sentence for each feature that will not work.</returns>
    /// <exception cref="UsageException">No Service would work.</exception>
    public static async Task<List<string>> CheckAsync(NetworkTools tools, CancellationToken cancel)
    {
        var options = new ProxyOptions("node") { ClusterCidrs = Ranges, NftHasIntegerKeys = await HasIntegerKeysAsync(tools, cancel) };
        var table = new NftTable(Table, tools);
        var rules = new ServiceRules(options);
        if ((await table.RefusalAsync(Services(rules, Endpoints[..1]), cancel) ?? await ConntrackFailureAsync(tools, cancel)) is { } why)
            throw new UsageException($"this needs root, a kernel with nftables and NAT, and the package nftables ({why})");
        var refusals = await Task.WhenAll(
            Features(rules)
                .Select(async feature =>
                    await table.RefusalAsync(feature.Objects, cancel) is { } refusal ? $"{feature.Name} will not work ({refusal})" : null
                )
        );
        return [.. refusals.OfType<string>()];
    }

    private static IEnumerable<(string Name, IEnumerable<NftObject> Objects)> Features(ServiceRules rules)
    {
        var pods = new PolicyPods([JsonCodec.Api.Deserialize<V1Pod>(Pod)!], [], "node");
        V1NetworkPolicy[] policies = [JsonCodec.Api.Deserialize<V1NetworkPolicy>(Policy)!];
        var ports = Endpoints.Select(pod => new HostPort(null, "tcp", 80, pod));
        return
        [
            ("IPv6 Services", Services(rules, Endpoints[1..])),
            ("session affinity", Services(rules, Endpoints, affinitySeconds: 60)),
            ("network policies", IPFamily.Both.SelectMany(ip => new PolicyRules(Direction.Ingress, ip, pods, Ranges).Of(policies))),
            ("host ports", HostPorts.Rules(ports, Ranges, rules.Masquerade).Concat(ProbePod.Rules(Ranges, rules.Masquerade))),
            ("the tunnel between subnets", TunnelRules.Of(Endpoints[0].Address, [Endpoints[0].Address], Ranges)),
            ("the encryption of pod traffic", Ranges.Zip(Endpoints, Encryption).SelectMany(objects => objects)),
            ("the fast failover of pods' API clients", IPFamily.Both.SelectMany(ip => ConnectionResets.Rules(ip, []))),
        ];
    }

    private static IEnumerable<NftObject> Encryption(IPNetwork pods, IPEndPoint node) =>
        [
            .. new SourceRules(pods, 0, (node.Address, "lo"), node.Address, [pods], [node.Address]).Objects(),
            .. new WireGuardRules(pods, pods, node.Address, mtu: 1440).Of(WireGuardStage.Require),
        ];

    private static IEnumerable<NftObject> Services(ServiceRules rules, IPEndPoint[] endpoints, int? affinitySeconds = null) =>
        IPFamily
            .Both.SelectMany(ip => rules.Base(ip, Ranges, Ranges))
            .Concat(
                endpoints.SelectMany(pod =>
                    rules.Of(
                        new(new("n", "s"), FrontendKind.LoadBalancer, new(pod.Address, "tcp", 80), [pod])
                        {
                            SourceRanges = Ranges,
                            AffinitySeconds = affinitySeconds,
                        }
                    )
                )
            );

    private static async Task<string?> ConntrackFailureAsync(NetworkTools tools, CancellationToken cancel)
    {
        try
        {
            await new Conntrack(tools).CheckAsync(cancel);
            return null;
        }
        catch (KernelException failure)
        {
            return $"connection tracking: {failure.Message}";
        }
    }
}
