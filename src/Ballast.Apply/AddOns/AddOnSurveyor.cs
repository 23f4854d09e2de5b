using Ballast.Admin;
using Ballast.Admin.ApplySets;
using Ballast.Apply.Agent;
using Ballast.Apply.Charts;
using Ballast.Apply.Facts;

namespace Ballast.Apply.AddOns;

/// <summary>Compares the nodes' images, the cluster's releases and its manifests' objects with the file, and changes nothing.</summary>
internal sealed class AddOnSurveyor(AddOnSet addOns, HostAgents cluster)
{
    public async Task<Survey> RunAsync(Survey survey, IApplyProgress progress, CancellationToken cancel)
    {
        if (addOns.Charts.Count + addOns.Images.Count == 0)
            return await RunAsync(survey, cancel);
        await progress.RunAsync("", "Check the charts and images", async () => survey = await RunAsync(survey, cancel));
        return survey;
    }

    private async Task<Survey> RunAsync(Survey survey, CancellationToken cancel)
    {
        var images = await ImagesAsync(survey, cancel);
        var (objects, manifests) = await ObjectsAsync(survey, cancel);
        return survey with
        {
            Cluster = survey.Cluster is { } known ? known with { ManifestChanges = manifests.Changes } : null,
            AddOns = objects with
            {
                MissingImages = images.MissingImages,
                Problems = images.Problems,
                PrunedLast = manifests.PrunedLast,
                Warnings = [.. manifests.Warnings, .. objects.Warnings, .. addOns.Store.Warnings, .. addOns.Ingress?.Warnings ?? []],
            },
        };
    }

    private async Task<AddOnFacts> ImagesAsync(Survey survey, CancellationToken cancel)
    {
        var nodes = survey.Hosts.Where(host => addOns.Images.Count > 0 && host is { IsNode: true, Facts.IsStopped: false }).ToList();
        var missing = new Dictionary<string, IReadOnlyList<ImageArchive>>();
        foreach (var (node, loaded) in nodes.Zip(await Task.WhenAll(nodes.Select(node => LoadedOnAsync(node, cancel)))))
            missing[node.Name] = [.. addOns.Images.Where(archive => !loaded.Contains(archive.Digest))];
        var facts = new AddOnFacts { MissingImages = missing };
        return missing.Values.Any(archives => archives.Count > 0) ? facts with { Problems = await CheckArchivesAsync(cancel) } : facts;
    }

    private async Task<IReadOnlyList<string>> LoadedOnAsync(SurveyedHost node, CancellationToken cancel)
    {
        try
        {
            return node.Facts!.IsFinished ? await cluster[node.Name].AskAsync(new ListImageArchives(), cancel) : [];
        }
        catch (Exception unavailable) when (unavailable is ClusterException or IOException)
        {
            return []; // An earlier step may repair its runtime. If not, the step that loads them says what is wrong.
        }
    }

    private async Task<List<string>> CheckArchivesAsync(CancellationToken cancel)
    {
        var problems = new List<string>();
        var sources = new Dictionary<string, string>();
        foreach (var archive in addOns.Images)
        {
            try
            {
                problems.AddRange(
                    from image in await addOns.Components.ImagesInAsync(archive.Path, cancel)
                    where !sources.TryAdd(image, archive.Path)
                    select $"images: {image} is in both {sources[image]} and {archive.Path}: keep it in one"
                );
            }
            catch (ClusterException wrong)
            {
                problems.Add($"images: {wrong.Message}");
            }
        }
        return problems;
    }

    /// <summary>An API that does not answer is no problem of the plan: this run may be what repairs it.</summary>
    private async Task<(AddOnFacts, ManifestOutcome)> ObjectsAsync(Survey survey, CancellationToken cancel)
    {
        var unknown = new AddOnFacts { Holdings = addOns.Manifests.Charts with { Objects = addOns.Charts.Count > 0 ? null : [] } };
        if (survey is { Cluster: null, Restore: not null } && addOns.Charts.Count > 0)
            return (
                unknown with
                {
                    Warnings = ["the releases are restored as they were: run apply again to compare them with the file's charts"],
                },
                new([], [])
            );
        try
        {
            var installed = survey.Cluster is null ? [] : await cluster.ControlPlane.AskAsync(new ListReleases(), cancel);
            unknown = installed.Count > 0 ? new() { Holdings = unknown.Holdings with { Objects = null } } : unknown;
            using var api =
                survey.Cluster is null || installed.Count + addOns.Charts.Count == 0
                    ? null
                    : new ChartCluster(await cluster.KubeconfigAsync(cancel));
            return await ApiFailures.TranslateAsync(() => CompareAsync(survey, new(addOns, api), installed, cancel));
        }
        catch (Exception unavailable) when (unavailable is ClusterException or IOException or TimeoutException)
        {
            var sentence = $"the releases of Helm are left as they are: {unavailable.Message}";
            var facts = addOns.Charts.Count > 0 ? unknown with { Skipped = [sentence] } : unknown with { Warnings = [sentence] };
            return (facts, await ManifestsAsync(survey, facts.Holdings, cancel));
        }
    }

    /// <summary>What the manifests may prune depends on the charts, and what a release loses on what they prune.</summary>
    private async Task<(AddOnFacts, ManifestOutcome)> CompareAsync(
        Survey survey,
        ChartSurveyor charts,
        IReadOnlyList<ReleaseName> installed,
        CancellationToken cancel
    )
    {
        var owners = await charts.RunAsync(installed, cancel);
        var isKnown = !owners.Releases.Any(release => release.Facts?.Change is ReleaseChange.Pending or ReleaseChange.Refused);
        var holdings = addOns.Manifests.Charts with
        {
            Objects = isKnown ? owners.HeldByReleases(addOns.Uninstalls) : null,
            AreChanging = owners.Releases.Any(release => release.Facts?.Rendered is not null),
        };
        var manifests = await ManifestsAsync(survey, holdings, cancel);
        return (new() { Holdings = holdings, Releases = await charts.ChangesAsync(owners, manifests.Pruned, cancel) }, manifests);
    }

    /// <summary>A refusal is only a warning: it may come from a webhook on the very host that this run is to bring back.</summary>
    private async Task<ManifestOutcome> ManifestsAsync(Survey survey, ChartHoldings charts, CancellationToken cancel)
    {
        try
        {
            return survey.Cluster is null
                ? new([], [])
                : await cluster.ControlPlane.AskAsync(addOns.Manifests with { DryRun = true, Charts = charts }, cancel);
        }
        catch (Exception refused) when (refused is ClusterException or IOException)
        {
            return new(["the changes are not known"], [$"the manifests cannot be applied as things are: {refused.Message}"]);
        }
    }
}
