using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Apply.Revocations;

/// <summary>What an operator has named: one of a user, a serial number and a file.</summary>
public sealed record RevocationTarget(string? User = null, string? Serial = null, string? File = null)
{
    public const string NodePrefix = "system:node:";

    /// <exception cref="ClusterException">It is unknown, or not of this cluster.</exception>
    internal IReadOnlyList<ClientCertificate> FindIn(CertificateInventory inventory)
    {
        if (File is not null)
            return Read(File, inventory.CaPem);
        var found = inventory.Known.Where(one => Serial is null ? one.User == User : Digits(one.Serial) == Digits(Serial)).ToList();
        if (found.Count > 0 || inventory.Nodes.Any(node => User == NodePrefix + node))
            return found;
        var what = Serial is null ? $"of the user \"{User}\"" : $"with the hexadecimal serial number \"{Serial}\"";
        throw new ClusterException(
            inventory.Recorded is null
                ? $"no host has a certificate {what}, and {string.Join("; ", inventory.Problems)}; nothing was changed"
                : $"no certificate {what} is known; nothing was changed",
            inventory.Recorded is null ? 1 : 2
        )
        {
            Hint = "see ballast certs list, or name the certificate's file or kubeconfig",
        };
    }

    /// <summary>As openssl prints it, with or without colons.</summary>
    private static string Digits(string serial) =>
        serial.Split('=', 'x')[^1].Replace(":", "", StringComparison.Ordinal).Trim().TrimStart('0').ToUpperInvariant();

    private static List<ClientCertificate> Read(string path, string caPem)
    {
        var all = Load(path);
        if (all.Count == 0)
            throw new ClusterException($"{path} has no certificate, neither as PEM nor for a user of a kubeconfig", 2);
        return all.Where(one => WhyNot(one, caPem) is null).Select(one => ClientCertificate.Of(one)).ToList() is [_, ..] revocable
            ? revocable
            : throw new ClusterException($"the certificate in {path} {WhyNot(all[0], caPem)}; nothing was changed", 2)
            {
                Hint = "for a CA, a server, etcd or the front proxy, only this helps: ballast certs rotate-ca",
            };
    }

    private static string? WhyNot(X509Certificate2 certificate, string caPem) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority) ? "is a CA"
        : !CertificateAuthority.HasSigned(caPem, certificate) ? "was not signed by this cluster's CA for API clients"
        : certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().Any(usage => usage.EnhancedKeyUsages["1.3.6.1.5.5.7.3.2"] is null)
            ? "is no client's"
        : null;

    private static X509Certificate2Collection Load(string path)
    {
        try
        {
            var text = ConfigurationFile.ReadText(path);
            if (!text.Contains("-----BEGIN", StringComparison.Ordinal))
            {
                var kubeconfig = new KubeconfigDocument(ConfigurationFile.Parse(text, path));
                text = string.Join('\n', kubeconfig.Entries("user").Select(user => kubeconfig.Pem(user.Fields, "client-certificate")));
                kubeconfig.Root.File.Check(problems => new ClusterException(problems, 2));
            }
            X509Certificate2Collection certificates = [];
            certificates.ImportFromPem(text);
            return certificates;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ClusterException($"no certificate can be read from {path}: {unreadable.Message}", 2);
        }
    }
}
