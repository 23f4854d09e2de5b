using System.Collections.Immutable;
using System.Net;
using System.Net.NetworkInformation;
using Ballast.ComponentBase.Commands;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Nodes;

/// <summary>
/// Notices within seconds that another node is gone. The control plane needs most of a minute for that, and may be gone itself.
/// A node that has never answered is not judged: a firewall may drop pings.
/// </summary>
internal sealed class NodeProber(ClusterNodes nodes, Func<IPAddress, CancellationToken, Task<bool>> ping, ComponentContext context)
{
    /// <summary>Keeps the cost constant. In a larger cluster nodes take turns, and each has a smaller share of the endpoints.</summary>
    private const int NodesPerRound = 32;
    private const int Attempts = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(400);

    private readonly ILogger _log = context.Logs.CreateLogger<NodeProber>();
    private readonly HashSet<Peer> _haveAnswered = [];
    private readonly HashSet<Peer> _lost = [];

    /// <summary>The names and the addresses of the nodes that have stopped answering.</summary>
    public ImmutableHashSet<string> Unreachable { get; private set; } = [];

    public event Action? Changed;

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            List<Peer> peers =
            [
                .. from node in nodes.Others from address in ClusterNodes.AddressesOf(node).Take(1) select new Peer(node.Name(), address),
            ];
            _haveAnswered.IntersectWith(peers);
            _lost.IntersectWith(peers);
            foreach (var round in peers.Chunk(NodesPerRound).DefaultIfEmpty([]))
            {
                var pause = Task.Delay(Interval, context.Time, cancel);
                foreach (var (peer, answers) in round.Zip(await Task.WhenAll(round.Select(peer => AnswersAsync(peer, cancel)))))
                    Record(peer, answers);
                Publish();
                await pause;
            }
        }
    }

    public static async Task<bool> PingAsync(IPAddress address, CancellationToken cancel)
    {
        using var icmp = new Ping();
        try
        {
            return (await icmp.SendPingAsync(address, Timeout, cancellationToken: cancel)).Status == IPStatus.Success;
        }
        catch (Exception noRoute) when (noRoute is PingException or ArgumentException or PlatformNotSupportedException)
        {
            return false;
        }
    }

    private async Task<bool> AnswersAsync(Peer peer, CancellationToken cancel)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            if (await ping(peer.Address, cancel))
                return true;
        }
        return false;
    }

    private void Record(Peer peer, bool answers)
    {
        if (answers)
            _haveAnswered.Add(peer);
        if (answers && _lost.Remove(peer))
            _log.LogInformation("Node {Node} answers again", peer.Name);
        else if (!answers && _haveAnswered.Contains(peer) && _lost.Add(peer))
            _log.LogWarning("Node {Node} does not answer at {Address}: avoiding its endpoints", peer.Name, peer.Address);
    }

    private void Publish()
    {
        var unreachable = _lost.SelectMany(peer => new[] { peer.Name, peer.Address.ToString() }).ToImmutableHashSet();
        if (unreachable.SetEquals(Unreachable))
            return;
        Unreachable = unreachable;
        Changed?.Invoke();
    }

    private sealed record Peer(string Name, IPAddress Address);
}
