using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>
/// Plans for the hosts that an interrupted change has left broken. It needs neither the API nor a quorum, since the change may be why they
/// are gone. A change that seems to work is finished by the usual plan instead.
/// </summary>
internal sealed class UndoPlanner(Survey survey)
{
    private readonly Roster _roster = new(survey);

    /// <summary>Null if there are none.</summary>
    public Plan? Make()
    {
        List<PlanStep> steps =
        [
            .. from host in survey.Hosts
            where host.Facts?.Unconfirmed is not null && new HostChecks(survey, _roster).Foreign(host, host.Facts) is null
            let why = WhyUndone(host)
            where why is not null
            select new PlanStep(host.Name, StepAction.Undo, $"Undo its interrupted change: {why}", Ask.Host(host.Name, new UndoChange()))
            {
                Effect = StepEffect.Restarting(host.Facts!.Unconfirmed!.Components),
                Pace = Pace.AllServers,
                GoesOn = true,
            },
        ];
        return steps is [] ? null : Planner.PreliminaryPlan(new PlanEffects(survey).Complete(steps), "the rest is planned after that undo");
    }

    private string? WhyUndone(SurveyedHost host)
    {
        var change = host.Facts!.Unconfirmed!;
        var known = _roster.Of(host);
        if (change.Broken is [var broken, ..])
            return $"{broken} does not work";
        if (change.Components is [])
            return null;
        if (survey.ClusterError is not null && host.Role != ClusterFileRole.Worker)
            return "the cluster does not answer";
        if (change.Components.Contains("etcd") && known?.Member is { IsHealthy: false })
            return "its etcd member is not healthy";
        if (change.Components.Contains("kubelet") && known?.Node is { IsAlive: false })
            return "its node is not Ready";
        if (change.Baseline?.NewPressures(known?.Node?.BadConditions ?? []).FirstOrDefault() is { } pressure)
            return $"its node has gained the condition {pressure}";
        return null;
    }
}
