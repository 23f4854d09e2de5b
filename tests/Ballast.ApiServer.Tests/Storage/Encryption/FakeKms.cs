using Ballast.ApiServer.Storage.Encryption.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Ballast.ApiServer.Tests.Storage.Encryption;

/// <summary>A KMS v2 plugin on a socket. Its encryption reverses the bytes.</summary>
internal sealed class FakeKms : IAsyncDisposable
{
    private readonly WebApplication _web;

    public FakeKms(string socket)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.ListenUnixSocket(socket, l => l.Protocols = HttpProtocols.Http2));
        _web = builder.Build();
        _web.Run(ServeAsync);
        Provider = $"kms: {{apiVersion: v2, name: one, endpoint: 'unix://{socket}', timeout: 1h}}";
    }

    /// <summary>Its entry in an EncryptionConfiguration.</summary>
    public string Provider { get; }

    public string KeyId { get; set; } = "first";

    public string Health { get; set; } = "ok";

    /// <summary>Every answer waits for this.</summary>
    public Task Thawed { get; set; } = Task.CompletedTask;

    public int Calls { get; private set; }

    public Task StartAsync() => _web.StartAsync();

    public ValueTask DisposeAsync() => _web.DisposeAsync();

    private async Task ServeAsync(HttpContext http)
    {
        Calls++;
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body);
        await Thawed.WaitAsync(http.RequestAborted);
        var request = body.ToArray()[5..];
        IMessage answer = Path.GetFileName(http.Request.Path) switch
        {
            "Status" => new StatusResponse
            {
                Version = "v2",
                Healthz = Health,
                KeyId = KeyId,
            },
            "Encrypt" => new EncryptResponse { Ciphertext = Reversed(EncryptRequest.Parser.ParseFrom(request).Plaintext), KeyId = KeyId },
            _ => new DecryptResponse { Plaintext = Reversed(DecryptRequest.Parser.ParseFrom(request).Ciphertext) },
        };
        byte[] frame = [0, 0, 0, 0, (byte)answer.CalculateSize(), .. answer.ToByteArray()];
        http.Response.ContentType = "application/grpc";
        await http.Response.Body.WriteAsync(frame);
        http.Response.AppendTrailer("grpc-status", "0");
    }

    private static ByteString Reversed(ByteString bytes) => ByteString.CopyFrom(bytes.Reverse().ToArray());
}
