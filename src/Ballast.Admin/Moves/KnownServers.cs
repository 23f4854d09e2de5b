using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Http;

namespace Ballast.Admin.Moves;

/// <summary>The API servers that a node's load balancer knows. If all of them have moved, it has nobody to ask for the new ones.</summary>
/// <param name="Backends">HOST:PORT of those that it remembers, and of its seeds.</param>
public sealed record KnownServers(IReadOnlyList<string> Backends, bool IsAnyReady)
{
    /// <summary>Null if the host has no load balancer.</summary>
    public static async Task<KnownServers?> OnAsync(Host host, CancellationToken cancel)
    {
        if (HostManifests.Find(host.Paths, HostBalancer.Component) is not { } pod)
            return null;
        using var http = new HttpTransport().CreateClient(TimeSpan.FromSeconds(2));
        return new(
            [.. RememberedOn(host.Paths), .. ManifestDifference.FlagOf(pod, "backends")?.Split(',') ?? []],
            await Readyz.AnswersAsync(http, new Uri($"http://{host.Loopback.WithPort(HostBalancer.StatusPort)}/readyz"), cancel)
        );
    }

    /// <summary>Tells the load balancer of these, unless it remembers one of them. It reads that file only when it starts.</summary>
    internal static void Replace(HostPaths paths, IReadOnlyList<string> servers)
    {
        if (!File.Exists(paths.Manifest(HostBalancer.Component)) || RememberedOn(paths).Intersect(servers).Any())
            return;
        JsonFile.Keep(paths.LoadBalancerState, new State(servers));
        new HostProcesses(paths).Signal(HostBalancer.Component, ComponentSignal.Stop);
    }

    private static IReadOnlyList<string> RememberedOn(HostPaths paths)
    {
        try
        {
            return JsonFile.Find<State>(paths.LoadBalancerState)?.Backends ?? [];
        }
        catch (ClusterException)
        {
            return []; // The load balancer logs a damaged file, and ignores it too.
        }
    }

    internal sealed record State(IReadOnlyList<string> Backends);
}
