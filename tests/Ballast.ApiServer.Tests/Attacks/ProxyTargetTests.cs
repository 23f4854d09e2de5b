using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers.Connect;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Attacks;

/// <summary>
/// Who may use a pod's proxy reaches that pod's ports through the API server, and no other host; and shows the pod nothing to act with in
/// somebody's name.
/// </summary>
public sealed class ProxyTargetTests(ApiServerFixture fixture) : IAsyncLifetime
{
    private readonly TcpListener _pod = new(IPAddress.Loopback, 0);
    private string _proxy = "";
    private string _ns = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private TestApiServer Server => fixture.Server;

    private int Port => ((IPEndPoint)_pod.LocalEndpoint).Port;

    public async ValueTask InitializeAsync()
    {
        _pod.Start();
        _ns = await Server.NamespaceAsync();
        await MustAsync(HttpMethod.Post, $"/api/v1/namespaces/{_ns}/serviceaccounts", """{"metadata":{"name":"default"}}""");
        await MustAsync(
            HttpMethod.Post,
            $"/api/v1/namespaces/{_ns}/pods",
            $$$"""{"metadata":{"name":"a"},"spec":{"containers":[{"name":"c","image":"i","ports":[{"name":"web","containerPort":{{{Port}}}}]}]}}"""
        );
        _proxy = $"/api/v1/namespaces/{_ns}/pods/a";
        await MoveAsync("127.0.0.1", Server);
    }

    public ValueTask DisposeAsync()
    {
        _pod.Dispose();
        return default;
    }

    [Theory]
    [InlineData("x%40127.0.0.2")]
    [InlineData("80%40127.0.0.2")]
    [InlineData("80%2F..%2F")]
    [InlineData("80%3Fx")]
    [InlineData("80%23")]
    [InlineData("0")]
    [InlineData("65536")]
    [InlineData("99999999999999999999")]
    [InlineData("-1")]
    [InlineData("ssh")]
    public async Task A_port_is_a_number_or_one_of_the_pods_names(string port)
    {
        using var answer = await Server.Admin.GetAsync($"{_proxy}:{port}/proxy/", Cancel);
        var status = JsonNode.Parse(await answer.Content.ReadAsStringAsync(Cancel))!.AsObject();
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.StartsWith("invalid port", status.StringAt("message"), StringComparison.Ordinal);
    }

    /// <summary>
    /// The path stays the path; who asks, and what with, is not the pod's to know; and where the pod sends on to is for the client to
    /// follow.
    /// </summary>
    [Theory]
    [InlineData("")]
    [InlineData(":web")]
    public async Task The_pod_gets_the_request_without_credentials(string port)
    {
        var served = ServeAsync();
        using var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            SslOptions = { ClientCertificates = [Server.AdminCertificate] },
        };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => Server.Trusts(certificate);
        using var client = new HttpClient(handler) { BaseAddress = Server.Address };
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{_proxy}{port}/proxy/a%3Fb/%40c?d=e");
        request.Headers.Add("Authorization", "Bearer secret");
        request.Headers.Add("Impersonate-User", "kubernetes-admin");
        request.Headers.Add("Impersonate-Group", "system:masters");
        request.Headers.Add("X-Remote-User", "somebody");
        request.Headers.Add("X-Remote-Group", "system:masters");
        request.Headers.Add("X-Mine", "yes");
        using var answer = await client.SendAsync(request, Cancel);
        var seen = await served;
        Assert.StartsWith("GET /a%3Fb/@c?d=e HTTP/1.1", seen, StringComparison.Ordinal);
        Assert.Contains("X-Mine: yes", seen, StringComparison.Ordinal);
        foreach (var secret in (string[])["Authorization", "Impersonate-", "X-Remote-"])
            Assert.DoesNotContain(secret, seen, StringComparison.OrdinalIgnoreCase);
        Assert.Equal((HttpStatusCode.Redirect, "http://127.0.0.2:1/"), (answer.StatusCode, answer.Headers.Location?.ToString()));
    }

    [Fact]
    public async Task This_hosts_loopback_is_out_of_reach()
    {
        // At an address of its own, and not on a machine that is the whole cluster.
        await using var server = await TestApiServer.StartAsync(fixture.Etcd, o =>
            o with
            {
                AdvertiseAddress = IPAddress.Parse("192.0.2.1"),
            }
        );
        foreach (var ip in (string[])["127.0.0.1", "::1", "0.0.0.0"])
        {
            await MoveAsync(ip, server);
            var (code, status) = await server.SendAsync(HttpMethod.Get, _proxy + "/proxy/");
            Assert.Equal((HttpStatusCode.BadRequest, "address not allowed"), (code, status.StringAt("message")));
        }
        Assert.False(_pod.Pending());
    }

    [Theory]
    [InlineData("10.0.0.1", "127.0.0.1", false)]
    [InlineData("127.0.0.1", "127.3.2.1", true)]
    [InlineData("127.0.0.1", "169.254.169.254", false)]
    [InlineData("10.0.0.1", "10.1.2.3", true)]
    [InlineData("10.0.0.1", "fd00::1", true)]
    [InlineData("10.0.0.1", "fe80::1", false)]
    [InlineData("10.0.0.1", "ff02::1", false)]
    [InlineData("10.0.0.1", "::", false)]
    [InlineData("10.0.0.1", "::ffff:169.254.169.254", false)]
    [InlineData("10.0.0.1", "255.255.255.255", false)]
    [InlineData("10.0.0.1", "224.0.0.1", false)]
    public void Only_other_hosts_are_allowed(string own, string target, bool expected) =>
        Assert.Equal(expected, new ForwardConnections(IPAddress.Parse(own)).IsAllowed(IPAddress.Parse(target)));

    /// <summary>One request: says what came, and sends its client elsewhere.</summary>
    private async Task<string> ServeAsync()
    {
        using var connection = await _pod.AcceptTcpClientAsync(Cancel);
        var stream = connection.GetStream();
        var seen = new StringBuilder();
        var buffer = new byte[4096];
        while (!seen.ToString().Contains("\r\n\r\n", StringComparison.Ordinal))
            seen.Append(Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer, Cancel)));
        const string Elsewhere = "HTTP/1.1 302 Found\r\nLocation: http://127.0.0.2:1/\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(Elsewhere), Cancel);
        return seen.ToString();
    }

    /// <summary>Waits for the cache of <paramref name="server"/>, which its proxy reads.</summary>
    private async Task MoveAsync(string ip, TestApiServer server)
    {
        await MustAsync(
            HttpMethod.Patch,
            $"/api/v1/namespaces/{_ns}/pods/a/status",
            $$$"""{"status":{"podIP":"{{{ip}}}","podIPs":[{"ip":"{{{ip}}}"}]}}"""
        );
        await Testing.Eventually.TrueAsync(async () =>
            ((await server.SendAsync(HttpMethod.Get, _proxy + "?resourceVersion=0")).Body["status"] as JsonObject)?.StringAt("podIP") == ip
        );
    }

    private async Task MustAsync(HttpMethod method, string path, string body)
    {
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        var (code, answer) = await Server.SendAsync(method, path, body, type);
        Assert.True((int)code < 300, answer.ToJsonString());
    }
}
