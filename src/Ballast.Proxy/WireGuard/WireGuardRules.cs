using System.Net;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;

namespace Ballast.Proxy.WireGuard;

/// <summary>The nftables objects that choose what is encrypted, for one IP family. They use the set of <see cref="SourceRules"/>.</summary>
/// <param name="pods">The range of all pods.</param>
/// <param name="ownPods">That of this node's, if it has one.</param>
/// <param name="api">The cluster IP of the Service <c>kubernetes</c>, if it is known.</param>
/// <param name="mtu">What fits into one outer packet.</param>
internal sealed class WireGuardRules(IPNetwork pods, IPNetwork? ownPods, IPAddress? api, int mtu)
{
    public const string Device = $"\"{WireGuardDevice.Prefix}*\"";

    private const string Nodes = $"@{SourceRules.Nodes}";

    private static readonly string Mark = MarkRouting.Mark;
    private static readonly string Encrypt = $"meta mark set meta mark | {Mark} return";

    private readonly IPFamily _ip = IPFamily.Of(pods.BaseAddress);

    public IEnumerable<NftObject> Of(WireGuardStage stage) =>
        [
            .. stage >= WireGuardStage.Accept ? Accept() : [],
            .. stage >= WireGuardStage.Send ? Send() : [],
            .. stage >= WireGuardStage.Require ? Require() : [],
        ];

    /// <summary>A peer can speak only from an address that a Node has, so none can name an outside server and get its traffic.</summary>
    public static IEnumerable<NftObject> OnlyBetweenNodes(IPAddress own)
    {
        const int Port = WireGuardApi.Port;
        var ip = IPFamily.Of(own);
        foreach (var any in IPFamily.Both)
            yield return new NftChain(any, "wireguard-input", $"udp dport {Port} {(any == ip ? $"{ip} saddr != {Nodes}" : "")} drop")
            {
                Hook = "filter hook input priority -10",
            };
        // WireGuard cannot be bound to an address.
        var outer = $"udp sport {Port} udp dport {Port} {ip} daddr {Nodes} {ip} saddr != {own.InRule} fib saddr type local";
        yield return new NftChain(ip, "wireguard-source", $"{outer} snat to {own.InRule}") { Hook = "nat hook postrouting priority 98" };
    }

    private IEnumerable<NftChain> Accept()
    {
        // firewalld's reverse path filter finds the way back to a node by the mark. It must be gone again before the packet is routed.
        yield return OnArrival("wireguard-mark", -310, $"meta mark set meta mark | {Mark}");
        yield return OnArrival(
            "wireguard-arrived",
            190,
            $"meta mark set meta mark & 0x{~(1u << MarkRouting.Bit):x} | {MarkRouting.ArrivedMark}",
            "ct direction reply ct status dnat return",
            // After translation, both ends of a pod's connection to a node are nodes. Only this tells its replies from etcd's.
            $"ct mark set ct mark | {Mark}"
        );
    }

    private NftChain OnArrival(string name, int priority, params string[] rules) =>
        new(_ip, name, [$"iifname != {Device} return", .. rules]) { Hook = $"filter hook prerouting priority {priority}" };

    private IEnumerable<NftChain> Send()
    {
        yield return new(_ip, "wireguard-choose", Choices());
        // After a Service has chosen its endpoint, and after any reverse path filter.
        yield return new(_ip, "wireguard-prerouting", "jump wireguard-choose") { Hook = "filter hook prerouting priority 200" };
        yield return new(_ip, "wireguard-output", "jump wireguard-choose") { Hook = "route hook output priority -50" };
        string[] leaving =
        [
            $"meta mark & {Mark} != 0 oifname != {Device} drop",
            $"oifname {Device} {TunnelRules.ClampMssTo} {mtu - (_ip == IPFamily.V4 ? 40 : 60)}",
        ];
        yield return new(_ip, "wireguard-postrouting", leaving) { Hook = "filter hook postrouting priority -150" };
    }

    private IEnumerable<string> Choices() =>
        [
            ownPods is { } own ? $"{_ip} daddr {own.InRule} return" : "",
            $"{_ip} daddr {pods.InRule} {Encrypt}",
            $"{_ip} daddr != {Nodes} return",
            $"ct mark & {Mark} != 0 {Encrypt}",
            // A node was the client of this node's port. It may have come through a load balancer, which must see the reply.
            "ct direction reply ct status dnat return",
            // That is TLS, and operators must not lose their leases with a tunnel.
            api is not null
            && _ip.Has(api)
                ? $"ct original {_ip} daddr {api.InRule} return"
                : "",
            $"{_ip} saddr {pods.InRule} {Encrypt}",
            // A Service's endpoint on the host's network.
            $"ct status dnat {Encrypt}",
        ];

    private IEnumerable<NftChain> Require()
    {
        string[] rules =
        [
            $"iifname {Device} accept",
            ownPods is { } own ? $"{_ip} saddr {own.InRule} fib saddr . iif oif exists accept" : "",
            "iifname \"lo\" accept",
            $"{_ip} saddr {pods.InRule} drop",
            $"{_ip} saddr {Nodes} {_ip} daddr {pods.InRule} drop",
        ];
        yield return new(_ip, "wireguard-required", rules) { Hook = "filter hook prerouting priority -300" };
    }
}
