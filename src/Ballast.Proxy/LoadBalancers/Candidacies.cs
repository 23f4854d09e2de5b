using System.Net;
using Ballast.Client;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Services;
using k8s.Models;

namespace Ballast.Proxy.LoadBalancers;

/// <summary>Which addresses of the pool this node competes for. It goes by what was last heard from the API.</summary>
internal sealed class Candidacies(string ownName, ServiceCatalog catalog, ClusterNodes nodes, NodeProber prober)
{
    /// <summary>Each with whether this node is fit for it. One that is not gets it only if no other takes it.</summary>
    public Dictionary<IPAddress, bool> List()
    {
        var found = new Dictionary<IPAddress, bool>();
        var services = catalog.WithAddresses(AssignedAddresses.FromPool);
        if (services.Count == 0)
            return found;
        var taken = nodes.AllAddresses();
        var preferred = ClusterNodes.IsExcluded(nodes.Own)
            ? nodes.Others.Where(node => !ClusterNodes.IsExcluded(node)).Select(node => node.Name()).Except(prober.Unreachable).ToList()
            : [];
        foreach (var service in services.Where(service => !ServiceCatalog.HasOtherProxy(service)))
        {
            foreach (var address in Parsed.Addresses(AssignedAddresses.Of(service)).Except(taken))
            {
                var serving = service.Spec.ExternalTrafficPolicy == "Local" ? NodesWithEndpoints(service, IPFamily.Of(address)) : null;
                if (serving?.Contains(ownName) != false)
                    found[address] = !preferred.Exists(other => serving?.Contains(other) != false);
            }
        }
        return found;
    }

    /// <summary>Terminating endpoints count while none is ready, as they do in the rules.</summary>
    private HashSet<string?> NodesWithEndpoints(V1Service service, IPFamily family)
    {
        var serving = catalog
            .SlicesOf(service)
            .SelectMany(slice => slice.Endpoints ?? [])
            .Where(endpoint => PortEndpoints.IsServing(endpoint) && ServiceCatalog.AddressOf(endpoint) is { } at && family.Has(at))
            .ToList();
        return [.. (serving.Exists(PortEndpoints.IsReady) ? serving.Where(PortEndpoints.IsReady) : serving).Select(e => e.NodeName)];
    }
}
