using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Hosts;

/// <summary>
/// What the units need of the environment of <c>init</c> or <c>join</c>, since they inherit none: the proxy for pulls and S3, and the way
/// to programs in unusual places. It is a file of its own because a proxy's URL may hold a password, and anyone can read a unit.
/// </summary>
internal static class DaemonEnvironment
{
    public static readonly string[] Proxies =
    [
        "HTTP_PROXY",
        "HTTPS_PROXY",
        "ALL_PROXY",
        "NO_PROXY",
        "http_proxy",
        "https_proxy",
        "all_proxy",
        "no_proxy",
    ];

    /// <summary>Adds or replaces what is set now. Other lines stay: they are the user's, or from an earlier run.</summary>
    /// <returns>Whether the file has changed.</returns>
    public static bool Keep(HostPaths paths) => Keep(paths, Environment.GetEnvironmentVariable, InstalledPrograms.Folders);

    internal static bool Keep(HostPaths paths, Func<string, string?> variable, IReadOnlyList<string> programFolders)
    {
        var seen = Proxies
            .Select(name => (Name: name, Value: variable(name)))
            .Append((Name: "PATH", Value: PathFor(programFolders)))
            .Where(v => !string.IsNullOrEmpty(v.Value))
            .Select(v => (v.Name, Line: $"{v.Name}={Quote(v.Value!)}"))
            .ToList();
        var before = File.Exists(paths.DaemonEnvironment) ? File.ReadAllLines(paths.DaemonEnvironment) : [];
        if (seen.All(v => before.Contains(v.Line)))
            return false;
        var others = before.Where(line => !seen.Any(v => line.StartsWith(v.Name + "=", StringComparison.Ordinal)));
        AtomicFile.Write(paths.DaemonEnvironment, string.Join('\n', [.. others, .. seen.Select(v => v.Line), ""]), AtomicFile.Secret);
        return true;
    }

    /// <summary>The folders of the programs that preflight has checked; null if systemd's own PATH has them all.</summary>
    private static string? PathFor(IReadOnlyList<string> folders)
    {
        var used = MachinePackages
            .ForEtcd.Concat(MachinePackages.ForContainers)
            .Append("etcdutl")
            .Select(Package.Named)
            .Where(package => package.Archive != ReleaseArchive.CniPlugins)
            .SelectMany(package => package.Programs)
            .Select(program => folders.FirstOrDefault(folder => InstalledPrograms.Find(program, [folder]) is not null));
        var unusual = folders.Intersect(used.OfType<string>()).Except(InstalledPrograms.Standard).Select(Path.GetFullPath).ToList();
        return unusual.Count == 0 ? null : string.Join(':', unusual.Concat(InstalledPrograms.Standard));
    }

    /// <summary>As systemd.exec(5) reads it, and a shell too.</summary>
    private static string Quote(string value) =>
        $"\"{string.Concat(value.ReplaceLineEndings("").Select(c => c is '"' or '\\' or '$' or '`' ? $"\\{c}" : $"{c}"))}\"";
}
