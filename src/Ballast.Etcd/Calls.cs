using System.Net.Sockets;
using Grpc.Core;

namespace Ballast.Etcd;

/// <summary>One gRPC call: how it is sent to a member, whether it may be retried, and what its failures mean.</summary>
internal sealed class Calls(EndpointPool pool, EtcdOptions options, TimeProvider time)
{
    /// <summary>Members without a leader then refuse at once instead of keeping the caller waiting.</summary>
    public static Metadata RequireLeader { get; } = new() { { "hasleader", "true" } };

    private static readonly IReadOnlySet<Endpoint> NoneTried = new HashSet<Endpoint>();

    private readonly LostCalls _lost = new(pool, time);

    /// <summary>A read: goes to member after member until one answers.</summary>
    public Task<T> ReadAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancel,
        bool requireLeader = true
    ) => CallAsync(call, options.ReadTimeout, repeatable: true, requireLeader, cancel);

    /// <summary>
    /// A hedged read for small responses: if the member is slow, a second one is asked and the first response wins. The slow call runs to
    /// its own timeout, so that the pool sees the member as busy and then as failed.
    /// </summary>
    public async Task<T> ReadSoonAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancel,
        bool requireLeader = true
    )
    {
        var asked = pool.Pick(NoneTried);
        var first = CallAsync(call, options.ReadTimeout, repeatable: true, requireLeader, cancel, asked, _lost);
        if (pool.Endpoints.Count == 1)
            return await first.ConfigureAwait(false);
        try
        {
            return await first.WaitAsync(options.SecondAskAfter, time, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            var second = CallAsync(
                call,
                options.ReadTimeout,
                repeatable: true,
                requireLeader,
                cancel,
                pool.Pick(new HashSet<Endpoint> { asked }),
                _lost
            );
            var earlier = await Task.WhenAny(first, second).ConfigureAwait(false);
            var later = earlier == first ? second : first;
            _ = later.ContinueWith(
                static late => late.Exception,
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
            return await (earlier.IsCompletedSuccessfully ? earlier : later).ConfigureAwait(false);
        }
    }

    /// <summary>A write. Fails over to another member only if it was definitely not applied.</summary>
    public Task<T> WriteAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancel) =>
        CallAsync(call, options.WriteTimeout, repeatable: false, requireLeader: true, cancel);

    /// <summary>A write that is given up as soon as it is known to be <see cref="LostCalls">lost</see>.</summary>
    public Task<T> TransactAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancel) =>
        CallAsync(call, options.WriteTimeout, repeatable: false, requireLeader: true, cancel, lost: _lost);

    /// <summary>A call to one member, once.</summary>
    public async Task<T> AtAsync<T>(
        Uri member,
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan timeout,
        CancellationToken cancel
    )
    {
        try
        {
            using var pending = call(pool.At(member).Invoker, Options(timeout, requireLeader: false, cancel));
            return await pending.ResponseAsync.ConfigureAwait(false);
        }
        catch (RpcException e)
        {
            cancel.ThrowIfCancellationRequested();
            throw Translate(e, member, WasSent(e) ? EtcdError.Unknown : EtcdError.Unavailable);
        }
    }

    private async Task<T> CallAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan timeout,
        bool repeatable,
        bool requireLeader,
        CancellationToken cancel,
        Endpoint? startAt = null,
        LostCalls? lost = null
    )
    {
        var started = time.GetTimestamp();
        HashSet<Endpoint>? tried = null;
        while (true)
        {
            var endpoint = startAt ?? pool.Pick(tried ?? NoneTried);
            startAt = null;
            endpoint.Enter();
            try
            {
                using var pending = call(endpoint.Invoker, Options(timeout, requireLeader, cancel));
                return await (lost?.WaitAsync(endpoint, pending.ResponseAsync) ?? pending.ResponseAsync).ConfigureAwait(false);
            }
            catch (RpcException e)
            {
                cancel.ThrowIfCancellationRequested();
                if (!IsMembersFault(e))
                    throw Translate(e, endpoint.Address, EtcdError.Refused);
                if (e.StatusCode != StatusCode.ResourceExhausted)
                    pool.ReportFailure(endpoint);
                if (!repeatable && WasSent(e))
                    throw Translate(e, endpoint.Address, EtcdError.Unknown);
                if (time.GetElapsedTime(started) > options.Timeout)
                    throw Translate(e, endpoint.Address, EtcdError.Unavailable);
            }
            finally
            {
                endpoint.Leave();
            }
            tried ??= [];
            if (!tried.Add(endpoint) || tried.Count == pool.Endpoints.Count)
            {
                tried.Clear(); // a whole round failed: an election takes a moment
                await Task.Delay(TimeSpan.FromMilliseconds(100), time, cancel).ConfigureAwait(false);
            }
        }
    }

    private static CallOptions Options(TimeSpan timeout, bool requireLeader, CancellationToken cancel) =>
        new(requireLeader ? RequireLeader : null, DateTime.UtcNow + timeout, cancel);

    /// <summary>
    /// Whether another member may well answer where this one did not. (An unhealthy cluster refuses member changes, on any member.)
    /// </summary>
    private static bool IsMembersFault(RpcException e) =>
        (e.StatusCode == StatusCode.Unavailable && e.Status.Detail != "etcdserver: unhealthy cluster")
        || IsFromLearner(e)
        || e.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Internal or StatusCode.Cancelled or StatusCode.Unknown
        || (e.StatusCode == StatusCode.ResourceExhausted && e.Status.Detail.Contains("too many requests", StringComparison.Ordinal));

    /// <summary>The code is <c>Unavailable</c> up to etcd 3.5, and <c>FailedPrecondition</c> since.</summary>
    private static bool IsFromLearner(RpcException e) => e.Status.Detail == "etcdserver: rpc not supported for learner";

    /// <summary>Whether a write may have been applied in spite of the error.</summary>
    internal static bool WasSent(RpcException e)
    {
        if (e.StatusCode == StatusCode.ResourceExhausted || IsFromLearner(e))
            return false;
        // The member says that it has no leader before it proposes anything.
        if (e.StatusCode == StatusCode.Unavailable && e.Status.Detail == "etcdserver: no leader")
            return false;
        return e.Status.DebugException
            is not HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError
                        or HttpRequestError.NameResolutionError
                        or HttpRequestError.SecureConnectionError,
                }
                and not SocketException { SocketErrorCode: SocketError.ConnectionRefused };
    }

    internal static EtcdException Translate(RpcException e, Uri member, EtcdError otherwise)
    {
        var detail = e.Status.Detail;
        var error = e.StatusCode switch
        {
            StatusCode.OutOfRange when detail.Contains("compacted", StringComparison.Ordinal) => EtcdError.Compacted,
            StatusCode.OutOfRange when detail.Contains("future revision", StringComparison.Ordinal) => EtcdError.FutureRevision,
            StatusCode.NotFound => EtcdError.NotFound,
            StatusCode.InvalidArgument when detail == "etcdserver: request is too large" => EtcdError.TooLarge,
            // This client's own limit, which is a little higher.
            StatusCode.ResourceExhausted when detail.StartsWith("Sending message exceeds", StringComparison.Ordinal) => EtcdError.TooLarge,
            _ => otherwise,
        };
        return new EtcdException(error, $"etcd at {member.Authority}: {(detail.Length > 0 ? detail : e.StatusCode.ToString())}", e);
    }
}
