using Ballast.Admin;
using Ballast.Admin.ApplySets;
using Ballast.Admin.Configuration;
using Ballast.Apply.Charts;

namespace Ballast.Apply.AddOns;

/// <summary>The manifests, charts and images of a cluster's file, checked as far as that needs no cluster and no Helm.</summary>
public sealed class AddOnFiles
{
    /// <exception cref="ClusterException">One of them is missing or invalid.</exception>
    public AddOnFiles(ClusterFile file)
    {
        File = file;
        Manifests = ManifestFiles.Read(file.Manifests);
        Charts = [.. file.Charts.Select(Chart.Read)];
        if (file.Images.FirstOrDefault(path => !System.IO.File.Exists(path)) is { } missing)
            throw new ClusterException($"images: {missing} is not a file; create an archive with `docker save app:1 -o app.tar`", 2);
    }

    public IEnumerable<string> Warnings => [.. Manifests.Warnings, .. Charts.SelectMany(chart => chart.Warnings)];

    internal ClusterFile File { get; }

    internal ManifestFiles Manifests { get; }

    internal IReadOnlyList<Chart> Charts { get; }
}
