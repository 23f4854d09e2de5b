using System.Net;
using System.Net.NetworkInformation;
using Ballast.ComponentBase.Commands;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// An interface of this machine. The kernel enforces the address's lifetime, so it expires even if this process hangs or is killed.
/// </summary>
public sealed class LinuxInterface : IInterface
{
    private readonly byte[] _hardware;
    private readonly IAnnouncements _announcements;
    private readonly AddressTable _table;

    /// <exception cref="UsageException">There is no such interface, or it has no neighbours.</exception>
    public LinuxInterface(VirtualAddress vip)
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
        (Address, _hardware) = (vip, hardware);
        var index = vip.IsIPv6 ? link.GetIPProperties().GetIPv6Properties().Index : link.GetIPProperties().GetIPv4Properties().Index;
        _announcements = vip.IsIPv6
            ? new NeighborAdvertisement(vip.Address, hardware, index)
            : new GratuitousArp(vip.Address, hardware, index);
        _table = new(vip, index);
    }

    public VirtualAddress Address { get; }

    /// <summary>As <see cref="VirtualAddress.OnThisHost"/> finds it.</summary>
    public static LinuxInterface? For(IPAddress address, IPAddress? beside = null) =>
        VirtualAddress.OnThisHost(address, beside) is { } vip ? new(vip) : null;

    public Task KeepAsync(TimeSpan lifetime, CancellationToken cancel)
    {
        _table.Keep(lifetime);
        return Task.CompletedTask;
    }

    public Task RemoveAsync(CancellationToken cancel)
    {
        _table.Remove();
        return Task.CompletedTask;
    }

    public Claim Claim(bool isFit) => VirtualAddresses.Claim.Of(isFit, _hardware);

    public void Announce(bool isFit) => _announcements.Announce(isFit);

    public Claim? Heard() => _announcements.Heard();

    public void Dispose()
    {
        _announcements.Dispose();
        _table.Dispose();
    }
}
