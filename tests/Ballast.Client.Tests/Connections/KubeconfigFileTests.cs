using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ballast.Client.Tests.Connections;

public sealed class KubeconfigFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-kubeconfig-").FullName;

    [Fact]
    public void A_rotated_client_certificate_is_used_from_then_on()
    {
        WriteCertificate("first");
        WriteKubeconfig();
        var file = new KubeconfigFile(Path("config"));
        Assert.Equal("CN=first", file.Current.ClientCertificate!.Subject);
        WriteCertificate("second");
        Assert.Equal("CN=second", file.Current.ClientCertificate!.Subject);
    }

    [Fact]
    public void Half_a_rotation_leaves_the_last_good_certificate_in_use()
    {
        WriteCertificate("first");
        WriteKubeconfig();
        var file = new KubeconfigFile(Path("config"));
        File.WriteAllText(Path("client.crt"), "-----BEGIN CERTIFICATE-----\nhalf");
        Assert.Equal("CN=first", file.Current.ClientCertificate!.Subject);
    }

    /// <summary>An exception here would end the load balancer's health checks for good.</summary>
    [Theory]
    [InlineData("users:", "users:\n-")]
    [InlineData("users:", "users:\n- user: {}")]
    [InlineData("clusters:", "clusters:\n-")]
    [InlineData("contexts:", "contexts:\n-")]
    public void A_kubeconfig_with_half_an_entry_stays_usable(string whole, string half)
    {
        WriteCertificate("first");
        WriteKubeconfig();
        var file = new KubeconfigFile(Path("config"));
        EditKubeconfig(whole, half);
        Assert.Equal("CN=first", file.Current.ClientCertificate!.Subject);
    }

    [Fact]
    public void A_link_that_is_pointed_elsewhere_is_a_rotation_too()
    {
        WriteCertificate("first");
        WriteKubeconfig();
        foreach (var file in new[] { "client.crt", "client.key" })
        {
            File.Move(Path(file), Path("first-" + file));
            File.CreateSymbolicLink(Path(file), "first-" + file);
        }
        var config = new KubeconfigFile(Path("config"));
        Assert.Equal("CN=first", config.Current.ClientCertificate!.Subject);
        foreach (var file in new[] { "client.crt", "client.key" })
            File.Move(Path("first-" + file), Path("old-" + file));
        WriteCertificate("second");
        Assert.Equal("CN=second", config.Current.ClientCertificate!.Subject);
    }

    [Theory]
    [InlineData("users:", "- { name: old, user: { client-certificate: gone.crt, client-key: gone.key } }")]
    [InlineData("clusters:", "- { name: old, cluster: { server: 'https://old', certificate-authority: gone.crt } }")]
    [InlineData("users:", "-")]
    [InlineData("users:", "- user: {}")]
    public void Entries_that_the_current_context_does_not_use_are_ignored(string list, string entry)
    {
        WriteCertificate("first");
        WriteKubeconfig();
        EditKubeconfig(list, $"{list}\n{entry}");
        var file = new KubeconfigFile(Path("config"));
        WriteCertificate("second");
        Assert.Equal("CN=second", file.Current.ClientCertificate!.Subject);
    }

    [Theory]
    [InlineData("certificate-authority: ca.crt", "certificate-authority-data: DATA+OMITTED!", "not valid base64")]
    [InlineData(
        "client-certificate: client.crt, client-key: client.key",
        "client-certificate-data: a, client-key-data: b",
        "not valid base64"
    )]
    [InlineData("client-key: client.key", "client-key: ca.crt", "key")]
    public void Damaged_credentials_are_a_wrong_kubeconfig(string from, string to, string reason)
    {
        WriteCertificate("first");
        WriteKubeconfig();
        EditKubeconfig(from, to);
        var refusal = Assert.Throws<k8s.Exceptions.KubeConfigException>(() => new KubeconfigFile(Path("config")));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string Path(string name) => System.IO.Path.Combine(_folder, name);

    private void WriteCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        File.WriteAllText(Path("client.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(Path("client.key"), key.ExportPkcs8PrivateKeyPem());
        if (!File.Exists(Path("ca.crt")))
            File.WriteAllText(Path("ca.crt"), certificate.ExportCertificatePem());
    }

    private void EditKubeconfig(string from, string to) =>
        File.WriteAllText(Path("config"), File.ReadAllText(Path("config")).Replace(from, to, StringComparison.Ordinal));

    private void WriteKubeconfig() =>
        File.WriteAllText(
            Path("config"),
            """
            apiVersion: v1
            kind: Config
            current-context: test
            contexts:
            - name: test
              context: { cluster: test, user: test }
            clusters:
            - name: test
              cluster: { server: "https://127.0.0.1:1", certificate-authority: ca.crt }
            users:
            - name: test
              user: { client-certificate: client.crt, client-key: client.key }
            """
        );
}
