using System.Runtime.InteropServices;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// Adds and removes one address by rtnetlink(7). It is renewed twice a second, and a busy host may not start <c>ip</c> that fast.
/// </summary>
internal sealed class AddressTable : IDisposable
{
    private const int AF_NETLINK = 16;
    private const int SOCK_RAW = 3;
    private const int SOCK_CLOEXEC = 0x80000;
    private const int EADDRNOTAVAIL = 99;
    private const ushort RTM_NEWADDR = 20;
    private const ushort RTM_DELADDR = 21;
    private const ushort RequestAndAcknowledge = 0x5;
    private const ushort CreateOrReplace = 0x500;
    private const ushort IFA_ADDRESS = 1;
    private const ushort IFA_LOCAL = 2;
    private const ushort IFA_CACHEINFO = 6;
    private const ushort IFA_FLAGS = 8;
    private const int IFA_F_NODAD = 0x02;
    private const int IFA_F_NOPREFIXROUTE = 0x200;
    private const int HeaderLength = 16;

    private readonly VirtualAddress _vip;
    private readonly int _index;
    private readonly int _socket = Libc.Socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, 0);

    public AddressTable(VirtualAddress vip, int index) => (_vip, _index) = (vip, index);

    /// <exception cref="UsageException">The kernel refuses.</exception>
    public void Keep(TimeSpan lifetime)
    {
        var valid = (int)lifetime.TotalSeconds;
        // IPv6 would send from a preferred address, and etcd refuses a peer whose address is not in its certificate.
        var preferred = _vip.IsIPv6 ? 0 : valid;
        // Duplicate address detection takes a second or two, and the announcements already show that no other host has it.
        var flags = (_vip.IsIPv6 ? IFA_F_NODAD : 0) | (_vip.StandsAlone ? IFA_F_NOPREFIXROUTE : 0);
        byte[] more = [.. Attribute(IFA_CACHEINFO, Numbers(preferred, valid, 0, 0)), .. Attribute(IFA_FLAGS, Numbers(flags))];
        if (Ask(RTM_NEWADDR, CreateOrReplace, more) is not 0 and var error)
            throw new UsageException($"cannot put {_vip} on {_vip.Interface}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <exception cref="UsageException">The kernel refuses.</exception>
    public void Remove()
    {
        if (Ask(RTM_DELADDR, 0, []) is not (0 or EADDRNOTAVAIL) and var error)
            throw new UsageException($"cannot take {_vip} off {_vip.Interface}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    public void Dispose() => _ = Libc.Close(_socket);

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
            .. Attribute(IFA_LOCAL, address),
            .. Attribute(IFA_ADDRESS, address),
            .. attributes,
        ];
        byte[] request =
        [
            .. Numbers(HeaderLength + body.Length),
            .. BitConverter.GetBytes(type),
            .. BitConverter.GetBytes((ushort)(RequestAndAcknowledge | flags)),
            .. Numbers(0, 0),
            .. body,
        ];
        // The kernel has answered by the time that send returns.
        var answer = new byte[256];
        return Libc.Send(_socket, request, (nuint)request.Length, 0) < 0 || Libc.Receive(_socket, answer, (nuint)answer.Length, 0) < 0
            ? Marshal.GetLastPInvokeError()
            : -BitConverter.ToInt32(answer, HeaderLength);
    }

    private static byte[] Attribute(ushort type, byte[] value) =>
        [.. BitConverter.GetBytes((ushort)(4 + value.Length)), .. BitConverter.GetBytes(type), .. value];

    private static byte[] Numbers(params ReadOnlySpan<int> numbers) => MemoryMarshal.AsBytes(numbers).ToArray();
}
