using System.Net;
using Ballast.Client.Remediation;

namespace Ballast.Client.LeaderElection;

/// <summary>
/// The <see cref="EarlyTakeover"/> from a leader whose port accepts connections, but whose process takes none. A slow leader looks the same
/// for a while, and replacing it only adds load, so any sign of slowness leaves it its whole lease.
/// Used by one elector, one call at a time.
/// </summary>
/// <param name="isIgnored">Whether a connection to the port is accepted, and then left alone for this long.</param>
/// <param name="askGate">Asks for leave, with the reason.</param>
public sealed class FrozenTakeover(
    Func<IPEndPoint, TimeSpan, Task<bool>> isIgnored,
    Func<string, CancellationToken, Task<RemediationDecision>> askGate,
    TimeProvider time
)
{
    /// <summary>The Lease is read this often while the holder is silent, and each time promptly.</summary>
    private const int Looks = 3;

    /// <summary>One late renewal comes with any failure of etcd or an API server. So many, within a minute, come with overload.</summary>
    private const int LateRenewalsOfASlowOne = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1.25);

    /// <summary>Beyond its pause, for the probe of the port and a read. Any more, and the API or this host is slow.</summary>
    private static readonly TimeSpan PromptLook = TimeSpan.FromMilliseconds(750);

    private static readonly TimeSpan SlownessIsRemembered = TimeSpan.FromMinutes(1);

    private readonly Queue<long> _lateRenewals = [];
    private LeaderElectionRecord? _last;
    private Suspicion? _suspicion;
    private LeaderElectionRecord? _refused;
    private (string Holder, long At)? _slow;

    /// <summary>A new leader is busy, and keeps its whole lease for this long. So takeovers cannot follow each other.</summary>
    public static TimeSpan SettlingTime { get; } = TimeSpan.FromSeconds(30);

    /// <summary>Called after each read of the Lease. It waits only for the gate.</summary>
    /// <param name="overdue">Whether the holder has missed a renewal.</param>
    internal async Task<bool> MayReplaceAsync(
        LeaderElectionRecord record,
        bool overdue,
        LeaderElectionOptions options,
        CancellationToken cancel
    )
    {
        NoteRenewal(record, late: options.RetryPeriod * 1.25);
        if (_suspicion is { } earlier && earlier.Record != record)
            Acquit(earlier);
        if (!overdue || record.Endpoint is not { } holder || KeepsItsLease(record))
            return false;
        if (_suspicion is not { } suspicion || time.GetElapsedTime(suspicion.LookedAt) > options.OverduePause + PromptLook)
        {
            _suspicion = new(record, isIgnored(holder, Timeout), time.GetTimestamp(), Looks: 1);
            return false;
        }
        if (suspicion.IsIgnored.IsCompleted && !await suspicion.IsIgnored)
        {
            Acquit(suspicion);
            return false;
        }
        _suspicion = suspicion with { LookedAt = time.GetTimestamp(), Looks = suspicion.Looks + 1 };
        if (!suspicion.IsIgnored.IsCompleted || _suspicion.Looks < Looks)
            return false;
        _suspicion = null;
        // The same words from every standby, so that the gate counts one action.
        if (
            await askGate($"{record.HolderIdentity} missed a renewal, and does not answer at {holder}", cancel)
            == RemediationDecision.Allowed
        )
            return true;
        _refused = record;
        return false;
    }

    private void NoteRenewal(LeaderElectionRecord record, TimeSpan late)
    {
        (var before, _last) = (_last, record);
        if (before?.HolderIdentity != record.HolderIdentity || record.RenewTime - before.RenewTime <= late)
            return;
        _lateRenewals.Enqueue(time.GetTimestamp());
        if (_lateRenewals.Count == LateRenewalsOfASlowOne && time.GetElapsedTime(_lateRenewals.Dequeue()) < SlownessIsRemembered)
            _slow = (record.HolderIdentity, time.GetTimestamp());
    }

    private bool KeepsItsLease(LeaderElectionRecord record) =>
        record == _refused
        || record.RenewTime - record.AcquireTime < SettlingTime
        || (_slow is { } slow && slow.Holder == record.HolderIdentity && time.GetElapsedTime(slow.At) < SlownessIsRemembered);

    /// <summary>A holder that was silent from one look to the next, and has come back, is a slow one.</summary>
    private void Acquit(Suspicion suspicion)
    {
        if (suspicion.Looks > 1)
            _slow = (suspicion.Record.HolderIdentity, time.GetTimestamp());
        _suspicion = null;
    }

    private sealed record Suspicion(LeaderElectionRecord Record, Task<bool> IsIgnored, long LookedAt, int Looks);
}
