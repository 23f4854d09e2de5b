using System.Net;

namespace Ballast.Client.LeaderElection;

/// <summary>
/// Lets a standby replace a dead leader before its lease expires. Only for leaders that do nothing but fenced writes: the fence is what
/// makes a wrong guess harmless. See docs/decisions/0019-early-takeover.md. Used by one elector, one call at a time.
/// </summary>
/// <param name="own">A port that this process listens on as long as it lives, and that standbys can reach.</param>
/// <param name="accepts">Whether a port accepts connections.</param>
public sealed class EarlyTakeover(IPEndPoint own, Func<IPEndPoint, CancellationToken, Task<bool>> accepts)
{
    /// <summary>The last holder whose port has accepted a connection from us.</summary>
    private string? _reachedHolder;

    /// <summary>Null to leave a frozen leader its whole lease.</summary>
    public FrozenTakeover? Frozen { get; init; }

    internal IPEndPoint Own => own;

    /// <summary>
    /// Whether the holder's port has accepted a connection before. Only then does a failed connection mean anything: a holder behind a
    /// firewall looks dead all the time.
    /// </summary>
    internal bool HasReached(LeaderElectionRecord record) => record.Endpoint is not null && record.HolderIdentity == _reachedHolder;

    /// <summary>Whether the holder agreed to be replaced early, has missed a renewal, and is dead or frozen.</summary>
    internal async Task<bool> IsGoneAsync(
        LeaderElectionRecord record,
        bool overdue,
        LeaderElectionOptions options,
        CancellationToken cancel
    )
    {
        if (record.Endpoint is null)
            return false;

        if (!HasReached(record))
        {
            if (await accepts(record.Endpoint, cancel))
                _reachedHolder = record.HolderIdentity;
            return false;
        }

        // This is asked even while the holder is not overdue, because it keeps track of late renewals.
        if (Frozen is not null && await Frozen.MayReplaceAsync(record, overdue, options, cancel))
            return true;
        return overdue && !await accepts(record.Endpoint, cancel);
    }
}
