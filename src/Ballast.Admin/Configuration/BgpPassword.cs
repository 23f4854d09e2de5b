using System.Net;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Configuration;

/// <summary>A peer's <c>passwordFile</c> in a <see cref="ClusterFile"/>. The hosts get a copy, and the API never has it.</summary>
/// <param name="Source">Its full path on the machine that reads the file.</param>
public sealed record BgpPassword(IPAddress Peer, string Source)
{
    /// <summary>The limit of TCP MD5 in Linux.</summary>
    private const int Longest = 80;

    /// <summary>Where each host has it.</summary>
    public string Path => $"/etc/kubernetes/ballast/bgp/{Peer}.password";

    /// <inheritdoc cref="Read" path="/exception"/>
    public HostFile Copy => new(Path, Read(Source) + "\n", AtomicFile.Secret);

    /// <exception cref="ClusterException">The file is unreadable, or BIRD could not take what it has.</exception>
    public static string Read(string file)
    {
        string password;
        try
        {
            password = ConfigurationFile.ReadText(file).Trim();
        }
        catch (IOException unreadable)
        {
            throw new ClusterException($"the password of a BGP peer: {unreadable.Message}");
        }
        return password.Length is > 0 and <= Longest && password.All(c => c is >= ' ' and <= '~' and not ('"' or '\\'))
            ? password
            : throw new ClusterException(
                $"the BGP password in {file} must be one line of up to {Longest} ASCII characters, without \" and \\"
            );
    }
}
