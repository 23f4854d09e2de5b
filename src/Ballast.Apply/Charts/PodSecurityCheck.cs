using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Apply.AddOns;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <summary>Finds the pods of a chart that Pod Security would refuse. Helm would only wait for them until its timeout.</summary>
/// <param name="cluster">Null if there is none yet.</param>
internal sealed class PodSecurityCheck(AddOnSet addOns, ChartCluster? cluster)
{
    private const string Prefix = "pod-security.kubernetes.io/";
    private const string Enforce = $"{Prefix}enforce";

    /// <summary>What these name may be still to come, and the API would refuse the pod for that first.</summary>
    private static readonly string[] References = ["serviceAccountName", "serviceAccount", "priorityClassName", "runtimeClassName"];

    /// <returns>The first such pod, with the remedy; null if there is none.</returns>
    public async Task<string?> ProblemAsync(ReleaseContents chart, CancellationToken cancel)
    {
        foreach (var workload in chart.All.Where(item => item.Pod is not null && item.Namespace != "kube-system"))
        {
            if (await ViolationAsync(workload, chart, cancel) is { } violation)
                return $"the pods of {workload} would violate {violation}; change its values, or add the Namespace {workload.Namespace} to "
                    + $"the manifests with the label {Enforce}: privileged";
        }
        return null;
    }

    private async Task<string?> ViolationAsync(ClusterObject workload, ReleaseContents chart, CancellationToken cancel)
    {
        var wanted = addOns
            .Objects.Concat(chart.Objects)
            .FirstOrDefault(item => item.Kind == "Namespace" && item.Name == workload.Namespace);
        var live = cluster is null ? null : await cluster.Api.Resources<V1Namespace>().FindAsync(null, workload.Namespace, cancel);
        string? Label(string key) => wanted?.Document.Labels?.StringAt(key) ?? live?.GetLabel(key);
        if (addOns.Components.PodSecurityViolation(workload.Pod!, Label) is not { } violation)
            return null;
        if (Label(Enforce) != live?.GetLabel(Enforce))
            return violation;
        // The cluster may have another default, or exemptions.
        var isRefused = cluster is null
            ? addOns.EnforcesBaseline
            : await IsRefusedAsync(workload, live is null ? "default" : workload.Namespace, cancel);
        return isRefused ? violation : null;
    }

    private async Task<bool> IsRefusedAsync(ClusterObject workload, string ns, CancellationToken cancel)
    {
        var pod = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Pod",
            ["spec"] = workload.Pod!["spec"]?.DeepClone(),
        };
        (pod.Metadata["namespace"], pod.Metadata["generateName"]) = (ns, "dry-run-");
        var spec = pod.ObjectAt("spec");
        spec.RemoveAll(References.Contains);
        var claims = ((workload.Document["spec"] as JsonObject)?["volumeClaimTemplates"] as JsonArray ?? []).OfType<JsonObject>();
        var volumes = (spec["volumes"] as JsonArray ?? []).Select(volume => volume?.DeepClone());
        spec["volumes"] = new JsonArray([
            .. volumes,
            .. claims.Select(claim => new JsonObject { ["name"] = claim.Name, ["emptyDir"] = new JsonObject() }),
        ]);
        try
        {
            await cluster!.Api.Resources<V1Pod>().CreateDocumentAsync(pod, "ballast", cancel, dryRun: true);
            return false;
        }
        catch (HttpOperationException refused)
        {
            // Any other refusal is for the release itself to meet.
            return refused.IsPodSecurityViolation;
        }
    }
}
