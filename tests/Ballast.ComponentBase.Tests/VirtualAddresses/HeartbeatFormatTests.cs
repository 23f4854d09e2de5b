using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.ComponentBase.VirtualAddresses.Links;

namespace Ballast.ComponentBase.Tests.VirtualAddresses;

public sealed class HeartbeatFormatTests
{
    private static readonly Standing Backup = new(Reach.Link, ReachesRouter: false, Fitness.Backup);
    private static readonly Claim Held = new(0x020000000002, Term: 7, Sequence: 9, new(Reach.Full, true, Fitness.Fit), IsUncontested: true);

    private static readonly Heartbeat Sample = new(
        0x020000000001,
        Ip("192.0.2.1"),
        [new(Ip("192.0.2.10"), Backup, Held), new(Ip("192.0.2.11"), Backup, Held)]
    )
    {
        Witness = Ip("192.0.2.254"),
        WantsRelays = true,
        Cookie = -2,
        ReceiversCookie = 3,
    };

    /// <summary>Hosts of two releases read each other's.</summary>
    [Fact]
    public void Its_bytes_are_fixed()
    {
        var payload = Assert.Single(HeartbeatFormat.Write(Sample, 4));

        const string Header = "424C5354 01 04 01 0002 020000000001 FFFFFFFFFFFFFFFE 0000000000000003 C0000201 C00002FE";
        Assert.Equal($"{Header} 00 020000000002 0009 37 00000007 0A C000020A 11 0B".Replace(" ", ""), Convert.ToHexString(payload));
        var read = HeartbeatFormat.Read([.. payload, 0, 0], 4, isRelayed: true)!;
        Assert.Equal(Sample.States, read.States);
        Assert.Equal(Sample, read with { States = Sample.States });
    }

    [Theory]
    [InlineData("10.0.0.0", 400, 1)]
    [InlineData("2001:db8::", 400, 1)]
    [InlineData("2001:db8::", 2000, 5)]
    public void Hundreds_of_addresses_fit_into_one_small_frame(string pool, int count, int frames)
    {
        var prefix = Ip(pool).GetAddressBytes();
        List<AddressState> states =
        [
            .. Enumerable
                .Range(0, count)
                .Select(i => new AddressState(new([.. prefix[..^2], .. BigEndian.Bytes(i, 2)]), Backup, i % 2 == 0 ? Held : null)),
        ];

        var payloads = HeartbeatFormat.Write(new(1, null, states), prefix.Length);

        Assert.Equal((frames, true), (payloads.Count, payloads.TrueForAll(payload => payload.Length <= 1000)));
        Assert.Equal(states.ToHashSet(), [.. payloads.SelectMany(payload => HeartbeatFormat.Read(payload, prefix.Length, false)!.States)]);
    }

    [Fact]
    public void A_damaged_one_is_ignored_or_read_but_never_throws()
    {
        var payload = HeartbeatFormat.Write(Sample, 4)[0];
        Assert.Null(HeartbeatFormat.Read(payload, 16, isRelayed: false));
        for (var at = 0; at < payload.Length; at++)
        {
            Assert.Null(HeartbeatFormat.Read(payload.AsSpan(0, at), 4, isRelayed: false));
            for (var value = 0; value < 256; value++)
                Assert.InRange(
                    HeartbeatFormat.Read([.. payload[..at], (byte)value, .. payload[(at + 1)..]], 4, false)?.States.Count ?? 0,
                    0,
                    2
                );
        }
    }

    private static IPAddress Ip(string text) => IPAddress.Parse(text);
}
