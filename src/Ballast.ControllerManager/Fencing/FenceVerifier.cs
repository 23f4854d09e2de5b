using Ballast.Client.Fencing;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Fencing;

/// <summary>A span in which neither a node's promise nor its Lease has changed.</summary>
/// <param name="Promise">The text of the annotation.</param>
/// <param name="LeaseVersion">The Lease's resourceVersion.</param>
/// <param name="Since">When this process first saw both.</param>
internal sealed record Absence(string? Promise, string LeaseVersion, long Since)
{
    /// <summary>Since when its peers have had the API, and the node has not.</summary>
    public long? LeftBehindSince { get; set; }

    /// <summary>The remediation gate has let this fencing begin.</summary>
    public bool IsAllowed { get; set; }
}

/// <summary>A node that has made a promise, and whose Lease is late.</summary>
/// <param name="PeersWithApi">Those that have renewed their own Lease since, and are not late themselves.</param>
internal sealed record Suspicion(V1Node Node, FencingPromise Promise, SeenLease Lease, Absence Absence, IReadOnlyList<string> PeersWithApi);

/// <summary>Asks the peers of a node whose Lease is late for the <see cref="FenceProof"/>, and taints the node once that holds.</summary>
/// <remarks>
/// A node that is dead or wholly cut off gets no permits, so the proof holds after <see cref="FencingTimes.Safe"/>. A node that has lost
/// only the API goes on getting permits from its peers. That is right while the control plane is down for all. But if the peers have had
/// the API for 10 s and the node has not, we tell them to stop granting permits, and the same deadlines run from then on.
/// </remarks>
internal sealed class FenceVerifier(ControllerContext context, NodeAccess access, LeaseObserver leases, OutOfService service)
{
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Nodes that were cut off together do not find the API again in the same second.</summary>
    private static readonly TimeSpan CatchingUp = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time = context.Time;
    private readonly Store<V1Node> _nodes = context.Informers.For<V1Node>().Store;
    private readonly Dictionary<string, Absence> _absences = []; // Only passes use it.

    /// <summary>Call it in every pass. Null while there is nothing to ask.</summary>
    public Suspicion? Suspect(V1Node node, SeenLease? lease)
    {
        var promise = FencingPromise.Of(node);
        if (lease is null || promise is null)
            return null;
        var absence = AbsenceOf(node, lease);

        // The peers' Leases are observed in every pass, so that their ages are known when they are needed.
        var peers = promise.Peers.Select(peer => (peer.Node, Lease: leases.Observe(peer.Node))).ToList();

        // A Lease with a long period need not be late yet when the node's deadline has passed.
        var isLate = UnchangedFor(lease) >= lease.Period + Lateness;
        var isPastDeadline = UnchangedFor(lease) >= FencingTimes.Safe;
        if (!isLate && !isPastDeadline)
            return null;

        List<string> peersWithApi = [];
        if (UnchangedFor(lease) > lease.Period)
            peersWithApi.AddRange(peers.Where(peer => IsCurrent(peer.Lease, since: lease.Seen)).Select(peer => peer.Node));
        return new Suspicion(node, promise, lease, absence, peersWithApi);
    }

    public void KeepOnly(IReadOnlyList<V1Node> nodes)
    {
        foreach (var gone in _absences.Keys.Except(nodes.Select(node => node.Name())).ToList())
            _absences.Remove(gone);
    }

    /// <summary>One round of requests to the peers. The controller repeats it while the suspicion lasts.</summary>
    public async Task InvestigateAsync(Suspicion suspicion, CancellationToken cancel)
    {
        var node = suspicion.Node;
        var absence = suspicion.Absence;

        // Having the peers refuse permits stops the node's pods, so the gate has to allow it first.
        var refusePermits = absence.LeftBehindSince is { } since && _time.GetElapsedTime(since) >= CatchingUp;
        if (refusePermits && !absence.IsAllowed)
        {
            absence.IsAllowed = await service.MayBeginAsync(node, "it has lost the API, which its peers have", cancel);
            if (!absence.IsAllowed)
                return;
        }

        var proof = new FenceProof(suspicion.Promise, _time.GetElapsedTime(absence.Since), _time);
        var answered = await AskAsync(suspicion, proof, refusePermits, cancel);
        if (proof.Holds)
        {
            await FenceAsync(suspicion, cancel);
            return;
        }

        var doPeersHaveApi = answered.Intersect(suspicion.PeersWithApi).Count() >= suspicion.Promise.ReportsNeeded;
        if (doPeersHaveApi && !await MayBeBusyAsync(node, cancel))
            absence.LeftBehindSince ??= _time.GetTimestamp();
        else
            absence.LeftBehindSince = null;
    }

    /// <summary>Any change of the promise or the Lease begins a new one.</summary>
    private Absence AbsenceOf(V1Node node, SeenLease lease)
    {
        var promise = node.GetAnnotation(FencingPromise.Annotation);
        if (_absences.TryGetValue(node.Name(), out var known) && known.Promise == promise && known.LeaseVersion == lease.Version)
            return known;

        var absence = new Absence(promise, lease.Version, _time.GetTimestamp());
        _absences[node.Name()] = absence;
        return absence;
    }

    private bool IsCurrent(SeenLease? lease, long since) =>
        lease is not null && lease.Seen > since && UnchangedFor(lease) < lease.Period * 1.5;

    private TimeSpan UnchangedFor(SeenLease lease) => _time.GetElapsedTime(lease.Seen);

    /// <summary>A node that this host reaches may only be overloaded. It keeps its permits until it is marked Unknown.</summary>
    private async Task<bool> MayBeBusyAsync(V1Node node, CancellationToken cancel)
    {
        var address = KubeletAddress.Of(node);
        if (node.IsBlamed || address is null)
            return false;
        return await access.Kubelets.ProbeAsync(address, ProbeTimeout, cancel);
    }

    /// <returns>The peers that have answered.</returns>
    private async Task<List<string>> AskAsync(Suspicion suspicion, FenceProof proof, bool refusePermits, CancellationToken cancel)
    {
        using var round = new CancellationTokenSource(Round, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, round.Token);
        List<string> answered = [];
        await Task.WhenAll(suspicion.Promise.Peers.Select(peer => AskAsync(peer.Node)));
        return answered;

        async Task AskAsync(string peer)
        {
            // The promise has the peer's address too, but the suspect has written that. The peer's own Node can be trusted.
            var known = _nodes.Get("", peer);
            var address = known is null ? null : KubeletAddress.Of(known);
            if (address is null)
                return;
            try
            {
                var sinceGranted = await access.Kubelets.SinceGrantedAsync(address, suspicion.Node.Name(), refusePermits, either.Token);
                if (sinceGranted is null)
                    return;
                lock (answered)
                {
                    answered.Add(peer);
                    proof.Report(peer, sinceGranted.Value);
                }
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                // The next round asks again.
            }
        }
    }

    /// <summary>The proof rests on the caches, so the Lease and the promise are read from the API once more.</summary>
    private async Task FenceAsync(Suspicion suspicion, CancellationToken cancel)
    {
        if (!await leases.IsUnchangedAsync(suspicion.Node.Name(), suspicion.Lease, cancel))
            return;
        var node = await service.ReadAsync(suspicion.Node, cancel);
        if (node.GetAnnotation(FencingPromise.Annotation) != suspicion.Absence.Promise || FencingMarks.FenceOf(node) is not null)
            return;
        if (
            suspicion.Absence.IsAllowed
            || await service.MayBeginAsync(node, "it has lost the API, and gets no permits from its peers", cancel)
        )
            await service.BeginAsync(node, FencingMarks.SelfFenced, cancel);
    }
}
