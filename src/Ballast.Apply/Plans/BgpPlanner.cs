using Ballast.Admin.Configuration;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Plans;

/// <summary>
/// Changes BGP on one host first, so that a peer that does not answer stops the run before the cluster has stored it, and before an
/// endpoint depends on it. BGP goes only with <c>--prune</c>, and only when no address needs it.
/// </summary>
/// <param name="running">The hosts that have joined, and can be changed.</param>
internal sealed class BgpPlanner(Survey survey, IReadOnlyList<SurveyedHost> running)
{
    private readonly List<SurveyedHost> _differing = [.. running.Where(host => host.Facts!.Bgp is not null)];

    private bool IsInFile => survey.Configuration.Bgp is not null;

    private bool IsStale => survey.Cluster?.HasOtherBgp == true;

    public IEnumerable<PlanStep> Steps()
    {
        if (!IsInFile && WhyKept() is not null)
            yield break;
        foreach (var host in _differing.OrderBy(host => host.Role == ClusterFileRole.Worker))
            yield return new(
                host.Name,
                StepAction.ConfigureBgp,
                host.Facts!.Bgp!.IsWanted ? "Configure BIRD, and wait for its peers" : "Stop BIRD"
            )
            {
                Batch = $"{host.Role}",
            };
        if (IsStale)
            yield return new("", StepAction.StoreBgp, IsInFile ? "Store the file's bgp" : "Remove bgp");
    }

    public IEnumerable<string> Warnings() =>
        !IsInFile && (IsStale || _differing.Count > 0) && WhyKept() is { } why
            ? [$"bgp is in the cluster, but not in the file: {why}"]
            : [];

    private string? WhyKept() =>
        !survey.PrunesData ? "--prune removes it"
        : _differing.SelectMany(host => host.Facts!.Bgp!.Announced).Distinct().ToList() is [_, ..] announced
            ? $"it stays while it announces {string.Join(", ", announced)}"
        : survey.Hosts.FirstOrDefault(host => host is { IsNode: true, Facts: not { IsEmpty: true } and not { Endpoint: not null } })
            is { } absent
            ? $"it stays, because {absent.Name} may still need it"
        : null;
}
