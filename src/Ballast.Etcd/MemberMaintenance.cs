using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Etcdserverpb;
using Grpc.Core;

namespace Ballast.Etcd;

/// <param name="ClusterId">Which cluster it belongs to: a restored one has another.</param>
/// <param name="MemberId">Which member answered.</param>
/// <param name="Version">etcd's version.</param>
/// <param name="Leader">The leader's id; 0 if this member knows none.</param>
/// <param name="IsLearner">Whether the member has no vote yet.</param>
/// <param name="Revision">The store's revision at this member.</param>
/// <param name="DatabaseSize">Bytes on disk.</param>
/// <param name="DatabaseSizeInUse">Bytes that would be left after defragmentation.</param>
/// <param name="RaftTerm">Rises with every election.</param>
/// <param name="RaftIndex">The last log entry the member knows to be committed.</param>
/// <param name="RaftAppliedIndex">The last log entry the member has applied.</param>
/// <param name="Errors">Alarms and corruption, in etcd's words.</param>
public sealed record EtcdStatus(
    ulong ClusterId,
    ulong MemberId,
    string Version,
    ulong Leader,
    bool IsLearner,
    long Revision,
    long DatabaseSize,
    long DatabaseSizeInUse,
    ulong RaftTerm,
    ulong RaftIndex,
    ulong RaftAppliedIndex,
    IReadOnlyList<string> Errors
)
{
    public bool IsLeader => Leader != 0 && Leader == MemberId;
}

/// <param name="MemberId">The member that raised it.</param>
/// <param name="Alarm"><c>NOSPACE</c> or <c>CORRUPT</c>.</param>
public sealed record EtcdAlarm(ulong MemberId, string Alarm);

/// <summary>The hash of a member's keys up to a revision. Two are comparable only if they have the same compact revision.</summary>
public readonly record struct EtcdHash(uint Hash, long CompactRevision);

/// <param name="IsActive">Whether it is connected. etcd notices a dead link after 5 s.</param>
/// <param name="BytesSent">Written since the member started. The peer need not have received them.</param>
public readonly record struct EtcdPeerLink(bool IsActive, double BytesSent);

/// <summary>A member's syncs of its log and commits of its database, since it started.</summary>
/// <param name="Count">How many.</param>
/// <param name="Seconds">Their total time.</param>
/// <param name="Slow">How many took over 32 ms.</param>
public readonly record struct EtcdSyncs(double Count, double Seconds, double Slow)
{
    public double MeanMilliseconds => 1000 * Seconds / Math.Max(1, Count);

    public EtcdSyncs Since(EtcdSyncs before) =>
        Count < before.Count ? this : new(Count - before.Count, Seconds - before.Seconds, Slow - before.Slow);
}

/// <summary>
/// Maintenance of one member, named by its endpoint, which must be one of the client's. Nothing here is retried on another member.
/// </summary>
public interface IMemberMaintenance
{
    Task<EtcdStatus> StatusAsync(Uri member, CancellationToken cancel);

    /// <summary>The member's links to the others, by their ids. A member that it has never reached is missing.</summary>
    /// <exception cref="EtcdException">The member does not answer, or does not serve its metrics at its client URL.</exception>
    Task<IReadOnlyDictionary<ulong, EtcdPeerLink>> PeersAsync(Uri member, CancellationToken cancel);

    /// <exception cref="EtcdException">The member does not answer, or does not serve its metrics at its client URL.</exception>
    Task<EtcdSyncs> SyncsAsync(Uri member, CancellationToken cancel);

    /// <summary>
    /// Gives free space back to the file system. The member serves nothing meanwhile: one member at a time, the leader last.
    /// </summary>
    Task DefragmentAsync(Uri member, CancellationToken cancel);

    /// <summary>Compacts the store, unless that is done, and returns when this member has deleted the old revisions.</summary>
    Task PurgeAsync(Uri member, long revision, CancellationToken cancel);

    /// <summary>The member reads its whole database for this. It answers also while an alarm is raised.</summary>
    Task<EtcdHash> HashAsync(Uri member, long revision, CancellationToken cancel);

    Task<IReadOnlyList<EtcdAlarm>> AlarmsAsync(Uri member, CancellationToken cancel);

    /// <summary>Clears all active alarms.</summary>
    Task DisarmAsync(Uri member, CancellationToken cancel);

    /// <summary>Hands leadership over; <paramref name="leader"/> must be the leader's endpoint.</summary>
    Task MoveLeaderAsync(Uri leader, ulong target, CancellationToken cancel);

    /// <summary>Writes the member's database, as <c>etcdutl snapshot restore</c> takes it, and returns how many bytes.</summary>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdError.Refused"/> if the trailing checksum does not match the data received.
    /// </exception>
    Task<long> SnapshotAsync(Uri member, Stream destination, CancellationToken cancel);
}

internal sealed partial class MaintenanceCalls(Calls calls, EndpointPool pool, EtcdOptions options) : IMemberMaintenance
{
    private static readonly TimeSpan DefragmentTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan HashTimeout = TimeSpan.FromMinutes(1);

    public async Task<EtcdStatus> StatusAsync(Uri member, CancellationToken cancel)
    {
        var s = await calls
            .AtAsync(
                member,
                (invoker, o) => new Maintenance.MaintenanceClient(invoker).StatusAsync(new StatusRequest(), o),
                options.ReadTimeout,
                cancel
            )
            .ConfigureAwait(false);
        return new EtcdStatus(
            s.Header.ClusterId,
            s.Header.MemberId,
            s.Version,
            s.Leader,
            s.IsLearner,
            s.Header.Revision,
            s.DbSize,
            s.DbSizeInUse,
            s.RaftTerm,
            s.RaftIndex,
            s.RaftAppliedIndex,
            [.. s.Errors]
        );
    }

    public async Task<IReadOnlyDictionary<ulong, EtcdPeerLink>> PeersAsync(Uri member, CancellationToken cancel) =>
        PeerSample()
            .Matches(await MetricsAsync(member, cancel).ConfigureAwait(false))
            .GroupBy(sample => Convert.ToUInt64(sample.Groups["peer"].Value, 16))
            .ToDictionary(peer => peer.Key, peer => new EtcdPeerLink(Sum(peer, "active") > 0, Sum(peer, "sent")));

    public async Task<EtcdSyncs> SyncsAsync(Uri member, CancellationToken cancel)
    {
        var samples = SyncSample().Matches(await MetricsAsync(member, cancel).ConfigureAwait(false));
        return new(Sum(samples, "count"), Sum(samples, "sum"), Sum(samples, "count") - Sum(samples, "fast"));
    }

    private async Task<string> MetricsAsync(Uri member, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(options.ReadTimeout);
        try
        {
            return await pool.At(member).Http.GetStringAsync(new Uri(member, "/metrics"), limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            throw new EtcdException(EtcdError.Unavailable, $"etcd at {member.Authority}: cannot read its metrics: {e.Message}", e);
        }
    }

    private static double Sum(IEnumerable<Match> samples, string metric) =>
        samples.Where(s => s.Groups[metric].Success).Sum(s => double.Parse(s.Groups["value"].ValueSpan, CultureInfo.InvariantCulture));

    [GeneratedRegex(
        """etcd_disk_(wal_fsync|backend_commit)_duration_seconds_((?<count>count)|(?<sum>sum)|(?<fast>bucket\{le="0\.032"\})) (?<value>\S+)"""
    )]
    private static partial Regex SyncSample();

    [GeneratedRegex(
        """etcd_network_((?<active>active_peers)|(?<sent>peer_sent_bytes_total))\{.*"(?<peer>[0-9a-f]{1,16})"\} (?<value>\S+)"""
    )]
    private static partial Regex PeerSample();

    public Task DefragmentAsync(Uri member, CancellationToken cancel) =>
        calls.AtAsync(
            member,
            (invoker, o) => new Maintenance.MaintenanceClient(invoker).DefragmentAsync(new DefragmentRequest(), o),
            DefragmentTimeout,
            cancel
        );

    public async Task PurgeAsync(Uri member, long revision, CancellationToken cancel)
    {
        var request = new CompactionRequest { Revision = revision, Physical = true };
        try
        {
            await calls
                .AtAsync(member, (invoker, o) => new KV.KVClient(invoker).CompactAsync(request, o), DefragmentTimeout, cancel)
                .ConfigureAwait(false);
        }
        catch (EtcdException done) when (done.Error == EtcdError.Compacted)
        {
            // The member says so only when it has finished the earlier compaction.
        }
    }

    public async Task<EtcdHash> HashAsync(Uri member, long revision, CancellationToken cancel)
    {
        var response = await calls
            .AtAsync(
                member,
                (invoker, o) => new Maintenance.MaintenanceClient(invoker).HashKVAsync(new HashKVRequest { Revision = revision }, o),
                HashTimeout,
                cancel
            )
            .ConfigureAwait(false);
        return new(response.Hash, response.CompactRevision);
    }

    public async Task<IReadOnlyList<EtcdAlarm>> AlarmsAsync(Uri member, CancellationToken cancel)
    {
        var response = await AlarmAsync(member, AlarmRequest.Types.AlarmAction.Get, cancel).ConfigureAwait(false);
        return [.. response.Alarms.Select(a => new EtcdAlarm(a.MemberID, a.Alarm.ToString().ToUpperInvariant()))];
    }

    public async Task DisarmAsync(Uri member, CancellationToken cancel)
    {
        foreach (var alarm in (await AlarmAsync(member, AlarmRequest.Types.AlarmAction.Get, cancel).ConfigureAwait(false)).Alarms)
        {
            var request = new AlarmRequest
            {
                Action = AlarmRequest.Types.AlarmAction.Deactivate,
                MemberID = alarm.MemberID,
                Alarm = alarm.Alarm,
            };
            await calls
                .AtAsync(
                    member,
                    (invoker, o) => new Maintenance.MaintenanceClient(invoker).AlarmAsync(request, o),
                    options.WriteTimeout,
                    cancel
                )
                .ConfigureAwait(false);
        }
    }

    private Task<AlarmResponse> AlarmAsync(Uri member, AlarmRequest.Types.AlarmAction action, CancellationToken cancel) =>
        calls.AtAsync(
            member,
            (invoker, o) => new Maintenance.MaintenanceClient(invoker).AlarmAsync(new AlarmRequest { Action = action }, o),
            options.ReadTimeout,
            cancel
        );

    public Task MoveLeaderAsync(Uri leader, ulong target, CancellationToken cancel) =>
        calls.AtAsync(
            leader,
            (invoker, o) => new Maintenance.MaintenanceClient(invoker).MoveLeaderAsync(new MoveLeaderRequest { TargetID = target }, o),
            options.WriteTimeout,
            cancel
        );

    public async Task<long> SnapshotAsync(Uri member, Stream destination, CancellationToken cancel)
    {
        try
        {
            using var call = new Maintenance.MaintenanceClient(pool.At(member).Invoker).Snapshot(
                new SnapshotRequest(),
                cancellationToken: cancel
            );
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            var tail = new byte[SHA256.HashSizeInBytes]; // the trailing bytes, which end up holding the checksum
            var kept = 0;
            long written = 0;
            await foreach (var part in call.ResponseStream.ReadAllAsync(cancel).ConfigureAwait(false))
            {
                var blob = part.Blob.Memory;
                await destination.WriteAsync(blob, cancel).ConfigureAwait(false);
                written += blob.Length;
                HoldBack(hash, tail, ref kept, blob.Span);
            }
            if (kept < tail.Length || !hash.GetHashAndReset().AsSpan().SequenceEqual(tail))
                throw new EtcdException(EtcdError.Refused, $"etcd at {member.Authority}: the snapshot came incomplete or damaged");
            await destination.FlushAsync(cancel).ConfigureAwait(false);
            return written;
        }
        catch (RpcException e)
        {
            cancel.ThrowIfCancellationRequested();
            throw Calls.Translate(e, member, EtcdError.Unavailable);
        }
    }

    /// <summary>Feeds the hash with all but the last bytes that have come so far.</summary>
    private static void HoldBack(IncrementalHash hash, byte[] tail, ref int kept, ReadOnlySpan<byte> blob)
    {
        var surplus = kept + blob.Length - tail.Length;
        if (surplus > 0)
        {
            var fromTail = Math.Min(surplus, kept);
            hash.AppendData(tail.AsSpan(0, fromTail));
            tail.AsSpan(fromTail, kept - fromTail).CopyTo(tail);
            kept -= fromTail;
            hash.AppendData(blob[..(surplus - fromTail)]);
            blob = blob[(surplus - fromTail)..];
        }
        blob.CopyTo(tail.AsSpan(kept));
        kept += blob.Length;
    }
}
