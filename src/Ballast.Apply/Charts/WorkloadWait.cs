using System.Text.Json.Nodes;
using Ballast.Apply.AddOns;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Charts;

/// <summary>
/// Stands in for Helm's <c>--wait</c>, which wants every claim bound. With <c>WaitForFirstConsumer</c>, one that only a CronJob mounts may
/// be pending for a week.
/// </summary>
internal sealed class WorkloadWait(ReleaseContents contents, ChartCluster cluster)
{
    /// <summary>Whether the release has an unbound claim that none of its pods is about to mount.</summary>
    public async Task<bool> IsNeededAsync(CancellationToken cancel)
    {
        var mounted = contents
            .Objects.Where(item =>
                item is { Pod: not null, Kind: not "CronJob.batch" }
                && TextAt(item.Document, "spec", "replicas") != "0"
                && TextAt(item.Document, "spec", "suspend") != "true"
            )
            .SelectMany(item => item.MountedClaims)
            .ToHashSet();
        foreach (
            var claim in contents.Objects.Where(item =>
                item.Kind == ReleaseLosses.Claim && !mounted.Contains(new(item.Kind, item.Namespace, item.Name))
            )
        )
        {
            if (TextAt(await ReadAsync(claim, cancel), "status", "phase") != "Bound")
                return true;
        }
        return false;
    }

    /// <returns>A workload that is not ready in time; null if all are.</returns>
    public async Task<ClusterObject?> RunAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var poll = new Poll(TimeSpan.FromSeconds(1), timeout, TimeProvider.System);
        foreach (var workload in contents.Objects.Where(item => item is { Pod: not null, Kind: not ("Job.batch" or "CronJob.batch") }))
        {
            if (!await poll.UntilAsync(async () => await ReadAsync(workload, cancel) is { } live && IsReady(workload.Kind, live), cancel))
                return workload;
        }
        return null;
    }

    private static bool IsReady(string kind, JsonObject live) =>
        kind switch
        {
            "Pod" => TextAt(live, "status", "phase") == "Succeeded"
                || (live["status"]?["conditions"] as JsonArray ?? []).Any(condition =>
                    (TextAt(condition, "type"), TextAt(condition, "status")) == ("Ready", "True")
                ),
            "ReplicaSet.apps" or "ReplicationController" => ((int?)live["status"]?["readyReplicas"] ?? 0)
                >= (int?)live["spec"]!["replicas"],
            _ => IsRolledOut(live),
        };

    /// <summary>As <c>kubectl rollout status</c>. The three kinds have different names for the same numbers.</summary>
    private static bool IsRolledOut(JsonObject live)
    {
        var wanted = (int?)live["spec"]!["replicas"] ?? Count("desiredNumberScheduled");
        var strategy = live["spec"]!["updateStrategy"];
        var spared = TextAt(strategy, "type") == "OnDelete" ? wanted : (int?)strategy?["rollingUpdate"]?["partition"] ?? 0;
        return Count("observedGeneration") >= (int?)live["metadata"]!["generation"]
            && Count("updatedReplicas") + Count("updatedNumberScheduled") >= wanted - spared
            && Count("readyReplicas") + Count("numberReady") >= wanted
            && Count("replicas") <= wanted;

        int Count(string field) => (int?)live["status"]?[field] ?? 0;
    }

    private static string TextAt(JsonNode? node, params string[] path) =>
        $"{path.Aggregate(node, (inner, name) => (inner as JsonObject)?[name])}";

    private async Task<JsonObject?> ReadAsync(ClusterObject item, CancellationToken cancel) =>
        await (await cluster.Kinds.FindAsync(item.Kind, cancel))!.Client.FindDocumentAsync(item.Namespace, item.Name, cancel);
}
