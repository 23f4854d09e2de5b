using Ballast.ApiMachinery.Quantities;
using k8s.Models;

namespace Ballast.ApiMachinery.ResourceQuotas;

/// <summary>The quota usage of a pod.</summary>
public static class PodUsage
{
    private static readonly HashSet<string> Compute = ["cpu", "memory", "ephemeral-storage"];

    public static bool Tracks(string name)
    {
        var resource = name.StartsWith("requests.", StringComparison.Ordinal) ? name["requests.".Length..] : name;
        return name is "pods" or "count/pods"
            || Compute.Contains(resource)
            || resource.StartsWith("hugepages-", StringComparison.Ordinal)
            || (name.StartsWith("limits.", StringComparison.Ordinal) && Compute.Contains(name["limits.".Length..]))
            || (resource != name && resource.Contains('/', StringComparison.Ordinal)); // extended resources, by what is requested
    }

    public static Dictionary<string, Quantity> Of(V1Pod pod, DateTime now)
    {
        var usage = new Dictionary<string, Quantity> { ["count/pods"] = Quantity.Of(1) };
        if (pod.Status?.Phase is "Succeeded" or "Failed" || IsOverdue(pod, now))
            return usage;
        usage["pods"] = Quantity.Of(1);
        var overhead = Amounts.From(pod.Spec.Overhead);
        foreach (var (name, amount) in Total(pod, RequestsOf, pod.Spec.Resources?.Requests).Plus(overhead))
            usage[name] = usage["requests." + name] = amount;
        foreach (var (name, amount) in Total(pod, LimitsOf, pod.Spec.Resources?.Limits))
            usage["limits." + name] = amount != Quantity.Of(0) && overhead.TryGetValue(name, out var more) ? amount + more : amount;
        return usage;
    }

    /// <summary>What the pod's spec requests in all, without its overhead.</summary>
    public static Dictionary<string, Quantity> Requests(V1Pod pod) =>
        Total(pod, (container, _) => Amounts.From(container.Resources?.Requests), pod.Spec.Resources?.Requests);

    // A container that is resized down pays for its old size until its node has shrunk it.
    private static Dictionary<string, Quantity> RequestsOf(V1Container container, V1ContainerStatus? status) =>
        status?.Resources is { } actual
            ? Amounts.From(container.Resources?.Requests).Or(Amounts.From(actual.Requests)).Or(Amounts.From(status.AllocatedResources))
            : Amounts.From(container.Resources?.Requests);

    private static Dictionary<string, Quantity> LimitsOf(V1Container container, V1ContainerStatus? status) =>
        Amounts.From(container.Resources?.Limits).Or(Amounts.From(status?.Resources?.Limits));

    /// <summary>Its grace period is over: a node that is lost must not consume the quota forever.</summary>
    private static bool IsOverdue(V1Pod pod, DateTime now) =>
        pod.Metadata is { DeletionTimestamp: { } at, DeletionGracePeriodSeconds: { } grace } && now > at.AddSeconds(grace);

    /// <summary>The pod's peak demand: all its containers together, or one init container plus the sidecars started before it.</summary>
    private static Dictionary<string, Quantity> Total(
        V1Pod pod,
        Func<V1Container, V1ContainerStatus?, Dictionary<string, Quantity>> part,
        IDictionary<string, ResourceQuantity>? ofPod
    )
    {
        // Each container touches only its own resources: a pod can have thousands of both.
        var running = new Dictionary<string, Quantity>();
        var initial = new Dictionary<string, Quantity>();
        var inits = pod.Spec.InitContainers ?? [];
        var statuses = (pod.Status?.InitContainerStatuses ?? []).Concat(pod.Status?.ContainerStatuses ?? []).ToLookup(s => s.Name);
        foreach (var (index, container) in inits.Concat(pod.Spec.Containers).Index())
        {
            var keepsRunning = index >= inits.Count || container.RestartPolicy == "Always";
            foreach (var (name, own) in part(container, keepsRunning ? statuses[container.Name].FirstOrDefault() : null))
            {
                var together = running.TryGetValue(name, out var others) ? others + own : own;
                if (keepsRunning)
                    running[name] = together;
                else if (!initial.TryGetValue(name, out var most) || together > most)
                    initial[name] = together;
            }
        }
        var total = running.Or(initial);
        foreach (var (name, amount) in Amounts.From(ofPod))
            total[name] = amount; // pod-level resources override the containers'
        return total;
    }
}
