using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.Client.Access;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Ballast.Testing.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Kubelet.Tests.Serving;

public sealed class CallersTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly ECDsa _caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _ca;

    public CallersTests()
    {
        var request = new CertificateRequest("CN=kubernetes", _caKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _ca = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        File.WriteAllText(_folder["ca.crt"], _ca.ExportCertificatePem());
    }

    public void Dispose()
    {
        _ca.Dispose();
        _caKey.Dispose();
        _folder.Dispose();
    }

    private X509Certificate2 Issue(string subject)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.2")], false));
        return request.Create(_ca, DateTimeOffset.UtcNow.AddMinutes(-1), DateTimeOffset.UtcNow.AddMinutes(30), [1, 2, 3]);
    }

    private async Task<int> AskAsync(X509Certificate2? certificate, string? ca, string subresource = "proxy")
    {
        var http = new DefaultHttpContext();
        http.Connection.ClientCertificate = certificate;
        var authority = ca is null ? null : CertificateAuthorities.FromFlag("client-ca-file", ca, Context);
        return await StatusAsync(
            new DelegatedAccess(authority, null, null, Context).AuthorizeNodeAsync(http, "node-1", "get", subresource)
        );
    }

    private static ComponentContext Context => new(NullLoggerFactory.Instance, TimeProvider.System);

    private static async Task<int> StatusAsync(Task authorization) =>
        await Record.ExceptionAsync(() => authorization) is { } refusal ? Assert.IsType<RequestRefusedException>(refusal).Status : 200;

    [Fact]
    public async Task Everyone_else_is_reviewed_by_the_API_server_whose_answers_expire()
    {
        var (time, granted, down) = (new FakeTimeProvider(), "prometheus get nodes/metrics node-1", false);
        using var server = new InMemoryApiServer();
        server.Intercept = async (request, cancel) =>
        {
            var spec = JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancel))!["spec"]!;
            object status = spec["resourceAttributes"] is { } on
                ? new { allowed = $"{spec["user"]} {on["verb"]} {on["resource"]}/{on["subresource"]} {on["name"]}" == granted }
                : new { authenticated = (string?)spec["token"] == "good", user = new { username = "prometheus" } };
            return new(down ? HttpStatusCode.Forbidden : HttpStatusCode.Created) { Content = JsonContent.Create(new { status }) };
        };
        using var api = server.CreateClient();
        var callers = new DelegatedAccess(null, api, api, Context with { Time = time });
        Task<int> Ask(string token, string verb, params string[] subresources) =>
            StatusAsync(
                callers.AuthorizeNodeAsync(
                    new DefaultHttpContext { Request = { Headers = { Authorization = "Bearer " + token } } },
                    "node-1",
                    verb,
                    subresources
                )
            );

        Assert.Equal(200, await Ask("good", "get", "pods", "metrics"));
        Assert.Equal(403, await Ask("good", "get", "proxy"));
        Assert.Equal(403, await Ask("good", "create", "metrics"));
        Assert.Equal(401, await Ask("bad", "get", "metrics"));
        (granted, down) = ("", true);
        Assert.Equal(200, await Ask("good", "get", "metrics"));
        time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(503, await Ask("good", "get", "metrics"));
        down = false;
        Assert.Equal(403, await Ask("good", "get", "metrics"));
    }

    [Theory]
    [InlineData("CN=kube-apiserver-kubelet-client", 200)]
    [InlineData("CN=kube-apiserver-kubelet-client, O=kubeadm:cluster-admins", 200)]
    [InlineData("CN=kubernetes-admin, O=kubeadm:cluster-admins", 200)]
    [InlineData("CN=kubernetes-super-admin, O=system:masters", 200)]
    [InlineData("CN=system:node:worker-1, O=kube-apiserver-kubelet-client", 403)]
    [InlineData("CN=system:node:worker-1, O=system:nodes", 403)]
    [InlineData("CN=system:masters", 403)]
    [InlineData("CN=system:node:worker-1, CN=kube-apiserver-kubelet-client, O=system:nodes", 403)]
    public async Task By_the_name_or_the_groups_of_the_certificate(string subject, int expected)
    {
        using var certificate = Issue(subject);
        Assert.Equal(expected, await AskAsync(certificate, _folder["ca.crt"]));
    }

    [Theory]
    [InlineData("metrics", 200)]
    [InlineData("proxy", 403)]
    public async Task A_scraper_reads_metrics_without_an_API_server_and_nothing_else(string subresource, int expected)
    {
        using var certificate = Issue("CN=prometheus, O=system:monitoring");
        Assert.Equal(expected, await AskAsync(certificate, _folder["ca.crt"], subresource));
    }

    [Theory]
    [InlineData("CN=prometheus, O=system:monitoring", 403)]
    [InlineData("CN=admin, O=system:masters", 200)]
    public async Task A_scraper_takes_no_profile(string subject, int expected)
    {
        using var certificate = Issue(subject);
        var http = new DefaultHttpContext { Request = { Path = "/debug/pprof/profile" }, Connection = { ClientCertificate = certificate } };
        var access = new DelegatedAccess(
            CertificateAuthorities.FromFlag("client-ca-file", _folder["ca.crt"], Context),
            null,
            null,
            Context
        );

        Assert.Equal(expected, await StatusAsync(access.AuthorizePathAsync(http)));
    }

    [Fact]
    public async Task Nobody_without_a_certificate_of_the_ca()
    {
        Assert.Equal(401, await AskAsync(null, _folder["ca.crt"]));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = new CertificateRequest("CN=me, O=system:masters", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddMinutes(-1),
            DateTimeOffset.UtcNow.AddMinutes(30)
        );
        Assert.Equal(401, await AskAsync(own, _folder["ca.crt"]));
        using var good = Issue("CN=admin, O=system:masters");
        Assert.Equal(401, await AskAsync(good, ca: null));
    }
}
