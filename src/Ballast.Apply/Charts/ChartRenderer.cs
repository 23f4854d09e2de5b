using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Admin;
using Ballast.Apply.AddOns;
using Ballast.ComponentBase;

namespace Ballast.Apply.Charts;

/// <summary>Has Helm render the charts in order. Each may need the kinds that earlier ones and the manifests define.</summary>
/// <param name="cluster">Null if there is none yet.</param>
internal sealed partial class ChartRenderer(AddOnSet addOns, ChartCluster? cluster)
{
    private readonly HashSet<string> _defined = [.. addOns.Objects.SelectMany(item => item.DefinedVersions)];
    private HashSet<string>? _served;

    private bool AreKindsToCome => !_defined.IsSubsetOf(_served!);

    /// <exception cref="ClusterException">Helm refuses the chart or its values.</exception>
    public async Task<ReleaseContents> RenderAsync(Chart chart, ReleaseHistory history, CancellationToken cancel)
    {
        var helm = await addOns.Store.HelmAsync(cancel);
        var archive = await addOns.Store.ArchiveAsync(chart, cancel);
        _served ??= cluster is null ? [] : await cluster.ApiVersionsAsync(cancel);
        // With those of subcharts that are turned off.
        var offered = ClusterObject.In(await helm.RunAsync(["show", "crds", archive.Path], cancel), "");
        var contents = await TemplateAsync(chart, history, [.. _defined.Union(offered.SelectMany(item => item.DefinedVersions))], cancel);
        _defined.UnionWith(contents.All.SelectMany(item => item.DefinedVersions));
        return cluster is not null && !history.IsInTheWay && await DryRunAsync(chart, history, cancel) is { } exact
            ? exact with
            {
                Definitions = contents.Definitions,
            }
            : contents;
    }

    /// <summary>This is exact, and finds objects that are somebody else's. Null if it may fail only for a kind that is to come.</summary>
    private async Task<ReleaseContents?> DryRunAsync(Chart chart, ReleaseHistory history, CancellationToken cancel)
    {
        string[] command = await new ReleaseSteps(addOns.Store, cluster!).CommandAsync(chart, history, cancel);
        try
        {
            var helm = await addOns.Store.HelmAsync(cancel);
            return ReleaseRecord.ContentsOf(
                JsonNode.Parse(await helm.RunAsync([.. command, "--dry-run=server", "--output=json"], cancel, cluster))!.AsObject()
            );
        }
        catch (ClusterException refused) when (refused.Message.Split(": invalid ownership metadata") is [var taken, _, ..])
        {
            throw new ClusterException($"{taken}; if it is to be this release's, add \"takeOwnership: true\"");
        }
        catch (ClusterException refused)
        {
            return AreKindsToCome ? null : throw new ClusterException($"Helm refuses it: {chart.WithoutValues(refused.Message)}");
        }
    }

    /// <summary>
    /// <c>helm template</c> ignores the release's records. With a cluster it follows <c>lookup</c>, but Helm 4 then ignores the kinds that
    /// are to come, so a chart that demands one is rendered without.
    /// </summary>
    private async Task<ReleaseContents> TemplateAsync(Chart chart, ReleaseHistory history, string[] defined, CancellationToken cancel)
    {
        var helm = await addOns.Store.HelmAsync(cancel);
        string[] command =
        [
            "template",
            .. await addOns.Store.ArgumentsAsync(chart, cancel),
            "--include-crds",
            $"--kube-version={addOns.File.Cluster.KubernetesVersion ?? KubernetesVersion.Latest}.0",
            .. history.HasWorked ? (string[])["--is-upgrade"] : [],
            .. defined.Union(_served!).Select(version => $"--api-versions={version}"),
        ];
        string? error = null;
        foreach (var against in (ChartCluster?[])(cluster is null || _served!.IsSupersetOf(defined) ? [cluster] : [cluster, null]))
        {
            // What Helm 4 prints instead, it checks against the kinds that the cluster has now.
            var folder = addOns.Store.FolderOf(chart, $"rendered-{Guid.NewGuid():N}");
            try
            {
                await helm.RunAsync(
                    [.. command, $"--output-dir={folder}", $"--dry-run={(against is null ? "client" : "server")}"],
                    cancel,
                    against
                );
                return Read(folder, chart.Settings.Namespace);
            }
            catch (ClusterException refused)
            {
                error ??= chart.WithoutValues(refused.Message);
            }
        }
        throw new ClusterException($"it cannot be rendered: {error}; correct its values, or first create what it looks up");
    }

    private static ReleaseContents Read(string folder, string space)
    {
        var files = Directory
            .GetFiles(folder, "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .ToLookup(file => InCrds().IsMatch(Path.GetRelativePath(folder, file)));
        return ReleaseContents.Of(In(files[false]), In(files[true]));

        List<ClusterObject> In(IEnumerable<string> paths) => [.. paths.SelectMany(path => ClusterObject.In(File.ReadAllText(path), space))];
    }

    [GeneratedRegex("^[^/]+/(charts/[^/]+/)*crds/")]
    private static partial Regex InCrds();
}
