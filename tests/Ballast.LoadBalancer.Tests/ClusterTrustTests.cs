using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Tests.Fixtures;

namespace Ballast.LoadBalancer.Tests;

public sealed class ClusterTrustTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-trust-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Otherwise every server answers 401 when the old one expires. A kubelet renews without touching its kubeconfig.</summary>
    [Fact]
    public async Task Health_checks_leave_their_connection_when_the_client_certificate_is_renewed()
    {
        var pair = Path.Combine(_folder, "kubelet-client-current.pem");
        WritePair(pair, "system:node:first");
        var kubeconfig = Path.Combine(_folder, "kubelet.conf");
        File.WriteAllText(
            kubeconfig,
            $$"""
            apiVersion: v1
            kind: Config
            clusters:
            - name: c
              cluster: {server: "https://127.0.0.1:6444", tls-server-name: kubernetes}
            users:
            - name: u
              user:
                client-certificate: {{pair}}
                client-key: {{pair}}
            contexts:
            - name: u@c
              context: {cluster: c, user: u}
            current-context: u@c
            """
        );
        await using var cluster = new BalancerFixture();
        var server = cluster.AddServer("a");
        cluster.Start(o => o with { Kubeconfig = kubeconfig });
        Assert.Equal("CN=system:node:first", await SoonCheckedByAsync(server));
        WritePair(pair, "system:node:second");
        Assert.Equal("CN=system:node:second", await SoonCheckedByAsync(server));

        // Half a replacement: what was read last stays in use.
        File.Delete(pair);
        Assert.Equal("CN=system:node:second", await SoonCheckedByAsync(server));
    }

    [Fact]
    public async Task A_replaced_CA_file_decides_about_the_next_connection()
    {
        using var other = new TestAuthority();
        await using var cluster = new BalancerFixture();
        var server = cluster.AddServer("a");
        cluster.Start(o => o with { CertificateAuthority = other.CaFile });
        await cluster.BecomesAsync(server, BackendState.Down);

        File.Copy(cluster.Authority.CaFile, other.CaFile, overwrite: true);
        await cluster.BecomesAsync(server, BackendState.Ready);
    }

    /// <summary>It would run, and find every server down.</summary>
    [Fact]
    public void A_kubeconfig_without_a_CA_is_refused_unless_a_CA_file_is_given()
    {
        var kubeconfig = Path.Combine(_folder, "config");
        File.WriteAllText(
            kubeconfig,
            """
            current-context: a
            contexts: [{name: a, context: {cluster: a, user: a}}]
            clusters: [{name: a, cluster: {server: "https://127.0.0.1:1", insecure-skip-tls-verify: true}}]
            users: [{name: a, user: {token: a}}]
            """
        );
        var refusal = Assert.Throws<CryptographicException>(() => new ClusterTrust("", kubeconfig, TimeProvider.System));
        Assert.Contains("give --certificate-authority", refusal.Message, StringComparison.Ordinal);

        using var authority = new TestAuthority();
        Assert.Equal("a", new ClusterTrust(authority.CaFile, kubeconfig, TimeProvider.System).Token);
    }

    private static async Task<string?> SoonCheckedByAsync(FakeApiServer server)
    {
        server.CheckedBy.Clear();
        await BalancerFixture.EventuallyAsync(() => server.CheckedBy.Count >= 5, "five health checks");
        return server.CheckedBy.Last();
    }

    private static void WritePair(string path, string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddHours(1)
        );
        File.WriteAllText(path, certificate.ExportCertificatePem() + "\n" + key.ExportECPrivateKeyPem() + "\n");
    }
}
