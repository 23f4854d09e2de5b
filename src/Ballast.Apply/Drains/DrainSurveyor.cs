using Ballast.Admin.Hosts;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Drains;

/// <summary>Adds the forecasts of drains to a survey. That lists every pod, so a run that cannot drain anything does without.</summary>
internal static class DrainSurveyor
{
    public static async Task<Survey> RunAsync(Survey survey, HostAgents agents, CancellationToken cancel)
    {
        var roster = new Roster(survey);
        var upgrades = survey.Hosts.Any(host => host.IsNode && host.Facts?.Has(ChangeKind.Program) == true);
        var removes = survey.Prunes(PruneScope.Hosts) && roster.Unlisted.Any(known => known.Node is { IsAlive: true });
        if (survey.Cluster is null || !(upgrades || removes))
            return survey;
        var request = new ForecastDrains(GetsNewNodes: roster.Joining.Any(host => host.IsNode));
        return survey with { Drains = await agents.ControlPlane.AskAsync(request, cancel) };
    }
}

internal sealed record ForecastDrains(bool GetsNewNodes) : Request<DrainForecast[]>
{
    protected override async Task<DrainForecast[]> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var budgets = await api.Resources<V1PodDisruptionBudget>().ListAsync(ListScope.All, cancel);
        return new DrainForecaster(await DrainedPods.ReadAsync(api, cancel), budgets.Items, GetsNewNodes).Run();
    }
}
