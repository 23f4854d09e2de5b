using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authentication.ServiceAccounts;
using Ballast.ApiServer.Server;
using Ballast.ApiServer.Tests.Configuration;
using Ballast.ApiServer.Tests.Server;
using Ballast.ComponentBase.Commands;
using Ballast.Testing.ApiServer;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ApiServer.Tests.Authentication;

public sealed class AuthenticationFlagTests : IDisposable
{
    private readonly TestPki _pki = new(Directory.CreateTempSubdirectory("ballast-flags-").FullName);

    private string SharedAuthority => ProxyFlags(_pki.PathOf("ca.crt"));

    public void Dispose()
    {
        _pki.Dispose();
        Directory.Delete(_pki.Folder, recursive: true);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("--requestheader-uid-headers=X-Other,X-Remote-Uid", "7")]
    public async Task A_proxy_passes_a_uid_only_in_a_configured_header(string flag, string uid)
    {
        var server = await StartAsync($"{SharedAuthority} --requestheader-allowed-names=proxy {flag}");
        var http = new DefaultHttpContext
        {
            Connection = { ClientCertificate = _pki.Client("proxy") },
            Request = { Headers = { ["X-Remote-User"] = "jane", ["X-Remote-Uid"] = "7" } },
        };

        var user = await server.Authenticator.AuthenticateAsync(http, TestContext.Current.CancellationToken);

        Assert.Equal(("jane", uid), (user!.Name, user.Uid));
    }

    [Fact]
    public async Task Proxies_of_the_clients_CA_must_be_named() =>
        Assert.Contains("share a CA", (await Assert.ThrowsAsync<UsageException>(() => StartAsync(SharedAuthority))).Message);

    [Fact]
    public async Task A_CA_with_the_same_name_and_serial_number_is_another()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var ca = _pki.Authority;
        using var twin = new CertificateRequest(ca.SubjectName, key, HashAlgorithmName.SHA256).Create(
            ca.SubjectName,
            X509SignatureGenerator.CreateForECDsa(key),
            ca.NotBefore,
            ca.NotAfter,
            ca.SerialNumberBytes.Span
        );
        using var file = new TemporaryFile(twin.ExportCertificatePem());

        Assert.Equal(2, (await StartAsync(ProxyFlags(file.Path))).Authorities.Count);
    }

    [Fact]
    public async Task Discovery_can_name_another_place_for_the_keys()
    {
        var server = await StartAsync("--service-account-jwks-uri=https://keys.example/a");

        Assert.Contains("\"jwks_uri\":\"https://keys.example/a\"", new IssuerDiscovery(server.ServiceAccounts, "").Configuration);
        await Assert.ThrowsAsync<UsageException>(() => StartAsync("--service-account-jwks-uri=http://keys.example/a"));
    }

    private static string ProxyFlags(string ca) => $"--requestheader-client-ca-file={ca} --requestheader-username-headers=X-Remote-User";

    private async Task<ServerAuthentication> StartAsync(string flags)
    {
        var options = await ConfiguredServer.ParseAsync(
            $"--client-ca-file={_pki.PathOf("ca.crt")} --service-account-issuer=https://issuer.example "
                + $"--service-account-signing-key-file={_pki.PathOf("sa.key")} {flags}"
        );
        return new(options.ToAuthentication(), new InMemoryCatalog(), TimeProvider.System, NullLoggerFactory.Instance);
    }
}
