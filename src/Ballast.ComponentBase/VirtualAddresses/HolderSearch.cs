using System.Net;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.ComponentBase.VirtualAddresses.Links;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>Asks a link who has an address, as <c>arping -D</c> does. A neighbour table only knows one of the answers.</summary>
public static class HolderSearch
{
    /// <summary>
    /// The other machines that have it, each once: as one of <paramref name="hosts"/>, or by its MAC address as <c>ip</c> prints it.
    /// </summary>
    /// <exception cref="Commands.UsageException">This process lacks CAP_NET_RAW, or the interface is not Ethernet.</exception>
    public static async Task<IReadOnlyList<string>> RunAsync(
        VirtualAddress vip,
        IEnumerable<IPAddress> hosts,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        using var link = INeighbourProtocol.On(InterfaceFacts.Of(vip));
        var holders = await AskAsync([vip.Address]);
        // Linux answers ARP on each interface that it has on the link, for all of its addresses.
        var known =
            vip.IsIPv6 || holders.Count == 0
                ? []
                : await AskAsync([.. hosts.Where(host => host.AddressFamily == vip.Address.AddressFamily)]);
        return
        [
            .. holders.Select(holder => known.Find(host => host.Sender == holder.Sender)?.Address.ToString() ?? MacOf(holder)).Distinct(),
        ];

        async Task<List<NeighbourReply>> AskAsync(List<IPAddress> addresses)
        {
            addresses.ForEach(address => link.Probe(address, holder: null));
            await Task.Delay(TimeSpan.FromMilliseconds(100), time, cancel);
            return [.. link.Receive().OfType<NeighbourReply>().Where(reply => addresses.Contains(reply.Address))];
        }
    }

    private static string MacOf(NeighbourReply reply) => string.Join(':', BigEndian.Bytes(reply.Sender, 6).Select(part => $"{part:x2}"));
}
