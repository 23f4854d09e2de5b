using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace Ballast.Kubelet.Plugins;

/// <summary>Answers one call.</summary>
/// <param name="method">As in <c>/v1.PodResourcesLister/List</c>.</param>
/// <returns>Null if there is no such method.</returns>
/// <exception cref="RpcException">The call is refused.</exception>
internal delegate Task<IMessage?> GrpcHandler(string method, byte[] request, CancellationToken cancel);

/// <summary>Serves gRPC calls on a Unix socket, with Kestrel alone. Only root can reach the socket.</summary>
/// <remarks>
/// Grpc.AspNetCore would need a web host with routing for each socket. One server for all sockets would let whoever may read the pod
/// resources API register devices.
/// </remarks>
internal sealed class GrpcServer(string socket, GrpcHandler handle, ILoggerFactory logs) : IHttpApplication<HttpContext>
{
    // A message comes behind a byte that says whether it is compressed, and four with its length.
    private const int HeaderSize = 5;

    /// <summary>The methods that answer with a stream, whatever the request says.</summary>
    public Dictionary<string, Func<CancellationToken, IAsyncEnumerable<IMessage>>> Streams { get; } = [];

    /// <summary>Listens until cancelled. If it cannot, the kubelet goes on without.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await ListenAsync(cancel);
        }
        catch (Exception e) when (e is IOException or SocketException or UnauthorizedAccessException or RuntimeException)
        {
            logs.CreateLogger<GrpcServer>().LogError("Cannot listen on {Socket}: {Error}", socket, e.Message);
        }
    }

    private async Task ListenAsync(CancellationToken cancel)
    {
        // Through a descriptor, because the path may be longer than the 108 bytes of a socket address.
        using var folder = PathHandle.Open(Directory.CreateDirectory(Path.GetDirectoryName(socket)!, (UnixFileMode)0b111_101_000).FullName);
        File.Delete(socket);
        var options = new KestrelServerOptions
        {
            AddServerHeader = false,
            RequestHeaderEncodingSelector = name => name == ":authority" ? AnyAuthority.Instance : null,
            // Exporters keep their connection between scrapes. With an infinite timeout, Kestrel closes it within seconds.
            Limits = { MaxRequestBodySize = 1 << 20, KeepAliveTimeout = TimeSpan.FromDays(365) },
        };
        options.ListenUnixSocket(Path.Combine(folder.Path, Path.GetFileName(socket)), listen => listen.Protocols = HttpProtocols.Http2);
        var transport = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), logs);
        var kestrel = new KestrelServer(Options.Create(options), transport, logs);
        await kestrel.StartAsync(this, cancel);
        try
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, cancel);
        }
        finally
        {
            await kestrel.StopAsync(new CancellationToken(canceled: true));
        }
    }

    HttpContext IHttpApplication<HttpContext>.CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    void IHttpApplication<HttpContext>.DisposeContext(HttpContext context, Exception? exception) { }

    async Task IHttpApplication<HttpContext>.ProcessRequestAsync(HttpContext context)
    {
        context.Response.ContentType = "application/grpc";
        var status = Status.DefaultSuccess;
        try
        {
            if (Streams.TryGetValue(context.Request.Path.Value ?? "", out var stream))
            {
                await foreach (var message in stream(context.RequestAborted))
                    await SendAsync(context, message);
            }
            else
                await SendAsync(context, await AnswerAsync(context.Request, context.RequestAborted));
        }
        catch (Exception e) when (e is RpcException or InvalidProtocolBufferException)
        {
            status = (e as RpcException)?.Status ?? new(StatusCode.Internal, e.Message);
            context.Response.AppendTrailer("grpc-message", Uri.EscapeDataString(status.Detail));
        }
        context.Response.AppendTrailer("grpc-status", $"{(int)status.StatusCode}");
    }

    private static async Task SendAsync(HttpContext context, IMessage message)
    {
        var frame = new byte[HeaderSize + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - HeaderSize);
        message.WriteTo(frame.AsSpan(HeaderSize));
        await context.Response.Body.WriteAsync(frame, context.RequestAborted);
    }

    private async Task<IMessage> AnswerAsync(HttpRequest request, CancellationToken cancel)
    {
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body, cancel);
        if (body.ToArray() is not [0, _, _, _, _, .. var message])
            throw new RpcException(new(StatusCode.Unimplemented, "a call must have one message, without compression"));
        return await handle(request.Path.Value ?? "", message, cancel)
            ?? throw new RpcException(new(StatusCode.Unimplemented, $"unknown method {request.Path}"));
    }

    /// <summary>Go's clients send the socket's path as the authority, and Kestrel refuses what is not a host name.</summary>
    private sealed class AnyAuthority : Encoding
    {
        private const string Host = "localhost";

        public static AnyAuthority Instance { get; } = new();

        public override int GetMaxCharCount(int byteCount) => Host.Length;

        public override int GetCharCount(byte[] bytes, int index, int count) => Host.Length;

        public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex)
        {
            Host.CopyTo(chars.AsSpan(charIndex));
            return Host.Length;
        }

        public override int GetMaxByteCount(int charCount) => throw new NotSupportedException();

        public override int GetByteCount(char[] chars, int index, int count) => throw new NotSupportedException();

        public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
            throw new NotSupportedException();
    }
}
