using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Apply.Charts;

/// <summary>
/// Fetches or packages each chart at most once, into a private folder, so that what is installed is what was planned. Not thread-safe.
/// </summary>
/// <param name="archives">A folder whose charts are used in place of their repositories; null for none.</param>
internal sealed class ChartStore(IReadOnlyList<RegistrySettings> registries, string? archives) : IDisposable
{
    private readonly Dictionary<ReleaseName, ChartArchive> _fetched = [];
    private DirectoryInfo? _folder;
    private Helm? _helm;

    /// <summary>About Helm, once it has been needed.</summary>
    public IEnumerable<string> Warnings => _helm?.Warning is { } warning ? [warning] : [];

    public async Task<Helm> HelmAsync(CancellationToken cancel) => _helm ??= await Helm.FindAsync(cancel);

    /// <summary>
    /// Stands for the chart and its values. A remote chart goes by its name and version, so a registry that is down does not keep
    /// <c>apply</c> from repairing the cluster.
    /// </summary>
    public async Task<string> DigestAsync(Chart chart, CancellationToken cancel) =>
        chart.Settings is { IsLocal: false } remote
            ? ChartArchive.Hash(remote.Repository, remote.Chart, remote.Version, ValuesOf(chart))
            : ChartArchive.Hash((await ArchiveAsync(chart, cancel)).Digest, ValuesOf(chart));

    /// <exception cref="ClusterException">It cannot be had, or has another version.</exception>
    public async Task<ChartArchive> ArchiveAsync(Chart chart, CancellationToken cancel)
    {
        if (_fetched.TryGetValue(chart.Release, out var known))
            return known;
        var archive = await ChartArchive.ReadAsync(await FetchAsync(chart.Settings, FolderOf(chart, "chart"), cancel), cancel);
        if (chart.Settings.Version is { } asked && !IsExactly(asked.TrimStart('v'), archive.Version.TrimStart('v')))
            throw new ClusterException($"its version is {archive.Version}, and the file says {asked}: name exactly one version");
        return _fetched[chart.Release] = archive;
    }

    /// <summary>The arguments that <c>install</c>, <c>upgrade</c> and <c>template</c> share.</summary>
    public async Task<string[]> ArgumentsAsync(Chart chart, CancellationToken cancel)
    {
        List<string> arguments = [chart.Settings.Name, (await ArchiveAsync(chart, cancel)).Path, $"--namespace={chart.Settings.Namespace}"];
        foreach (var (index, text) in chart.Values.Index())
        {
            var file = Path.Join(FolderOf(chart, "values"), $"{index}.yaml");
            AtomicFile.Write(file, text, AtomicFile.Secret);
            arguments.Add($"--values={file}");
        }
        return [.. arguments];
    }

    public void Dispose() => _folder?.Delete(recursive: true);

    /// <summary>Whoever turns <c>crds: apply</c> on wants them applied now.</summary>
    private static string ValuesOf(Chart chart) => chart.PlainValues + (chart.Settings.Crds == CrdPolicy.Apply ? "\ncrds" : "");

    /// <summary>As in Helm, a version need not name its build.</summary>
    private static bool IsExactly(string asked, string version) => asked == version || asked == version.Split('+')[0];

    public string FolderOf(Chart chart, string part) =>
        (_folder ??= Directory.CreateTempSubdirectory("ballast-charts-")).CreateSubdirectory($"{chart.Release}/{part}").FullName;

    private async Task<string> FetchAsync(ChartSettings chart, string folder, CancellationToken cancel)
    {
        if ((chart.IsLocal ? chart.Chart : InArchives(chart)) is { } file && File.Exists(file))
            return new FileInfo(file).CopyTo(Path.Join(folder, Path.GetFileName(file))).FullName;
        var helm = await HelmAsync(cancel);
        try
        {
            await helm.RunAsync([.. chart.IsLocal ? ["package", chart.Chart] : Pull(chart, folder), $"--destination={folder}"], cancel);
            return Directory.GetFiles(folder).Single();
        }
        catch (ClusterException failed)
        {
            throw new ClusterException(
                chart.IsLocal
                    ? $"helm package has failed: {failed.Message}; correct the chart, or run helm dependency build {chart.Chart}"
                    : $"it cannot be fetched: {failed.Message}; check its chart and version, or put its archive into the folder of --archives"
            );
        }
    }

    /// <summary>Where it would be if <c>helm pull</c> had saved it there.</summary>
    private string? InArchives(ChartSettings chart)
    {
        var name = chart.Chart.Split('/')[^1];
        string[] names =
            chart.Repository is null && !chart.IsInRegistry ? [name] : [$"{name}-{chart.Version}.tgz", $"{name}-v{chart.Version}.tgz"];
        return archives is null ? null : names.Select(file => Path.Join(archives, file)).FirstOrDefault(File.Exists);
    }

    /// <summary>With the file's settings for its registry. Otherwise Helm uses the user's own logins.</summary>
    private List<string> Pull(ChartSettings chart, string folder)
    {
        List<string> arguments = ["pull", chart.Chart];
        if (chart.Repository is { } repository)
            arguments.Add($"--repo={repository}");
        if (chart.Version is { } version)
            arguments.Add($"--version={version}");
        if (registries.FirstOrDefault(other => other.Name == new Uri(chart.Repository ?? chart.Chart).Authority) is not { } registry)
            return arguments;
        if (registry.CaFile is { } ca)
            arguments.Add($"--ca-file={ca}");
        if (registry.Mirrors.Any(mirror => mirror.TrimEnd('/') == $"http://{registry.Name}"))
            arguments.Add("--plain-http");
        if (RegistrySettings.LoginsOf([registry]) is { } login)
        {
            var file = Path.Join(Path.GetDirectoryName(folder), "config.json");
            AtomicFile.Write(file, login, AtomicFile.Secret);
            arguments.Add($"--registry-config={file}");
        }
        return arguments;
    }
}
