using Ballast.ComponentBase.Http;
using Etcdserverpb;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Ballast.Etcd;

/// <summary>One member's client address, the connection to it, and its observed health.</summary>
internal sealed class Endpoint : IDisposable
{
    /// <summary>
    /// As patient as upstream's. etcd drops clients that ping more often than every 5 s, or without a call on the connection.
    /// </summary>
    internal static readonly KeepAlive KeepAlive = new(
        PingAfter: TimeSpan.FromSeconds(6),
        AcknowledgeWithin: TimeSpan.FromSeconds(10),
        AnswerWithin: TimeSpan.FromSeconds(34)
    );

    private readonly GrpcChannel _channel;
    private ulong _term;
    private int _outstanding;
    private volatile bool _failed;
    private volatile bool _isUnresponsive;

    public Endpoint(Uri address, EtcdOptions options, EtcdTransportSecurity? security)
    {
        Address = address;
        var transport = (security?.Transport ?? new()) with
        {
            ConnectTimeout = options.DialTimeout,
            Connect = options.Dial is { } dial ? async (_, cancel) => await dial(address, cancel) : null,
            KeepAlive = KeepAlive,
        };
        var handler = transport.CreateHandler();
        handler.PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan;
        Http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = 16 << 20 };
        // Given as a client, not as a handler: gRPC's own connection management would add a backoff of its own to ours.
        _channel = GrpcChannel.ForAddress(
            address,
            new GrpcChannelOptions
            {
                HttpClient = Http,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = null,
                // etcd's request limit, as in upstream's client. A larger request would make etcd close the connection and
                // fail every call on it.
                MaxSendMessageSize = 2 * 1024 * 1024,
            }
        );
        var invoker = options.Invoker?.Invoke(address) ?? _channel.CreateCallInvoker();
        Invoker = options.StartSpan is { } start ? invoker.Intercept(new TracingInterceptor(address, start)) : invoker;
    }

    public Uri Address { get; }

    public CallInvoker Invoker { get; }

    /// <summary>For what the member serves besides gRPC. It has no timeout.</summary>
    public HttpClient Http { get; }

    /// <summary>In-flight calls. They pile up on a hung member, so it stops being picked.</summary>
    public int Outstanding => Volatile.Read(ref _outstanding);

    /// <summary>Whether it failed and no probe has succeeded since.</summary>
    public bool Failed
    {
        get => _failed;
        set => _failed = value;
    }

    /// <summary>Whether it does not answer while others do. All fail during an election, but this one is the last resort.</summary>
    public bool IsUnresponsive
    {
        get => _isUnresponsive;
        set => _isUnresponsive = value;
    }

    /// <summary>The Raft term of its last answer; zero before the first.</summary>
    public ulong Term
    {
        get => Volatile.Read(ref _term);
        set => Volatile.Write(ref _term, value);
    }

    /// <summary>What the member knows by itself. It answers without the others, but waits for a commit to its disk.</summary>
    /// <exception cref="RpcException">It does not answer in time.</exception>
    public async Task<StatusResponse> StatusAsync(TimeSpan? timeout, CancellationToken cancel)
    {
        using var call = new Maintenance.MaintenanceClient(Invoker).StatusAsync(new(), null, DateTime.UtcNow + timeout, cancel);
        var status = await call.ConfigureAwait(false);
        IsUnresponsive = false;
        Term = status.RaftTerm;
        return status;
    }

    /// <summary>Completes when the member has applied all that was committed before the call: a linearizable read waits for that.</summary>
    /// <exception cref="RpcException">It has no leader, or does not answer.</exception>
    public async Task CatchUpAsync(CancellationToken cancel)
    {
        using var call = new KV.KVClient(Invoker).RangeAsync(KeyValueCalls.RevisionProbe, Calls.RequireLeader, cancellationToken: cancel);
        await call.ConfigureAwait(false);
    }

    public void Enter() => Interlocked.Increment(ref _outstanding);

    public void Leave() => Interlocked.Decrement(ref _outstanding);

    public void Dispose() => _channel.Dispose();
}
