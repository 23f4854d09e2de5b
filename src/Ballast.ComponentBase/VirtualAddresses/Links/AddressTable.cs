using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>
/// Adds and removes addresses by rtnetlink(7). Each is renewed twice a second, and a busy host may not start <c>ip</c> that fast.
/// </summary>
internal sealed class AddressTable(int index) : IDisposable
{
    private const int EADDRNOTAVAIL = 99;
    private const ushort RTM_NEWADDR = 20;
    private const ushort RTM_DELADDR = 21;
    private const ushort Acknowledge = 0x4;
    private const ushort CreateOrReplace = 0x500;
    private const ushort IFA_ADDRESS = 1;
    private const ushort IFA_LOCAL = 2;
    private const ushort IFA_CACHEINFO = 6;
    private const ushort IFA_FLAGS = 8;
    private const int IFA_F_NODAD = 0x02;
    private const int IFA_F_NOPREFIXROUTE = 0x200;

    private static readonly TimeSpan ResetTimeout = TimeSpan.FromMilliseconds(500);

    private readonly Netlink _netlink = new(Netlink.RouteProtocol, error => new Win32Exception(error));

    /// <summary>
    /// Without the address this host cannot tell its clients that their connections are over, and one that waits for an answer or watches
    /// would sit out its own timeout. This also works for a server that hangs. Where it does not work, that timeout is the only harm.
    /// </summary>
    public static async Task ResetConnectionsAsync(IPAddress address)
    {
        var source = address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]" : $"{address}";
        var reset = new ProcessSpec("ss", "--kill", "--tcp", "--numeric", "state", "connected", "src", source) { Timeout = ResetTimeout };
        await ((Task)reset.RunAsync(CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <exception cref="UsageException">The kernel refuses.</exception>
    public void Keep(VirtualAddress vip, TimeSpan lifetime)
    {
        var valid = (int)lifetime.TotalSeconds;
        // IPv6 would send from a preferred address, and etcd refuses a peer whose address is not in its certificate.
        var preferred = vip.IsIPv6 ? 0 : valid;
        // Duplicate address detection takes a second or two, and the election already shows that no other host has it.
        var flags = (vip.IsIPv6 ? IFA_F_NODAD : 0) | (vip.StandsAlone ? IFA_F_NOPREFIXROUTE : 0);
        byte[] more =
        [
            .. Netlink.Attribute(IFA_CACHEINFO, Numbers(preferred, valid, 0, 0)),
            .. Netlink.Attribute(IFA_FLAGS, Numbers(flags)),
        ];
        if (Ask(vip, RTM_NEWADDR, CreateOrReplace, more) is not 0 and var error)
            throw new UsageException($"cannot put {vip} on {vip.Interface}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <exception cref="UsageException">The kernel refuses.</exception>
    public void Remove(VirtualAddress vip)
    {
        if (Ask(vip, RTM_DELADDR, 0, []) is not (0 or EADDRNOTAVAIL) and var error)
            throw new UsageException($"cannot take {vip} off {vip.Interface}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    public void Dispose() => _netlink.Dispose();

    /// <returns>The error number, or 0.</returns>
    private int Ask(VirtualAddress vip, ushort type, ushort flags, byte[] attributes)
    {
        var address = vip.Address.GetAddressBytes();
        byte[] body =
        [
            // ifaddrmsg: family, prefix, flags, scope, interface.
            (byte)(vip.IsIPv6 ? 10 : 2),
            (byte)vip.PrefixLength,
            0,
            0,
            .. Numbers(index),
            .. Netlink.Attribute(IFA_LOCAL, address),
            .. Netlink.Attribute(IFA_ADDRESS, address),
            .. attributes,
        ];
        try
        {
            // A removal waits for the reset, and so comes from another thread.
            lock (_netlink)
                _netlink.Ask(type, body, Acknowledge | flags);
            return 0;
        }
        catch (Win32Exception refusal)
        {
            return refusal.NativeErrorCode;
        }
    }

    private static byte[] Numbers(params ReadOnlySpan<int> numbers) => MemoryMarshal.AsBytes(numbers).ToArray();
}
