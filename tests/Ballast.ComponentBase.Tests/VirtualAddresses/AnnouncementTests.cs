using System.Net;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.ComponentBase.Tests.VirtualAddresses;

public sealed class AnnouncementTests
{
    private static readonly VirtualAddress Vip = new(IPAddress.Parse("192.0.2.10"), 24, "eth0");
    private static readonly byte[] Hardware = [2, 0, 0, 0, 0, 1];
    private static readonly byte[] Other = [2, 0, 0, 0, 0, 2];

    [Fact]
    public void A_quiet_announcement_is_a_claim_like_any_other()
    {
        var (address, ipv6) = (Vip.Address.GetAddressBytes(), IPAddress.Parse("2001:db8::10"));
        var frame = GratuitousArp.Frame(address, Hardware, isFit: true, quietly: true);
        var packet = NeighborAdvertisement.Packet(ipv6, Hardware, isFit: true, quietly: true);
        Assert.Equal(("0024", "00"), (Convert.ToHexString(frame, 14, 2), Convert.ToHexString(packet, 4, 1)));
        Assert.Equal(Claim.Of(true, Hardware), GratuitousArp.Read(frame, address, Other));
        Assert.Equal(Claim.Of(true, Hardware), NeighborAdvertisement.Read(packet, ipv6, Other));
    }

    [Theory]
    [InlineData("192.0.2.10", "eth0", "with its prefix")]
    [InlineData("192.0.2.10/33", "eth0", "at most 32")]
    [InlineData("fe80::1/64", "eth0", "not an address that remote clients can use")]
    [InlineData("2001:db8::1/129", "eth0", "with its prefix")]
    [InlineData("192.0.2.10/24", "", "--interface is missing")]
    public void What_cannot_be_held_is_refused(string vip, string link, string words) =>
        Assert.Contains(
            words,
            Assert.Throws<Ballast.ComponentBase.Commands.UsageException>(() => VirtualAddress.Parse(vip, link)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData(true, "0001")]
    [InlineData(false, "0002")]
    public void An_announcement_is_an_ARP_packet_of_a_host_about_itself(bool isFit, string operation)
    {
        var address = Vip.Address.GetAddressBytes();
        var frame = GratuitousArp.Frame(address, Hardware, isFit);
        Assert.Equal(
            "FFFFFFFFFFFF"
                + "020000000001"
                + "0806"
                + "0001"
                + "0800"
                + "0604"
                + operation
                + "020000000001C000020A"
                + "020000000001C000020A",
            Convert.ToHexString(frame)
        );
        Assert.Equal(Claim.Of(isFit, Hardware), GratuitousArp.Read(frame, address, Other));
        Assert.Null(GratuitousArp.Read(frame, address, Hardware));
        Assert.Null(GratuitousArp.Read(frame, [192, 0, 2, 11], Other));
        Assert.Null(GratuitousArp.Read(frame.AsSpan(0, 41), address, Other));
    }

    [Theory]
    [InlineData(true, "00")]
    [InlineData(false, "01")]
    public void An_IPv6_address_is_announced_by_an_advertisement_that_overrides(bool isFit, string last)
    {
        var address = IPAddress.Parse("2001:db8::10");
        var packet = NeighborAdvertisement.Packet(address, Hardware, isFit);
        Assert.Equal(
            "8800" + "0000" + "200000" + last + "20010DB8000000000000000000000010" + "0201" + "020000000001",
            Convert.ToHexString(packet)
        );
        Assert.Equal(Claim.Of(isFit, Hardware), NeighborAdvertisement.Read(packet, address, Other));
        Assert.Null(NeighborAdvertisement.Read(packet, address, Hardware));
        Assert.Null(NeighborAdvertisement.Read(packet, IPAddress.Parse("2001:db8::11"), Other));
        Assert.Null(NeighborAdvertisement.Read([], address, Other));
    }
}
