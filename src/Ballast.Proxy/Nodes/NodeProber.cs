using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Serialization;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Nodes;

/// <summary>
/// Notices within seconds that another node is gone or hangs. The control plane needs most of a minute for that, and may be gone itself.
/// </summary>
internal sealed class NodeProber
{
    public const int ProxyPort = 10256;
    public const int KubeletPort = 10250;

    /// <summary>Keeps the cost constant. In a larger cluster nodes take turns, and each has a smaller share of the endpoints.</summary>
    public const int NodesPerRound = 32;
    private const int Attempts = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ClusterNodes _nodes;
    private readonly Func<string, bool> _hasEndpoints;
    private readonly NodeProbes _probes;
    private readonly StateFile<Finding[]>? _file;
    private readonly SyncLoop _saving;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _lock = new(); // Guards writes of _findings and Unreachable.
    private volatile ImmutableHashSet<Finding> _findings = [];

    public NodeProber(
        ProxyOptions options,
        ClusterNodes nodes,
        Func<string, bool> hasEndpoints,
        NodeProbes probes,
        ComponentContext context
    )
    {
        (_nodes, _hasEndpoints, _probes) = (nodes, hasEndpoints, probes);
        (_time, _log) = (context.Time, context.Logs.CreateLogger<NodeProber>());
        _file = options is { ProbeNodes: true, ProbeStateFile: { } path } ? new(path, _log) : null;
        _saving = new("saved probes", TimeSpan.Zero, TimeSpan.FromMinutes(10), context);
        var saved = _file?.Read() ?? [];
        Change(none => none.Union(saved.Where(finding => finding?.Peer is not null)));
    }

    [JsonConverter(typeof(JsonStringEnumConverter<Fact>))]
    internal enum Fact
    {
        HasAnswered,
        IsLost,
        Hangs,
        MayHaveRebooted,
        IsStarting,
    }

    /// <summary>The names and the addresses of the nodes that have stopped answering.</summary>
    public ImmutableHashSet<string> Unreachable { get; private set; } = [];

    public bool SomeNodeHangs => _findings.Any(finding => finding.Fact == Fact.Hangs);

    public event Action? Changed;

    public async Task RunAsync(CancellationToken cancel)
    {
        await _nodes.WaitForSyncAsync(cancel);
        await Supervisor.RunAsync(
            [
                ("Pings", stop => ProbeAllAsync(PingAsync, stop)),
                ("PortProbes", stop => ProbeAllAsync(ProbePortsAsync, stop)),
                ("Second opinions", stop => ProbeAllAsync(OverruleAsync, stop)),
                ("Readiness", stop => ProbeAllAsync(AskReadinessAsync, stop)),
                ("Saved probes", stop => _saving.RunAsync((_, _) => SaveAsync(), stop)),
            ],
            _log,
            cancel
        );
        await SaveAsync();
    }

    private Task SaveAsync() => _file?.WriteAsync([.. _findings], CancellationToken.None) ?? Task.CompletedTask;

    private async Task ProbeAllAsync(Func<Peer, CancellationToken, Task> probe, CancellationToken cancel)
    {
        while (true)
        {
            HashSet<Peer> peers =
            [
                .. from node in _nodes.Others
                from address in ClusterNodes.AddressesOf(node).Take(1)
                select new Peer(node.Name(), $"{address}"),
            ];
            Change(all => all.Except(all.Where(finding => !peers.Contains(finding.Peer))));
            foreach (var round in peers.Chunk(NodesPerRound).DefaultIfEmpty([]))
                await Task.WhenAll([Ticker.NextAsync(Interval, _time, cancel), .. round.Select(peer => probe(peer, cancel))]);
        }
    }

    /// <summary>A node that has never answered is not judged: a firewall may drop pings.</summary>
    private async Task PingAsync(Peer peer, CancellationToken cancel)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            if (!await _probes.Ping(IPAddress.Parse(peer.Address), cancel))
                continue;
            Record(peer, Fact.HasAnswered);
            if (Forget(peer, Fact.IsLost))
            {
                Record(peer, Fact.MayHaveRebooted);
                _log.LogInformation("Node {Node} answers again", peer.Name);
            }
            return;
        }
        if (Change(all => all.Contains(new(peer, Fact.HasAnswered)) ? all.Add(new(peer, Fact.IsLost)) : all))
            _log.LogWarning("Node {Node} does not answer at {Address}: avoiding its endpoints", peer.Name, peer.Address);
    }

    /// <summary>A node that answers over TCP is not lost: a firewall drops pings. They count again once one is answered.</summary>
    private async Task OverruleAsync(Peer peer, CancellationToken cancel)
    {
        if (!_findings.Contains(new(peer, Fact.IsLost)))
            return;
        var address = IPAddress.Parse(peer.Address);
        var results = await Task.WhenAll(
            _probes.ProbePort(new(address, ProxyPort), cancel),
            _probes.ProbePort(new(address, KubeletPort), cancel)
        );
        if (results.Contains(PortProbeResult.Answered) && Change(all => Overrule(all, peer)))
        {
            Record(peer, Fact.MayHaveRebooted);
            _log.LogInformation("Node {Node} answers over TCP, but no ping", peer.Name);
        }
    }

    private static ImmutableHashSet<Finding> Overrule(ImmutableHashSet<Finding> all, Peer peer) =>
        all.Contains(new(peer, Fact.IsLost)) ? all.Except([new(peer, Fact.IsLost), new(peer, Fact.HasAnswered)]) : all;

    /// <summary>
    /// A node hangs if both its kube-proxy and its kubelet are there but do not run. That one of them hangs, or that both are dead, says
    /// nothing about its pods.
    /// </summary>
    private async Task ProbePortsAsync(Peer peer, CancellationToken cancel)
    {
        if (!_hasEndpoints(peer.Name) && !_findings.Contains(new(peer, Fact.Hangs)))
            return;
        var address = IPAddress.Parse(peer.Address);
        var proxy = await _probes.ProbePort(new(address, ProxyPort), cancel);
        var kubelet = proxy == PortProbeResult.Answered ? proxy : await _probes.ProbePort(new(address, KubeletPort), cancel);
        if (kubelet == PortProbeResult.Answered && Forget(peer, Fact.Hangs))
            _log.LogInformation("Node {Node} no longer hangs", peer.Name);
        else if ((proxy, kubelet) is (PortProbeResult.Ignored, PortProbeResult.Ignored) && Record(peer, Fact.Hangs))
            _log.LogWarning("The kube-proxy and the kubelet of node {Node} hang: avoiding its endpoints", peer.Name);
    }

    /// <summary>
    /// A node that has rebooted runs no pods until its kube-proxy is ready, and that needs the API. While the control plane is down,
    /// nobody removes the endpoints that it had before.
    /// </summary>
    private async Task AskReadinessAsync(Peer peer, CancellationToken cancel)
    {
        if (!_findings.Contains(new(peer, Fact.MayHaveRebooted)))
            return;
        var isReady = await _probes.IsReady(new(IPAddress.Parse(peer.Address), ProxyPort), cancel);
        if (isReady != false)
            Forget(peer, Fact.IsStarting);
        else if (Record(peer, Fact.IsStarting))
            _log.LogWarning("The kube-proxy of node {Node} is not ready yet: avoiding its endpoints", peer.Name);
        if (isReady == true)
            Forget(peer, Fact.MayHaveRebooted);
    }

    private bool Record(Peer peer, Fact fact) => Change(all => all.Add(new(peer, fact)));

    private bool Forget(Peer peer, Fact fact) => Change(all => all.Remove(new(peer, fact)));

    /// <summary>Adds or removes findings. False if that made no difference.</summary>
    private bool Change(Func<ImmutableHashSet<Finding>, ImmutableHashSet<Finding>> change)
    {
        lock (_lock)
        {
            var now = change(_findings);
            if (now.Count == _findings.Count)
                return false;
            _findings = now;
            _saving.Request();
            var unreachable = now.Where(f => f.Fact is Fact.IsLost or Fact.Hangs or Fact.IsStarting)
                .SelectMany(f => new[] { f.Peer.Name, f.Peer.Address })
                .ToList();
            if (Unreachable.SetEquals(unreachable))
                return true;
            Unreachable = [.. unreachable];
        }
        Changed?.Invoke();
        return true;
    }

    internal sealed record Peer(string Name, string Address);

    internal sealed record Finding(Peer Peer, Fact Fact);
}
