using System.Net;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>An endpoint may not lead whoever connects to it to their own host or link (CVE-2021-25737).</summary>
/// <param name="allowsLoopback">The hosts of a cluster on one machine are loopback addresses.</param>
internal sealed class EndpointAddresses(bool allowsLoopback)
{
    /// <param name="stored">Those that the object has already. They may stay, so that it can still be changed and deleted.</param>
    public void Check(IEnumerable<Field> addresses, IEnumerable<string> stored)
    {
        HashSet<string>? kept = null;
        foreach (var address in addresses)
        {
            if (IPAddress.TryParse(address.Text, out var ip) && WhyNot(ip) is { } why && !(kept ??= [.. stored]).Contains(address.Text))
                address.Invalid(why);
        }
    }

    private string? WhyNot(IPAddress ip) =>
        ip.GetAddressBytes() switch
        {
            _ when ip.IsIPv4MappedToIPv6 => WhyNot(ip.MapToIPv4()),
            _ when ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any) => $"may not be unspecified ({ip})",
            _ when IPAddress.IsLoopback(ip) && !allowsLoopback => "may not be in the loopback range (127.0.0.0/8, ::1/128)",
            var bytes when bytes is [169, 254, _, _] || ip.IsIPv6LinkLocal =>
                "may not be in the link-local range (169.254.0.0/16, fe80::/10)",
            var bytes when bytes is [224, 0, 0, _] || (ip.IsIPv6Multicast && (bytes[1] & 15) == 2) =>
                "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)",
            _ => null,
        };
}
