using System.Net.Sockets;

namespace Ballast.Proxy.Kernel;

/// <summary>The table <c>filter</c> of iptables-legacy, read as that program reads it. The kernel announces none of its changes.</summary>
internal sealed class LegacyFilterTable
{
    private const int SO_GET_INFO = 64;
    private const int SO_GET_ENTRIES = 65;

    // Offsets in ipt_getinfo, ipt_get_entries and xt_standard_target.
    private const int InfoForwardStart = 44;
    private const int InfoForwardPolicy = 64;
    private const int InfoSize = 80;
    private const int EntriesSize = 32;
    private const int EntriesStart = 40;
    private const int TargetVerdict = 32;

    /// <summary>The verdict <c>-NF_DROP - 1</c>.</summary>
    private const int Drop = -1;

    private readonly byte[] _entries;
    private readonly int _firstRule;
    private readonly int _policy;

    /// <summary>The size of an ipt_entry or ip6t_entry, and where its next_offset is.</summary>
    private readonly (int Length, int Next) _entry;

    private LegacyFilterTable(IPFamily family, byte[] info, byte[] entries)
    {
        _entries = entries;
        _entry = family == IPFamily.V4 ? (112, 90) : (168, 142);
        _firstRule = EntriesStart + BitConverter.ToInt32(info, InfoForwardStart);
        _policy = EntriesStart + BitConverter.ToInt32(info, InfoForwardPolicy);
    }

    /// <summary>Whether the policy of <c>FORWARD</c> is <c>DROP</c>.</summary>
    public bool DropsForwarded => BitConverter.ToInt32(_entries, _policy + _entry.Length + TargetVerdict) == Drop;

    /// <summary>Null if there is none, or if it is being replaced at this instant.</summary>
    /// <exception cref="KernelException">The kernel refuses.</exception>
    public static LegacyFilterTable? Read(IPFamily family)
    {
        try
        {
            // Asking for a table that is not there would create it.
            var names = $"/proc/thread-self/net/{family}_tables_names";
            return File.Exists(names) && File.ReadLines(names).Contains("filter") ? Ask(family) : null;
        }
        catch (SocketException replaced) when (replaced.SocketErrorCode == SocketError.WouldBlock)
        {
            return null;
        }
        catch (Exception failure) when (failure is SocketException or IOException or UnauthorizedAccessException)
        {
            throw new KernelException($"{family}tables-legacy: {failure.Message}");
        }
    }

    /// <summary>How often its rules have this comment.</summary>
    public int Count(ReadOnlySpan<byte> comment) => _entries.AsSpan().Count(comment);

    /// <summary>The rules of <c>FORWARD</c>, as the kernel encodes them.</summary>
    public List<byte[]> ForwardRules()
    {
        List<byte[]> rules = [];
        // The bounds matter if another table of the same size came between the two requests.
        for (var at = _firstRule; at < _policy; at += rules[^1].Length)
            rules.Add(_entries[at..Math.Clamp(at + BitConverter.ToUInt16(_entries, at + _entry.Next), at + 1, _policy)]);
        return rules;
    }

    private static LegacyFilterTable Ask(IPFamily family)
    {
        var (addresses, level) = family == IPFamily.V4 ? (AddressFamily.InterNetwork, 0) : (AddressFamily.InterNetworkV6, 41);
        using var socket = new Socket(addresses, SocketType.Dgram, ProtocolType.Udp);
        var info = Named(InfoSize + 4);
        socket.GetRawSocketOption(level, SO_GET_INFO, info);
        var entries = Named(EntriesStart + BitConverter.ToInt32(info, InfoSize));
        info.AsSpan(InfoSize).CopyTo(entries.AsSpan(EntriesSize));
        socket.GetRawSocketOption(level, SO_GET_ENTRIES, entries);
        return new(family, info, entries);
    }

    private static byte[] Named(int length)
    {
        var request = new byte[length];
        "filter"u8.CopyTo(request);
        return request;
    }
}
