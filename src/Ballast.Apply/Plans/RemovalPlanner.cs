using Ballast.Admin.Configuration;
using Ballast.Apply.Facts;
using Ballast.Apply.Revocations;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>
/// Plans how hosts leave the cluster. A machine that can be reached and still belongs to it is <em>reset</em>. One that is dead or has left
/// is <em>forgotten</em>: only its etcd member and its Node are removed. One that still runs and cannot be reached is a problem.
/// </summary>
/// <remarks>
/// Deleting a Node lets its pods start elsewhere. If the machine is only cut off, a database would then run twice. So a Node stays while
/// such pods may still run on it.
/// </remarks>
internal sealed class RemovalPlanner(Survey survey, Roster roster, EndpointPlanner endpoint, PlanDraft draft)
{
    private const string Abandoned = "was reset while its pods could not be stopped, so they may still run: reboot that machine";

    /// <summary>Forgets the hosts whose name or address now belongs to a new machine.</summary>
    public void ForgetReplaced()
    {
        foreach (var (old, successor) in roster.Replaced)
            ForgetReplaced(old, successor);
    }

    /// <summary>Removes hosts that are in the cluster, but not in the file.</summary>
    public void Remove(IEnumerable<KnownHost> unlisted)
    {
        // Workers go first, because their drain may need a control plane that is to be removed too.
        foreach (var known in unlisted.OrderBy(known => known.Role != ClusterFileRole.Worker))
            Remove(known);
    }

    /// <summary>Revokes the certificates of Nodes that were deleted, before a new machine joins under such a name.</summary>
    public void RevokeFormerNodes()
    {
        if (survey.Cluster is null || !survey.Prunes(PruneScope.Hosts))
            return;

        var inUse = survey
            .Hosts.Where(host => host.Facts is not { IsEmpty: true })
            .SelectMany(host => new[] { host.Name, host.Facts?.Setup?.Name })
            .Concat(roster.Unlisted.Where(known => known.IsAlive).Select(known => known.Name))
            .ToHashSet();
        foreach (var name in (survey.Cluster.FormerNodes ?? []).Where(name => !inUse.Contains(name)))
        {
            var work = Ask.ControlPlane(new RevokeFormerNode(name));
            draft.Steps.Add(new PlanStep(name, StepAction.Revoke, "Revoke its kubelet's certificates: it has no Node", work));
        }
    }

    public void WarnOfLocalVolumes(KnownHost? host)
    {
        if (host?.Node?.LocalVolumes is not [_, ..] volumes)
            return;
        var names = string.Join(", ", volumes);
        draft.Warnings.Add(
            $"{host.Name} has local volumes, whose data stays on that machine and whose pods can start on no other: {names}"
        );
    }

    private void ForgetReplaced(KnownHost old, SurveyedHost successor)
    {
        var isReinstalled = old.Address == successor.Address;
        var isStillAlive = old.Member?.IsHealthy == true || (old.IsAlive && !isReinstalled);
        if (isStillAlive)
        {
            draft.Problems.Add(
                $"{successor.Name}: the cluster's {old.Name} is alive at {old.Address}: switch that machine off, or give the new one "
                    + "another name and address"
            );
        }
        else if (!isReinstalled && PodsThatMayStillRun(old) is { } danger)
        {
            draft.Problems.Add($"{successor.Name}: the cluster's {old.Name} at {old.Address} {danger}");
        }

        // A machine that comes back as what it was keeps its Node, with the labels and pods that it had.
        var keepsNode = isReinstalled && old.Name == successor.Name && old.Role == successor.Role;
        var toRemove = keepsNode ? old with { Node = null } : old;
        if (isReinstalled && toRemove.Node is not null && successor.Facts!.HasAbandonedPods)
            draft.Problems.Add($"{successor.Name}: the cluster's {old.Name} {Abandoned}");
        if (HasNodeOrMember(toRemove))
            Forget(toRemove, isReinstalled ? "its machine was reinstalled" : $"its machine at {old.Address} is gone");
    }

    private void Remove(KnownHost known)
    {
        if (!survey.Prunes(PruneScope.Hosts))
        {
            draft.Warnings.Add($"{known.Name} is in the cluster, but not in the file: --prune=hosts removes it");
            return;
        }
        if (endpoint.LeadsTo(known))
        {
            draft.Problems.Add($"{known.Name} cannot be removed: its address is the cluster's endpoint; change that in a run of its own");
            return;
        }

        var machine = survey.Others.FirstOrDefault(host => host.Name == known.Name);
        var facts = machine?.Facts;
        if (facts is null)
            RemoveUnreachable(known, machine?.Error);
        else if (IsStillThatHost(facts, known))
            Reset(known);
        else if (facts.HasAbandonedPods)
            ForgetButKeepNode(known, Abandoned, "its machine has left");
        else
            Forget(known, "its machine has left");
    }

    /// <summary>The machine at its address may have been reset, or have joined another cluster.</summary>
    private bool IsStillThatHost(HostFacts facts, KnownHost known) =>
        facts.Setup?.Name == known.Name && facts.Authorities.Intersect(survey.Cluster!.Authorities).Any();

    private void RemoveUnreachable(KnownHost known, string? error)
    {
        if (known.IsAlive)
        {
            draft.Problems.Add(
                $"{known.Name} is to be removed and still runs, but cannot be reset ({error}): describe the way to "
                    + $"{known.Address} in ~/.ssh/config, or run on it: ballast reset"
            );
        }
        else if (PodsThatMayStillRun(known) is { } danger)
        {
            ForgetButKeepNode(known, danger, "it cannot be reached");
        }
        else if (HasNodeOrMember(known))
        {
            Forget(known, "it cannot be reached");
        }
    }

    private void Reset(KnownHost known)
    {
        var drains = known.Node is { IsAlive: true };
        var description = (drains ? "Drain and reset" : "Reset") + Revocation(known);
        var step = new PlanStep(known.Name, StepAction.Remove, description, new HostRemoval(known).RemoveAsync)
        {
            Known = known,
            Effect = new StepEffect { Drains = drains },
        };
        draft.Steps.Add(step);
    }

    private void Forget(KnownHost gone, string why)
    {
        var what = "etcd member and node";
        if (gone.Node is null)
            what = "etcd member";
        else if (gone.Member is null)
            what = "node";

        var description = $"Remove its {what}{Revocation(gone)}: {why}";
        draft.Steps.Add(new PlanStep(gone.Name, StepAction.Forget, description, new HostRemoval(gone).ForgetAsync) { Known = gone });
    }

    /// <summary>Removes only its etcd member.</summary>
    private void ForgetButKeepNode(KnownHost known, string danger, string why)
    {
        if (known.Node is not null)
        {
            draft.Skipped.Add($"{known.Name} keeps its Node: it {danger}");
            WarnOfLocalVolumes(known);
        }
        if (known.Member is not null)
            Forget(known with { Node = null }, why);
    }

    private static bool HasNodeOrMember(KnownHost host) => host.Node is not null || host.Member is not null;

    private static string Revocation(KnownHost gone) => gone.Node is null ? "" : ", and revoke its kubelet's certificates";

    /// <returns>A clause that names its stateful pods; null if it has none.</returns>
    private static string? PodsThatMayStillRun(KnownHost host)
    {
        if (host.Node?.StatefulPods is not [_, ..] pods)
            return null;
        var names = string.Join(", ", pods);
        return $"cannot be reached, so {names} may still run there; once the machine is off: kubectl delete node {host.Name}";
    }
}
