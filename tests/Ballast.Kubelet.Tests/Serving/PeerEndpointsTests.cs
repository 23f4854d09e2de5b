using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.ComponentBase.Serving;
using Ballast.Kubelet.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Serving;

public sealed class PeerEndpointsTests : IDisposable
{
    private const string Manager = "CN=system:kube-controller-manager";
    private const string Node = "O=system:nodes, CN=system:node:worker-1";

    private readonly string _file = Path.GetTempFileName();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _authority;
    private readonly PeerEndpoints _endpoints;

    public PeerEndpointsTests()
    {
        var request = new CertificateRequest("CN=kubernetes", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        File.WriteAllText(_file, _authority.ExportCertificatePem());
        _endpoints = new(
            "peer",
            new(_file, TimeProvider.System, NullLogger.Instance),
            _ => Task.FromResult<string[]>(["uid"]),
            TimeProvider.System
        );
    }

    [Theory]
    [InlineData(null, "peer/vouch", "401")]
    [InlineData("CN=system:node:worker-1", "peer/vouch", "403")]
    [InlineData(Node, "peer/withdraw?node=worker-2", "403")]
    [InlineData(Node, "peer/reach?node=worker-2", "403")]
    [InlineData(Node, "peer/pods", "403")]
    [InlineData(Manager, "peer/pods", "[\"uid\"]")]
    [InlineData(Node, "another/vouch", "404")]
    [InlineData(Manager, "peer/reach?node=worker-2", "400")]
    public async Task A_node_may_ask_only_for_itself_and_only_the_node_that_it_means(string? subject, string question, string status) =>
        Assert.Equal(status, await AskAsync(subject, question));

    [Fact]
    public async Task A_peer_vouches_until_the_controller_manager_withdraws_that()
    {
        Assert.Equal("true", await AskAsync(Node, "peer/vouch"));
        await AskAsync(Manager, "peer/withdraw?node=worker-2");
        Assert.Equal("true", await AskAsync(Node, "peer/vouch"));
        await AskAsync(Manager, "peer/withdraw?node=worker-1");
        Assert.Equal("false", await AskAsync(Node, "peer/vouch"));
    }

    public void Dispose()
    {
        File.Delete(_file);
        _authority.Dispose();
        _key.Dispose();
    }

    private async Task<string> AskAsync(string? subject, string question)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = subject is null
            ? null
            : new CertificateRequest(subject, key, HashAlgorithmName.SHA256).Create(
                _authority,
                _authority.NotBefore,
                _authority.NotAfter,
                [1]
            );
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { Connection = { ClientCertificate = certificate }, Response = { Body = body } };
        var url = new Uri($"https://peer/peer/{question}");
        (http.Request.Path, http.Request.QueryString) = (url.AbsolutePath, new(url.Query));
        try
        {
            await _endpoints.HandleAsync(http);
            return Encoding.UTF8.GetString(body.ToArray());
        }
        catch (RequestRefusedException refused)
        {
            return $"{refused.Status}";
        }
    }
}
