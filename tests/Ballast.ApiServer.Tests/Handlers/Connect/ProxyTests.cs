using System.Net;
using System.Text;
using Ballast.ApiServer.Handlers.Connect;
using Ballast.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Tests.Handlers.Connect;

/// <summary>The <c>proxy</c> of pods, services and nodes, with a web server on loopback behind it.</summary>
public sealed class ProxyTests(FakeNode node) : IClassFixture<FakeNode>, IAsyncLifetime
{
    private WebApplication _backend = null!;
    private HttpClient _client = null!;
    private string _namespace = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _backend = builder.Build();
        _backend.Run(ServeAsync);
        await _backend.StartAsync(Cancel);
        node.Kubelet = ServeAsync;

        // Their name is that of the subresource, which must not confuse the path.
        var port = new Uri(_backend.Urls.Single()).Port;
        _namespace = "/api/v1/namespaces/" + await node.Server.NamespaceAsync();
        const string Named = "\"metadata\":{\"name\":\"proxy\"}";
        await node.CreateAsync(_namespace + "/serviceaccounts", """{"metadata":{"name":"default"}}""");
        await node.CreateAsync(
            _namespace + "/pods",
            $$"""{ {{Named}},"spec":{"containers":[{"name":"c","image":"i","ports":[{"containerPort":{{port}} }]}]} }""",
            """{"podIP":"127.0.0.1"}"""
        );

        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            SslOptions = { ClientCertificates = [node.Server.AdminCertificate] },
        };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => node.Server.Trusts(certificate);
        _client = new HttpClient(handler) { BaseAddress = node.Server.Address };
        await Eventually.TrueAsync(
            async () => (await _client.GetAsync(Root("pod") + "/", Cancel)).IsSuccessStatusCode,
            "the pod's address"
        );
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _backend.DisposeAsync();
    }

    [Theory]
    [InlineData("pod")]
    [InlineData("node")]
    public async Task Every_method_is_passed_on(string kind)
    {
        foreach (var method in (string[])["DELETE", "GET", "OPTIONS", "PATCH", "POST", "PUT", "PROPFIND"])
        {
            using var answer = await SendAsync(method, Root(kind) + "/a/proxy/b/?c=d");
            Assert.Equal($"{method} /a/proxy/b/?c=d {Root(kind)}/a/proxy/b/", await answer.Content.ReadAsStringAsync(Cancel));
            Assert.False(answer.Headers.Contains("Access-Control-Allow-Origin"));
        }
    }

    [Theory]
    [InlineData("api/v1", "endpoints", """ "subsets":[{"addresses":[{"ip":"127.0.0.1",REF}],"ports":[{"port":PORT}]}]""")]
    [InlineData(
        "apis/discovery.k8s.io/v1",
        "endpointslices",
        """ "addressType":"IPv4","endpoints":[{"addresses":["127.0.0.1"],REF}],"ports":[{"port":PORT}]"""
    )]
    public async Task A_service_leads_only_to_endpoints_that_are_its_namespaces_pods(string api, string resource, string fields)
    {
        var (ns, port) = (_namespace.Split('/')[^1], $"{new Uri(_backend.Urls.Single()).Port}");
        await node.CreateAsync(
            _namespace + "/pods",
            """{"metadata":{"name":"other"},"spec":{"containers":[{"name":"c","image":"i"}]}}""",
            """{"podIP":"127.0.0.2"}"""
        );
        (string Service, string Namespace, string Pod)[] all =
        [
            ("none", "", ""),
            ("foreign", "default", "proxy"),
            ("other", ns, "other"),
            ("own", ns, "proxy"),
        ];
        foreach (var (name, space, pod) in all)
        {
            var endpoints = fields.Replace("PORT", port).Replace("REF", $$""" "targetRef":{"namespace":"{{space}}","name":"{{pod}}"}""");
            await node.CreateAsync(_namespace + "/services", $$"""{"metadata":{"name":"{{name}}"},"spec":{"ports":[{"port":80}]} }""");
            await node.CreateAsync(
                $"{_namespace.Replace("api/v1", api)}/{resource}",
                $$"""{"metadata":{"name":"{{name}}","labels":{"kubernetes.io/service-name":"{{name}}"} },{{endpoints}} }"""
            );
        }

        await Eventually.TrueAsync(async () => await CodeAsync("own") == HttpStatusCode.OK, "the service's proxy");
        foreach (var refused in all[..^1])
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await CodeAsync(refused.Service));

        async Task<HttpStatusCode> CodeAsync(string service) =>
            (await SendAsync("GET", $"{_namespace}/services/{service}/proxy/")).StatusCode;
    }

    [Theory]
    [InlineData("pod")]
    [InlineData("node")]
    public async Task A_redirect_of_an_upgrade_is_neither_followed_nor_passed_on(string kind)
    {
        _client.DefaultRequestHeaders.Add("Connection", "Upgrade");
        _client.DefaultRequestHeaders.Add("Upgrade", "SPDY/3.1");

        using var answer = await SendAsync("GET", Root(kind) + "/moved");

        Assert.Equal((HttpStatusCode.BadGateway, null), (answer.StatusCode, answer.Headers.Location));
    }

    [Fact]
    public async Task Another_method_needs_a_permission_and_a_proxy()
    {
        using var request = new HttpRequestMessage(HttpMethod.Options, Root("pod") + "/");
        using var refused = await node.Server.ClientFor("nobody").SendAsync(request, Cancel);
        using var log = await SendAsync("OPTIONS", _namespace + "/pods/proxy/log");
        Assert.Equal((HttpStatusCode.Forbidden, HttpStatusCode.MethodNotAllowed), (refused.StatusCode, log.StatusCode));
    }

    [Theory]
    [InlineData("GET", "?a=b", 301, "/?a=b")]
    [InlineData("HEAD", "", 301, "/")]
    [InlineData("POST", "", 200, null)]
    [InlineData("GET", "/moved", 302, "/login?next=1")]
    public async Task Redirects_stay_below_the_proxy(string method, string path, int code, string? location)
    {
        using var answer = await SendAsync(method, Root("pod") + path);
        Assert.Equal(
            (code, location is null ? null : Root("pod") + location),
            ((int)answer.StatusCode, answer.Headers.Location?.OriginalString)
        );
    }

    [Theory]
    [InlineData("pod")]
    [InlineData("node")]
    public async Task Links_are_rewritten_in_pages_and_nowhere_else(string kind)
    {
        Assert.Equal($"<a href=\"{Root(kind)}/é\">é</a>", await _client.GetStringAsync(Root(kind) + "/text/html", Cancel));
        Assert.Equal("<a href=\"/é\">é</a>", await _client.GetStringAsync(Root(kind) + "/text/plain", Cancel));
    }

    private static Task ServeAsync(HttpContext http)
    {
        var (request, response) = (http.Request, http.Response);
        response.Headers.AccessControlAllowOrigin = "*";
        if (request.Path == "/moved")
            response.Redirect($"http://{request.Host}/login?next=1");
        var isPage = request.Path.StartsWithSegments("/text");
        var body = isPage
            ? "<a href=\"/é\">é</a>"
            : $"{request.Method} {request.Path}{request.QueryString} {request.Headers["X-Forwarded-Uri"]}";
        response.ContentType = isPage ? request.Path.Value![1..] + "; charset=utf-8" : "text/plain";
        response.ContentLength = Encoding.UTF8.GetByteCount(body);
        return response.WriteAsync(body);
    }

    private string Root(string kind) => kind == "pod" ? _namespace + "/pods/proxy/proxy" : "/api/v1/nodes/n1:10250/proxy";

    private async Task<HttpResponseMessage> SendAsync(string method, string path)
    {
        using var request = new HttpRequestMessage(new(method), path);
        return await _client.SendAsync(request, Cancel);
    }
}

public sealed class HtmlRewriterTests
{
    private static readonly ProxyLinks Links = new("/P", "backend:80", new("front"));

    [Theory]
    [InlineData("""<a href="/a/?b=/c#d">/e</a>""", """<a href="/P/a/?b=/c#d">/e</a>""")]
    [InlineData("<IMG alt='a > b' hidden SRC = /a usemap='/b'/>", "<IMG alt='a > b' hidden SRC = /P/a usemap='/P/b'/>")]
    [InlineData("<a href=http://backend:80/a><a href=//front/a><a href=/>", "<a href=/P/a><a href=//front/P/a><a href=/P/>")]
    [InlineData("1 < 2 <<form action=/à>", "1 < 2 <<form action=/P/à>")]
    [InlineData("<!-- <a href=/a> --><!--><a href=/b>", "<!-- <a href=/a> --><!--><a href=/P/b>")]
    [InlineData("<script src=/a>'<a href=/b>'</SCRIPT><a href=/c>", "<script src=/P/a>'<a href=/b>'</SCRIPT><a href=/P/c>")]
    [InlineData("<a href=a><a href=../a><a href=//other/a><a href=https://other/a><a href=/P/a><a href><a href=''>", null)]
    [InlineData("""<div href=/a><a title=/a><a title="href=/a">""", null)]
    [InlineData("<a href=\"/never ends>", null)]
    public void A_page_is_the_same_however_it_is_cut(string page, string? rewritten)
    {
        var bytes = Encoding.UTF8.GetBytes(page);
        for (var size = 1; size <= bytes.Length; size++)
        {
            var rewriter = new HtmlRewriter(Links.Rewrite);
            Assert.Equal(rewritten ?? page, Encoding.UTF8.GetString([.. bytes.Chunk(size).Append([]).SelectMany(c => rewriter.Next(c))]));
        }
    }

    [Fact]
    public void A_tag_without_end_is_not_held_back()
    {
        var chunk = Encoding.UTF8.GetBytes("<a " + string.Concat(Enumerable.Repeat("<a b=c ", 10_000)));
        Assert.Equal(chunk, new HtmlRewriter(Links.Rewrite).Next(chunk));
    }
}
