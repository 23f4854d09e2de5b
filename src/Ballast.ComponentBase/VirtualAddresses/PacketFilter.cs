using System.Net.Sockets;
using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>Has the kernel drop some of a socket's packets, by classic BPF. If it cannot, all come through.</summary>
public static class PacketFilter
{
    private const int SOL_SOCKET = 1;
    private const int SO_ATTACH_FILTER = 26;
    private const ushort LoadByte = 0x30;
    private const ushort JumpIfSet = 0x45;
    private const ushort Return = 0x06;

    private static readonly Instruction Accept = new(Return, 0, 0, uint.MaxValue);
    private static readonly Instruction Drop = new(Return, 0, 0, 0);

    /// <summary>
    /// Makes a listening socket ignore new connections. A closed port would refuse them; now their clients try again after a second, and
    /// reach whoever has the address then. Handshakes that have begun are completed.
    /// </summary>
    public static void HoldBackConnections(Socket listener)
    {
        const uint tcpFlags = 13;
        const uint syn = 0x02;
        Attach((int)listener.Handle, [new(LoadByte, 0, 0, tcpFlags), new(JumpIfSet, 0, 1, syn), Drop, Accept]);
    }

    private static unsafe void Attach(int socket, Instruction[] program)
    {
        fixed (Instruction* first = program)
            _ = Libc.SetSocketOption(socket, SOL_SOCKET, SO_ATTACH_FILTER, [program.Length, (nint)first], 2 * sizeof(nint));
    }

    /// <summary><c>sock_filter</c>.</summary>
    private readonly record struct Instruction(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Operand);
}
