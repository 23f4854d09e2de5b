using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.ApplySets;
using Ballast.Admin.Configuration;
using Ballast.ApiMachinery.Objects;
using Ballast.Apply.AddOns;
using Ballast.Apply.Facts;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <param name="IsApplied">If not, it is created if it is missing, and otherwise only marked, so that nobody prunes it.</param>
/// <param name="Mark">The release's name on it, when the plan was made. If an earlier step changes that, it stays.</param>
/// <param name="Adopter">A release that has it as a template, and would refuse it without Helm's marks.</param>
internal sealed record DefinitionChange(ClusterObject Definition, bool IsApplied, string? Mark = null, ReleaseName? Adopter = null);

/// <summary>
/// Plans and applies a chart's <c>crds/</c> in Helm's place. Helm 4 overwrites anybody's definition at an install, and no Helm looks at
/// them in an upgrade.
/// </summary>
/// <param name="cluster">Null only for the plan of a cluster that is still to be made.</param>
internal sealed class ChartDefinitions(Chart chart, ChartCluster? cluster)
{
    private const string FieldManager = "helm";
    private const int MostFields = 10;

    private static readonly TimeSpan UntilServed = TimeSpan.FromMinutes(1);

    private string Release => $"{chart.Release}";

    /// <exception cref="ClusterException">One would overwrite somebody else's.</exception>
    public async Task<ReleaseFacts> PlanAsync(SurveyedRelease release, ReleaseFacts facts, Ownership owners, CancellationToken cancel)
    {
        var changes = new List<DefinitionChange>();
        var diff = new List<string>();
        var ignored = new List<string>();
        foreach (var item in release.Afterwards.Definitions.Where(_ => chart.Settings.Crds != CrdPolicy.Skip))
        {
            var owner = owners.OwnersAfterwards(owners.IdOf(item)).First();
            var found = cluster is null ? null : await cluster.FindAsync(item, cancel);
            if (found is not var (served, space, live))
            {
                var adopter = owners.Releases.FirstOrDefault(other =>
                    other.Afterwards.Objects.Select(owners.IdOf).Contains(owners.IdOf(item))
                );
                diff.Add(owner == Release ? $"{item} created" : $"{item} created, for {owner}");
                changes.Add(new(item, IsApplied: false, Adopter: adopter?.Name));
                continue;
            }
            var fields = await DifferencesAsync(item, served, space, cancel);
            var isApplied = fields.Count > 0 && owner == Release && MayOverwrite(item, live, release.History);
            var mark = live.GetAnnotation(ChartHoldings.ReleaseAnnotation);
            var isOfFile = owners.OwnersNow(owners.IdOf(item)).Any() || live.GetLabel(ManifestSet.MemberLabel) is not null;
            if (isApplied || (!owners.Stays(mark) && (isOfFile || chart.Settings.TakeOwnership)))
                changes.Add(new(item, isApplied, mark));
            if (fields.Count > 0)
                diff.AddRange([
                    $"{item} {(isApplied ? "configured" : owner == Release ? "differs, and is not applied" : $"differs, and is left to {owner}")}",
                    .. fields,
                ]);
            if (fields.Count > 0 && !isApplied && owner == Release)
                ignored.Add(item.Name);
        }
        return facts with { Definitions = changes, IgnoredDefinitions = ignored, Diff = [.. diff, .. facts.Diff] };
    }

    /// <exception cref="ClusterException">The API does not come to serve one.</exception>
    public async Task ApplyAsync(IReadOnlyList<DefinitionChange> changes, CancellationToken cancel)
    {
        var marking = new JsonObject
        {
            ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [ChartHoldings.ReleaseAnnotation] = Release } },
        }.ToJsonString();
        foreach (var (item, isApplied, mark, adopter) in changes)
        {
            var served = await cluster!.Kinds.FindAsync(item.Kind, cancel)
                ?? throw new ClusterException($"the cluster has no kind {item.Kind}, which is in crds/");
            var space = served.IsNamespaced ? item.Namespace : null;
            var live = await served.Client.FindAsync(space, item.Name, cancel);
            if (isApplied || live is null)
                await served.Client.ApplyAsync(
                    space,
                    item.Name,
                    adopter is null ? item.Document : For(adopter, item.Document),
                    FieldManager,
                    dryRun: false,
                    cancel
                );
            // Apart, because an apply of Helm would remove it again.
            if (isApplied || live?.GetAnnotation(ChartHoldings.ReleaseAnnotation) == mark)
                await served.Client.MergePatchAsync(space, item.Name, marking, cancel);
        }
        var poll = new Poll(TimeSpan.FromMilliseconds(200), UntilServed, TimeProvider.System);
        var kinds = new ResourceDiscovery(cluster!.Api);
        foreach (var item in changes.Select(change => change.Definition).Where(item => item.DefinedVersions.Any()))
        {
            if (!await poll.UntilAsync(async () => await kinds.FindAsync(item.Defines!, cancel) is not null, cancel))
                throw new ClusterException($"{item} is not served {poll.Within}: see kubectl describe crd {item.Name}");
        }
    }

    private bool MayOverwrite(ClusterObject item, PartialObjectMetadata live, ReleaseHistory history)
    {
        var isAsked = chart.Settings.Crds == CrdPolicy.Apply;
        var isOwn = IsOwn(live, history);
        if (isOwn || (history.HasWorked && !isAsked))
            return isAsked;
        return chart.Settings.TakeOwnership
            ? true
            : throw new ClusterException(
                $"its crds/ would overwrite {item}, which is not this release's: add \"crds: skip\" to keep that, or \"takeOwnership: true\""
            );
    }

    /// <summary>Its schema is as a chart has written it, and no other release claims it. Before 0.11.0 it got no mark.</summary>
    private bool IsOwn(PartialObjectMetadata live, ReleaseHistory history) =>
        (
            (live.GetAnnotation(ChartHoldings.ReleaseAnnotation) ?? ReleaseName.Of(live)?.ToString()) is { } owner
                ? owner == Release
                : history.Exists
        )
        && (live.Metadata.ManagedFields ?? [])
            .Where(entry => $"{entry.FieldsV1}".Contains("\"f:versions\"", StringComparison.Ordinal))
            .Select(entry => entry.Manager)
            .DefaultIfEmpty(FieldManager)
            .Any(manager => manager is FieldManager or ManifestSet.FieldManager);

    /// <summary>By a dry run, which adds the defaults. A schema has thousands of fields, so only some are shown.</summary>
    private async Task<List<string>> DifferencesAsync(
        ClusterObject item,
        DiscoveredResource served,
        string? space,
        CancellationToken cancel
    )
    {
        try
        {
            var before = await served.Client.FindDocumentAsync(space, item.Name, cancel);
            var after = await served.Client.ApplyAsync(space, item.Name, item.Document, FieldManager, dryRun: true, cancel);
            var fields = FieldChange.Between(SpecOf(before), SpecOf(after), showsSecrets: false);
            return
            [
                .. fields.Take(MostFields).SelectMany(field => field.Lines()).Select(line => $"  {line}"),
                .. fields.Count > MostFields ? (string[])[$"  and {fields.Count - MostFields} more fields"] : [],
            ];
        }
        catch (HttpOperationException refused) when (refused.Code is 400 or 422 or 500)
        {
            return [$"  the API refuses it: {refused.StatusMessage}"];
        }

        static JsonObject SpecOf(JsonObject? document) => new() { ["spec"] = document?["spec"]?.DeepClone() };
    }

    private static JsonObject For(ReleaseName adopter, JsonObject document)
    {
        var copy = document.DeepClone().AsObject();
        var annotations = copy.ObjectAt("metadata").ObjectAt("annotations");
        (annotations[ReleaseName.NamespaceAnnotation], annotations[ReleaseName.NameAnnotation]) = (adopter.Namespace, adopter.Name);
        copy.ObjectAt("metadata").ObjectAt("labels")["app.kubernetes.io/managed-by"] = "Helm";
        return copy;
    }
}
