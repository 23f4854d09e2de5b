using System.Net;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Peers;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Proxy.WireGuard;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.WireGuard;

/// <summary>The holder is at 192.168.0.2, and has fd00::2. The rival is older, and claims that too.</summary>
public sealed class PeerClaimsTests(Lab lab) : LabTest(lab)
{
    private static readonly IPNetwork Contested = IPNetwork.Parse("fd00::2/128");

    [Theory]
    // A new machine answers in the place of a dead one, whose session has not expired yet.
    [InlineData("192.168.0.2", nameof(PathState.Works), nameof(PathState.Down), true, "rival")]
    [InlineData("192.168.0.2", nameof(PathState.Unknown), nameof(PathState.Unknown), false, "rival")]
    [InlineData("192.168.0.3", nameof(PathState.Works), nameof(PathState.Lost), false, "rival")]
    // The rival only says that it is there.
    [InlineData("192.168.0.2", nameof(PathState.Down), nameof(PathState.Down), false, "holder")]
    [InlineData("192.168.0.2", nameof(PathState.Unknown), nameof(PathState.Works), true, "holder")]
    // The holder works, has its port closed, or has been away for a moment.
    [InlineData("192.168.0.3", nameof(PathState.Works), nameof(PathState.Works), true, "holder")]
    [InlineData("192.168.0.3", nameof(PathState.Works), nameof(PathState.Down), false, "holder")]
    [InlineData("192.168.0.3", nameof(PathState.Works), nameof(PathState.Lost), true, "holder")]
    public async Task An_address_leaves_only_a_node_that_is_gone(
        string rivalAt,
        string toRival,
        string toHolder,
        bool hasSession,
        string owner
    )
    {
        var network = await NetworkAsync(Node("holder", 2, "192.168.0.2", key: 2), Node("rival", 3, rivalAt, key: 3));
        WireGuardPeer[] present = [Present(2, "192.168.0.2", Contested) with { HasSession = hasSession }, Present(3, rivalAt)];

        var peers = PeerClaims.Resolve(network, Key(1), present.ToDictionary(peer => peer.PublicKey), name =>
            Enum.Parse<PathState>(name == "holder" ? toHolder : toRival)
        );

        Assert.Equal(owner, Assert.Single(peers, peer => peer.Value.AllowedIPs.Contains(Contested)).Key);
    }

    [Fact]
    public async Task A_node_that_copies_both_key_and_address_cuts_nobody_off()
    {
        var network = await NetworkAsync(Node("holder", 2, "192.168.0.2", key: 2), Node("rival", 3, "192.168.0.2", key: 2));
        var present = new Dictionary<string, WireGuardPeer> { [Key(2)] = Present(2, "192.168.0.2", Contested) };

        var peer = PeerClaims.Resolve(network, Key(1), present, _ => PathState.Unknown)["holder"];

        Assert.Superset(new HashSet<IPNetwork> { Contested, IPNetwork.Parse("10.244.2.0/24") }, peer.AllowedIPs.ToHashSet());
    }

    private static string Key(byte fill) => Convert.ToBase64String([.. Enumerable.Repeat(fill, 32)]);

    private static WireGuardPeer Present(byte key, string end, params IPNetwork[] allowed) =>
        new(Key(key), new(IPAddress.Parse(end), WireGuardApi.Port), allowed.ToHashSet()) { HasSession = true };

    private static V1Node Node(string name, int range, string address, byte key)
    {
        var node = TestApi.Make<V1Node>(
            name,
            $$"""
            spec: {podCIDR: 10.244.{{range}}.0/24},
            status: {addresses: [{type: InternalIP, address: {{address}}}, {type: InternalIP, address: 'fd00::2'}]}
            """,
            ns: null
        );
        node.Metadata.CreationTimestamp = DateTime.UnixEpoch.AddDays(-range);
        node.SetAnnotation(WireGuardApi.PublicKeyAnnotation, Key(key));
        return node;
    }

    private async Task<NodeNetwork> NetworkAsync(params V1Node[] others)
    {
        var underlay = await Underlay.ReadAsync(Lab["node-1"].Tools, TestContext.Current.CancellationToken);
        IPNetwork[] pods = [IPNetwork.Parse("10.244.0.0/16"), IPNetwork.Parse("fd01::/16")];
        return new(pods, own: null, others, underlay, WireGuardStage.Require, NullLogger.Instance);
    }
}
