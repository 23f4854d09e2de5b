using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;

namespace Ballast.Admin.Upgrades;

/// <summary>Moves a cluster from a <see cref="QuickBuild"/> to the precompiled one, for which the limits of drills are set.</summary>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class QuickBuildUpgrade(IHostSet hostSet, string program, ISteps steps, TimeProvider time)
{
    /// <summary>Nobody has asked for an upgrade, so it evicts no pod, and leaves a cluster alone in which more would change.</summary>
    /// <returns>False if some host still runs a quick build.</returns>
    public async Task<bool> TryAsync(CancellationToken cancel)
    {
        if (!hostSet.Hosts.SelectMany(host => new HostProcesses(host.Host.Paths).List()).Any(IsQuick))
            return true;
        var upgrade = new ClusterUpgrade(hostSet, program, steps, time) { Turn = new() { Drains = false } };
        if (IsQuick(program) || !(await upgrade.PlanAsync(ConfigurationChange.None, cancel)).All(KeepsAllButProgram))
            return false;
        steps.Warn("this cluster runs the quick build, so its components first restart with the precompiled one");
        await upgrade.FollowAsync(cancel);
        return true;
    }

    private static bool IsQuick(HostProcess process) => process.Command() is [var running, ..] && IsQuick(running);

    private static bool IsQuick(string path) => Path.IsPathRooted(path) && QuickBuild.IsIn(Path.GetDirectoryName(path));

    private static bool KeepsAllButProgram(ComponentChange change) =>
        !(change with { Differences = [.. change.Differences.Where(difference => difference.Kind != ChangeKind.Program)] }).IsNeeded;
}
