using Ballast.Drills.Stages;
using Ballast.Drills.Targets;

namespace Ballast.Drills.Scenarios;

internal sealed class LinkFlapping()
    : Unsteady(
        "link-flapping",
        "The links of a worker and of the leading controller manager's host are down for 2 s, up for 2 s, and so on."
    )
{
    protected override async Task<Func<Task>> BeginAsync(Stage stage, string[] hosts)
    {
        // Over SSH, each change takes so long that the outages would be real ones.
        _ = stage.Up;
        foreach (var host in hosts)
            await stage.ImpairAsync(host, "has a link that flaps", CutOff(host));
        return TurnAsync;

        async Task TurnAsync()
        {
            await stage.PauseAsync(2);
            foreach (var host in hosts)
                await stage.Hosts.HealAsync(host);
            await stage.PauseAsync(2);
            foreach (var host in hosts)
                await stage.Hosts.ImpairAsync(host, CutOff(host));
        }

        Impairment CutOff(string host) => new() { CutOffFrom = [.. stage.Target.Cluster.Hosts.Except([host])] };
    }
}
