using System.Globalization;
using System.Net;

namespace Ballast.ApiServer.Registry.Validation;

/// <summary>The IP addresses in a status. Clients compare them as text.</summary>
internal static class ReportedAddresses
{
    public static void UnambiguousIp(this Field ip)
    {
        ip.Ip();
        if (IPAddress.TryParse(ip.Text, out var address) && address.IsIPv4MappedToIPv6)
            ip.Invalid("must not be an IPv4-mapped IPv6 address");
    }

    /// <summary>An address with the length of its network's prefix.</summary>
    public static void InterfaceAddress(this Field field)
    {
        if (!FieldFormats.IsCidr(field.Text) || field.Text.Split('/') is not [var ip, var bits])
            field.Invalid("must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)");
        else if ($"{Canonical(ip)}/{int.Parse(bits, CultureInfo.InvariantCulture)}" is var canonical && canonical != field.Text)
            field.Invalid($"must be in canonical form (\"{canonical}\")");
    }

    /// <param name="list">Its items have an <c>ip</c>.</param>
    public static IEnumerable<string> Warnings(Field list) =>
        list
            .Items.Select(item => item["ip"])
            .Where(ip => ip.Text.Contains(':', StringComparison.Ordinal) && FieldFormats.IsIp(ip.Text) && Canonical(ip.Text) != ip.Text)
            .Select(ip => $"{ip.Path}: IPv6 address \"{ip.Text}\" should be in RFC 5952 canonical format (\"{Canonical(ip.Text)}\")");

    private static string Canonical(string ip) =>
        IPAddress.Parse(ip) is var address && address.IsIPv4MappedToIPv6 ? $"{address.MapToIPv4()}" : $"{address}";
}
