using System.Buffers.Binary;
using Ballast.ComponentBase.Linux;

namespace Ballast.Proxy.Kernel;

/// <summary>Looks at the kernel's nftables without starting <c>nft</c>. Each method may throw a <see cref="KernelException"/>.</summary>
internal sealed class Ruleset(Netlink netlink)
{
    private const int NFT_MSG_GETTABLE = 0xa01;
    private const int NFT_MSG_GETCHAIN = 0xa04;
    private const int NFT_MSG_GETRULE = 0xa07;
    private const int NFT_MSG_GETGEN = 0xa10;
    private const int NFTA_GEN_ID = 1;
    private const int NFTA_TABLE_HANDLE = 4;
    private const int NFTA_CHAIN_POLICY = 5;
    private const int NF_DROP = 0;
    private const int HeaderLength = 4;

    private readonly Lock _lock = new(); // Guards the socket.

    /// <summary>Changes with every transaction, whoever makes it.</summary>
    public uint Generation() =>
        BinaryPrimitives.ReadUInt32BigEndian(Ask(NFT_MSG_GETGEN, new byte[HeaderLength]).Single().Attribute(NFTA_GEN_ID, HeaderLength));

    /// <summary>A table that is created again gets another one. Null if there is no such table.</summary>
    public ulong? HandleOf(IPFamily family, string table) =>
        Ask(NFT_MSG_GETTABLE, About(family, table)) is [var found]
            ? BinaryPrimitives.ReadUInt64BigEndian(found.Attribute(NFTA_TABLE_HANDLE, HeaderLength))
            : null;

    /// <summary>The rules of a table, or of one of its chains, as the kernel encodes them.</summary>
    public List<NetlinkMessage> RulesOf(IPFamily family, string table, string? chain = null) =>
        Ask(NFT_MSG_GETRULE, [.. About(family, table), .. chain is null ? [] : Netlink.Attribute(2, chain)], Netlink.Dump);

    public bool HasPolicyDrop(IPFamily family, string table, string chain) =>
        Ask(NFT_MSG_GETCHAIN, [.. About(family, table), .. Netlink.Attribute(3, chain)]) is [var found]
        && found.Attribute(NFTA_CHAIN_POLICY, HeaderLength) is [0, 0, 0, NF_DROP];

    private static byte[] About(IPFamily family, string table) =>
        [(byte)(family == IPFamily.V4 ? 2 : 10), 0, 0, 0, .. Netlink.Attribute(1, table)];

    private List<NetlinkMessage> Ask(int type, byte[] body, int flags = 0)
    {
        lock (_lock)
            return netlink.Ask(type, body, flags);
    }
}
