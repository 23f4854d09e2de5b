using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.VirtualAddresses.Links;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>An address that is on one of several hosts, and the interface it is put on.</summary>
/// <param name="Address">IPv4 or IPv6.</param>
/// <param name="PrefixLength">The network's prefix length.</param>
/// <param name="Interface"><c>eth0</c>.</param>
public sealed record VirtualAddress(IPAddress Address, int PrefixLength, string Interface)
{
    public bool IsIPv6 => Address.AddressFamily == AddressFamily.InterNetworkV6;

    /// <summary>With the prefix of a single address. It brings no route, so the host never sends from it unasked.</summary>
    public bool StandsAlone => PrefixLength == (IsIPv6 ? 128 : 32);

    /// <summary>The address, standing alone, on this host's interface in its subnet; null if there is none.</summary>
    /// <param name="address">The address.</param>
    /// <param name="beside">Failing that, the interface that has this address. DHCPv6, for one, tells a host of no subnet.</param>
    /// <exception cref="UsageException">It is one of this host's own, which would be lost when another host takes it.</exception>
    public static VirtualAddress? OnThisHost(IPAddress address, IPAddress? beside = null)
    {
        var bits = address.GetAddressBytes().Length * 8;
        var own = (
            from link in NetworkInterface.GetAllNetworkInterfaces()
            where link.NetworkInterfaceType != NetworkInterfaceType.Loopback
            from unicast in link.GetIPProperties().UnicastAddresses
            where !unicast.Address.Equals(address) || unicast.PrefixLength < bits
            select new VirtualAddress(unicast.Address, unicast.PrefixLength, link.Name)
        ).ToList();
        if (own.Find(a => a.Address.Equals(address)) is { } taken)
            throw new UsageException($"{address} is this host's own address on {taken.Interface}");
        var neighbour = own.Where(a => new IPNetwork(a.Address, a.PrefixLength).Contains(address)).MaxBy(a => a.PrefixLength);
        return (neighbour ?? own.Find(a => a.Address.Equals(beside)))?.Interface is { } name ? new(address, bits, name) : null;
    }

    /// <exception cref="UsageException">The message gives the problem and the fix.</exception>
    public static VirtualAddress Parse(string text, string link)
    {
        if (
            text.Split('/') is not [var ip, var prefix]
            || !IPAddress.TryParse(ip, out var address)
            || !int.TryParse(prefix, NumberStyles.None, CultureInfo.InvariantCulture, out var length)
            || length is 0 or > 128
        )
            throw new UsageException($"--vip=\"{text}\" is not an address with its prefix, like 192.0.2.10/24 or 2001:db8::10/64", 2);
        if (address.IsIPv6LinkLocal || address.IsIPv6Multicast || address.IsIPv4MappedToIPv6)
            throw new UsageException(
                $"--vip={text} is not an address that remote clients can use: give a global or a unique local one, like 2001:db8::10/64",
                2
            );
        return length > 32 && address.AddressFamily == AddressFamily.InterNetwork
                ? throw new UsageException($"--vip={text}: the prefix of an IPv4 address is at most 32", 2)
            : link.Length == 0 ? throw new UsageException("--interface is missing: the interface that the address is put on, like eth0", 2)
            : new(address, length, link);
    }

    /// <summary>Takes it off its interface, if it is there.</summary>
    /// <exception cref="UsageException">The kernel refuses.</exception>
    public void Remove()
    {
        using var table = new AddressTable(InterfaceFacts.Of(this).Index);
        table.Remove(this);
    }

    public override string ToString() => $"{Address}/{PrefixLength}";
}
