using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// Empties a cordoned node as <c>kubectl drain --ignore-daemonsets</c> does: pods are evicted as fast as their PodDisruptionBudgets allow.
/// Pods that no controller would recreate are reported and left alone.
/// </summary>
public sealed class NodeDrain(ApiClient api, string node, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    private readonly ResourceClient<V1Pod> _pods = api.Resources<V1Pod>();

    /// <summary>Pods without a controller, as <c>NAMESPACE/NAME</c>, that may stay: the user knows that they will stop.</summary>
    public IReadOnlyList<string> Leaves { get; init; } = [];

    /// <param name="timeout">How long all evictions may take.</param>
    /// <returns>A few words on what was evicted.</returns>
    /// <exception cref="ClusterException">A pod must not be evicted, or was not gone in time; names it.</exception>
    public async Task<string> RunAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var evicted = await EvictableAsync(cancel);
        var poll = new Poll(PollEvery, timeout, time);
        for (
            var left = evicted;
            left.Count > 0;
            left = [.. (await EvictableAsync(cancel)).Where(p => evicted.Any(e => e.Metadata.Uid == p.Metadata.Uid))]
        )
        {
            var refusals = new List<string>();
            foreach (var pod in left.Where(p => p.Metadata.DeletionTimestamp is null))
            {
                if (await EvictAsync(pod, cancel) is { } refusal)
                    refusals.Add($"{NameOf(pod)}: {refusal}");
            }
            if (!await poll.NextAsync(cancel))
            {
                throw new ClusterException(
                    $"{node} is not empty after {timeout.TotalSeconds:0} s: "
                        + (refusals.Count > 0 ? string.Join("; ", refusals) : $"{string.Join(", ", left.Select(NameOf))} did not stop")
                )
                {
                    Hint = "see what is blocking it: kubectl get pods,poddisruptionbudgets -A",
                };
            }
        }
        return evicted.Count switch
        {
            0 => "nothing to evict",
            1 => "1 pod evicted",
            var count => $"{count} pods evicted",
        };
    }

    private async Task<IReadOnlyList<V1Pod>> EvictableAsync(CancellationToken cancel)
    {
        var there = (await _pods.ListAsync(new ListScope(FieldSelector: $"spec.nodeName={node}"), cancel))
            .Items.Where(pod => Evicts(pod) && !Leaves.Contains(NameOf(pod)))
            .ToList();
        var orphans = there.Where(WouldBeLost).ToList();
        if (orphans.Count > 0)
        {
            throw new ClusterException(
                $"{string.Join(", ", orphans.Select(NameOf))} on {node} {(orphans.Count == 1 ? "has" : "have")} no controller, so nobody "
                    + $"would recreate {(orphans.Count == 1 ? "it" : "them")} elsewhere"
            )
            {
                Hint = $"move or delete the pods, or force it: kubectl drain {node} --ignore-daemonsets --force",
            };
        }
        return there;
    }

    /// <returns>Why the pod cannot be evicted yet; null on success.</returns>
    private async Task<string?> EvictAsync(V1Pod pod, CancellationToken cancel)
    {
        try
        {
            await _pods.PostAsync(
                pod.Metadata.NamespaceProperty,
                pod.Metadata.Name,
                "eviction",
                new V1Eviction
                {
                    ApiVersion = "policy/v1",
                    Kind = "Eviction",
                    Metadata = new() { Name = pod.Metadata.Name, NamespaceProperty = pod.Metadata.NamespaceProperty },
                    DeleteOptions = new() { Preconditions = new() { Uid = pod.Metadata.Uid } },
                },
                cancel
            );
            return null;
        }
        catch (HttpOperationException gone) when (gone.IsNotFound || gone.IsConflict || gone.IsNamespaceTerminating)
        {
            return null;
        }
        catch (HttpOperationException budget) when (budget.IsTooManyRequests)
        {
            return budget.StatusMessage;
        }
    }

    /// <summary>Static pods and those of DaemonSets stay.</summary>
    public static bool Evicts(V1Pod pod) => !IsMirror(pod) && ControllerOf(pod)?.Kind != "DaemonSet";

    /// <summary>It runs, and nobody would recreate it.</summary>
    public static bool WouldBeLost(V1Pod pod) =>
        ControllerOf(pod) is null && pod.Metadata.DeletionTimestamp is null && pod.Status?.Phase is not ("Succeeded" or "Failed");

    public static bool IsMirror(V1Pod pod) => pod.Metadata.Annotations?.ContainsKey("kubernetes.io/config.mirror") == true;

    public static V1OwnerReference? ControllerOf(V1Pod pod) => pod.Metadata.OwnerReferences?.FirstOrDefault(o => o.Controller == true);

    public static string NameOf(V1Pod pod) => $"{pod.Metadata.NamespaceProperty}/{pod.Metadata.Name}";
}
