using Ballast.Apply.Facts;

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
        return problems is []
            ? new(
                [
                    .. outdated.Select(host => new PlanStep(
                        host.Name,
                        StepAction.UpdateKeys,
                        $"Get the keys of {source.Name}: its own are from before a rotation"
                    )),
                ],
                [],
                ["the rest is planned once all control planes have the same keys"],
                []
            )
            : new([], problems, [], []);
    }
}
