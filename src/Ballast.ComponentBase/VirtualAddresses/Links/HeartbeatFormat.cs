using System.Net;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using static Ballast.ComponentBase.VirtualAddresses.Links.BigEndian;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>A <see cref="Heartbeat"/> on the wire. Numbers are big-endian, and an address that is absent is all zeros.</summary>
/// <remarks>
/// <code>
/// header: "BLST" version:1 address-length:1 flags:1 records:2 sender:6 cookie:8 receiver's-cookie:8 address witness
/// record: holder:6 sequence:2 holder's-standing:1 term:4 sender's-standing:1 address
/// </code>
/// Records are sorted. Each begins with the count of leading bytes that it shares with the one before, and leaves those out. So most
/// addresses of a pool take two bytes. What follows the last record is ignored.
/// </remarks>
internal static class HeartbeatFormat
{
    /// <summary>Well below any MTU, so that a host that loses large packets can still say so.</summary>
    private const int MostBytes = 1000;

    private const int HeaderLength = 31;
    private const int StateLength = 14;
    private const int Asking = 1;
    private const int Farewell = 2;
    private const int Uncontested = 0x20;
    private const int Yielded = 0x20;

    private static ReadOnlySpan<byte> Magic => "BLST\u0001"u8;

    /// <summary>One payload, unless there are hundreds of addresses.</summary>
    public static List<byte[]> Write(Heartbeat heartbeat, int addressLength)
    {
        var records = heartbeat.States.Select(Record).ToList();
        records.Sort((a, b) => a.AsSpan().SequenceCompareTo(b));
        List<byte[]> payloads = [];
        for (var next = 0; next < records.Count; )
        {
            var first = next;
            var body = new List<byte>();
            for (; next < records.Count && body.Count < MostBytes - HeaderLength - StateLength - 3 * addressLength; next++)
            {
                var shared = next == first ? 0 : records[next].AsSpan().CommonPrefixLength(records[next - 1]);
                body.AddRange([(byte)shared, .. records[next].AsSpan(shared)]);
            }
            payloads.Add([.. Header(heartbeat, addressLength, next - first), .. body]);
        }
        return payloads;
    }

    /// <summary>Null if it is none, is cut short, or is of the other IP family.</summary>
    public static Heartbeat? Read(ReadOnlySpan<byte> payload, int addressLength, bool isRelayed)
    {
        if (payload.Length < HeaderLength + 2 * addressLength || !payload.StartsWith(Magic) || payload[5] != addressLength)
            return null;
        var states = new List<AddressState>();
        var record = new byte[StateLength + addressLength];
        for (var rest = payload[(HeaderLength + 2 * addressLength)..]; states.Count < Number(payload[7..9]); )
        {
            if (rest is not [var shared, .. var bytes] || shared >= record.Length || bytes.Length < record.Length - shared)
                return null;
            bytes[..(record.Length - shared)].CopyTo(record.AsSpan(shared));
            rest = bytes[(record.Length - shared)..];
            states.Add(State(record));
        }
        return new(Number(payload[9..15]), Address(payload.Slice(HeaderLength, addressLength)), states)
        {
            Witness = Address(payload.Slice(HeaderLength + addressLength, addressLength)),
            WantsRelays = (payload[6] & Asking) != 0,
            IsFarewell = (payload[6] & Farewell) != 0,
            Cookie = Number(payload[15..23]),
            ReceiversCookie = isRelayed ? Number(payload[23..31]) : null,
        };
    }

    private static byte[] Header(Heartbeat heartbeat, int addressLength, int records) =>
        [
            .. Magic,
            (byte)addressLength,
            (byte)((heartbeat.WantsRelays ? Asking : 0) | (heartbeat.IsFarewell ? Farewell : 0)),
            .. Bytes(records, 2),
            .. Bytes(heartbeat.Sender, 6),
            .. Bytes(heartbeat.Cookie, 8),
            .. Bytes(heartbeat.ReceiversCookie ?? 0, 8),
            .. heartbeat.Address?.GetAddressBytes() ?? new byte[addressLength],
            .. heartbeat.Witness?.GetAddressBytes() ?? new byte[addressLength],
        ];

    private static byte[] Record(AddressState state)
    {
        var claim = state.Claim.GetValueOrDefault();
        return
        [
            .. Bytes(claim.Holder, 6),
            .. Bytes(claim.Sequence, 2),
            (byte)(Bits(claim.Standing) | (claim.IsUncontested ? Uncontested : 0)),
            .. Bytes(claim.Term, 4),
            (byte)(Bits(state.Standing) | (state.HasYielded ? Yielded : 0)),
            .. state.Address.GetAddressBytes(),
        ];
    }

    private static AddressState State(ReadOnlySpan<byte> record)
    {
        var holder = Number(record[..6]);
        var sequence = (ushort)Number(record[6..8]);
        var term = (uint)Number(record[9..13]);
        Claim? claim = holder == 0 ? null : new(holder, term, sequence, Standing(record[8]), (record[8] & Uncontested) != 0);
        return new(new(record[StateLength..]), Standing(record[13]), claim, (record[13] & Yielded) != 0);
    }

    private static int Bits(Standing standing) => (int)standing.Reach << 3 | (standing.ReachesRouter ? 4 : 0) | (int)standing.Fitness;

    private static Standing Standing(byte bits) => new((Reach)(bits >> 3 & 3), (bits & 4) != 0, (Fitness)(bits & 3));

    private static IPAddress? Address(ReadOnlySpan<byte> bytes) => bytes.ContainsAnyExcept((byte)0) ? new(bytes) : null;
}
