using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>Another machine keeps renewing this Node's Lease.</summary>
internal sealed class DuplicateNodeException(string node, string holder)
    : Exception($"this machine is a clone of {node}, whose kubelet runs at {holder}");

/// <summary>
/// Decides who has a Node when two machines claim it. Each kubelet signs the Lease with its address and boot id. One that finds another
/// signature there gives up only if it sees that other one renew, so a machine that has merely rebooted or moved never does.
/// </summary>
/// <remarks>
/// <code>
/// another address and boot   a clone or a move: watch the Lease first, and start no pod meanwhile
/// the same address or boot   a reboot or a new address: take the Lease at once, on probation
/// taken from the incumbent   the incumbent takes it back; the one on probation then watches, sees a renewal, and gives up
/// </code>
/// A kubelet that has not renewed for a whole lease duration is no incumbent any more: its pods may have been replaced by then.
/// </remarks>
internal sealed class NodeClaim(string node, string address, string bootId, TimeSpan duration, TimeProvider time)
{
    public const string Annotation = "ballast.dev/holder";

    /// <summary>After a longer gap between two looks, the other kubelet may not have reached the API either.</summary>
    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long? _renewed;

    /// <summary>When it took the Lease from another; null if it has never had to.</summary>
    private long? _taken;
    private bool _isTaking;
    private Observation? _observation;

    public string Signature { get; } = $"{address} {bootId[..Math.Min(8, bootId.Length)]}";

    /// <summary>Completes when the kubelet may act as the Node.</summary>
    public Task Settled => _settled.Task;

    private bool IsIncumbent =>
        _renewed is { } renewed
        && time.GetElapsedTime(renewed) < duration
        && (_taken is not { } taken || time.GetElapsedTime(taken) >= duration);

    /// <param name="lease">As it was just read; null if there is none.</param>
    /// <returns>False to read it again in a moment.</returns>
    /// <exception cref="DuplicateNodeException">This kubelet has to give up.</exception>
    public bool MayRenew(V1Lease? lease)
    {
        // Upstream's kubelet and those up to 0.12.0 do not sign.
        var holder = lease?.GetAnnotation(Annotation) ?? Signature;
        var isOwn = holder == Signature || IsIncumbent;
        _isTaking = !isOwn;
        if (isOwn || (_renewed is null && _observation is null && IsThisMachine(holder)))
        {
            _settled.TrySetResult();
            return true;
        }
        return HasNotRenewed(holder, lease!.Spec?.RenewTime);
    }

    public void NoteRenewal()
    {
        _renewed = time.GetTimestamp();
        if (_isTaking)
            _taken = _renewed;
        _observation = null;
        _settled.TrySetResult();
    }

    /// <summary>The API answers, but not with the Lease. That is no sign of a clone, and must not keep a node from its pods.</summary>
    public void NoteRefusal()
    {
        if (_observation is null)
            _settled.TrySetResult();
    }

    private bool IsThisMachine(string holder) =>
        holder.Split(' ').Intersect(Signature.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Any();

    private bool HasNotRenewed(string holder, DateTime? renewTime)
    {
        var now = time.GetTimestamp();
        if (_observation is { } earlier && earlier.Holder == holder && earlier.RenewTime != renewTime)
            throw new DuplicateNodeException(node, holder.Split(' ')[0]);
        if (_observation is null || _observation.Holder != holder || time.GetElapsedTime(_observation.LastLook) > LongestGap)
            _observation = new(holder, renewTime, Since: now, LastLook: now, PatienceFor(renewTime));
        _observation = _observation with { LastLook = now };
        return time.GetElapsedTime(_observation.Since) >= _observation.Patience;
    }

    /// <summary>Until the Lease has expired. A wrong clock can shorten that only to a little more than the time between renewals.</summary>
    private TimeSpan PatienceFor(DateTime? renewTime)
    {
        var left = renewTime + duration - time.GetUtcNow().UtcDateTime ?? TimeSpan.Zero;
        return TimeSpan.FromTicks(Math.Clamp(left.Ticks, (duration / 3).Ticks, duration.Ticks));
    }

    private sealed record Observation(string Holder, DateTime? RenewTime, long Since, long LastLook, TimeSpan Patience);
}
