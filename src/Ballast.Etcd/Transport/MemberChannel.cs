using System.Net.Security;
using System.Net.Sockets;
using Ballast.ComponentBase.Serving;
using Google.Protobuf;
using Grpc.Core;

namespace Ballast.Etcd.Transport;

/// <summary>
/// What etcd's generated stubs call: one <see cref="Connection"/> to a member, opened by the first call, and again after it has failed.
/// It never repeats a call. See docs/decisions/0065-etcd-transport.md.
/// </summary>
/// <param name="tls">Used if the member's URL asks for it.</param>
internal sealed class MemberChannel(Uri member, EtcdOptions options, SslClientAuthenticationOptions tls) : CallInvoker, IDisposable
{
    private static readonly Task<Metadata> NoHeaders = Task.FromResult(Metadata.Empty);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private Connection? _connection;
    private bool _isDisposed;

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    )
    {
        var message = Messages.Encode((IMessage)request);
        var call = new UnaryCall<TResponse>(Reserve(), method.FullName, options, method.ResponseMarshaller);
        call.Start(message);
        return new(call.Response, static _ => NoHeaders, OutcomeOf, static _ => Metadata.Empty, Cancel, call);
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    )
    {
        var message = Messages.Encode((IMessage)request);
        var call = new StreamingCall<TRequest, TResponse>(Reserve(), method.FullName, options, method.ResponseMarshaller);
        call.Start(message);
        return new(call, static _ => NoHeaders, OutcomeOf, static _ => Metadata.Empty, Cancel, call);
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    )
    {
        var call = new StreamingCall<TRequest, TResponse>(Reserve(), method.FullName, options, method.ResponseMarshaller)
        {
            SendsMore = true,
        };
        call.Start([]);
        return new(call, call, static _ => NoHeaders, OutcomeOf, static _ => Metadata.Empty, Cancel, call);
    }

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    ) => throw new NotSupportedException("etcd has no such call");

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    ) => throw new NotSupportedException("no thread waits for etcd");

    /// <summary>Fails the calls in flight.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
        }
        _closing.Cancel();
        _closing.Dispose();
    }

    private static Status OutcomeOf(object call) => ((Call)call).Outcome ?? throw new InvalidOperationException("the call has not ended");

    private static void Cancel(object call) => ((Call)call).Dispose();

    private Connection Reserve()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_connection?.TryReserve() != true)
                _connection = Connection.Open(member, DialAsync, options.DialTimeout, _closing.Token);
            return _connection;
        }
    }

    private async Task<Stream> DialAsync(CancellationToken cancel)
    {
        var plain = await (options.Dial ?? DialTcpAsync)(member, cancel).ConfigureAwait(false);
        if (member.Scheme != Uri.UriSchemeHttps)
            return plain;
        tls.CertificateChainPolicy = OfflineTrust.Policy([]); // fetches nothing; the callback decides whom to trust
        var secure = new SslStream(plain);
        try
        {
            await secure.AuthenticateAsClientAsync(tls, cancel).ConfigureAwait(false);
            return secure;
        }
        catch
        {
            await secure.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static async Task<Stream> DialTcpAsync(Uri member, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(member.IdnHost, member.Port, cancel).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
