using Ballast.Admin;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;

namespace Ballast.Apply.Steps;

/// <summary>The steps of <see cref="EndpointPlanner"/>.</summary>
/// <param name="facts">Null if hosts only catch up with the cluster.</param>
internal sealed class EndpointSteps(IHostDriver hosts, EndpointFacts? facts)
{
    public Task RunAsync(PlanStep step, CancellationToken cancel) =>
        step.Action switch
        {
            StepAction.AddEndpoint => StoreAsync(new(facts!.Current, [.. facts.Additional.Union([facts.Wanted])]), cancel),
            StepAction.SwitchEndpoint => SwitchAsync(facts!, cancel),
            StepAction.RemoveEndpoint => StoreAsync(new(facts!.Current, []), cancel),
            _ => hosts[step.Host].AskAsync(new UpdateEndpoint(Retires: step.Action == StepAction.RetireEndpoint), cancel),
        };

    private async Task StoreAsync(StoreEndpoints request, CancellationToken cancel)
    {
        await hosts.ControlPlane.AskAsync(request, cancel);
        await hosts.FollowEndpointsAsync(cancel);
    }

    private async Task SwitchAsync(EndpointFacts change, CancellationToken cancel)
    {
        foreach (var name in change.Wanted.Names)
        {
            var found = await hosts.ControlPlane.AskAsync(new CheckEndpoint(name, change.Wanted.Port, EndpointCheck.Timeout), cancel);
            if (!found.Any(address => address.Error is null))
                throw new ClusterException(
                    $"the API does not answer at {name} ({(found is [var first, ..] ? first.Error : "it has no address")}), so the endpoint "
                        + $"stays {change.Current}"
                );
        }
        await StoreAsync(new(change.Wanted, [.. change.Additional.Append(change.Current).Except([change.Wanted])]), cancel);
    }
}
