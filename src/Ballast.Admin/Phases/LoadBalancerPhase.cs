using Ballast.Admin.Bird;
using Ballast.Admin.LoadBalancers;

namespace Ballast.Admin.Phases;

/// <summary>
/// The manifest of the host's own load balancer. Unless all API servers are known here, it is seeded with the endpoint and, on a control
/// plane, the local API server. It discovers the rest from the cluster. With BGP, BIRD comes with it.
/// </summary>
internal sealed class LoadBalancerPhase : IPhase
{
    public string Name => "load-balancer";

    public string Title => "Write the manifest of the host's load balancer";

    public IEnumerable<string> Writes(PhaseContext context) =>
        context.Bgp is null
            ? [context.Paths.Manifest(HostBalancer.Component)]
            : [context.Paths.Manifest(HostBird.Component), context.Paths.Manifest(HostBalancer.Component)];

    public Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        // A host that has been set up gets BGP only from apply, which can take it back.
        if (context.Bgp is { } bgp && !File.Exists(context.Paths.Manifest(HostBalancer.Component)))
        {
            var bird = new HostBird(context.Paths);
            bird.Write(bird.Render(bgp, context.Host), context.Host);
        }

        context.Files.LoadBalancer(context.Neighbours?.ApiServers, context.IsControlPlane);
        return Task.FromResult("");
    }
}
