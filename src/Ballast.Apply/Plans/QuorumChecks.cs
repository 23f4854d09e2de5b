using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Plans;

/// <summary>Refuses a plan whose steps could cost etcd its quorum.</summary>
internal sealed class QuorumChecks(Survey survey, Roster roster, IReadOnlyList<SurveyedHost> running, PlanDraft draft)
{
    private static readonly StepAction[] MemberJoins =
    [
        StepAction.JoinControlPlane,
        StepAction.JoinWitness,
        StepAction.JoinEtcd,
        StepAction.AddEtcdMember,
    ];

    /// <summary>Call it once the draft has all its steps.</summary>
    public void Run()
    {
        RefuseChangesBesideUnhealthyMembers();
        RefuseRemovalsThatLoseQuorum();
    }

    private void RefuseChangesBesideUnhealthyMembers()
    {
        var unhealthy = MembersThatStayUnhealthy();
        if (unhealthy.Count == 0)
            return;

        // If its own upgrade may mend the only unhealthy member, that step comes first, and is rolled back if it does not help.
        var isMendedFirst = unhealthy.Count == 1 && running.Any(host => host.Name == unhealthy[0] && UpgradePlanner.MayMendMember(host));
        var restarts = draft.Has(StepAction.UpgradeControlPlane, StepAction.UpgradeEtcd, StepAction.TrustIssuer);
        if (draft.Has(MemberJoins) || (restarts && !isMendedFirst))
        {
            draft.Problems.Add(
                $"no etcd member can join or restart while that of {string.Join(" and ", unhealthy)} is not healthy: repair it, or take "
                    + "its host out of the file and add --prune=hosts"
            );
        }
    }

    /// <summary>Left out are learners that the plan promotes or removes, and members whose missing manifest it writes again.</summary>
    private List<string> MembersThatStayUnhealthy()
    {
        var moving = draft.Steps.Where(step => step.Action is StepAction.AddEtcdMember or StepAction.RemoveEtcdMember).Select(s => s.Host);
        var returning = running
            .Where(host => host.Facts!.Changes.Any(change => change is { Kind: ChangeKind.Missing, Component: "etcd" }))
            .Select(host => host.Name);
        var staying = roster.UnhealthyMembers.Where(known => !(known.Member!.IsLearner && moving.Contains(known.Name)));
        return [.. staying.Select(known => known.Name).Except(returning)];
    }

    /// <summary>
    /// Plays the plan through in its order: dead members leave, new ones join, and then the living ones leave one by one.
    /// </summary>
    private void RefuseRemovalsThatLoseQuorum()
    {
        var voters = (survey.Cluster?.Hosts ?? []).Where(IsVoter).ToList();
        var leaving = draft.Steps.Select(step => step.Known).OfType<KnownHost>().Where(IsVoter).ToList();
        var dead = leaving.Count(known => !known.IsAlive);
        var joining = draft.Steps.Count(AddsMember);
        var size = new QuorumSize(voters.Count - dead + joining, voters.Count(known => known.Member!.IsHealthy) + joining);

        foreach (var known in leaving.Where(known => known.IsAlive))
        {
            if (size.RefusalToRemove(known.Name, known.Member!.IsHealthy) is { } refusal)
            {
                // Further refusals would describe a lost quorum that never comes about.
                draft.Problems.Add(refusal);
                return;
            }
            size = size.Without(known.Member.IsHealthy);
        }
    }

    private static bool IsVoter(KnownHost host) => host.Member is { IsLearner: false };

    private bool AddsMember(PlanStep step)
    {
        if (step.Action == StepAction.JoinControlPlane)
            return !survey.HasEtcdHosts;
        return MemberJoins.Contains(step.Action);
    }
}
