using System.Net.Security;
using Ballast.Etcd.Transport;
using Etcdserverpb;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Ballast.Etcd;

/// <summary>One member's client address, the connection to it, and its observed health.</summary>
internal sealed class Endpoint : IDisposable
{
    private readonly MemberChannel _channel;
    private int _outstanding;
    private volatile bool _failed;
    private volatile bool _silent;

    public Endpoint(Uri address, EtcdOptions options, EtcdTransportSecurity? security)
    {
        Address = address;
        var transport = (security?.Transport ?? new()) with { ConnectTimeout = options.DialTimeout };
        var handler = transport.CreateHandler();
        if (options.Dial is { } dial)
            handler.ConnectCallback = async (_, cancel) => await dial(address, cancel);
        Http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = 16 << 20 };
        using var forGrpc = transport.CreateHandler();
        var tls = forGrpc.SslOptions;
        (tls.TargetHost, tls.ApplicationProtocols) = (address.IdnHost, [SslApplicationProtocol.Http2]);
        _channel = new(address, options, tls);
        Invoker = options.StartSpan is { } start ? _channel.Intercept(new TracingInterceptor(address, start)) : _channel;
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

    /// <summary>Whether it is silent while others answer. All fail during an election, but this one is the last resort.</summary>
    public bool Silent
    {
        get => _silent;
        set => _silent = value;
    }

    /// <summary>What the member knows by itself. It answers without the others, and without its disk.</summary>
    /// <exception cref="RpcException">It does not answer in time.</exception>
    public async Task<StatusResponse> StatusAsync(TimeSpan timeout, CancellationToken cancel)
    {
        using var call = new Maintenance.MaintenanceClient(Invoker).StatusAsync(new(), null, DateTime.UtcNow + timeout, cancel);
        var status = await call.ConfigureAwait(false);
        Silent = false;
        return status;
    }

    public void Enter() => Interlocked.Increment(ref _outstanding);

    public void Leave() => Interlocked.Decrement(ref _outstanding);

    public void Dispose()
    {
        _channel.Dispose();
        Http.Dispose();
    }
}
