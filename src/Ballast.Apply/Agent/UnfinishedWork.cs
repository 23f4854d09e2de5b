using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Agent;

/// <summary>The file in which a host notes what was begun on it. <c>reset</c> deletes it with the host's other settings.</summary>
internal static class UnfinishedWork
{
    public static string FileOn(HostPaths paths) => Path.Combine(paths.Settings, "apply-unfinished");

    public static Unfinished On(HostPaths paths) =>
        !File.Exists(FileOn(paths)) ? Unfinished.Nothing
        : Enum.TryParse<Unfinished>(File.ReadAllText(FileOn(paths)), out var begun) ? begun
        : throw new ClusterException($"{FileOn(paths)} names work that this build does not know: finish it with the build that began it");
}
