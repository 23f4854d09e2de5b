using System.Net.Sockets;
using Ballast.ComponentBase.Serving;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>The calls of one CRI socket. Runtime errors are thrown as <see cref="RuntimeException"/>, with the original message.</summary>
internal sealed class CriConnection : IDisposable
{
    // Upstream's limit; a list of all containers is one message.
    private const int LargestMessage = 16 << 20;

    private readonly GrpcChannel _channel;

    /// <param name="socket">The socket's path.</param>
    /// <param name="timeout">Null if callers set their own deadlines.</param>
    public CriConnection(string socket, TimeSpan? timeout = null)
    {
        _channel = ChannelTo(socket);
        Socket = socket;
        var measured = _channel.Intercept(timeout is { } limit ? [new CriMetrics(), new CriDeadlines(limit)] : [new CriMetrics()]);
        Runtime = new Wire.RuntimeService.RuntimeServiceClient(measured);
        Images = new Wire.ImageService.ImageServiceClient(measured);
    }

    public Wire.RuntimeService.RuntimeServiceClient Runtime { get; }

    public Wire.ImageService.ImageServiceClient Images { get; }

    public string Socket { get; }

    /// <summary>For other services on the same socket.</summary>
    public ChannelBase Channel => _channel;

    /// <summary>A gRPC channel to the Unix socket at this path.</summary>
    public static GrpcChannel ChannelTo(string socket, string? name = null) =>
        GrpcChannel.ForAddress(
            "http://localhost",
            new GrpcChannelOptions
            {
                HttpHandler = UnixSocket.GrpcHandlerFor(new UnixDomainSocketEndPoint(socket), name),
                DisposeHttpClient = true,
                MaxReceiveMessageSize = LargestMessage,
            }
        );

    public void Dispose() => _channel.Dispose();
}

internal static class CriAnswers
{
    extension<T>(AsyncUnaryCall<T> call)
    {
        /// <exception cref="RuntimeException">The runtime refused, or does not answer.</exception>
        public async Task<T> Answer(CancellationToken cancel)
        {
            using (call)
                return await call.ResponseAsync.Answer(cancel);
        }
    }

    extension<T>(Task<T> calls)
    {
        /// <exception cref="RuntimeException">The runtime refused, or does not answer.</exception>
        public async Task<T> Answer(CancellationToken cancel)
        {
            try
            {
                return await calls;
            }
            catch (RpcException e) when (cancel.IsCancellationRequested)
            {
                throw new OperationCanceledException(e.Message, e, cancel);
            }
            catch (RpcException e) when (e.Status is { StatusCode: StatusCode.DeadlineExceeded, Detail: "" or "context deadline exceeded" })
            {
                throw new RuntimeException(RuntimeException.NoAnswer, e);
            }
            catch (RpcException e)
            {
                throw new RuntimeException(
                    e.StatusCode == StatusCode.Unavailable ? $"the container runtime does not answer: {e.Status.Detail}" : e.Status.Detail,
                    e
                )
                {
                    IsOutage = e.StatusCode == StatusCode.Unavailable,
                };
            }
        }
    }

    extension(RuntimeException refusal)
    {
        public bool IsNotFound => refusal.InnerException is RpcException { StatusCode: StatusCode.NotFound };

        public bool IsAlreadyThere => refusal.InnerException is RpcException { StatusCode: StatusCode.AlreadyExists };

        public bool IsTimeout => refusal.InnerException is RpcException { StatusCode: StatusCode.DeadlineExceeded };
    }
}
