using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Serving;

namespace Ballast.Testing.ApiServer;

/// <summary>A throw-away cluster CA in a folder: the files that a server's flags name, and certificates for any client.</summary>
public sealed class TestPki : IDisposable
{
    private readonly ThrowawayAuthority _ca = new(TimeSpan.FromDays(1));

    public TestPki(string folder)
    {
        Folder = folder;
        Authority = _ca.Own.Load();
        File.WriteAllText(PathOf("ca.crt"), _ca.Own.Certificate);
        Write("apiserver", Issue("CN=kube-apiserver", "1.3.6.1.5.5.7.3.1", "kubernetes.default.svc"));
        Write("kubelet", Issue("O=system:nodes,CN=system:node:test", "1.3.6.1.5.5.7.3.1"));
        using var signing = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        File.WriteAllText(PathOf("sa.key"), signing.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(PathOf("sa.pub"), signing.ExportSubjectPublicKeyInfoPem());
    }

    public string Folder { get; }

    public X509Certificate2 Authority { get; }

    public string PathOf(string name) => Path.Combine(Folder, name);

    /// <summary>A client's certificate with its key.</summary>
    public X509Certificate2 Client(string user, params IEnumerable<string> groups) =>
        Issue(string.Join(',', groups.Select(g => $"O={g}").Append($"CN={user}")), "1.3.6.1.5.5.7.3.2");

    /// <summary>A server's certificate with its key, for the loopback address and <paramref name="dnsName"/>.</summary>
    public X509Certificate2 Server(string dnsName) => Issue($"CN={dnsName}", "1.3.6.1.5.5.7.3.1", dnsName);

    /// <summary>Writes <c>NAME.crt</c> and <c>NAME.key</c>.</summary>
    public void Write(string name, X509Certificate2 certificate)
    {
        File.WriteAllText(PathOf(name + ".crt"), certificate.ExportCertificatePem());
        File.WriteAllText(PathOf(name + ".key"), certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
    }

    public void Dispose()
    {
        Authority.Dispose();
        _ca.Dispose();
    }

    private X509Certificate2 Issue(string subject, string usage, params IEnumerable<string> dnsNames) =>
        _ca.Issue(new(subject), usage, dnsNames).Load();
}
