using System.Globalization;
using System.Net.NetworkInformation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Processes;

namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>
/// An interface of this machine, managed with <c>ip</c> of iproute2. The kernel enforces the address's lifetime, so it expires even if this
/// process hangs or is killed.
/// </summary>
internal sealed class LinuxInterface : IInterface
{
    /// <summary>A slower command is killed, since it might add the address after another host has taken it.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly VirtualAddress _vip;
    private readonly byte[] _hardware;
    private readonly IAnnouncements _announcements;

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
            throw new UsageException(
                $"--interface={vip.Interface} is not an Ethernet interface, so the address cannot be announced on it",
                2
            );
        (_vip, _hardware) = (vip, hardware);
        _announcements = vip.IsIPv6
            ? new NeighborAdvertisement(vip.Address, hardware, link.GetIPProperties().GetIPv6Properties().Index)
            : new GratuitousArp(vip.Address, hardware, link.GetIPProperties().GetIPv4Properties().Index);
    }

    public async Task KeepAsync(TimeSpan lifetime, CancellationToken cancel)
    {
        var seconds = ((int)lifetime.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        if (
            await IpAsync(
                [
                    "address",
                    "replace",
                    _vip.ToString(),
                    "dev",
                    _vip.Interface,
                    "valid_lft",
                    seconds,
                    "preferred_lft",
                    seconds,
                    .. WithoutProbe,
                ],
                cancel
            ) is
            { } error
        )
            throw new UsageException($"cannot put {_vip} on {_vip.Interface}: {error}");
    }

    public async Task RemoveAsync(CancellationToken cancel)
    {
        if (await IpAsync(["address", "delete", _vip.ToString(), "dev", _vip.Interface], cancel) is { } error && IsThere())
            throw new UsageException($"cannot take {_vip} off {_vip.Interface}: {error}");
    }

    public Claim Claim(bool isFit) => VirtualAddresses.Claim.Of(isFit, _hardware);

    public void Announce(bool isFit) => _announcements.Announce(isFit);

    public Claim? Heard() => _announcements.Heard();

    public void Dispose() => _announcements.Dispose();

    /// <summary>
    /// Skips IPv6 duplicate address detection, which takes a second or two. The announcements already show that no other host has it.
    /// </summary>
    private string[] WithoutProbe => _vip.IsIPv6 ? ["nodad"] : [];

    private bool IsThere() =>
        NetworkInterface
            .GetAllNetworkInterfaces()
            .Where(i => i.Name == _vip.Interface)
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Any(a => a.Address.Equals(_vip.Address));

    /// <summary>Null on success, else its error output.</summary>
    private static async Task<string?> IpAsync(string[] arguments, CancellationToken cancel)
    {
        try
        {
            var ip = await new ProcessSpec("ip", arguments) { Timeout = Timeout }.RunAsync(cancel);
            return ip.ExitCode == 0 ? null : ip.Error.Trim();
        }
        catch (ProcessException slow) when (slow.TimedOut)
        {
            throw new TimeoutException(slow.Message);
        }
    }
}
