using System.Net.NetworkInformation;
using Ballast.ComponentBase.Commands;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>What identifies an Ethernet interface of this machine, for one IP family.</summary>
internal sealed record InterfaceFacts(string Name, int Index, long Hardware, bool IsIPv6)
{
    public int AddressLength => IsIPv6 ? 16 : 4;

    /// <exception cref="UsageException">There is no such interface, or it has no neighbours.</exception>
    public static InterfaceFacts Of(VirtualAddress vip)
    {
        var all = NetworkInterface.GetAllNetworkInterfaces();
        var link = all.FirstOrDefault(i => i.Name == vip.Interface)
            ?? throw new UsageException(
                $"--interface={vip.Interface}: this machine has no such interface; it has {string.Join(", ", all.Select(i => i.Name))}",
                2
            );
        var hardware = link.GetPhysicalAddress().GetAddressBytes();
        if (hardware.Length != 6 || link.NetworkInterfaceType == NetworkInterfaceType.Loopback)
            throw new UsageException($"{vip.Interface} is not an Ethernet interface, so the address cannot be announced on it", 2);
        var index = vip.IsIPv6 ? link.GetIPProperties().GetIPv6Properties().Index : link.GetIPProperties().GetIPv4Properties().Index;
        return new(link.Name, index, BigEndian.Number(hardware), vip.IsIPv6);
    }
}
