using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Scheduler.Framework;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Scheduler;

/// <summary>Writes what the scheduler knows about a pod into its status.</summary>
internal sealed class PodStatusWriter(ApiClient client, TimeProvider time, ILogger<PodStatusWriter> log)
{
    private readonly ResourceClient<V1Pod> _pods = client.Resources<V1Pod>();

    /// <summary>
    /// Sets the condition <c>PodScheduled</c> to False, and the nomination if it is not null. Writes nothing if nothing changes.
    /// </summary>
    public async Task WriteNotScheduledAsync(PodInfo pod, string reason, string message, string? nominatedNode, CancellationToken cancel)
    {
        var current = pod.Pod.Status?.Conditions?.FirstOrDefault(c => c.Type == "PodScheduled");
        var nomination = pod.Pod.Status?.NominatedNodeName ?? "";
        if (
            current?.Status == "False"
            && current.Reason == reason
            && current.Message == message
            && current.ObservedGeneration == pod.Pod.Metadata.Generation
            && (nominatedNode ?? nomination) == nomination
        )
            return;
        var since = current is { Status: "False", LastTransitionTime: { } before } ? before : time.GetUtcNow().UtcDateTime;
        var condition = new JsonObject
        {
            ["type"] = "PodScheduled",
            ["status"] = "False",
            ["reason"] = reason,
            ["message"] = message,
            ["observedGeneration"] = pod.Pod.Metadata.Generation,
            ["lastProbeTime"] = null,
            ["lastTransitionTime"] = KubernetesTime.Format(since),
        };
        var status = new JsonObject { ["conditions"] = new JsonArray(condition) };
        if (nominatedNode is not null)
            status["nominatedNodeName"] = nominatedNode.Length == 0 ? null : nominatedNode;
        await PatchAsync(pod, status, cancel);
    }

    public Task WriteNominationAsync(PodInfo pod, string node, CancellationToken cancel) =>
        PatchAsync(pod, new() { ["nominatedNodeName"] = node }, cancel);

    public Task ClearNominationAsync(PodInfo pod, CancellationToken cancel) =>
        PatchAsync(pod, new() { ["nominatedNodeName"] = null }, cancel);

    /// <summary>Marks a pod as about to be preempted. False if it may still be there without the mark.</summary>
    public Task<bool> WriteDisruptionTargetAsync(PodInfo pod, string message, CancellationToken cancel) =>
        PatchAsync(
            pod,
            new()
            {
                ["conditions"] = new JsonArray(
                    new JsonObject
                    {
                        ["type"] = "DisruptionTarget",
                        ["status"] = "True",
                        ["observedGeneration"] = pod.Pod.Metadata.Generation,
                        ["reason"] = "PreemptionByScheduler",
                        ["message"] = message,
                        ["lastTransitionTime"] = KubernetesTime.Format(time.GetUtcNow()),
                    }
                ),
            },
            cancel
        );

    private async Task<bool> PatchAsync(PodInfo pod, JsonObject status, CancellationToken cancel)
    {
        try
        {
            _ = await _pods.StrategicMergePatchAsync(
                pod.Namespace,
                pod.Key.Name,
                new JsonObject
                {
                    ["metadata"] = new JsonObject { ["uid"] = pod.Uid },
                    ["status"] = status,
                },
                cancel,
                "status"
            );
        }
        catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
        {
            // Deleted, or recreated under its name: there is nothing to say about it any more.
        }
        catch (Exception e) when (e.IsApiFailure)
        {
            log.LogWarning("Error updating the status of pod {Pod}: {Message}", pod, e.ApiMessage);
            return false;
        }
        return true;
    }
}
