using Ballast.Client.Fencing;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Fencing;

/// <summary>A span in which neither a node's promise nor its Lease has changed.</summary>
/// <param name="Since">When this process first saw both.</param>
internal sealed record Silence((string? Promise, string Lease) State, long Since)
{
    /// <summary>Since when its peers have had the API, and the node has not.</summary>
    public long? LeftBehind { get; set; }

    /// <summary>The gate has let this fencing begin.</summary>
    public bool IsAllowed { get; set; }
}

/// <summary>A node that has made a promise, and whose Lease is late.</summary>
/// <param name="PeersWithApi">Those that have renewed their own Lease since, and are not late themselves.</param>
internal sealed record Suspicion(V1Node Node, FencingPromise Promise, SeenLease Lease, Silence Silence, IReadOnlyList<string> PeersWithApi);

/// <summary>
/// Asks the peers of a silent node for the <see cref="FenceProof"/>. A node that has lost only the API goes on getting permits from them,
/// so they are told to stop once it is clear that they have the API and the node has not.
/// </summary>
internal sealed class FenceVerifier(ControllerContext context, NodeAccess access, LeaseSilences leases, OutOfService service)
{
    private const string Reason = "it has lost the API, which its peers have";

    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Nodes that were cut off together do not find the API again in the same second.</summary>
    private static readonly TimeSpan CatchingUp = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time = context.Time;
    private readonly Store<V1Node> _nodes = context.Informers.For<V1Node>().Store;
    private readonly Dictionary<string, Silence> _silences = []; // Only passes use it.

    /// <summary>Call it in every pass. Null while there is nothing to ask.</summary>
    public Suspicion? Suspect(V1Node node, SeenLease? lease)
    {
        if (lease is null || FencingPromise.Of(node) is not { } promise)
            return null;
        var state = (node.GetAnnotation(FencingPromise.Annotation), lease.Version);
        if (!_silences.TryGetValue(node.Name(), out var silence) || silence.State != state)
            _silences[node.Name()] = silence = new(state, _time.GetTimestamp());
        var peers = promise.Peers.Select(peer => (peer.Node, Lease: leases.Observe(peer.Node))).ToList();
        // Whatever the period of its Lease, a proof may be there when the deadline has passed.
        if (Age(lease) < lease.Period + Lateness && Age(lease) < FencingTimes.Safe)
            return null;
        var withApi = peers.Where(peer => peer.Lease is { } own && own.Seen > lease.Seen && Age(own) < own.Period * 1.5);
        return new(node, promise, lease, silence, Age(lease) > lease.Period ? [.. withApi.Select(peer => peer.Node)] : []);
    }

    public void KeepOnly(IReadOnlyList<V1Node> nodes)
    {
        foreach (var gone in _silences.Keys.Except(nodes.Select(node => node.Name())).ToList())
            _silences.Remove(gone);
    }

    public async Task HearAsync(Suspicion suspicion, CancellationToken cancel)
    {
        var node = suspicion.Node;
        var silence = suspicion.Silence;
        var withdraw = silence.LeftBehind is { } since && _time.GetElapsedTime(since) >= CatchingUp;
        if (withdraw && !silence.IsAllowed && !(silence.IsAllowed = await service.MayBeginAsync(node, Reason, cancel)))
            return;
        var proof = new FenceProof(suspicion.Promise, _time.GetElapsedTime(silence.Since), _time);
        var answered = await AskAsync(suspicion, proof, withdraw, cancel);
        if (proof.Holds)
            await FenceAsync(suspicion, cancel);
        else if (
            answered.Intersect(suspicion.PeersWithApi).Count() >= suspicion.Promise.ReportsNeeded
            && !await MayBeBusyAsync(node, cancel)
        )
            silence.LeftBehind ??= _time.GetTimestamp();
        else
            silence.LeftBehind = null;
    }

    private TimeSpan Age(SeenLease lease) => _time.GetElapsedTime(lease.Seen);

    /// <summary>A node that this host reaches has its whole grace period.</summary>
    private async Task<bool> MayBeBusyAsync(V1Node node, CancellationToken cancel) =>
        !node.IsBlamed && KubeletAddress.Of(node) is { } address && await access.Kubelets.ProbeAsync(address, ProbeTimeout, cancel);

    /// <returns>The peers that have answered.</returns>
    private async Task<List<string>> AskAsync(Suspicion suspicion, FenceProof proof, bool withdraw, CancellationToken cancel)
    {
        using var round = new CancellationTokenSource(Round, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, round.Token);
        List<string> answered = [];
        await Task.WhenAll(suspicion.Promise.Peers.Select(peer => AskAsync(peer.Node)));
        return answered;

        // At the address that its own Node has: the promise is the suspect's word.
        async Task AskAsync(string peer)
        {
            try
            {
                if (_nodes.Get("", peer) is not { } known || KubeletAddress.Of(known) is not { } address)
                    return;
                if (await access.Kubelets.SinceGrantedAsync(address, suspicion.Node.Name(), withdraw, either.Token) is not { } quiet)
                    return;
                lock (answered)
                {
                    answered.Add(peer);
                    proof.Report(peer, quiet);
                }
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                // The next round asks again.
            }
        }
    }

    private async Task FenceAsync(Suspicion suspicion, CancellationToken cancel)
    {
        if (!await leases.IsUnchangedAsync(suspicion.Node.Name(), suspicion.Lease, cancel))
            return;
        var node = await service.ReadAsync(suspicion.Node, cancel);
        if (node.GetAnnotation(FencingPromise.Annotation) != suspicion.Silence.State.Promise || FencingMarks.FenceOf(node) is not null)
            return;
        if (suspicion.Silence.IsAllowed || await service.MayBeginAsync(node, Reason, cancel))
            await service.BeginAsync(node, FencingMarks.SelfFenced, cancel);
    }
}
