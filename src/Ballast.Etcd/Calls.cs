using System.Net.Sockets;
using Ballast.ComponentBase.Waiting;
using Grpc.Core;

namespace Ballast.Etcd;

/// <summary>One gRPC call: how it is sent to a member, whether it may be retried, and what its failures mean.</summary>
internal sealed class Calls(EndpointPool pool, EtcdOptions options, TimeProvider time)
{
    /// <summary>Members without a leader then refuse at once instead of keeping the caller waiting.</summary>
    public static Metadata RequireLeader { get; } = new() { { "hasleader", "true" } };

    private static readonly IReadOnlySet<Endpoint> NoneTried = new HashSet<Endpoint>();

    /// <summary>A large read that takes so long is sent to a second member too.</summary>
    private static readonly TimeSpan SlowRead = TimeSpan.FromSeconds(3);

    private readonly LostCalls _lost = new(pool, time);

    /// <summary>A read: goes to member after member until one answers.</summary>
    public Task<T> ReadAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancel,
        bool requireLeader = true
    ) => HedgeAsync(call, SlowRead, requireLeader, cancel);

    /// <summary>A read with a small response, which a second member is soon asked for too.</summary>
    public Task<T> ReadSoonAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancel,
        bool requireLeader = true
    ) => HedgeAsync(call, options.SecondAskAfter, requireLeader, cancel);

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

    /// <summary>A member that is overtaken is avoided until it has caught up: a write cannot be hedged, and would wait for it.</summary>
    private Task<T> HedgeAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan after,
        bool requireLeader,
        CancellationToken cancel
    )
    {
        var asked = pool.Pick(NoneTried);
        return pool.Endpoints.Count == 1
            ? AskAsync(asked, cancel)
            : new Hedge(after, time).RunAsync((isSecond, token) => isSecond ? OvertakeAsync(token) : AskAsync(asked, token), cancel);

        Task<T> AskAsync(Endpoint member, CancellationToken token) =>
            CallAsync(call, options.ReadTimeout, repeatable: true, requireLeader, token, member, _lost);

        async Task<T> OvertakeAsync(CancellationToken token)
        {
            var answer = await AskAsync(pool.Pick(new HashSet<Endpoint> { asked }), token).ConfigureAwait(false);
            if (!token.IsCancellationRequested)
                pool.ReportFailure(asked);
            return answer;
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
        RetryBudget? budget = null;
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
                if ((budget ??= new(started, pool.Endpoints.Count, timeout, options.Timeout, time)).IsSpent(e, endpoint))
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

    internal static bool IsWithoutLeader(RpcException e) =>
        e.Status is { StatusCode: StatusCode.Unavailable, Detail: "etcdserver: no leader" };

    /// <summary>Whether a write may have been applied in spite of the error.</summary>
    internal static bool WasSent(RpcException e)
    {
        if (e.StatusCode == StatusCode.ResourceExhausted || IsFromLearner(e))
            return false;
        // The member says that it has no leader before it proposes anything.
        if (IsWithoutLeader(e))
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
            StatusCode.ResourceExhausted when detail == "etcdserver: mvcc: database space exceeded" => EtcdError.NoSpace,
            // This client's own limit, which is a little higher.
            StatusCode.ResourceExhausted when detail.StartsWith("Sending message exceeds", StringComparison.Ordinal) => EtcdError.TooLarge,
            _ => otherwise,
        };
        return new EtcdException(error, $"etcd at {member.Authority}: {(detail.Length > 0 ? detail : e.StatusCode.ToString())}", e);
    }
}
