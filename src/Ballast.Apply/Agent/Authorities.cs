using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin;
using Ballast.Admin.Tokens;

namespace Ballast.Apply.Agent;

/// <summary>A cluster is known by its CA: names and endpoints are used again.</summary>
internal static class Authorities
{
    /// <summary>The hash of each CA in a file; none if there is no such file.</summary>
    public static IReadOnlyList<string> In(string file)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            if (File.Exists(file))
                certificates.ImportFromPemFile(file);
        }
        catch (CryptographicException damaged)
        {
            throw new ClusterException($"{file} cannot be read: {damaged.Message}");
        }
        return [.. certificates.Select(PublicKeyPin.Of)];
    }
}
