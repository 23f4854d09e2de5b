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
    private string? _reached;

    /// <summary>Null to leave a frozen leader its whole lease.</summary>
    public FrozenTakeover? Frozen { get; init; }

    internal IPEndPoint Own => own;

    /// <summary>Whether the holder's port has accepted a connection before. One behind a firewall looks dead all the time.</summary>
    internal bool CanJudge(LeaderElectionRecord record) => record.Endpoint is not null && record.HolderIdentity == _reached;

    /// <summary>Whether the holder agreed to be replaced early, has missed a renewal, and is dead or frozen.</summary>
    internal async Task<bool> IsGoneAsync(
        LeaderElectionRecord record,
        bool overdue,
        LeaderElectionOptions options,
        CancellationToken cancel
    )
    {
        if (record.Endpoint is not { } holder)
            return false;
        if (CanJudge(record))
            return await IsFrozenAsync() || (overdue && !await accepts(holder, cancel));
        if (await accepts(holder, cancel))
            _reached = record.HolderIdentity;
        return false;

        async Task<bool> IsFrozenAsync() => Frozen is not null && await Frozen.MayReplaceAsync(record, overdue, options, cancel);
    }
}
