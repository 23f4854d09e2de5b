using System.Runtime.CompilerServices;
using Etcdserverpb;
using Grpc.Core;
using Mvccpb;

namespace Ballast.Etcd;

internal sealed class WatchCalls(EndpointPool pool, EtcdOptions options, TimeProvider time) : IWatches
{
    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(200);

    public IAsyncEnumerable<EtcdEventBatch> WatchAsync(KeyRange range, long startRevision, bool withPrevious, CancellationToken cancel) =>
        WatchAsync(range, startRevision, withPrevious, long.MaxValue, cancel);

    public IAsyncEnumerable<EtcdEventBatch> ReplayAsync(long startRevision, long mostBytesOfBatch, CancellationToken cancel) =>
        WatchAsync(KeyRange.All, startRevision, withPrevious: true, mostBytesOfBatch, cancel);

    private async IAsyncEnumerable<EtcdEventBatch> WatchAsync(
        KeyRange range,
        long startRevision,
        bool withPrevious,
        long mostBytesOfBatch,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var next = startRevision;
        var tried = new HashSet<Endpoint>();
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            var endpoint = pool.Pick(tried);
            var stream = new WatchStream(endpoint, pool, options.WatchHeartbeat, time, cancel);
            try
            {
                stream.Open(range, next, withPrevious);
                while (await stream.ReadAsync(mostBytesOfBatch).ConfigureAwait(false) is { } batch)
                {
                    tried.Clear();
                    next = batch.Revision + 1;
                    yield return batch;
                }
            }
            finally
            {
                await stream.DisposeAsync().ConfigureAwait(false);
            }
            pool.ReportFailure(endpoint);
            if (!tried.Add(endpoint) || tried.Count == pool.Endpoints.Count)
            {
                tried.Clear();
                await Task.Delay(RoundPause, time, cancel).ConfigureAwait(false);
            }
        }
    }

    /// <summary>A watch at one member, until that member fails.</summary>
    private sealed class WatchStream : IAsyncDisposable
    {
        /// <summary>
        /// A watch of an empty range, which every etcd refuses at once. A progress request would not do: newer ones leave it unanswered
        /// while the watch is catching up, or starts at a revision that is yet to come.
        /// </summary>
        private static readonly WatchRequest Probe = new()
        {
            CreateRequest = new() { Key = KeyValueCalls.Text("b"), RangeEnd = KeyValueCalls.Text("a") },
        };

        private readonly Endpoint _endpoint;
        private readonly EndpointPool _pool;
        private readonly CancellationToken _cancel;
        private readonly CancellationTokenSource _stop;
        private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _call;
        private readonly List<EtcdEvent> _fragments = [];
        private readonly TimeSpan _heartbeat;
        private readonly TimeProvider _time;
        private Task _heart = Task.CompletedTask;
        private long _lastHeard;
        private bool _created;

        public WatchStream(Endpoint endpoint, EndpointPool pool, TimeSpan heartbeat, TimeProvider time, CancellationToken cancel)
        {
            _endpoint = endpoint;
            _pool = pool;
            _heartbeat = heartbeat;
            _time = time;
            _cancel = cancel;
            _stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            _endpoint.Enter();
            _call = new Watch.WatchClient(endpoint.Invoker).Watch(Calls.RequireLeader, cancellationToken: _stop.Token);
        }

        public void Open(KeyRange range, long startRevision, bool withPrevious)
        {
            var create = new WatchCreateRequest
            {
                Key = KeyValueCalls.Text(range.Start),
                RangeEnd = KeyValueCalls.Text(range.End),
                StartRevision = startRevision,
                PrevKv = withPrevious,
                Fragment = true,
            };
            _lastHeard = _time.GetTimestamp();
            _heart = BeatAsync(new WatchRequest { CreateRequest = create });
        }

        /// <summary>The next whole revisions; null when this member cannot continue.</summary>
        public async Task<EtcdEventBatch?> ReadAsync(long mostBytes)
        {
            long bytes = 0;
            // Time the reader spent on the last batch does not count against the member.
            Volatile.Write(ref _lastHeard, _time.GetTimestamp());
            try
            {
                while (await _call.ResponseStream.MoveNext(_stop.Token).ConfigureAwait(false))
                {
                    Volatile.Write(ref _lastHeard, _time.GetTimestamp());
                    var response = _call.ResponseStream.Current;
                    if (response.Created && _created)
                        continue; // the answer to a probe
                    _created |= response.Created;
                    if (response.CompactRevision > 0)
                        throw new EtcdException(EtcdError.Compacted, "etcd: mvcc: required revision has been compacted")
                        {
                            CompactRevision = response.CompactRevision,
                        };
                    if (response.Canceled)
                        return null;
                    foreach (var change in response.Events)
                    {
                        bytes += change.Kv.Value.Length + (change.PrevKv?.Value.Length ?? 0);
                        _fragments.Add(From(change));
                    }
                    if (bytes > mostBytes)
                        throw new EtcdException(EtcdError.TooLarge, $"one batch of etcd's changes has more than {mostBytes >> 20} MiB");
                    if (response.Fragment || _fragments.Count == 0)
                        continue;
                    EtcdEvent[] events = [.. _fragments];
                    _fragments.Clear();
                    return new EtcdEventBatch(events, events[^1].KeyValue.ModRevision);
                }
                return null;
            }
            catch (Exception e) when (IsMembersEnd(e))
            {
                _cancel.ThrowIfCancellationRequested();
                return null;
            }
        }

        /// <summary>
        /// Starts the watch, then probes the member whenever it has been idle for a while: HTTP/2 pings alone would take etcd's minimum
        /// of 5 s to find a member that hangs. Ends the stream when that member is left behind.
        /// </summary>
        private async Task BeatAsync(WatchRequest create)
        {
            try
            {
                var asked = _call.RequestStream.WriteAsync(create, _stop.Token);
                while (true)
                {
                    var heard = Volatile.Read(ref _lastHeard);
                    if (_heartbeat - _time.GetElapsedTime(heard) is { Ticks: > 0 } untilProbe)
                    {
                        await Task.Delay(untilProbe, _time, _stop.Token).ConfigureAwait(false);
                        continue;
                    }
                    // A request that cannot be sent, as without a connection, is as unanswered as a probe.
                    if (asked.IsCompletedSuccessfully)
                        asked = _call.RequestStream.WriteAsync(Probe, _stop.Token);
                    if (await IsLeftBehindAsync(heard).ConfigureAwait(false))
                        break;
                }
                await _stop.CancelAsync().ConfigureAwait(false);
            }
            catch (Exception e) when (IsMembersEnd(e) || e is InvalidOperationException)
            {
                // the call is over; the reader sees it too
            }
        }

        /// <summary>
        /// Waits until the member is heard again, or has not answered for a whole heartbeat while another is prompt. Without such a one,
        /// a new watch would only start over.
        /// </summary>
        private async Task<bool> IsLeftBehindAsync(long heard)
        {
            var probed = _time.GetTimestamp();
            for (var wait = MemberSurvey.Late; ; wait = MemberSurvey.Interval)
            {
                await Task.Delay(wait, _time, _stop.Token).ConfigureAwait(false);
                if (Volatile.Read(ref _lastHeard) != heard)
                    return false;
                if (_pool.Endpoints.Count > 1)
                    _pool.Survey.Ask();
                if (_time.GetElapsedTime(probed) >= _heartbeat && _pool.Survey.HasPromptPeer(_endpoint))
                    return true;
            }
        }

        /// <summary>
        /// gRPC's own error, or what the connection below it says if gRPC passes that on: a ping that was not answered, a reset.
        /// </summary>
        private static bool IsMembersEnd(Exception e) =>
            e is RpcException or IOException or HttpRequestException or OperationCanceledException or ObjectDisposedException;

        private static EtcdEvent From(Event change) =>
            new(
                change.Type == Event.Types.EventType.Delete,
                KeyValueCalls.From(change.Kv),
                change.PrevKv is null ? null : KeyValueCalls.From(change.PrevKv)
            );

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            _call.Dispose();
            await _heart.ConfigureAwait(false);
            _stop.Dispose();
            _endpoint.Leave();
        }
    }
}
