using System.Collections.Immutable;
using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Peers;

/// <summary>How the path to a node's pods is, whether that is a route, VXLAN or WireGuard.</summary>
internal enum PathState
{
    /// <summary>It is not probed, or not yet.</summary>
    Unknown,
    Works,

    /// <summary>Nothing answers over it, but its node may be alive.</summary>
    Down,

    /// <summary>The node does not answer at its own address either.</summary>
    Lost,
}

/// <summary>
/// All that this node knows of the others' health. <see cref="NodeProber"/> and <see cref="PodPathProber"/> write it. It decides which
/// endpoints are used, which WireGuard peer owns an address, and when a tunnel is set up anew. It outlasts a restart.
/// </summary>
internal sealed class PeerHealth
{
    private static readonly Fact[] PathFaults = [Fact.PathIsDown, Fact.RangeIsAvoided, Fact.FamilyIsAvoided];

    private readonly ClusterNodes _nodes;
    private readonly StateFile<Finding[]>? _file;
    private readonly SyncLoop _saving;
    private readonly Lock _lock = new(); // Guards writes of the findings, and of what follows from them.
    private volatile ImmutableHashSet<Finding> _findings = [];
    private HashSet<Finding> _faults = [];

    public PeerHealth(ProxyOptions options, ClusterNodes nodes, ComponentContext context)
    {
        _nodes = nodes;
        _file = options is { ProbeNodes: true, ProbeStateFile: { } path } ? new(path, context.Logs.CreateLogger<PeerHealth>()) : null;
        _saving = new("saved probes", TimeSpan.Zero, TimeSpan.FromMinutes(10), context);
        var saved = _file?.Read() ?? [];
        // Without the routes, nothing would probe their paths again.
        Change(none => none.Union(saved.Where(finding => finding?.Peer is not null && (options.PodRoutes || finding.Range is null))));
    }

    /// <summary>The names and the addresses of the nodes that have stopped answering.</summary>
    public IReadOnlySet<string> Unreachable { get; private set; } = new HashSet<string>();

    /// <summary>By the name of a node: the addresses there to which the pods' path is broken.</summary>
    public ILookup<string, IPNetwork> CutOff { get; private set; } = Array.Empty<IPNetwork>().ToLookup(_ => "");

    /// <summary>The nodes that have at least one range over whose path nothing answers.</summary>
    public IReadOnlyList<string> WithPathDown { get; private set; } = [];

    public bool SomeNodeHangs { get; private set; }

    /// <summary>One of the properties above may have changed.</summary>
    public event Action? Changed;

    /// <summary>It works if that to any of the node's ranges does.</summary>
    public PathState PathTo(string name)
    {
        var node = _nodes.Find(name);
        if (Peer.Of(node) is not { } peer)
            return PathState.Unknown;
        var ranges = ClusterNodes.PodRangesOf(node).Select(range => $"{range}").ToList();
        if (ranges.Exists(range => HasAnswered(range) && !Has(new(peer, Fact.PathIsDown, range))))
            return PathState.Works;
        if (!ranges.Exists(range => Has(new(peer, Fact.PathIsDown, range))))
            return PathState.Unknown;
        return Has(new(peer, Fact.IsLost)) ? PathState.Lost : PathState.Down;

        bool HasAnswered(string range) => Has(new(peer, Fact.GatewayHasAnswered, range)) || Has(new(peer, Fact.ProbePodHasAnswered, range));
    }

    public bool Has(Finding finding) => _findings.Contains(finding);

    /// <inheritdoc cref="Change"/>
    public bool Record(Finding finding) => Change(all => all.Add(finding));

    /// <inheritdoc cref="Change"/>
    public bool Forget(Finding finding) => Change(all => all.Remove(finding));

    /// <summary>Replaces the faults of one path.</summary>
    /// <returns>False if that made no difference.</returns>
    public bool SetFaults(Peer peer, string range, params Fact[] faults) =>
        Change(all =>
            all.Except(PathFaults.Except(faults).Select(fact => new Finding(peer, fact, range)))
                .Union(faults.Select(fact => new Finding(peer, fact, range)))
        );

    public void KeepOnly(IReadOnlySet<Peer> peers) => Change(all => all.Except(all.Where(finding => !peers.Contains(finding.Peer))));

    /// <summary>Forgets the faults of the paths that are no longer probed.</summary>
    public void KeepFaultsOnlyOf(Func<Peer, string, bool> isProbed) =>
        Change(all => all.Except(_faults.Where(fault => fault.Range is { } range && !isProbed(fault.Peer, range))));

    /// <summary>Adds or removes findings in one step.</summary>
    /// <returns>False if that made no difference.</returns>
    public bool Change(Func<ImmutableHashSet<Finding>, ImmutableHashSet<Finding>> change)
    {
        lock (_lock)
        {
            var now = change(_findings);
            if (now == _findings)
                return false;
            _findings = now;
            _saving.Request();
            var faults = now.Where(f => f.Fact is Fact.IsLost or Fact.Hangs or Fact.IsStarting || PathFaults.Contains(f.Fact)).ToHashSet();
            if (faults.SetEquals(_faults))
                return true;
            Conclude(_faults = faults);
        }
        Changed?.Invoke();
        return true;
    }

    /// <summary>Keeps the state file up to date.</summary>
    public Task RunAsync(CancellationToken cancel) => _saving.RunAsync((_, _) => SaveAsync(), cancel);

    public Task SaveAsync() => _file?.WriteAsync([.. _findings], CancellationToken.None) ?? Task.CompletedTask;

    private void Conclude(HashSet<Finding> faults)
    {
        Unreachable = faults.Where(f => f.Range is null).SelectMany(f => new[] { f.Peer.Name, f.Peer.Address }).ToHashSet();
        CutOff = (
            from fault in faults
            where fault.Fact is Fact.RangeIsAvoided or Fact.FamilyIsAvoided
            from range in Parsed.Networks([fault.Range ?? ""])
            select (fault.Peer.Name, Avoided: fault.Fact == Fact.RangeIsAvoided ? range : new IPNetwork(range.BaseAddress, 0))
        ).ToLookup(cut => cut.Name, cut => cut.Avoided);
        WithPathDown = [.. faults.Where(f => f.Fact == Fact.PathIsDown).Select(f => f.Peer.Name).Distinct()];
        SomeNodeHangs = faults.Any(f => f.Fact == Fact.Hangs);
    }
}
