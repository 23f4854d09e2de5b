using Ballast.Admin;
using Ballast.Admin.ApiEndpoints;
using Ballast.Admin.Configuration;
using Ballast.Admin.LoadBalancers;
using Ballast.Apply.Facts;
using Ballast.Client;

namespace Ballast.Apply.Agent;

/// <summary>Stores the cluster's endpoints, under the change lock.</summary>
internal sealed record StoreEndpoints(ApiEndpoint Endpoint, IReadOnlyList<ApiEndpoint> Additional) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var endpoints = new ClusterEndpoints(api);
        return await agent.WithChangeLockAsync(token => endpoints.StoreAsync(Endpoint, Additional, token), cancel);
    }
}

/// <summary>Makes this host follow the stored endpoints.</summary>
/// <param name="Retires">Whether it stops serving the additional ones.</param>
internal sealed record UpdateEndpoint(bool Retires) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var host = await HostEndpoint.OfAsync(agent.Paths, agent.Program, agent.Time, cancel);
        await (Retires ? host.RetireAsync(cancel) : host.UpdateAsync(cancel));
        return true;
    }
}

/// <summary>The part of <see cref="DescribeCluster"/> that is about the endpoint.</summary>
internal sealed class EndpointSurvey(HostAgent agent, ApiClient api, ClusterConfiguration cluster)
{
    /// <returns>Null if the cluster has only the file's endpoint.</returns>
    public async Task<EndpointFacts?> RunAsync(ClusterConfiguration file, CancellationToken cancel)
    {
        var current = cluster.Endpoint;
        var wanted = WantedBy(file);
        if (wanted == current && cluster.AdditionalEndpoints.Count == 0)
            return null;
        // No certificate has the new name yet.
        var check = new CheckEndpoint(wanted.Host, wanted.Port, TimeSpan.Zero) { ServerName = HostBalancer.ServerName };
        var addresses = await ((IAgent)agent).AskAsync(check, cancel);
        // A file may leave out the virtual address that its endpoint still leads to.
        if (wanted == current with { VirtualAddress = null } && addresses.Any(found => found.Address == current.VirtualAddress))
            wanted = current;
        var old = cluster.AdditionalEndpoints.Append(current).SelectMany(endpoint => endpoint.Names).Except(wanted.Names);
        return new(current, wanted, cluster.AdditionalEndpoints)
        {
            Addresses = addresses,
            Mentions = await new ClusterEndpoints(api).MentionsAsync([.. old], cancel),
        };
    }

    /// <summary>A file need not repeat the port that the cluster was made with.</summary>
    private ApiEndpoint WantedBy(ClusterConfiguration file) =>
        file.ControlPlaneEndpoint.Length == 0 ? cluster.Endpoint
        : file.ControlPlaneEndpoint == cluster.EndpointHost.WithPort(ClusterConfiguration.DefaultPort)
        && cluster.Endpoint.Port == cluster.ApiPort
            ? file.Endpoint with
            {
                HostPort = cluster.ControlPlaneEndpoint,
            }
        : file.Endpoint;
}
