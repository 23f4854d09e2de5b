using k8s.Models;
using ResourceList = System.Collections.Generic.IDictionary<string, k8s.Models.ResourceQuantity>;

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
    public static Resources Of(V1Pod pod, bool withDefaults)
    {
        var spec = pod.Spec;
        var status = pod.Status;
        var running = new Resources();
        foreach (var container in spec.Containers ?? [])
            running.Include(Of(pod, container, status?.ContainerStatuses, withDefaults));
        var sidecars = new Resources();
        var starting = new Resources();
        foreach (var container in spec.InitContainers ?? [])
        {
            var isSidecar = container.RestartPolicy == "Always";
            var request = Of(pod, container, isSidecar ? status?.InitContainerStatuses : null, withDefaults);
            if (isSidecar)
                sidecars.Include(request);
            else // Of what it does not request itself, the running pod needs at least as much.
                foreach (var name in request.Names)
                    starting[name] = Math.Max(starting[name], request[name] + sidecars[name]);
        }
        running.Include(sidecars);
        running.RaiseTo(starting);
        if (spec.Resources?.Requests is { } own)
        {
            var whole = Largest(Counted(pod, own, status?.Resources, status?.AllocatedResources));
            foreach (var name in own.Keys)
                running[name] = whole[name];
        }
        running.Include(Resources.From(spec.Overhead));
        if (withDefaults && spec.Resources?.Requests is { Count: > 0 })
        {
            // With pod-level requests, defaults stand in only for a resource that the pod does not request at all.
            var requested = Of(pod, withDefaults: false);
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

    private static Resources Of(V1Pod pod, V1Container container, IList<V1ContainerStatus>? statuses, bool withDefaults)
    {
        var status = statuses?.FirstOrDefault(s => s.Name == container.Name);
        var lists = Counted(pod, container.Resources?.Requests, status?.Resources, status?.AllocatedResources);
        var resources = Largest(lists);
        if (!withDefaults)
            return resources;
        if (!Array.Exists(lists, list => list?.ContainsKey(Resources.Cpu) == true))
            resources.MilliCpu = DefaultMilliCpu;
        if (!Array.Exists(lists, list => list?.ContainsKey(Resources.MemoryName) == true))
            resources.Memory = DefaultMemory;
        return resources;
    }

    /// <summary>During a resize a pod holds what it has, and may get what it asks for, unless its node can never give that.</summary>
    private static ResourceList?[] Counted(V1Pod pod, ResourceList? desired, V1ResourceRequirements? actual, ResourceList? allocated) =>
        actual is null ? [desired]
        : pod.Status.Conditions?.Any(c => c is { Type: "PodResizePending", Reason: "Infeasible" }) == true ? [actual.Requests, allocated]
        : [desired, actual.Requests, allocated];

    private static Resources Largest(ResourceList?[] lists)
    {
        var largest = Resources.From(lists[0]);
        foreach (var list in lists.AsSpan(1))
            largest.RaiseTo(Resources.From(list));
        return largest;
    }
}
