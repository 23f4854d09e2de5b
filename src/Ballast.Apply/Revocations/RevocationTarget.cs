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
            return [Read(File, inventory.CaPem)];
        var found = inventory.Known.Where(one => Serial is null ? one.User == User : Digits(one.Serial) == Digits(Serial)).ToList();
        if (found.Count > 0 || inventory.Nodes.Any(node => User == NodePrefix + node))
            return found;
        var what = Serial is null ? $"of the user \"{User}\"" : $"with the serial number \"{Serial}\"";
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

    private static ClientCertificate Read(string path, string caPem)
    {
        using var certificate = Load(path);
        if (certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority))
            throw OnlyRotation("is a CA");
        if (!CertificateAuthority.HasSigned(caPem, certificate))
            throw OnlyRotation($"was signed by {certificate.Issuer}, which is not this cluster's CA for API clients");
        if (
            certificate
                .Extensions.OfType<X509EnhancedKeyUsageExtension>()
                .Any(usage => usage.EnhancedKeyUsages["1.3.6.1.5.5.7.3.2"] is null)
        )
            throw OnlyRotation("is no client's");
        return ClientCertificate.Of(certificate);

        ClusterException OnlyRotation(string why) =>
            new($"the certificate in {path} {why}; nothing was changed", 2)
            {
                Hint = "for a CA, a server, etcd or the front proxy, only this helps: ballast certs rotate-ca",
            };
    }

    private static X509Certificate2 Load(string path)
    {
        try
        {
            var text = ConfigurationFile.ReadText(path);
            if (text.Contains("-----BEGIN", StringComparison.Ordinal))
                return X509Certificate2.CreateFromPem(text);
            var file = ConfigurationFile.Parse(text, path);
            var kubeconfig = new KubeconfigDocument(file);
            var pem = kubeconfig.Pem(kubeconfig.CurrentUser, "client-certificate");
            file.Check(problems => new ClusterException(problems, 2));
            return X509Certificate2.CreateFromPem(
                pem ?? throw new ClusterException($"{path} is neither PEM, nor a kubeconfig whose current user has a certificate", 2)
            );
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ClusterException($"no certificate can be read from {path}: {unreadable.Message}", 2);
        }
    }
}
