using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Admin.Status;
using Ballast.Apply.Maintenance;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Agent;

/// <summary>Waits until this control plane's <c>status</c> gives a verdict on a host. It answers what speaks against it.</summary>
internal sealed record AwaitHost(string Address, HostVerdict Verdict, TimeSpan Timeout) : Request<string>
{
    internal override bool WaitsForOthers => false;

    protected override async Task<string> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var reader = new StatusReader(new MachineHostSet(agent.Paths, agent.Program, agent.Time).StatusSource, agent.Time);
        var judge = new HostJudge(Address);
        var poll = new Poll(TimeSpan.FromSeconds(1), Timeout, agent.Time);
        return await poll.UntilHealthyAsync(FindObjectionAsync, cancel) ?? "";

        async Task<string?> FindObjectionAsync()
        {
            try
            {
                return judge.Objection(Verdict, await reader.ReadAsync(cancel));
            }
            catch (ClusterException unavailable)
            {
                return unavailable.Message;
            }
        }
    }
}
