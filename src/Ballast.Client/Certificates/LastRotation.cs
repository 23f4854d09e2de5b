using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Linux;

namespace Ballast.Client.Certificates;

/// <summary>A certificate and its key, as PEM.</summary>
public sealed record CertificatePair(string CertificatePem, string KeyPem)
{
    /// <param name="certificate">With its key.</param>
    public static CertificatePair Of(X509Certificate2 certificate)
    {
        using var key = certificate.GetRSAPrivateKey() as AsymmetricAlgorithm ?? certificate.GetECDsaPrivateKey()!;
        return new(certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }
}

/// <summary>
/// Both certificates of the last rotation. The signer does not know a predecessor's start, so with a clock that is ahead it issues one
/// that is valid only in the future. Its holder could then not even ask for another, and goes back to the predecessor.
/// </summary>
internal sealed class LastRotation(CertificatePair predecessor, CertificatePair successor) : IDisposable
{
    private const string Separator = "# successor\n";

    private readonly X509Certificate2 _predecessor = X509Certificate2.CreateFromPem(predecessor.CertificatePem);
    private readonly X509Certificate2 _successor = X509Certificate2.CreateFromPem(successor.CertificatePem);

    public DateTimeOffset SuccessorStart => _successor.NotBefore;

    /// <summary>Null if there was none, or somebody else has replaced the certificate since.</summary>
    /// <exception cref="CryptographicException">The file is damaged.</exception>
    public static LastRotation? Find(string file, X509Certificate2 current)
    {
        if (!File.Exists(file))
            return null;
        if (File.ReadAllText(file).Split(Separator) is not [var older, var newer])
            throw new CryptographicException("it does not have two certificates");
        var found = new LastRotation(PairIn(older), PairIn(newer));
        if (current.Thumbprint == found._predecessor.Thumbprint || current.Thumbprint == found._successor.Thumbprint)
            return found;
        found.Dispose();
        File.Delete(file);
        return null;
    }

    public void Save(string file) =>
        AtomicFile.Write(
            Path.GetFullPath(file),
            predecessor.CertificatePem + predecessor.KeyPem + Separator + successor.CertificatePem + successor.KeyPem,
            AtomicFile.Secret
        );

    /// <summary>The one to use at this time; null if that is the current one.</summary>
    public CertificatePair? Instead(X509Certificate2 current, DateTimeOffset now)
    {
        var goesBack = now < _successor.NotBefore && _predecessor.NotBefore <= now && now < _predecessor.NotAfter;
        var (wanted, pair) = goesBack ? (_predecessor, predecessor) : (_successor, successor);
        return wanted.Thumbprint == current.Thumbprint ? null : pair;
    }

    public void Dispose()
    {
        _predecessor.Dispose();
        _successor.Dispose();
    }

    /// <summary>The key comes last, after any intermediates.</summary>
    private static CertificatePair PairIn(string pem) =>
        pem.LastIndexOf("-----BEGIN", StringComparison.Ordinal) is > 0 and var key
            ? new(pem[..key], pem[key..])
            : throw new CryptographicException("it lacks a key");
}
