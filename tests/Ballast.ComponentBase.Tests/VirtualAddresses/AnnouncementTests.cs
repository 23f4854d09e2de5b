using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.ComponentBase.VirtualAddresses.Links;

namespace Ballast.ComponentBase.Tests.VirtualAddresses;

public sealed class AnnouncementTests
{
    private const long Hardware = 0x020000000001;
    private const long Other = 0x020000000002;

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

    /// <summary>These are the bytes that 0.10.0 sends and reads.</summary>
    [Theory]
    [InlineData(true, false, "0001080006040001")]
    [InlineData(false, false, "0001080006040002")]
    [InlineData(true, true, "0024080006040001")]
    public void An_announcement_is_an_ARP_packet_of_a_host_about_itself(bool isFit, bool isQuiet, string header)
    {
        var announcement = new Announcement(IPAddress.Parse("192.0.2.10"), Hardware, isFit, isQuiet);
        var packet = Arp.Write(announcement);
        Assert.Equal(header + "020000000001C000020A" + "020000000001C000020A", Convert.ToHexString(packet));
        Assert.Equal(announcement, Arp.Read([.. packet, .. new byte[18]], Other));
        Assert.Null(Arp.Read(packet, Hardware));
        Assert.Null(Arp.Read(packet.AsSpan(0, 27), Other));
    }

    [Theory]
    [InlineData(true, false, "20000000")]
    [InlineData(false, false, "20000001")]
    [InlineData(true, true, "00000000")]
    public void An_IPv6_address_is_announced_by_an_advertisement_that_overrides(bool isFit, bool isQuiet, string flags)
    {
        var (from, all) = (IPAddress.Parse("fe80::1"), IPAddress.Parse("ff02::1"));
        var announcement = new Announcement(IPAddress.Parse("2001:db8::10"), Hardware, isFit, isQuiet);
        var packet = NeighborDiscovery.Write(announcement);
        Assert.Equal("88000000" + flags + "20010DB8000000000000000000000010" + "0201020000000001", Convert.ToHexString(packet));
        Assert.Equal(announcement, NeighborDiscovery.Read(packet, from, all, Other));
        Assert.Null(NeighborDiscovery.Read(packet, from, all, Hardware));
        Assert.Null(NeighborDiscovery.Read(packet, from, IPAddress.Parse("2001:db8::2"), Other));
        Assert.Null(NeighborDiscovery.Read([], from, all, Other));
    }
}
