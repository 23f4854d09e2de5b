using System.Net;
using System.Numerics;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Policies;

/// <summary>A range of ports or addresses, both ends included. nftables refuses a set whose ranges overlap.</summary>
internal readonly record struct Interval(BigInteger First, BigInteger Last)
{
    public static Interval Of(IPNetwork network)
    {
        var bytes = network.BaseAddress.GetAddressBytes();
        var first = new BigInteger(bytes, isUnsigned: true, isBigEndian: true);
        return new(first, first + (BigInteger.One << (bytes.Length * 8 - network.PrefixLength)) - 1);
    }

    /// <summary>The same numbers in ascending intervals that neither overlap nor touch.</summary>
    public static List<Interval> Merge(IEnumerable<Interval> intervals)
    {
        var merged = new List<Interval>();
        foreach (var next in intervals.OrderBy(interval => interval.First))
        {
            if (merged is [.., var last] && next.First <= last.Last + 1)
                merged[^1] = last with { Last = BigInteger.Max(last.Last, next.Last) };
            else
                merged.Add(next);
        }
        return merged;
    }

    public IEnumerable<Interval> Without(IEnumerable<Interval> holes)
    {
        var next = First;
        foreach (var hole in Merge(holes))
        {
            if (next < hole.First && next <= Last)
                yield return new(next, BigInteger.Min(hole.First - 1, Last));
            next = BigInteger.Max(next, hole.Last + 1);
        }
        if (next <= Last)
            yield return new(next, Last);
    }

    public string AsPorts() => First == Last ? $"{First}" : $"{First}-{Last}";

    public string AsAddresses(IPFamily family) =>
        First == Last ? Address(First, family) : $"{Address(First, family)}-{Address(Last, family)}";

    private static string Address(BigInteger number, IPFamily family)
    {
        var digits = number.ToByteArray(isUnsigned: true, isBigEndian: true);
        var bytes = new byte[family == IPFamily.V4 ? 4 : 16];
        digits.CopyTo(bytes, bytes.Length - digits.Length);
        return new IPAddress(bytes).InRule;
    }
}
