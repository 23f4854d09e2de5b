using System.Net;

namespace Ballast.Admin.Configuration;

/// <summary>The addresses from one to another of the same family, both included.</summary>
internal sealed record AddressRange(IPAddress First, IPAddress Last)
{
    /// <summary>Reads <c>A</c>, <c>A-B</c> or a CIDR. Null if it is none of them.</summary>
    public static AddressRange? Parse(string text)
    {
        if (IPNetwork.TryParse(text, out var network))
        {
            var last = network.BaseAddress.GetAddressBytes();
            for (var bit = network.PrefixLength; bit < last.Length * 8; bit++)
                last[bit / 8] |= (byte)(0x80 >> (bit % 8));
            return new(network.BaseAddress, new(last));
        }
        var ends = Array.ConvertAll(text.Split('-', 2, StringSplitOptions.TrimEntries), ClusterChecks.Address);
        return ends[0] is { } from && ends[^1] is { } to && IsNotAfter(from, to) ? new(from, to) : null;
    }

    public bool Overlaps(AddressRange other) => IsNotAfter(First, other.Last) && IsNotAfter(other.First, Last);

    private static bool IsNotAfter(IPAddress one, IPAddress other) =>
        one.AddressFamily == other.AddressFamily && one.GetAddressBytes().AsSpan().SequenceCompareTo(other.GetAddressBytes()) <= 0;
}
