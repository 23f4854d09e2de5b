using System.Net;
using k8s.Models;

namespace Ballast.Admin.HostSets;

public static class ApiServerAddresses
{
    /// <summary>The control planes' API servers and any other that shares their etcd, with the names of their hosts.</summary>
    /// <param name="serving">That of the Service <c>kubernetes</c>.</param>
    /// <param name="unknown">Hears of each control plane that cannot be asked.</param>
    public static Dictionary<IPAddress, string> Of(IEnumerable<V1Node> nodes, V1EndpointSlice? serving, Action<string> unknown)
    {
        Dictionary<IPAddress, string> servers = [];
        foreach (var node in nodes.Where(node => node.IsControlPlane))
        {
            if (IPAddress.TryParse(node.Status?.Addresses?.FirstOrDefault(a => a.Type == "InternalIP")?.Address, out var address))
                servers[address] = node.Name();
            else
                unknown($"the control plane {node.Name()} has reported no address");
        }
        foreach (var address in serving?.Endpoints?.SelectMany(endpoint => endpoint.Addresses) ?? [])
            servers.TryAdd(IPAddress.Parse(address), address);
        return servers;
    }
}
