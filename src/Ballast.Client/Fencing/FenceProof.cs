namespace Ballast.Client.Fencing;

/// <summary>
/// The control plane's side of fencing: one round of questions to a node's peers. It proves that the node's pods have stopped if there
/// was a span of <see cref="FencingTimes.Safe"/> in which the node cannot have got a permit. No I/O, and not safe for concurrent use.
/// </summary>
/// <remarks>
/// Make it before the questions are sent. Once it holds, the caller must still find the Lease unchanged by a consistent read, and
/// write the taint only if the Node has the same promise.
/// </remarks>
/// <param name="unchangedFor">How long ago this process first saw both this promise and this version of the Lease.</param>
public sealed class FenceProof(FencingPromise promise, TimeSpan unchangedFor, TimeProvider time)
{
    private readonly long _asked = time.GetTimestamp();

    /// <summary>The peers that have granted no permit in the span before the round began.</summary>
    private readonly HashSet<string> _withoutGrant = [];

    public bool Holds
    {
        get
        {
            var reports = promise.Peers.Count(peer => _withoutGrant.Contains(peer.Node));
            return unchangedFor >= FencingTimes.Safe && reports >= promise.ReportsNeeded;
        }
    }

    /// <summary>Notes an answer as it arrives.</summary>
    /// <remarks>
    /// All reports must cover the same span: the 20 s before the round began. If an answer takes 3 s, the peer may have measured at the end
    /// of those, so it has to report 23 s.
    /// </remarks>
    public void Report(string peer, TimeSpan sinceGranted)
    {
        if (sinceGranted >= FencingTimes.Safe + time.GetElapsedTime(_asked))
            _withoutGrant.Add(peer);
    }
}
