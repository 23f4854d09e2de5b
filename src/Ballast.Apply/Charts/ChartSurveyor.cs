using Ballast.Admin;
using Ballast.Admin.ApplySets;
using Ballast.ApiMachinery.Objects;
using Ballast.Apply.AddOns;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Charts;

/// <summary>Compares the cluster's releases with the file's charts, and changes nothing. Only a chart that differs is fetched.</summary>
/// <param name="cluster">Null if there is none yet.</param>
internal sealed class ChartSurveyor(AddOnSet addOns, ChartCluster? cluster)
{
    private readonly ChartRenderer _renderer = new(addOns, cluster);
    private readonly List<SurveyedRelease> _leaving = [];

    /// <param name="installed">The releases that have come from the file.</param>
    public async Task<Ownership> RunAsync(IReadOnlyList<ReleaseName> installed, CancellationToken cancel)
    {
        List<SurveyedRelease> found = [];
        foreach (var release in installed.Except(addOns.Charts.Select(chart => chart.Release)))
            _leaving.Add(await WithHistoryAsync(release, history => LeavingAsync(release, history, cancel), cancel));
        foreach (var chart in addOns.Charts)
            found.Add(
                await WithHistoryAsync(chart.Release, history => CompareAsync(chart, history, cancel), cancel) with
                {
                    Chart = chart,
                }
            );
        var served = cluster is null ? [] : (await cluster.Kinds.DiscoverAsync(cancel)).Resources;
        return new(
            addOns.Objects,
            [.. found, .. _leaving],
            [
                ManifestSet.DefinitionKind,
                .. served.Where(kind => !kind.IsNamespaced).Select(kind => $"{kind.Kind}.{kind.Resource.Group}".TrimEnd('.')),
            ]
        );
    }

    /// <param name="pruned">What the manifests delete in the same run.</param>
    /// <returns>Those that differ. A release that defines kinds is uninstalled last, since the others may use them.</returns>
    public async Task<IReadOnlyList<ReleaseFacts>> ChangesAsync(Ownership owners, IReadOnlyList<ObjectId> pruned, CancellationToken cancel)
    {
        List<ReleaseFacts> differing = [];
        foreach (
            var release in owners
                .Releases.Where(r => r.Facts is not null)
                .OrderBy(r => r.Leaves && r.Now.All.Any(item => item.Defines is not null))
        )
        {
            try
            {
                differing.Add(await DecideAsync(release));
            }
            catch (ClusterException refused)
            {
                differing.Add(new(release.Name, ReleaseChange.Refused) { Detail = refused.Message });
            }
        }
        return differing;

        async Task<ReleaseFacts> DecideAsync(SurveyedRelease release)
        {
            if (release.Facts!.Change is ReleaseChange.Pending or ReleaseChange.Refused)
                return release.Facts;
            var facts = cluster is null ? release.Facts : await new ReleaseEffects(release, owners, pruned, cluster).DecideAsync(cancel);
            return release.Chart is null
                ? facts
                : await new ChartDefinitions(release.Chart, cluster).PlanAsync(release, facts, owners, cancel);
        }
    }

    private async Task<SurveyedRelease> WithHistoryAsync(
        ReleaseName release,
        Func<ReleaseHistory, Task<SurveyedRelease>> survey,
        CancellationToken cancel
    )
    {
        var history = cluster is null ? new([]) : await ReleaseHistory.ReadAsync(cluster.Api, release, cancel);
        try
        {
            return await survey(history);
        }
        catch (ClusterException refused)
        {
            return new(release, history, new(release, ReleaseChange.Refused) { Detail = refused.Message });
        }
    }

    private async Task<SurveyedRelease> CompareAsync(Chart chart, ReleaseHistory history, CancellationToken cancel)
    {
        var release = chart.Release;
        ReleaseSteps.RefuseForeign(chart, history);
        if (history is { IsPending: true, WasInterrupted: false })
            return new(release, history, new(release, ReleaseChange.Pending) { Detail = history.Last!.Status });
        if (history.Matches(await addOns.Store.DigestAsync(chart, cancel)) && !await WasTakenOverAsync(history, cancel))
            return new(release, history, null);
        var archive = await addOns.Store.ArchiveAsync(chart, cancel);
        var rendered = await _renderer.RenderAsync(chart, history, cancel);
        var hooks = rendered.HooksOf(history.NextAction);
        if (await new PodSecurityCheck(addOns, cluster).ProblemAsync(rendered with { Hooks = hooks }, cancel) is { } problem)
            throw new ClusterException(problem);
        var old = history.Deployed?.ChartVersion is { } version && version != archive.Version ? $"{version} → " : "";
        var facts = new ReleaseFacts(release, history.HasWorked ? ReleaseChange.Upgrade : ReleaseChange.Install)
        {
            Detail = $"chart {archive.Name} {old}{archive.Version}{RemarkOn(history)}",
            Diff = [.. Diff(history.Current?.Contents.Objects ?? [], rendered)],
            Hooks = hooks,
            Rendered = rendered,
        };
        return new(release, history, facts) { ChartName = archive.Name };
    }

    /// <summary>After a rename that is undone, its objects are as the other name has left them.</summary>
    private async Task<bool> WasTakenOverAsync(ReleaseHistory history, CancellationToken cancel)
    {
        foreach (var other in _leaving.Where(other => other.Leaves))
        {
            foreach (var item in other.Now.Objects.IntersectBy(history.Current!.Contents.Objects.Select(own => own.Key), item => item.Key))
            {
                if (await cluster!.FindAsync(item, cancel) is var (_, _, live) && ReleaseName.Of(live) == other.Name)
                    return true;
            }
        }
        return false;
    }

    private async Task<SurveyedRelease> LeavingAsync(ReleaseName release, ReleaseHistory history, CancellationToken cancel)
    {
        if (!history.IsOurs)
            return new(release, history, null);
        if (history is { IsPending: true, WasInterrupted: false })
            return new(release, history, new(release, ReleaseChange.Pending) { Detail = history.Last!.Status });
        if (addOns.Uninstalls)
            await addOns.Store.HelmAsync(cancel);
        return new(release, history, new(release, ReleaseChange.Uninstall));
    }

    private static string RemarkOn(ReleaseHistory history) =>
        !history.Exists ? ""
        : !history.IsOurs ? ", taking it over"
        : history.IsPending ? $", after revision {history.Last!.Revision} was interrupted"
        : "";

    /// <summary>A new object is only named. The values of Secrets are hidden.</summary>
    private static IEnumerable<string> Diff(IReadOnlyList<ClusterObject> before, ReleaseContents after)
    {
        var old = before.DistinctBy(item => item.Key).ToDictionary(item => item.Key, item => item.Document);
        return after.Objects.SelectMany(Changes);

        IEnumerable<string> Changes(ClusterObject item) =>
            !old.TryGetValue(item.Key, out var document) ? [$"{item} created"]
            : FieldChange.Between(document, item.Document, showsSecrets: false) is [_, ..] fields
                ? [$"{item} configured", .. fields.SelectMany(field => field.Lines()).Select(line => $"  {line}")]
            : [];
    }
}
