using System.Buffers.Text;
using System.Security.Cryptography;

namespace Ballast.ComponentBase.ServiceAccounts;

/// <summary>How a rotation of the service-account key tells those who hold tokens of the old one.</summary>
public static class TokenKey
{
    /// <summary>When this annotation of a pod changes, its kubelet gets new tokens for it.</summary>
    public const string PodAnnotation = "ballast.dev/token-key";

    // Readers of PEM skip other text. In the key's file the list goes to new hosts and into backups, and no restore of etcd shortens it.
    private const string Replaces = "Replaces: ";

    /// <summary>The <c>kid</c> of the tokens that a key signs.</summary>
    public static string IdOf(AsymmetricAlgorithm key) => Base64Url.EncodeToString(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));

    /// <summary>The text of a key's file that names the keys that it has replaced.</summary>
    public static string Replacing(string pem, IEnumerable<string> ids) => string.Concat(ids.Select(id => $"{Replaces}{id}\n")) + pem;

    public static IEnumerable<string> ReplacedBy(string pem) =>
        pem.Split('\n').Where(line => line.StartsWith(Replaces, StringComparison.Ordinal)).Select(line => line[Replaces.Length..].Trim());
}
