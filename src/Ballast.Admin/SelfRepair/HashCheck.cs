using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.SelfRepair;

internal enum HashVerdict
{
    /// <summary>The hashes cannot be compared now, or the others do not agree with each other.</summary>
    Unknown,
    Same,

    /// <summary>The others agree, are a quorum, and this member differs.</summary>
    Differs,
}

/// <summary>
/// Finds the damage that etcd runs on with: keys that differ from those of the others. A CORRUPT alarm is only a reason to look, because
/// etcd's periodic check blames a follower also when the leader is the one that differs.
/// </summary>
internal sealed class HashCheck(TimeProvider time)
{
    /// <summary>Every member reads its whole database for a comparison.</summary>
    private static readonly TimeSpan Every = TimeSpan.FromHours(1);

    private static readonly Backoff Retries = new(TimeSpan.FromSeconds(5), Every);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(1);
    private const int Looks = 3;

    private long _last = time.GetTimestamp();
    private TimeSpan _pause = Every;
    private int _unsettled;
    private bool _hadAlarm;
    private volatile bool _hasRestarted;

    /// <summary>The member that was last found to differ; 0 for none.</summary>
    public ulong Differing { get; private set; }

    /// <summary>The data may have changed while etcd was down. Safe to call from any thread.</summary>
    public void NoteRestart() => _hasRestarted = true;

    /// <summary>Compares if that is due: after a restart, on an alarm, and once an hour.</summary>
    /// <param name="own">What the host's member has just said.</param>
    public async Task RunAsync(EtcdStatus own, Func<Task<HashVerdict>> compare, CancellationToken cancel)
    {
        var hasAlarm = OtherMembers.IsCorruptAlarm(own);
        if (_hasRestarted || (hasAlarm && !_hadAlarm))
        {
            _hasRestarted = false;
            _pause = TimeSpan.Zero;
            _unsettled = 0;
            Differing = 0;
        }
        _hadAlarm = hasAlarm;
        if (time.GetElapsedTime(_last) < _pause)
            return;

        // The next attempt is planned first, so that a comparison that throws is retried with a backoff too.
        _unsettled++;
        _last = time.GetTimestamp();
        _pause = Retries.After(_unsettled);

        var verdict = await compare();
        // One difference may be a compaction that is under way.
        for (var look = 1; verdict == HashVerdict.Differs && look < Looks; look++)
        {
            await Task.Delay(BetweenLooks, time, cancel);
            verdict = await compare();
        }
        Differing = verdict == HashVerdict.Differs ? own.MemberId : 0;

        var isSettled = verdict == HashVerdict.Differs || (verdict == HashVerdict.Same && !hasAlarm);
        if (isSettled)
        {
            _pause = Every;
            _unsettled = 0;
        }
    }

    /// <param name="own">A client of the host's member alone.</param>
    public static async Task<HashVerdict> CompareAsync(EtcdClient own, OtherMembers others, CancellationToken cancel)
    {
        var status = await own.Maintenance.StatusAsync(own.Endpoints[0], cancel);
        // Releases differ in what they hash.
        if (others.Healthy.Any(other => other.Status.Version != status.Version))
            return HashVerdict.Unknown;
        var revision = Math.Min(status.Revision, others.Healthy.Min(other => other.Status.Revision));
        var hashes = await Task.WhenAll([
            own.Maintenance.HashAsync(own.Endpoints[0], revision, cancel),
            .. others.Healthy.Select(other => others.Etcd.Maintenance.HashAsync(other.Url, revision, cancel)),
        ]);
        return Judge(hashes[0], hashes[1..], others.Needed);
    }

    /// <summary>Whether the others have the same keys, so that an alarm is about none of them.</summary>
    public static async Task<bool> AgreeAsync(OtherMembers others, CancellationToken cancel)
    {
        var revision = others.Healthy.Min(other => other.Status.Revision);
        var hashes = await Task.WhenAll(others.Healthy.Select(other => others.Etcd.Maintenance.HashAsync(other.Url, revision, cancel)));
        return hashes.Distinct().Count() == 1;
    }

    /// <param name="own">This member's hash.</param>
    /// <param name="others">Those of the other members, at the same revision.</param>
    /// <param name="needed">How many members are a quorum.</param>
    internal static HashVerdict Judge(EtcdHash own, IReadOnlyList<EtcdHash> others, int needed)
    {
        var agreeingWithUs = 1 + others.Count(other => other == own);
        if (agreeingWithUs >= needed)
            return HashVerdict.Same;

        var areOthersUnanimousQuorum = others.Count >= needed && others.Distinct().Count() == 1;
        if (!areOthersUnanimousQuorum)
            return HashVerdict.Unknown;

        // A hash covers the revisions since the last compaction, so two hashes can be compared only if that is the same.
        return others[0].CompactRevision == own.CompactRevision ? HashVerdict.Differs : HashVerdict.Unknown;
    }
}
