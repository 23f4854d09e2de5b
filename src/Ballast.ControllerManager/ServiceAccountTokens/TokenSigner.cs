using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.ServiceAccounts;
using k8s.Models;

namespace Ballast.ControllerManager.ServiceAccountTokens;

/// <summary>Signs the tokens that Secrets hold, with the key of <c>--service-account-private-key-file</c>. Thread-safe.</summary>
public sealed class TokenSigner
{
    private const string Issuer = "kubernetes/serviceaccount";

    private readonly Lock _lock = new(); // a key signs one token at a time
    private readonly Func<byte[], byte[]> _sign;
    private readonly string _header;
    private readonly HashSet<string> _replaced;

    private TokenSigner(string algorithm, AsymmetricAlgorithm key, string pem, Func<byte[], byte[]> sign)
    {
        _sign = sign;
        _replaced = [.. TokenKey.ReplacedBy(pem)];
        _header = Part(new() { ["alg"] = algorithm, ["kid"] = TokenKey.IdOf(key) });
    }

    /// <param name="pem">An RSA or ECDSA private key.</param>
    /// <exception cref="FormatException">It is not such a key.</exception>
    public static TokenSigner FromPem(string pem)
    {
        if (TryImport(RSA.Create(), pem) is { } rsa)
            return new("RS256", rsa, pem, data => rsa.SignData(data, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
        if (TryImport(ECDsa.Create(), pem) is not { } ec)
            throw new FormatException("it holds no RSA or ECDSA private key");
        var (algorithm, hash) = ec.KeySize switch
        {
            256 => ("ES256", HashAlgorithmName.SHA256),
            384 => ("ES384", HashAlgorithmName.SHA384),
            _ => ("ES512", HashAlgorithmName.SHA512),
        };
        return new(algorithm, ec, pem, data => ec.SignData(data, hash));
    }

    public string Sign(V1ServiceAccount account, V1Secret secret)
    {
        var ns = account.Metadata.NamespaceProperty;
        var claims = new JsonObject
        {
            ["iss"] = Issuer,
            // RSA signs the same claims in the same way, so a Secret that is made again would get its revoked token back.
            ["jti"] = RandomNumberGenerator.GetHexString(32, lowercase: true),
            ["kubernetes.io/serviceaccount/namespace"] = ns,
            ["kubernetes.io/serviceaccount/secret.name"] = secret.Metadata.Name,
            ["kubernetes.io/serviceaccount/service-account.name"] = account.Metadata.Name,
            ["kubernetes.io/serviceaccount/service-account.uid"] = account.Metadata.Uid,
            ["sub"] = $"system:serviceaccount:{ns}:{account.Metadata.Name}",
        };
        var text = $"{_header}.{Part(claims)}";
        lock (_lock)
            return $"{text}.{Base64Url.EncodeToString(_sign(Encoding.ASCII.GetBytes(text)))}";
    }

    /// <summary>Whether a token is of a key that a rotation has replaced with this one. Tokens that name no key count too.</summary>
    public bool Replaces(string token)
    {
        if (_replaced.Count == 0 || token.Split('.') is not [var header, _, _])
            return false;
        try
        {
            return JsonNode.Parse(Base64Url.DecodeFromChars(header)) is JsonObject fields
                && $"{fields["kid"]}" is var id
                && (id.Length == 0 || _replaced.Contains(id));
        }
        catch (Exception foreign) when (foreign is FormatException or JsonException or ArgumentException or InvalidOperationException)
        {
            return false; // A user may put any text into the Secret.
        }
    }

    private static string Part(JsonObject json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json.ToJsonString()));

    private static T? TryImport<T>(T key, string pem)
        where T : AsymmetricAlgorithm
    {
        try
        {
            key.ImportFromPem(pem);
            return key;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            key.Dispose();
            return null;
        }
    }
}
