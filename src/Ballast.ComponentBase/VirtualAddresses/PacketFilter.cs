using System.Buffers.Binary;
using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// Has the kernel drop what is about other addresses. Without it, each of N addresses would read the announcements of all.
/// </summary>
internal static class PacketFilter
{
    private const int SOL_SOCKET = 1;
    private const int SO_ATTACH_FILTER = 26;

    /// <summary>Lets only packets through that have these four bytes at the offset. If the kernel cannot, all come through.</summary>
    public static unsafe void Attach(int socket, uint offset, ReadOnlySpan<byte> bytes)
    {
        const ushort loadWord = 0x20;
        const ushort jumpIfEqual = 0x15;
        const ushort accept = 0x06;
        Instruction[] program =
        [
            new(loadWord, 0, 0, offset),
            new(jumpIfEqual, 0, 1, BinaryPrimitives.ReadUInt32BigEndian(bytes)),
            new(accept, 0, 0, uint.MaxValue),
            new(accept, 0, 0, 0),
        ];
        fixed (Instruction* first = program)
            _ = Libc.SetSocketOption(socket, SOL_SOCKET, SO_ATTACH_FILTER, [program.Length, (nint)first], 2 * sizeof(nint));
    }

    /// <summary><c>sock_filter</c> of classic BPF.</summary>
    private readonly record struct Instruction(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Operand);
}
