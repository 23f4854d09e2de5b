using k8s.Models;

namespace Ballast.Scheduler.Framework;

/// <summary>What a pod asks of its node.</summary>
internal static class PodRequests
{
    /// <summary>What a container that asks for none is taken to use when nodes are compared.</summary>
    public const long DefaultMilliCpu = 100,
        DefaultMemory = 200 * 1024 * 1024;

    /// <summary>
    /// Containers run together with the sidecars; init containers run one by one before them, each beside the sidecars started so far.
    /// The pod needs the larger of both, and its overhead.
    /// </summary>
    public static Resources Of(V1PodSpec spec, bool withDefaults)
    {
        var running = new Resources();
        foreach (var container in spec.Containers ?? [])
            running.Include(Of(container, withDefaults));
        var sidecars = new Resources();
        var starting = new Resources();
        foreach (var container in spec.InitContainers ?? [])
        {
            var request = Of(container, withDefaults);
            if (container.RestartPolicy == "Always")
                sidecars.Include(request);
            else // Of what it does not request itself, the running pod needs at least as much.
                foreach (var name in request.Names)
                    starting[name] = Math.Max(starting[name], request[name] + sidecars[name]);
        }
        running.Include(sidecars);
        running.RaiseTo(starting);
        foreach (var (name, quantity) in spec.Resources?.Requests ?? new Dictionary<string, ResourceQuantity>())
            running[name] = Resources.Amount(name, quantity);
        running.Include(Resources.From(spec.Overhead));
        if (withDefaults && spec.Resources?.Requests is { Count: > 0 })
        {
            // With pod-level requests, defaults stand in only for a resource that the pod does not request at all.
            var requested = Of(spec, withDefaults: false);
            foreach (var name in NamedIn(spec))
                running[name] = requested[name];
        }
        return running;
    }

    private static IEnumerable<string> NamedIn(V1PodSpec spec) =>
        (spec.Containers ?? [])
            .Concat(spec.InitContainers ?? [])
            .Select(c => c.Resources?.Requests)
            .Append(spec.Overhead)
            .SelectMany(r => r?.Keys ?? []);

    private static Resources Of(V1Container container, bool withDefaults)
    {
        var requests = container.Resources?.Requests;
        var resources = Resources.From(requests);
        if (!withDefaults)
            return resources;
        if (requests?.ContainsKey(Resources.Cpu) != true)
            resources.MilliCpu = DefaultMilliCpu;
        if (requests?.ContainsKey(Resources.MemoryName) != true)
            resources.Memory = DefaultMemory;
        return resources;
    }
}
