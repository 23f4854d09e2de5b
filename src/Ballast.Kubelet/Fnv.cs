using System.Text;

namespace Ballast.Kubelet;

/// <summary>FNV-1a in 32 bits, which upstream's kubelet uses for its checkpoints and containers.</summary>
internal static class Fnv
{
    public static uint Hash(string text) =>
        Encoding.UTF8.GetBytes(text).Aggregate(2166136261, (hash, next) => unchecked((hash ^ next) * 16777619));
}
