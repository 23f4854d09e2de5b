using System.Security.Cryptography;
using System.Text;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>The ResourceClaim that the scheduler writes for a pod's extended resources, and which container gets what. No I/O.</summary>
internal sealed record ExtendedResourceClaim(Resourcev1ResourceClaim Claim, V1PodExtendedResourceClaimStatus Status)
{
    /// <param name="classOf">The class that supplies a resource; null if none does.</param>
    /// <returns>Null if the pod needs no claim.</returns>
    public static ExtendedResourceClaim? For(V1Pod pod, Func<string, string?> classOf)
    {
        var requests = new List<V1DeviceRequest>();
        var mappings = new List<V1ContainerExtendedResourceRequest>();
        foreach (var demands in DemandsOf(pod).GroupBy(d => d.Resource))
        {
            if (classOf(demands.Key) is not { } className)
                continue;
            var uses = Share([.. demands]).ToList();
            mappings.AddRange(
                uses.Select(u => new V1ContainerExtendedResourceRequest
                {
                    ContainerName = u.User.Container,
                    ResourceName = demands.Key,
                    RequestName = u.Source.Request,
                })
            );
            requests.AddRange(
                uses.Select(u => u.Source)
                    .Distinct()
                    .Select(d => new V1DeviceRequest
                    {
                        Name = d.Request,
                        Exactly = new()
                        {
                            DeviceClassName = className,
                            AllocationMode = "ExactCount",
                            Count = d.Count,
                        },
                    })
            );
        }
        if (requests.Count == 0)
            return null;
        var claim = ClaimOf(pod, [.. requests.OrderBy(r => r.Name, StringComparer.Ordinal)]);
        return new(claim, new() { ResourceClaimName = claim.Metadata.Name, RequestMappings = mappings });
    }

    /// <summary>An init container borrows the devices of the containers that start after it. All share one request for the rest.</summary>
    private static IEnumerable<(Demand User, Demand Source)> Share(List<Demand> demands)
    {
        var lacking = new List<Demand>();
        foreach (var (position, demand) in demands.Index())
        {
            var missing = demand.Count;
            foreach (var source in demands.Skip(position).Where(d => d.Stays).TakeWhile(_ => missing > 0))
            {
                missing -= source.Count;
                yield return (demand, source);
            }
            if (missing > 0)
                lacking.Add(demand with { Count = missing });
        }
        var largest = lacking.MaxBy(d => d.Count);
        foreach (var demand in lacking)
            yield return (demand, largest!);
    }

    private static IEnumerable<Demand> DemandsOf(V1Pod pod)
    {
        var initial = pod.Spec.InitContainers ?? [];
        return from container in initial.Concat(pod.Spec.Containers).Index()
            from request in container.Item.Resources?.Requests?.OrderBy(r => r.Key, StringComparer.Ordinal).Index() ?? []
            let count = Resources.Amount(request.Item.Key, request.Item.Value)
            where count > 0
            select new Demand(
                container.Item.Name,
                request.Item.Key,
                $"container-{container.Index}-request-{request.Index}",
                count,
                Stays: container.Index >= initial.Count || container.Item.RestartPolicy == "Always"
            );
    }

    /// <summary>Its name follows from the pod and the requests, so the next attempt or the next leader finds it again.</summary>
    private static Resourcev1ResourceClaim ClaimOf(V1Pod pod, List<V1DeviceRequest> requests)
    {
        var content = pod.Metadata.Uid + string.Concat(requests.Select(r => $" {r.Name}={r.Exactly.DeviceClassName}"));
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)));
        var prefix = pod.Metadata.Name[..Math.Min(pod.Metadata.Name.Length, 200)].TrimEnd('.');
        return new()
        {
            Metadata = new()
            {
                Name = $"{prefix}-extended-resources-{hash[..8]}",
                NamespaceProperty = pod.Metadata.NamespaceProperty,
                Uid = hash, // stands in until the API gives it one
                Annotations = new Dictionary<string, string> { ["resource.kubernetes.io/extended-resource-claim"] = "true" },
                OwnerReferences =
                [
                    new()
                    {
                        ApiVersion = "v1",
                        Kind = "Pod",
                        Name = pod.Metadata.Name,
                        Uid = pod.Metadata.Uid,
                        Controller = true,
                    },
                ],
            },
            Spec = new() { Devices = new() { Requests = requests } },
        };
    }

    private sealed record Demand(string Container, string Resource, string Request, long Count, bool Stays);
}
