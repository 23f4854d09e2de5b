using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;

namespace Ballast.Apply.Steps;

/// <summary>Finds out, from a control plane, what the endpoint is and whether it leads to the API.</summary>
internal sealed class EndpointCheck(ClusterFile file, IAgent controlPlane)
{
    /// <summary>A balancer takes some health checks to notice a new server.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Hosts join through it.</summary>
    /// <exception cref="ClusterException">It does not lead to the API.</exception>
    public async Task RequireAsync(CancellationToken cancel)
    {
        if (await AskAsync(cancel) is var found && !found.Any(address => address.Error is null))
            throw new ClusterException(Judge(file, found).Problem!)
            {
                Hint = file.VirtualAddress is null
                    ? $"let it forward TCP to port {file.Cluster.ApiPort} of the control planes, then run apply again: it goes on from here"
                    : $"see the log of the load balancer on {controlPlane.Name}",
            };
    }

    public async Task<(string Found, string? Problem)> RunAsync(CancellationToken cancel) => Judge(file, await AskAsync(cancel));

    internal static (string Found, string? Problem) Judge(ClusterFile file, IReadOnlyList<EndpointAddress> found)
    {
        var endpoint = file.Cluster.ControlPlaneEndpoint;
        if (found.Count == 0)
            return ("its name has no address", $"the endpoint {endpoint} has no address: add its name to DNS");
        var planes = file.ControlPlanes.Select(host => $"{host.Address}").ToList();
        var addresses = found.Select(address => address.Address).ToList();
        var isOfPlanes = addresses.Exists(planes.Contains);
        var missing = planes.Except(addresses).ToList();
        var what =
            file.VirtualAddress is not null ? "a virtual address that the control planes hold"
            : !isOfPlanes ? $"a load balancer at {string.Join(", ", addresses)}"
            : planes.Count == 1 ? "the address of the only control plane"
            : $"the addresses of {planes.Count - missing.Count} of the {planes.Count} control planes";
        var unreachable = found
            .Where(address => address.Error is not null)
            .Select(address => $"{address.Address}: {address.Error}")
            .ToList();
        var partly = unreachable.Count < found.Count ? " at each of its addresses" : "";
        return unreachable.Count > 0
                ? (what, $"the endpoint {endpoint} does not lead to the API{partly} ({string.Join("; ", unreachable)})")
            : isOfPlanes && addresses.Count == 1 && planes.Count > 1
                ? (what, $"the endpoint {endpoint} leads only to {addresses[0]}, and is lost with that machine")
            : ($"{what}; the API answers there", null);
    }

    private Task<IReadOnlyList<EndpointAddress>> AskAsync(CancellationToken cancel) =>
        controlPlane.AskAsync(new CheckEndpoint(file.Cluster.EndpointHost, file.Cluster.Endpoint.Port, Timeout), cancel);
}
