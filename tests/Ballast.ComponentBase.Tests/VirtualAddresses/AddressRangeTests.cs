using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.ComponentBase.Tests.VirtualAddresses;

public sealed class AddressRangeTests
{
    [Theory]
    [InlineData("192.0.2.7", "192.0.2.7")]
    [InlineData("192.0.2.255 - 192.0.3.1", "192.0.2.255 192.0.3.0 192.0.3.1")]
    [InlineData("192.0.2.8/30", "192.0.2.9 192.0.2.10")]
    [InlineData("192.0.2.8/31", "192.0.2.8 192.0.2.9")]
    [InlineData("192.0.2.8/32", "192.0.2.8")]
    [InlineData("2001:DB8::/32", "2001:db8::1 2001:db8::2 2001:db8::3")]
    public void A_range_lists_its_addresses_and_is_read_back(string text, string first)
    {
        var range = AddressRange.Parse(text)!;
        Assert.Equal(first, string.Join(' ', range.Addresses.Take(3)));
        Assert.Equal(range, AddressRange.Parse($"{range}"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("10.1")]
    [InlineData("192.0.2.200-220")]
    [InlineData("192.0.2.9-192.0.2.8")]
    [InlineData("192.0.2.9-2001:db8::1")]
    [InlineData("192.0.2.9/24")]
    [InlineData("0.0.0.0/0")]
    [InlineData("127.0.0.1")]
    [InlineData("224.0.0.1")]
    [InlineData("fe80::1")]
    [InlineData("::1")]
    [InlineData("[2001:db8::1]:80")]
    public void What_no_client_could_use_is_no_range(string text) => Assert.Null(AddressRange.Parse(text));
}
