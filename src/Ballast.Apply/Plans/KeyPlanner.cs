using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>Plans for the control planes that have missed a rotation, as one has that was reverted to a snapshot.</summary>
internal sealed class KeyPlanner(Survey survey)
{
    /// <summary>Null if there are none. Keys come only from the control plane that has described the cluster.</summary>
    public Plan? Make()
    {
        var outdated = survey.Hosts.Where(host => host.Facts is { Move: null } && survey.NewerThan(host).Any()).ToList();
        if (outdated is [] || survey.Hosts.FirstOrDefault(host => host.Name == survey.DescribedBy) is not { } source)
            return null;
        List<string> problems = [.. new HostChecks(survey, new(survey)).OfCluster()];
        problems.AddRange(
            from host in outdated
            where !survey.NewerThan(host).Contains(source)
            let newer = survey.NewerThan(host).First().Name
            select $"{host.Name} has older keys than {newer}, which cannot describe the cluster: bring {newer} back; "
                + "if it is left from before a restore, switch it off"
        );
        if (problems.Count > 0)
            return new([], problems, [], []);
        var description = $"Get the keys of {source.Name}: its own are from before a rotation";
        var steps = outdated.Select(host => new PlanStep(host.Name, StepAction.UpdateKeys, description, CopyKeysAsync)
        {
            Effect = StepEffect.OfWholeHost,
        });
        return Planner.PreliminaryPlan([.. steps], "the rest is planned once all control planes have the same keys");
    }

    private async Task CopyKeysAsync(StepContext run, CancellationToken cancel)
    {
        var keys = await run.Agents[survey.DescribedBy!].AskAsync(new ReadSharedKeys(), cancel);
        await run.Agents[run.Step.Host].AskAsync(new TakeSharedKeys(keys), cancel);
    }
}
