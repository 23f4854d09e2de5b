using System.Net;
using System.Net.Sockets;
using System.Numerics;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>Addresses that can be handed out, from the first to the last.</summary>
public sealed record AddressRange(IPAddress First, IPAddress Last)
{
    public const string Forms = "an address, a range like 192.0.2.200-192.0.2.220, or a CIDR like 192.0.2.192/27";

    public AddressFamily Family => First.AddressFamily;

    /// <summary>In order, and lazily: an IPv6 range may be vast.</summary>
    public IEnumerable<IPAddress> Addresses
    {
        get
        {
            for (var (number, last) = (Number(First), Number(Last)); number <= last; number++)
                yield return Address(number, Family);
        }
    }

    /// <summary>Null unless it has one of the <see cref="Forms"/>. A CIDR leaves out its network and broadcast addresses.</summary>
    public static AddressRange? Parse(string text) =>
        text.Split('-', StringSplitOptions.TrimEntries) switch
        {
            [var cidr] when cidr.Contains('/') => Of(cidr),
            [var one] => Between(Unicast(one), Unicast(one)),
            [var first, var last] => Between(Unicast(first), Unicast(last)),
            _ => null,
        };

    /// <summary>Null unless other machines could use it. That excludes the short forms that .NET also takes, such as 10.1.</summary>
    public static IPAddress? Unicast(string text) =>
        IPAddress.TryParse(text, out var address)
        && (
            address.AddressFamily == AddressFamily.InterNetworkV6
                ? text.All(c => c == ':' || char.IsAsciiHexDigit(c))
                : $"{address}" == text
        )
        && address is { IsIPv6LinkLocal: false, IsIPv6Multicast: false, IsIPv4MappedToIPv6: false }
        && address.GetAddressBytes() is not ([0 or 127 or >= 224, _, _, _] or [169, 254, _, _] or [0, 0, ..])
            ? address
            : null;

    public bool Contains(IPAddress address) =>
        address.AddressFamily == Family && Number(First) <= Number(address) && Number(address) <= Number(Last);

    public bool Overlaps(IPNetwork network) => network.Contains(First) || Contains(network.BaseAddress);

    public bool Overlaps(AddressRange other) => other.Contains(First) || Contains(other.First);

    public override string ToString() => First.Equals(Last) ? $"{First}" : $"{First}-{Last}";

    private static AddressRange? Between(IPAddress? first, IPAddress? last) =>
        first is not null && first.AddressFamily == last?.AddressFamily && Number(first) <= Number(last) ? new(first, last) : null;

    private static AddressRange? Of(string cidr)
    {
        if (
            !IPNetwork.TryParse(cidr, out var network)
            || Unicast(cidr.Split('/')[0]) is not { } first
            || !first.Equals(network.BaseAddress)
        )
            return null;
        var size = BigInteger.One << (first.GetAddressBytes().Length * 8 - network.PrefixLength);
        var ends = size > 2 ? 1 : 0;
        return new(Address(Number(first) + ends, first.AddressFamily), Address(Number(first) + size - 1 - ends, first.AddressFamily));
    }

    private static BigInteger Number(IPAddress address) => new(address.GetAddressBytes(), isUnsigned: true, isBigEndian: true);

    private static IPAddress Address(BigInteger number, AddressFamily family)
    {
        var digits = number.ToByteArray(isUnsigned: true, isBigEndian: true);
        return new([.. new byte[(family == AddressFamily.InterNetwork ? 4 : 16) - digits.Length], .. digits]);
    }
}
