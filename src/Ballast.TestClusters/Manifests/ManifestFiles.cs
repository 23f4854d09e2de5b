namespace Ballast.TestClusters.Manifests;

/// <summary>Reads the files and folders that the options name.</summary>
internal static class ManifestFiles
{
    public static IReadOnlyList<Manifest> ReadCrds(IEnumerable<string> paths) =>
        [.. paths.SelectMany(path => Read(nameof(TestClusterOptions.CrdPaths), path, "CustomResourceDefinition", found => found.IsCrd))];

    public static IReadOnlyList<Manifest> Read(IEnumerable<string> paths) =>
        [.. paths.SelectMany(path => Read(nameof(TestClusterOptions.ManifestPaths), path, "manifest", _ => true))];

    private static List<Manifest> Read(string option, string path, string what, Func<Manifest, bool> isWanted)
    {
        var found = Locate(path)
            ?? throw new TestClusterException(
                $"{option}: there is no \"{path}\""
                    + (Path.IsPathRooted(path) ? "" : $" in {Environment.CurrentDirectory}, nor in or above {AppContext.BaseDirectory}")
            );
        try
        {
            string[] files = File.Exists(found) ? [found] : [.. Directory.GetFiles(found).Where(IsManifest).Order(StringComparer.Ordinal)];
            List<Manifest> manifests = [.. files.SelectMany(file => Manifest.Parse(File.ReadAllText(file), file)).Where(isWanted)];
            return manifests.Count > 0
                ? manifests
                : throw new TestClusterException($"{option}: {found} has no {what}; subfolders are not read");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new TestClusterException($"{option}: {unreadable.Message}", unreadable);
        }
    }

    /// <summary>Tests run in their output folder, far below the paths that their authors think of.</summary>
    private static string? Locate(string path)
    {
        List<string> folders = [Environment.CurrentDirectory];
        for (var folder = AppContext.BaseDirectory; folder is not null; folder = Path.GetDirectoryName(folder))
            folders.Add(folder);
        return folders.Select(folder => Path.GetFullPath(path, folder)).FirstOrDefault(Path.Exists);
    }

    private static bool IsManifest(string file) =>
        Path.GetExtension(file) is ".yaml" or ".yml" or ".json"
        && Path.GetFileNameWithoutExtension(file) is not ("kustomization" or "kustomizeconfig");
}
