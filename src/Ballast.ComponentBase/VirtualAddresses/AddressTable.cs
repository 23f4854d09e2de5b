using System.ComponentModel;
using System.Runtime.InteropServices;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// Adds and removes one address by rtnetlink(7). It is renewed twice a second, and a busy host may not start <c>ip</c> that fast.
/// </summary>
internal sealed class AddressTable : IDisposable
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

    private readonly VirtualAddress _vip;
    private readonly int _index;
    private readonly Netlink _netlink = new(Netlink.RouteProtocol, error => new Win32Exception(error));

    public AddressTable(VirtualAddress vip, int index) => (_vip, _index) = (vip, index);

    /// <exception cref="UsageException">The kernel refuses.</exception>
    public void Keep(TimeSpan lifetime)
    {
        var valid = (int)lifetime.TotalSeconds;
        // IPv6 would send from a preferred address, and etcd refuses a peer whose address is not in its certificate.
        var preferred = _vip.IsIPv6 ? 0 : valid;
        // Duplicate address detection takes a second or two, and the announcements already show that no other host has it.
        var flags = (_vip.IsIPv6 ? IFA_F_NODAD : 0) | (_vip.StandsAlone ? IFA_F_NOPREFIXROUTE : 0);
        byte[] more =
        [
            .. Netlink.Attribute(IFA_CACHEINFO, Numbers(preferred, valid, 0, 0)),
            .. Netlink.Attribute(IFA_FLAGS, Numbers(flags)),
        ];
        if (Ask(RTM_NEWADDR, CreateOrReplace, more) is not 0 and var error)
            throw new UsageException($"cannot put {_vip} on {_vip.Interface}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <exception cref="UsageException">The kernel refuses.</exception>
    public void Remove()
    {
        if (Ask(RTM_DELADDR, 0, []) is not (0 or EADDRNOTAVAIL) and var error)
            throw new UsageException($"cannot take {_vip} off {_vip.Interface}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    public void Dispose() => _netlink.Dispose();

    /// <returns>The error number, or 0.</returns>
    private int Ask(ushort type, ushort flags, byte[] attributes)
    {
        var address = _vip.Address.GetAddressBytes();
        byte[] body =
        [
            // ifaddrmsg: family, prefix, flags, scope, interface.
            (byte)(_vip.IsIPv6 ? 10 : 2),
            (byte)_vip.PrefixLength,
            0,
            0,
            .. Numbers(_index),
            .. Netlink.Attribute(IFA_LOCAL, address),
            .. Netlink.Attribute(IFA_ADDRESS, address),
            .. attributes,
        ];
        try
        {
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
