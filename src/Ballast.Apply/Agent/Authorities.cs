using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin;
using Ballast.Admin.Tokens;

namespace Ballast.Apply.Agent;

/// <summary>A cluster is known by its CA: names and endpoints are used again.</summary>
internal static class Authorities
{
    /// <summary>The hash of each CA in a file; none if there is no such file.</summary>
    public static IReadOnlyList<string> In(string file) => File.Exists(file) ? In(File.ReadAllText(file), file) : [];

    /// <param name="file">Where the text is from, for messages.</param>
    public static IReadOnlyList<string> In(string pem, string file)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
        }
        catch (CryptographicException damaged)
        {
            throw new ClusterException($"{file} cannot be read: {damaged.Message}");
        }
        return [.. certificates.Select(PublicKeyPin.Of)];
    }
}
