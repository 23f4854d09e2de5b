using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Ballast.Kubelet.Tests;

/// <summary>A gRPC server on a Unix socket. One function answers all calls, given the method's name and the request.</summary>
internal static class GrpcSocket
{
    public static WebApplication Serve(string socket, Func<string, byte[], IMessage> respond) =>
        ServeStreams(socket, (path, request) => new[] { respond(path.Split('/')[^1], request) }.ToAsyncEnumerable());

    /// <param name="respond">Gets the whole path of the method.</param>
    public static WebApplication ServeStreams(string socket, Func<string, byte[], IAsyncEnumerable<IMessage>> respond)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.ListenUnixSocket(socket, l => l.Protocols = HttpProtocols.Http2));
        var app = builder.Build();
        app.Run(http => HandleAsync(http, respond));
        return app;
    }

    private static async Task HandleAsync(HttpContext http, Func<string, byte[], IAsyncEnumerable<IMessage>> respond)
    {
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body);
        http.Response.ContentType = "application/grpc";
        var status = StatusCode.OK;
        try
        {
            // A message comes behind a byte that says whether it is compressed, and four with its length.
            await foreach (var message in respond(http.Request.Path.Value!, body.ToArray()[5..]).WithCancellation(http.RequestAborted))
            {
                var answer = message.ToByteArray();
                var frame = new byte[5 + answer.Length];
                BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), answer.Length);
                answer.CopyTo(frame, 5);
                await http.Response.Body.WriteAsync(frame);
            }
        }
        catch (RpcException e)
        {
            status = e.StatusCode;
            http.Response.AppendTrailer("grpc-message", e.Status.Detail);
        }
        http.Response.AppendTrailer("grpc-status", $"{(int)status}");
    }
}
