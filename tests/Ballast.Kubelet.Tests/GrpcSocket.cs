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
    public static WebApplication Serve(string socket, Func<string, byte[], IMessage> respond)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.ListenUnixSocket(socket, l => l.Protocols = HttpProtocols.Http2));
        var app = builder.Build();
        app.Run(http => HandleAsync(http, respond));
        return app;
    }

    private static async Task HandleAsync(HttpContext http, Func<string, byte[], IMessage> respond)
    {
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body);
        http.Response.ContentType = "application/grpc";
        var status = StatusCode.OK;
        try
        {
            // A message comes behind a byte that says whether it is compressed, and four with its length.
            var answer = respond(http.Request.Path.Value!.Split('/')[^1], body.ToArray()[5..]).ToByteArray();
            var frame = new byte[5 + answer.Length];
            BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), answer.Length);
            answer.CopyTo(frame, 5);
            await http.Response.Body.WriteAsync(frame);
        }
        catch (RpcException e)
        {
            status = e.StatusCode;
            http.Response.AppendTrailer("grpc-message", e.Status.Detail);
        }
        http.Response.AppendTrailer("grpc-status", $"{(int)status}");
    }
}
