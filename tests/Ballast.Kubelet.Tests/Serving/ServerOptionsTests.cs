using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Tests.Api;
using Ballast.Testing;

namespace Ballast.Kubelet.Tests.Serving;

public sealed class ServerOptionsTests : WholeKubelet
{
    private const TlsCipherSuite Chosen = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256;

    [Fact]
    public async Task Health_and_nothing_else_is_served_in_plain_HTTP()
    {
        var endpoint = new IPEndPoint(IPAddress.Loopback, TestPort.Reserve());
        Run(change: o => o with { Server = new() { Healthz = endpoint } });
        await UntilListeningAsync(endpoint.Port);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{endpoint}") };

        Assert.Equal("ok", await http.GetStringAsync("/healthz", Cancel));
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("/pods", Cancel)).StatusCode);
    }

    [Fact]
    public async Task Health_is_open_without_credentials_and_checks_those_that_are_given()
    {
        var port = TestPort.Reserve();
        var review = new
        {
            status = new
            {
                allowed = false,
                authenticated = true,
                user = new { username = "reader" },
            },
        };
        Server.Intercept = (request, _) =>
            Task.FromResult(
                request.RequestUri!.AbsolutePath.EndsWith("reviews", StringComparison.Ordinal)
                    ? new HttpResponseMessage(HttpStatusCode.Created) { Content = JsonContent.Create(review) }
                    : null
            );
        Run(change: o => o with { Port = port });
        await UntilListeningAsync(port);
        using var http = new HttpClient(
            new SocketsHttpHandler
            {
                UseProxy = false,
                SslOptions = { RemoteCertificateValidationCallback = (_, server, _, _) => server is not null },
            }
        );
        var health = new Uri($"https://127.0.0.1:{port}/healthz");
        Assert.Equal("ok", await http.GetStringAsync(health, Cancel));

        http.DefaultRequestHeaders.Authorization = new("Bearer", "token");
        using var refused = await http.GetAsync(health, Cancel);

        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        Assert.Contains("[healthz proxy]", await refused.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TLS_12_has_the_chosen_cipher_suite_or_is_refused(bool requiresTls13)
    {
        var port = TestPort.Reserve();
        Run(change: o =>
            o with
            {
                Port = port,
                Server = new()
                {
                    Tls = new() { MinVersion = requiresTls13 ? "VersionTLS13" : "", CipherSuites = [Chosen] },
                },
            }
        );
        await UntilListeningAsync(port);

        Assert.Equal(requiresTls13 ? null : Chosen, await ShakeHandsAsync(port, SslProtocols.Tls12));
        Assert.NotNull(await ShakeHandsAsync(port, SslProtocols.Tls13));
    }

    [Fact]
    public async Task A_changed_certificate_is_served_to_a_client_that_names_no_host()
    {
        var (port, clock) = (TestPort.Reserve(), new MovableClock());
        Time = clock;
        Write("CN=old");
        Run(change: o => o with { Port = port, CertificateFile = Folder["tls.crt"], KeyFile = Folder["tls.key"] });
        await UntilListeningAsync(port);
        Assert.Equal("CN=old", await ServedAsync());

        Write("CN=new");

        await clock.SkipAsync(TimeSpan.FromSeconds(10), Eventually.TrueAsync(async () => await ServedAsync() == "CN=new", "the new one"));

        void Write(string subject)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var now = DateTimeOffset.UtcNow;
            using var made = new CertificateRequest(subject, key, HashAlgorithmName.SHA256).CreateSelfSigned(now, now.AddDays(1));
            File.WriteAllText(Folder["tls.key"], key.ExportPkcs8PrivateKeyPem());
            File.WriteAllText(Folder["tls.crt"], made.ExportCertificatePem());
        }

        async Task<string> ServedAsync()
        {
            using var tcp = new TcpClient();
            await tcp.ConnectAsync(IPAddress.Loopback, port, Cancel);
            await using var tls = new SslStream(tcp.GetStream(), false, (_, certificate, _, _) => certificate is not null);
            await tls.AuthenticateAsClientAsync(new() { TargetHost = "" }, Cancel);
            return tls.RemoteCertificate!.Subject;
        }
    }

    [Fact]
    public async Task What_is_only_read_refuses_other_methods()
    {
        var port = TestPort.Reserve();
        var review = new
        {
            status = new
            {
                allowed = true,
                authenticated = true,
                user = new { username = "admin" },
            },
        };
        Server.Intercept = (request, _) =>
            Task.FromResult(
                request.RequestUri!.AbsolutePath.EndsWith("reviews", StringComparison.Ordinal)
                    ? new HttpResponseMessage(HttpStatusCode.Created) { RequestMessage = request, Content = JsonContent.Create(review) }
                    : null
            );
        Run(change: o => o with { Port = port });
        await UntilListeningAsync(port);
        using var http = new HttpClient(
            new SocketsHttpHandler
            {
                UseProxy = false,
                SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null },
            }
        )
        {
            BaseAddress = new($"https://127.0.0.1:{port}"),
            DefaultRequestHeaders = { Authorization = new("Bearer", "token") },
        };

        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/pods", Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await http.DeleteAsync("/pods", Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await http.PostAsync("/containerLogs/a/b/c", null, Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await http.PostAsync("/checkpoint/a/b/c", null, Cancel)).StatusCode);
    }

    private static async Task<TlsCipherSuite?> ShakeHandsAsync(int port, SslProtocols version)
    {
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, port, Cancel);
        await using var tls = new SslStream(tcp.GetStream(), false, (_, certificate, _, _) => certificate is not null);
        var failure = await Record.ExceptionAsync(() =>
            tls.AuthenticateAsClientAsync(new() { TargetHost = "node-1", EnabledSslProtocols = version }, Cancel)
        );
        return failure is null ? tls.NegotiatedCipherSuite : null;
    }

    private static Task UntilListeningAsync(int port) =>
        Eventually.TrueAsync(
            async () =>
            {
                using var tcp = new TcpClient();
                return await Record.ExceptionAsync(() => tcp.ConnectAsync(IPAddress.Loopback, port, Cancel).AsTask()) is null;
            },
            "the server"
        );
}
