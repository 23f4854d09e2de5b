using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.Admin.Pki;
using Ballast.Client.Access;

namespace Ballast.Monitoring.Prometheus;

/// <summary>
/// The self-signed certificate by which a cluster's monitors know each other, and hosts of the role etcd know them. Trusting the cluster's
/// CA instead would let every node silence alerts, and a certificate of etcd's CA could read every Secret.
/// </summary>
public static class MonitorIdentity
{
    /// <summary>Certificate and key in one, so that they change together.</summary>
    internal const string File = "monitor.pem";

    private const string Name = "ballast-monitoring";

    /// <returns>The certificate and its key, as PEM.</returns>
    public static string Create(TimeProvider time)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = CertificateAuthority.Request(new(Name) { Organizations = [DelegatedAccess.MonitoringGroup] }, key);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(Name);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        // It is pinned, like an SSH host key. Nobody could be alerted of its expiry.
        using var made = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, time.GetUtcNow().AddYears(100));
        return $"{made.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    public static string CertificateOf(string identity) => identity[PemEncoding.Find(identity).Location] + "\n";

    internal static bool IsIntact(string identity)
    {
        try
        {
            using var pair = X509Certificate2.CreateFromPem(identity, identity);
            return true;
        }
        catch (Exception damaged) when (damaged is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    internal static JsonObject ClientTls(string file = File, bool verify = true) =>
        new JsonObject
        {
            ["cert_file"] = file,
            ["key_file"] = file,
            ["ca_file"] = file,
            ["server_name"] = Name,
            ["insecure_skip_verify"] = !verify,
        };

    internal static JsonObject ServerTls(string file) =>
        new JsonObject
        {
            ["cert_file"] = file,
            ["key_file"] = file,
            ["client_ca_file"] = file,
            ["client_auth_type"] = "RequireAndVerifyClientCert",
        };
}
