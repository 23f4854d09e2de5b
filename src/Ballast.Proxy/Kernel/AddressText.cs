using System.Net;

namespace Ballast.Proxy.Kernel;

/// <summary>
/// Addresses as nft reads them. .NET writes some IPv6 addresses with a dotted end (<c>fd00::5efe:1.2.3.4</c>), which nft refuses. One
/// such address in one object would stop all updates.
/// </summary>
internal static class AddressText
{
    extension(IPAddress address)
    {
        public string InRule =>
            address.ToString() is var text && IPFamily.V6.Has(address) && text.Contains('.')
                ? string.Join(':', address.GetAddressBytes().Chunk(2).Select(group => Convert.ToHexStringLower(group)))
                : text;
    }

    extension(IPNetwork network)
    {
        public string InRule => $"{network.BaseAddress.InRule}/{network.PrefixLength}";
    }

    extension(IPEndPoint endpoint)
    {
        public string InRule => IPFamily.V6.Has(endpoint.Address) ? $"[{endpoint.Address.InRule}]:{endpoint.Port}" : endpoint.ToString();
    }
}
