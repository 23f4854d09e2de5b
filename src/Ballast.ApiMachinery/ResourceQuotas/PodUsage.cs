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
        foreach (var (name, amount) in Total(pod, r => r?.Requests, pod.Spec.Resources?.Requests))
            usage[name] = usage["requests." + name] = amount;
        foreach (var (name, amount) in Total(pod, r => r?.Limits, pod.Spec.Resources?.Limits))
            usage["limits." + name] = amount;
        return usage;
    }

    /// <summary>Its grace period is over: a node that is lost must not consume the quota forever.</summary>
    private static bool IsOverdue(V1Pod pod, DateTime now) =>
        pod.Metadata is { DeletionTimestamp: { } at, DeletionGracePeriodSeconds: { } grace } && now > at.AddSeconds(grace);

    /// <summary>The pod's peak demand: all its containers together, or one init container plus the sidecars started before it.</summary>
    private static Dictionary<string, Quantity> Total(
        V1Pod pod,
        Func<V1ResourceRequirements?, IDictionary<string, ResourceQuantity>?> part,
        IDictionary<string, ResourceQuantity>? ofPod
    )
    {
        // Each container touches only its own resources: a pod can have thousands of both.
        var (running, initial) = (new Dictionary<string, Quantity>(), new Dictionary<string, Quantity>());
        var inits = pod.Spec.InitContainers ?? [];
        foreach (var (index, container) in inits.Concat(pod.Spec.Containers).Index())
        {
            foreach (var (name, own) in Amounts.From(part(container.Resources)))
            {
                var together = running.TryGetValue(name, out var others) ? others + own : own;
                if (index >= inits.Count || container.RestartPolicy == "Always")
                    running[name] = together;
                else if (!initial.TryGetValue(name, out var most) || together > most)
                    initial[name] = together;
            }
        }
        var total = running.Or(initial);
        foreach (var (name, amount) in Amounts.From(ofPod))
            total[name] = amount; // pod-level resources override the containers'
        return total.Plus(Amounts.From(pod.Spec.Overhead));
    }
}
