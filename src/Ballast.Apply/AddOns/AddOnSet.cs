using Ballast.Admin.ApplySets;
using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Charts;

namespace Ballast.Apply.AddOns;

/// <summary>What one run installs in the cluster, with the charts that it has fetched. The steps use what the plan was made from.</summary>
internal sealed class AddOnSet : IDisposable
{
    /// <param name="ingress">Null if there is to be none.</param>
    /// <exception cref="Admin.ClusterException">The manifests or the options are invalid.</exception>
    public AddOnSet(AddOnFiles files, IngressManifest? ingress, ApplyOptions options)
    {
        if (options.Archives is { } archives && !Directory.Exists(archives))
            throw new Admin.ClusterException($"--archives {archives} is not a folder", 2);
        File = files.File;
        Charts = files.Charts;
        Ingress = ingress;
        Components = options.Components;
        var texts = files.Manifests.Texts();
        Manifests = new(
            ingress is null ? texts : [.. texts, new("the ingress", ingress.Render())],
            DryRun: false,
            options.Prune.HasFlag(PruneScope.Data)
        )
        {
            Charts = new() { Namespaces = [.. Charts.Select(chart => chart.Settings.Namespace).Distinct()] },
        };
        Objects = [.. ManifestFiles.Parse(Manifests.Files).Documents.Select(document => new ClusterObject(document, "default"))];
        Images = [.. File.Images.Select(path => new ImageArchive(path))];
        EnforcesBaseline = !File.Cluster.ApiServerArguments.Any(flag =>
            flag.Key is "admission-control-config-file" or "disable-admission-plugins"
        );
        Uninstalls = options.Prune.HasFlag(PruneScope.Releases);
        Store = new(File.Registries, options.Archives);
    }

    public ClusterFile File { get; }

    public IComponents Components { get; }

    public ApplyManifests Manifests { get; }

    /// <summary>Those of the manifests.</summary>
    public IReadOnlyList<ClusterObject> Objects { get; }

    public IReadOnlyList<Chart> Charts { get; }

    /// <summary>Whether the releases that have left the file may go.</summary>
    public bool Uninstalls { get; }

    public ChartStore Store { get; }

    public IReadOnlyList<ImageArchive> Images { get; init; }

    public IngressManifest? Ingress { get; }

    /// <summary>Whether a cluster that is still to be made will enforce Pod Security's baseline where no label says otherwise.</summary>
    public bool EnforcesBaseline { get; init; }

    public void Dispose() => Store.Dispose();
}
