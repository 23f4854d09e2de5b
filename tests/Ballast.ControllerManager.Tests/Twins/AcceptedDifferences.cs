using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Objects;
using Ballast.Testing.Commands;

namespace Ballast.ControllerManager.Tests.Twins;

/// <summary>The lines of a <see cref="Portrait"/> that may differ between the twins, each with its reason.</summary>
internal sealed class AcceptedDifferences(IEnumerable<string> patterns)
{
    private static readonly string[] Always =
    [
        // Speed decides how many writes a change takes, and whether the last one had a time.
        @"^(replicasets|endpointslices)/.*[gG]eneration=",
        @"last-change-trigger-time=",
        // Upstream tells of conflicts with its own stale cache.
        @"^event .* (FailedToUpdateEndpoint|FailedToUpdateEndpointSlices|FailedToCreateEndpoint) ",
        @"^event StatefulSet/.* FailedUpdate .* the object has been modified",
        @"^event CronJob/.* FailedDelete .* not found",
        // A claim has its StatefulSet as owner from the start here. Upstream adds it once its cache has the claim.
        @"^persistentvolumeclaims/.*\.ownerReferences\[\]\.(?!kind=Pod)",
        // Only a claim's owners have changed, and not the pod that upstream's event names.
        @"^event StatefulSet/.* SuccessfulUpdate ",
        // If upstream loses a status to a conflict while no pod exists, it takes the rollout for complete.
        @"^deployments/\S* Recreate \.status\.conditions\[Progressing\]",
        // A rollout counts as progressing once a status has more updated pods than the last. If the one with none is lost, none has.
        @"^deployments/.*\[Progressing\]\.reason=(NewReplicaSetCreated|FoundNewReplicaSet|ReplicaSetUpdated)$",
        @"^deployments/.*\[Progressing\]\.message=(Created new|Found new|.* is progressing\.$)",
        // A budget that cannot be counted has seen its spec here, so that an eviction is told why it is refused.
        @"^poddisruptionbudgets/.*observedGeneration=",
        // It is speed whether a budget sees a pod without its controller.
        @"^event PodDisruptionBudget/.* CalculateExpectedPodCountFailed .* found no controllers",
        // And it is chance which of them it names.
        @"^poddisruptionbudgets/.*message=found no controllers",
    ];

    /// <summary>What 1.35 and 1.36 changed.</summary>
    private static readonly string[] In134 = [@"\.terminatingReplicas=", @"^event StatefulSet/", @"^jobs/.*\.startTime="];

    private readonly Regex _lines = new(string.Join('|', patterns));

    public static async Task<AcceptedDifferences> OfAsync(string program)
    {
        var version = await new ProcessStartInfo(program, "--version").RunAsync();
        return new(version.Output.Contains("v1.34.", StringComparison.Ordinal) ? [.. Always, .. In134] : Always);
    }

    /// <summary>
    /// Upstream lets a StatefulSet's surplus pod complete a rollout for a missing one, unless its next sync reads a stale status.
    /// The twins then make different pods, so there is nothing more to compare.
    /// </summary>
    public static bool EndAHistory(List<string> lines, IEnumerable<JsonObject> objects)
    {
        var of = objects.ToLookup(o => (string?)o["kind"]);
        return lines.Exists(line => line.Contains(".status.currentRevision=", StringComparison.Ordinal))
            && (int?)of["statefulsets"].SingleOrDefault()?["spec"]!["replicas"] is { } replicas
            && of["pods"].Any(pod => int.Parse(pod.Name.Split('-')[^1], CultureInfo.InvariantCulture) >= replicas);
    }

    public bool Covers(string line) => _lines.IsMatch(line);
}
