namespace Ballast.Client.Fencing;

/// <summary>
/// A node's side of fencing: until when its pods may run. No I/O, and not safe for concurrent use. Moments are timestamps of
/// <paramref name="time"/>, taken before a request was sent.
/// </summary>
public sealed class SelfFence(TimeProvider time)
{
    /// <summary>How long a kubelet that has restarted tries for a permit. Its predecessor's watchdog is running.</summary>
    private static readonly TimeSpan AfterRestart = TimeSpan.FromSeconds(4);

    private readonly List<FencingPromise> _promises = [];

    /// <summary>Pods that the control plane may take for stopped. They must not start until the promise on the Node is replaced.</summary>
    private readonly HashSet<string> _held = [];

    /// <summary>When the last request was sent that earned a permit.</summary>
    private long? _permit;

    private long _resumed;
    private bool _hasLapsed;

    /// <summary>The promises that it keeps. There are several while it does not know which of them the API has.</summary>
    public IReadOnlyList<FencingPromise> Promises => [.. _promises];

    public IReadOnlyList<string> Pods => [.. _promises.SelectMany(promise => promise.Pods).Distinct()];

    /// <summary>Null after a restart of the kubelet, until it has a permit.</summary>
    public TimeSpan? PermitAge => _permit is { } permit ? time.GetElapsedTime(permit) : null;

    /// <summary>
    /// Stays true until <see cref="Stopped"/>: by then the control plane may have its proof, whatever permit comes later.
    /// </summary>
    public bool MustStop
    {
        get
        {
            if (_promises.Count > 0 && IsPastDeadline())
                _hasLapsed = true;
            return _hasLapsed;
        }
    }

    /// <summary>What the watchdog may be set to now, in whole seconds; null to leave it alone.</summary>
    /// <remarks>
    /// It is half of what is left until <see cref="FencingTimes.Reset"/>, because Linux starts the timeout over when a process dies with
    /// the device open. With 10 s left, it is set to 5 s. If the kubelet dies just before those are over, the reset still comes in time.
    /// </remarks>
    public TimeSpan? WatchdogTimeout
    {
        get
        {
            if (_promises.Count == 0 || PermitAge is not { } age)
                return null;
            var seconds = Math.Floor(((FencingTimes.Reset - age) / 2).TotalSeconds);
            return seconds >= 1 ? TimeSpan.FromSeconds(seconds) : null;
        }
    }

    /// <summary>Some pods wait until a new promise, or an empty one, is written.</summary>
    public bool HoldsPods => _held.Count > 0;

    /// <summary>False for a pod that the control plane may take for stopped.</summary>
    public bool MayStart(string pod) => !_held.Contains(pod) && !(MustStop && Pods.Contains(pod));

    /// <summary>Takes over from a kubelet of this boot. Its deadline has not passed, or the machine would have been reset.</summary>
    public void Resume(IEnumerable<FencingPromise> promises)
    {
        _promises.AddRange(promises);
        _resumed = time.GetTimestamp();
    }

    /// <summary>Notes the promise that the Node had when this kubelet started.</summary>
    public void Found(FencingPromise promise) => _held.UnionWith(promise.Pods);

    /// <summary>Call it, and set the watchdog, before the promise is written. Not while it <see cref="MustStop"/>.</summary>
    public void Propose(FencingPromise promise)
    {
        // The control plane counts from when it first sees a promise.
        if (_promises.Count == 0)
            _permit = time.GetTimestamp();
        _promises.Add(promise);
    }

    /// <summary>The promise was written, by compare-and-swap, on a Node that was not fenced.</summary>
    public void Confirm(FencingPromise promise, long sent)
    {
        if (MustStop || !_promises.Contains(promise))
            return;
        _promises.RemoveAll(other => other != promise);
        _held.Clear();
        Permit(sent);
    }

    /// <summary>An empty promise was written, by compare-and-swap.</summary>
    public void Withdrawn()
    {
        _promises.Clear();
        _held.Clear();
        _hasLapsed = false;
    }

    /// <summary>The API has stored a renewal of the node's Lease.</summary>
    public void Renewed(long sent) => Permit(sent);

    /// <summary>These peers have granted a permit to the node, each in answer to a request of that moment.</summary>
    public void Granted(IReadOnlyCollection<string> peers, long sent)
    {
        if (_promises.All(promise => promise.Peers.Count(peer => peers.Contains(peer.Node)) >= promise.GrantsNeeded))
            Permit(sent);
    }

    /// <summary>Nothing of <see cref="Pods"/> runs any more, so the watchdog is not needed.</summary>
    public void Stopped()
    {
        _held.UnionWith(Pods);
        _promises.Clear();
        _hasLapsed = false;
    }

    private bool IsPastDeadline()
    {
        if (PermitAge is { } age)
            return age >= FencingTimes.Stop;
        return time.GetElapsedTime(_resumed) >= AfterRestart;
    }

    private void Permit(long sent)
    {
        if (_promises.Count > 0 && !MustStop)
            _permit = Math.Max(_permit ?? sent, sent);
    }
}
