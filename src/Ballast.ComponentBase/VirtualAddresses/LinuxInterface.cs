using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Processes;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// An interface of this machine. The kernel enforces the address's lifetime, so it expires even if this process hangs or is killed.
/// </summary>
public sealed class LinuxInterface : IInterface
{
    private static readonly TimeSpan ResetTimeout = TimeSpan.FromMilliseconds(500);

    private readonly byte[] _hardware;
    private readonly IAnnouncements _announcements;
    private readonly AddressTable _table;
    private bool _isKept;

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
        WasLeft = link.GetIPProperties().UnicastAddresses.Any(unicast => unicast.Address.Equals(vip.Address));
    }

    public VirtualAddress Address { get; }

    public bool WasLeft { get; }

    public bool WasAnswered => _announcements.WasAnswered;

    /// <summary>As <see cref="VirtualAddress.OnThisHost"/> finds it.</summary>
    public static LinuxInterface? For(IPAddress address, IPAddress? beside = null) =>
        VirtualAddress.OnThisHost(address, beside) is { } vip ? new(vip) : null;

    public Task KeepAsync(TimeSpan lifetime, CancellationToken cancel)
    {
        _table.Keep(lifetime);
        _isKept = true;
        return Task.CompletedTask;
    }

    public async Task RemoveAsync(CancellationToken cancel)
    {
        if (_isKept && IsInThisNamespace())
            await ResetConnectionsAsync(Address.Address, cancel);
        _table.Remove();
        _isKept = false;
    }

    public Claim Claim(bool isFit) => VirtualAddresses.Claim.Of(isFit, _hardware);

    public void Announce(bool isFit, bool quietly = false) => _announcements.Announce(isFit, quietly);

    public Claim? Heard() => _announcements.Heard();

    public void Probe() => _announcements.Probe();

    public void Dispose()
    {
        _announcements.Dispose();
        _table.Dispose();
    }

    /// <summary>The sockets stay in the network namespace in which they were opened, but a program would start in this thread's.</summary>
    private bool IsInThisNamespace() =>
        NetworkInterface.GetAllNetworkInterfaces().Any(link => link.GetPhysicalAddress().GetAddressBytes().SequenceEqual(_hardware));

    /// <summary>
    /// Without the address this host cannot tell its clients that their connections are over, and one that waits for an answer or watches
    /// would sit out its own timeout. This also works for a server that hangs. Where it does not work, that timeout is the only harm.
    /// </summary>
    internal static async Task ResetConnectionsAsync(IPAddress address, CancellationToken cancel)
    {
        var source = address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]" : $"{address}";
        var reset = new ProcessSpec("ss", "--kill", "--tcp", "--numeric", "state", "connected", "src", source) { Timeout = ResetTimeout };
        await ((Task)reset.RunAsync(cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
