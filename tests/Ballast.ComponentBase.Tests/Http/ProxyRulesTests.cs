using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Http;

namespace Ballast.ComponentBase.Tests.Http;

public sealed class ProxyRulesTests
{
    [Theory]
    [InlineData("", "https://example.com", true)]
    [InlineData("", "https://localhost:6443", false)]
    [InlineData("", "https://127.0.3.4", false)]
    [InlineData("", "https://[::1]", false)]
    [InlineData("*", "https://example.com", false)]
    [InlineData("10.0.0.0/8", "https://10.1.2.3:2379", false)]
    [InlineData("10.1.2.3/8", "https://10.9.9.9", false)]
    [InlineData("10.0.0.0/8", "https://11.1.2.3", true)]
    [InlineData("10.0.0.0/8", "https://[fd00::1]", true)]
    [InlineData("fd00::/8", "https://[fd00::1]", false)]
    [InlineData("fd00::1", "https://[fd00::1]:8443", false)]
    [InlineData("[fd00::1]:443", "https://[fd00::1]", false)]
    [InlineData("[fd00::1]:443", "https://[fd00::1]:8443", true)]
    [InlineData("10.1.2.3:9000", "https://10.1.2.3:9000", false)]
    [InlineData("10.1.2.3:9000", "https://10.1.2.3", true)]
    [InlineData("other.org, Example.com", "https://example.com", false)]
    [InlineData("example.com", "https://s3.example.com", false)]
    [InlineData("example.com", "https://notexample.com", true)]
    [InlineData(".example.com", "https://example.com", true)]
    [InlineData(".example.com", "https://s3.example.com", false)]
    [InlineData("*.example.com", "https://s3.example.com", false)]
    [InlineData("example.com:8443", "https://example.com", true)]
    [InlineData(",:,/,[", "https://example.com", true)]
    public void NO_PROXY_is_read_as_Go_reads_it(string exceptions, string url, bool takesProxy) =>
        Assert.Equal(takesProxy, Rules(("HTTPS_PROXY", "proxy:3128"), ("NO_PROXY", exceptions)).GetProxy(new(url)) is not null);

    [Fact]
    public void Each_scheme_has_its_own_variable_and_upper_case_wins()
    {
        var rules = Rules(("HTTPS_PROXY", "upper:1"), ("https_proxy", "lower:2"));
        Assert.Equal(new("http://upper:1"), rules.GetProxy(new("https://example.com")));
        Assert.Null(rules.GetProxy(new("http://example.com")));
        Assert.Equal(new("socks5://lower:2"), Rules(("http_proxy", "socks5://lower:2")).GetProxy(new("http://example.com")));
    }

    [Theory]
    [InlineData("ALL_PROXY")]
    [InlineData("all_proxy")]
    public void ALL_PROXY_serves_a_scheme_that_has_no_proxy_of_its_own(string name)
    {
        var rules = Rules(("HTTP_PROXY", "own:1"), (name, "socks5://all:2"), ("NO_PROXY", "example.org"));
        Assert.Equal(new("http://own:1"), rules.GetProxy(new("http://example.com")));
        Assert.Equal(new("socks5://all:2"), rules.GetProxy(new("https://example.com")));
        Assert.Null(rules.GetProxy(new("https://example.org")));
    }

    [Fact]
    public async Task The_proxy_gets_the_request_and_the_credentials_of_its_URL()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var transport = new HttpTransport { Proxy = Rules(("HTTP_PROXY", $"http://ann:p%40ss@{proxy.LocalEndpoint}")) };
        using var http = transport.CreateClient(TimeSpan.FromSeconds(60));
        var answer = http.GetAsync(new Uri("http://hook.invalid/x"), cancel);
        var request = new List<string>();
        for (var attempt = 0; attempt < 2 && !request.Any(IsAuthorization); attempt++)
        {
            using var client = await proxy.AcceptTcpClientAsync(cancel);
            using var reader = new StreamReader(client.GetStream());
            while (await reader.ReadLineAsync(cancel) is { Length: > 0 } line)
                request.Add(line);
            var status = request.Any(IsAuthorization) ? "204 No Content" : "407 No\r\nProxy-Authenticate: Basic";
            var head = $"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
            await client.GetStream().WriteAsync(System.Text.Encoding.ASCII.GetBytes(head), cancel);
        }
        Assert.Equal(HttpStatusCode.NoContent, (await answer).StatusCode);
        Assert.Equal("GET http://hook.invalid/x HTTP/1.1", request[0]);

        static bool IsAuthorization(string line) => line == $"Proxy-Authorization: Basic {Convert.ToBase64String("ann:p@ss"u8)}";
    }

    [Fact]
    public void Cluster_traffic_takes_none()
    {
        using var handler = new HttpTransport().CreateHandler();
        Assert.False(handler.UseProxy);
    }

    private static ProxyRules Rules(params (string Name, string Value)[] variables) =>
        new(name => variables.FirstOrDefault(v => v.Name == name).Value);
}
