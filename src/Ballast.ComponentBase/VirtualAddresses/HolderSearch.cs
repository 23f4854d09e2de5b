using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.ComponentBase.VirtualAddresses.Links;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>Asks a link who has an address, as <c>arping -D</c> does. A neighbour table only knows one of the answers.</summary>
public static class HolderSearch
{
    /// <summary>The MAC addresses of the other hosts that have it, as <c>ip</c> prints them.</summary>
    /// <exception cref="Commands.UsageException">This process lacks CAP_NET_RAW, or the interface is not Ethernet.</exception>
    public static async Task<IReadOnlyList<string>> RunAsync(VirtualAddress vip, TimeProvider time, CancellationToken cancel)
    {
        using var link = INeighbourProtocol.On(InterfaceFacts.Of(vip));
        link.Probe(vip.Address, holder: null);
        await Task.Delay(TimeSpan.FromMilliseconds(100), time, cancel);
        var holders = link.Receive().OfType<NeighbourReply>().Where(reply => reply.Address.Equals(vip.Address)).Distinct();
        return [.. holders.Select(holder => string.Join(':', BigEndian.Bytes(holder.Sender, 6).Select(part => $"{part:x2}")))];
    }
}
