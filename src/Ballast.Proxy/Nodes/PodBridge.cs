using System.Net;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>The interface behind which this node's pods are.</summary>
/// <param name="Name">Usually <c>cni0</c>.</param>
/// <param name="Index">Another one after the bridge was created again.</param>
/// <param name="Mtu">Its largest packet.</param>
/// <param name="Ranges">The pod ranges on it that have an address for the <see cref="ProbePod"/>.</param>
internal sealed record PodBridge(string Name, int Index, int Mtu, IReadOnlyList<IPNetwork> Ranges)
{
    /// <summary>Null until the node's first pod, and with a plugin that has no bridge.</summary>
    public static PodBridge? Of(IReadOnlyList<IPNetwork> ranges, Underlay underlay)
    {
        var holders = ranges.Select(PodRoute.GatewayOf).Select(underlay.HolderOf);
        if (holders.FirstOrDefault(link => (string?)link?["linkinfo"]?["info_kind"] == "bridge") is not { } bridge)
            return null;
        // Flannel has the probe's address on its own tunnel.
        var free = ranges.Where(range =>
            underlay.HolderOf(PodRoute.GatewayOf(range)) == bridge
            && ProbePod.AddressIn(range) is { } probe
            && underlay.HolderOf(probe) is null
        );
        return new((string)bridge["ifname"]!, (int)bridge["ifindex"]!, (int)bridge["mtu"]!, [.. free]);
    }

    /// <summary>The kernel adds the route to the bridge's own range with the address, and never again.</summary>
    /// <returns>Whether it was missing.</returns>
    /// <exception cref="KernelException">The kernel refuses.</exception>
    public async Task<bool> RestoreRoutesAsync(Underlay underlay, NetworkTools tools, CancellationToken cancel)
    {
        if (Ranges.All(underlay.HasRouteTo) || underlay.Interface(Name)?["flags"]?.AsArray().Any(flag => (string?)flag == "UP") != true)
            return false;
        // Routes are read before addresses, so the first pod may have come in between.
        var now = await Underlay.ReadAsync(tools, cancel);
        string[] changes =
        [
            .. from range in Ranges
            where !now.HasRouteTo(range)
            select $"route replace {range} dev {Name} proto kernel src {PodRoute.GatewayOf(range)}",
        ];
        await tools.BatchAsync("ip", changes, cancel);
        return changes.Length > 0;
    }

    public bool IsSameAs(PodBridge? other) => other is not null && Index == other.Index && Ranges.SequenceEqual(other.Ranges);
}
