using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class BalancerRestarted()
    : Scenario(
        "balancer-restarted",
        "Each load balancer in front is restarted, as for a new build. It sends its clients away, and then hands the endpoint on."
    )
{
    internal override IReadOnlyList<Limit> Limits => [NothingFails, .. OnlyAPause(seconds: 2)];

    internal override async Task PlayAsync(Stage stage)
    {
        var cluster = stage.Target.Cluster;
        var holder = stage.Parts(StateChange.Balancers, Tone.Leading);
        Stage.Require(stage.Target.HasBuiltinFront, "it needs Ballast's load balancer in front");
        var fronts = cluster.Balancers.Count > 0 ? cluster.Balancers : stage.Target.ControlPlanes;
        Stage.Require(fronts.Count > 1, "it needs two load balancers in front");
        stage.Workload.AddBareConnections();

        // The holder goes first, so that the endpoint moves each time.
        foreach (var host in fronts.Intersect(cluster.Hosts).OrderBy(name => !holder.Contains(name)))
        {
            await stage.EndAsync(HostBalancer.Component, host, ComponentSignal.Stop);
            await stage.ServedAsync(stage.Seen.Now);
            await stage.SettleAsync();
        }
    }
}
