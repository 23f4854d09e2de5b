using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Hosts;

/// <summary>The builds of Ballast on a machine.</summary>
public sealed class InstalledBuilds(HostPaths paths)
{
    public const string Folder = "/opt/ballast";

    /// <summary>Says "unused" if no file, link, process or package has anything to do with the folder.</summary>
    private static string Usage => EmbeddedScript.Read(typeof(InstalledBuilds), "build-usage.sh");

    /// <summary>Renamed first, so that half a build never counts as installed. The next upload clears away what a crash leaves.</summary>
    private static string Removal => EmbeddedScript.Read(typeof(InstalledBuilds), "remove-build.sh");

    /// <summary>It names the build of a rollback, which is therefore in use.</summary>
    private string Previous => Path.Combine(paths.Settings, "previous-program");

    /// <summary>Null if the program is no published build.</summary>
    public static string? VersionOf(string program) =>
        Path.Combine(Path.GetDirectoryName(program)!, "VERSION") is var file && File.Exists(file) ? File.ReadAllText(file).Trim() : null;

    internal static void Remove(string build)
    {
        if (ShellScript.Run(Removal, build) is { } failure)
            throw new ClusterException($"{build} cannot be deleted: {failure}");
    }

    internal void KeepForRollback(string program) => AtomicFile.Write(Previous, program + "\n", AtomicFile.Public);

    /// <summary>None until the host knows its rollback. A later release stays too: somebody has brought it for an upgrade.</summary>
    internal IReadOnlyList<string> Unused(string program)
    {
        var folder = Path.Combine(paths.Root, Folder[1..]);
        if (!File.Exists(Previous) || !Directory.Exists(folder) || BallastVersion.ReleaseOf(VersionOf(program)) is not { } own)
            return [];
        return
        [
            .. from build in new DirectoryInfo(folder).GetDirectories().OrderBy(build => build.Name, StringComparer.Ordinal)
            let other = Path.Combine(build.FullName, "ballast")
            where
                other != program
                && build.LinkTarget is null
                && VersionOf(other) == build.Name
                && BallastVersion.ReleaseOf(build.Name) is { } release
                && release <= own
            where new ProcessSpec("sh", "-c", Usage, "sh", build.FullName, paths.Root).Run().Output.Trim() == "unused"
            select build.FullName,
        ];
    }
}
