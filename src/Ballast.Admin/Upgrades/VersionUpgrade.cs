using Ballast.Admin.HostSets;
using Ballast.Client;
using Ballast.ComponentBase;

namespace Ballast.Admin.Upgrades;

/// <summary>What a change of the version of Kubernetes adds to an upgrade: checks before it, and a second round over the hosts.</summary>
internal sealed class VersionUpgrade(IHostSet hostSet, ApiClient api, KubernetesVersion wanted, ISteps steps)
{
    /// <summary>Names what stands in the way.</summary>
    /// <param name="current">The version in the cluster's configuration.</param>
    /// <param name="force">Going back does not need an answer on what uses something new.</param>
    /// <returns>How many objects use what the wanted version lacks.</returns>
    /// <exception cref="ClusterException">The rules for version skew cannot be kept.</exception>
    public async Task<int> CheckAsync(KubernetesVersion current, bool force, CancellationToken cancel)
    {
        var skew = await VersionSkew.ReadAsync(api, hostSet, cancel);
        if (wanted != current)
            skew.Check(wanted);
        try
        {
            return await new DowngradeCheck(hostSet.Kubeconfig, steps).WarnAsync(skew, wanted, cancel);
        }
        catch (ClusterException unknown) when (force)
        {
            steps.Warn(unknown.Message);
            return 0;
        }
    }

    /// <summary>Runs a round over the hosts, and another if the first has freed components that had to wait.</summary>
    /// <param name="round">Takes each component as far as the skew allows. Returns the hosts that it changed.</param>
    public async Task<IReadOnlyList<string>> RunAsync(Func<VersionSkew, Task<IReadOnlyList<string>>> round, CancellationToken cancel)
    {
        var before = await VersionSkew.ReadAsync(api, hostSet, cancel);
        var changed = await round(before);
        var held = before
            .NotAt(wanted)
            .Where(c => hostSet.Hosts.Any(h => h.Host.Name == c.Host) && before.WaitsFor(c, wanted).Any())
            .ToList();
        if (held.Count == 0)
            return changed;
        var after = await VersionSkew.ReadAsync(api, hostSet, cancel);
        if (held.SelectMany(c => after.WaitsFor(c, wanted)).Distinct().ToList() is not [_, ..] awaited)
            return [.. changed.Union(await round(after))];
        steps.Warn(
            $"{string.Join(" and ", held.Select(c => c.Component).Distinct())} cannot be {wanted} while {string.Join(", ", awaited)}. "
                + "When those are upgraded, run here again: ballast upgrade node"
        );
        return changed;
    }
}
