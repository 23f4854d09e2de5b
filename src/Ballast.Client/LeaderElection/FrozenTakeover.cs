using System.Net;
using Ballast.Client.Remediation;

namespace Ballast.Client.LeaderElection;

/// <summary>
/// The <see cref="EarlyTakeover"/> from a frozen leader: the kernel still accepts connections on its port, but the process serves none.
/// Used by one elector, one call at a time.
/// </summary>
/// <remarks>
/// With the default times:
/// <code>
/// 0.0 s  The leader renews for the last time, and freezes.
/// 2.2 s  Its renewal is overdue. We connect to its port, and from now on read the Lease every 0.25 s.
/// 3.5 s  The process has ignored our connection for 1.25 s, and our reads were quick all that time.
///        We ask the remediation gate, and take over.
/// </code>
/// A slow leader looks the same for a while, and replacing it only adds load. So it keeps its whole lease if we have seen three late
/// renewals within a minute, or if it has come back after we suspected it. If our own reads are slow, the timeline starts again.
/// </remarks>
/// <param name="isIgnored">Whether a connection to the port is accepted, and then left alone for this long.</param>
/// <param name="askGate">Asks the remediation gate for permission, with the reason.</param>
public sealed class FrozenTakeover(
    Func<IPEndPoint, TimeSpan, Task<bool>> isIgnored,
    Func<string, CancellationToken, Task<RemediationDecision>> askGate,
    TimeProvider time
)
{
    /// <summary>The Lease must be found unchanged in this many quick reads in a row.</summary>
    private const int RequiredReads = 3;

    /// <summary>One late renewal comes with any failure of etcd or an API server. So many, within a minute, come with overload.</summary>
    private const int LateRenewalsOfSlowLeader = 3;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1.25);

    /// <summary>What a read of the Lease and a check of the port may take. Any more, and the API or this host is slow.</summary>
    private static readonly TimeSpan MaxReadTime = TimeSpan.FromMilliseconds(750);

    private static readonly TimeSpan SlownessWindow = TimeSpan.FromMinutes(1);

    /// <summary>When the latest late renewals were seen.</summary>
    private readonly Queue<long> _lateRenewals = [];

    private LeaderElectionRecord? _previous;
    private Suspicion? _suspicion;

    /// <summary>The gate has refused to replace the holder of this record, so it is not asked again.</summary>
    private LeaderElectionRecord? _refusedByGate;

    private string? _slowHolder;
    private long _foundSlowAt;

    /// <summary>A new leader is busy, and keeps its whole lease for this long. So takeovers cannot follow each other.</summary>
    public static TimeSpan SettlingTime { get; } = TimeSpan.FromSeconds(30);

    /// <summary>Called after each read of the Lease. It waits only for the gate: the probe runs in the background.</summary>
    /// <param name="overdue">Whether the holder has missed a renewal.</param>
    internal async Task<bool> MayReplaceAsync(
        LeaderElectionRecord record,
        bool overdue,
        LeaderElectionOptions options,
        CancellationToken cancel
    )
    {
        CountLateRenewal(record, lateAfter: options.RetryPeriod * 1.25);
        if (_suspicion is not null && _suspicion.Record != record)
            DropSuspicion(_suspicion); // The Lease has been written since.

        if (!overdue || record.Endpoint is null || KeepsWholeLease(record))
            return false;
        if (!await AdvanceSuspicionAsync(record, record.Endpoint, options))
            return false;

        // Every standby gives the same reason, so that the gate counts one action.
        var reason = $"{record.HolderIdentity} missed a renewal, and does not answer at {record.Endpoint}";
        var decision = await askGate(reason, cancel);
        if (decision == RemediationDecision.Allowed)
            return true;
        _refusedByGate = record;
        return false;
    }

    /// <summary>Counts one more read that has found the holder overdue. The first starts the probe.</summary>
    /// <returns>True once the holder counts as frozen.</returns>
    private async Task<bool> AdvanceSuspicionAsync(LeaderElectionRecord record, IPEndPoint holder, LeaderElectionOptions options)
    {
        if (_suspicion is null || time.GetElapsedTime(_suspicion.LastReadAt) > options.OverduePause + MaxReadTime)
        {
            var probe = isIgnored(holder, ProbeTimeout);
            _suspicion = new Suspicion(record, probe, time.GetTimestamp(), Reads: 1);
            return false;
        }

        var isProbeDone = _suspicion.IsIgnored.IsCompleted;
        if (isProbeDone && !await _suspicion.IsIgnored)
        {
            DropSuspicion(_suspicion); // The process has reacted to the connection.
            return false;
        }

        _suspicion = _suspicion with { LastReadAt = time.GetTimestamp(), Reads = _suspicion.Reads + 1 };
        if (!isProbeDone || _suspicion.Reads < RequiredReads)
            return false;
        _suspicion = null;
        return true;
    }

    private void CountLateRenewal(LeaderElectionRecord record, TimeSpan lateAfter)
    {
        var previous = _previous;
        _previous = record;
        if (previous?.HolderIdentity != record.HolderIdentity)
            return;
        if (record.RenewTime - previous.RenewTime <= lateAfter)
            return;

        _lateRenewals.Enqueue(time.GetTimestamp());
        if (_lateRenewals.Count < LateRenewalsOfSlowLeader)
            return;
        var oldest = _lateRenewals.Dequeue();
        if (time.GetElapsedTime(oldest) < SlownessWindow)
            MarkSlow(record.HolderIdentity);
    }

    private bool KeepsWholeLease(LeaderElectionRecord record)
    {
        var isNewLeader = record.RenewTime - record.AcquireTime < SettlingTime;
        var isSlow = record.HolderIdentity == _slowHolder && time.GetElapsedTime(_foundSlowAt) < SlownessWindow;
        return isNewLeader || isSlow || record == _refusedByGate;
    }

    /// <summary>A holder that was unresponsive from one read to the next, and has come back, is slow.</summary>
    private void DropSuspicion(Suspicion suspicion)
    {
        if (suspicion.Reads > 1)
            MarkSlow(suspicion.Record.HolderIdentity);
        _suspicion = null;
    }

    private void MarkSlow(string holder)
    {
        _slowHolder = holder;
        _foundSlowAt = time.GetTimestamp();
    }

    /// <param name="Record">The Lease whose renewal is overdue.</param>
    /// <param name="IsIgnored">The probe of the holder's port, which may still be running.</param>
    /// <param name="LastReadAt">When the Lease was last found unchanged.</param>
    /// <param name="Reads">How often it was.</param>
    private sealed record Suspicion(LeaderElectionRecord Record, Task<bool> IsIgnored, long LastReadAt, int Reads);
}
