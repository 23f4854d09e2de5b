using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing;

namespace Ballast.ApiServer.Tests.Attacks;

/// <summary>What an HTTP client would not send, or not show.</summary>
public sealed class RawConnectionTests(ApiServerFixture fixture)
{
    private const byte Headers = 1;
    private const byte Settings = 4;
    private const byte GoAway = 7;
    private const byte WindowUpdate = 8;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/livez")]
    [InlineData("/api/v1/pods")]
    public async Task A_stranger_loses_its_HTTP_2_connection_after_a_request(string path)
    {
        await using var stream = await ConnectAsync(SslApplicationProtocol.Http2);
        await stream.WriteAsync((byte[])[.. Preface, .. Get(path, 1)], Cancel);

        using var received = new MemoryStream();
        await stream.CopyToAsync(received, Cancel).WaitAsync(Patience.Seconds(20), Cancel);

        HashSet<byte> frames = [];
        for (var rest = received.ToArray(); rest.Length > 0; rest = rest[(9 + rest[1] * 256 + rest[2])..])
            frames.Add(rest[3]);
        Assert.Superset(new HashSet<byte> { Headers, GoAway }, frames);
    }

    [Fact]
    public async Task A_stranger_who_ignores_GOAWAY_is_cut_off()
    {
        await using var stream = await ConnectAsync(SslApplicationProtocol.Http2);
        // No window for the first answer, so the connection always has a stream that Kestrel waits for.
        await stream.WriteAsync((byte[])[.. Preface, .. Frame(Settings, 0, 0, [0, 4, 0, 0, 0, 0]), .. Get("/livez", 1)], Cancel);
        var (header, answers) = (new byte[9], 0);

        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            for (var id = 3; answers < 1000; id += 2, answers++)
            {
                await stream.WriteAsync((byte[])[.. Get("/livez", id), .. Frame(WindowUpdate, 0, id, [0, 0, 16, 0])], Cancel);
                do
                {
                    await stream.ReadExactlyAsync(header, Cancel).AsTask().WaitAsync(Patience.Seconds(20), Cancel);
                    await stream.ReadExactlyAsync(new byte[header[1] * 256 + header[2]], Cancel);
                } while (header[3] != Headers);
            }
        });

        Assert.True(answers >= 250, $"only {answers} requests were answered, and 250 may be under way");
    }

    [Fact]
    public async Task A_space_after_a_headers_name_is_refused() =>
        Assert.StartsWith("HTTP/1.1 400", await GetAsync("/livez", "X-Remote-User : admin\r\n", null), StringComparison.Ordinal);

    [Fact]
    public async Task A_certificate_further_up_the_chain_is_not_the_user()
    {
        var admin = fixture.Server.AdminCertificate;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issuers = admin.GetECDsaPrivateKey()!;
        using var leaf = new CertificateRequest("CN=thief, O=system:masters", key, HashAlgorithmName.SHA256).Create(
            admin.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuers),
            admin.NotBefore,
            admin.NotAfter,
            [1]
        );
        var chain = SslStreamCertificateContext.Create(leaf.CopyWithPrivateKey(key), [admin], offline: true);

        Assert.Equal([admin.Thumbprint], chain.IntermediateCertificates.Select(sent => sent.Thumbprint));
        Assert.StartsWith("HTTP/1.1 401", await GetAsync("/livez", "", chain), StringComparison.Ordinal);
    }

    private static byte[] Preface => [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(Settings, 0, 0, [])];

    /// <summary>HPACK's static table has GET, https, and the names of the path and the authority.</summary>
    private static byte[] Get(string path, int stream) =>
        Frame(Headers, 5, stream, [0x82, 0x87, 4, (byte)path.Length, .. Encoding.ASCII.GetBytes(path), 1, 1, (byte)'a']);

    private static byte[] Frame(byte type, byte flags, int stream, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, (byte)(stream >> 8), (byte)stream, .. payload];

    private async Task<string?> GetAsync(string path, string headers, SslStreamCertificateContext? own)
    {
        using var answer = new StreamReader(await ConnectAsync(SslApplicationProtocol.Http11, own));
        await answer.BaseStream.WriteAsync(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: a\r\n{headers}\r\n"), Cancel);
        return await answer.ReadLineAsync(Cancel);
    }

    private async Task<SslStream> ConnectAsync(SslApplicationProtocol protocol, SslStreamCertificateContext? own = null)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, fixture.Server.Address.Port, Cancel);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true), false, (_, shown, _, _) => fixture.Server.Trusts(shown));
        await stream.AuthenticateAsClientAsync(
            new()
            {
                TargetHost = "a",
                ApplicationProtocols = [protocol],
                ClientCertificateContext = own,
            },
            Cancel
        );
        return stream;
    }
}
