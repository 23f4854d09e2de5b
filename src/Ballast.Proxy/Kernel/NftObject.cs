using System.Security.Cryptography;
using System.Text;

namespace Ballast.Proxy.Kernel;

/// <summary>Something in an nftables table. Objects are compared by value.</summary>
internal abstract record NftObject(IPFamily Family)
{
    /// <summary>A valid, unique name for a chain or set that still shows which API object it belongs to.</summary>
    public static string NameFor(string kind, string identity)
    {
        var hash = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), 0, 10);
        var readable = string.Concat(identity.Take(100).Select(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' ? c : '_'));
        return $"{kind}-{hash}-{readable}";
    }
}

/// <summary>A set or a map. Its definition must never change under the same name.</summary>
internal sealed record NftSet(IPFamily Family, string Name, string Definition) : NftObject(Family)
{
    public string Keyword => Definition.Contains(':') ? "map" : "set";
}

/// <summary>An element of a set or, with a value, of a map.</summary>
internal sealed record NftElement(IPFamily Family, string Set, string Key, string? Value = null) : NftObject(Family);

/// <summary>A chain, with one rule a line.</summary>
internal sealed record NftChain(IPFamily Family, string Name, string Rules) : NftObject(Family)
{
    public NftChain(IPFamily family, string name, IEnumerable<string> rules)
        : this(family, name, string.Join('\n', rules)) { }

    /// <summary>For a base chain: <c>nat hook output priority -100</c>. It must never change under the same name.</summary>
    public string? Hook { get; init; }

    public string[] Lines => Rules.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
