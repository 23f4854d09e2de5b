using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Agent;

/// <summary>What <c>status</c> says on this control plane, once nothing is wrong or the time is over.</summary>
internal sealed record AwaitHealth(TimeSpan Timeout) : Request<ClusterHealth>
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);

    protected override async Task<ClusterHealth> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var reader = new StatusReader(new MachineHostSet(agent.Paths, agent.Program, agent.Time).StatusSource, agent.Time);
        var poll = new Poll(PollEvery, Timeout, agent.Time);
        return await poll.ReadUntilAsync(() => ReadAsync(reader, cancel), health => health.Problems.Count == 0, cancel);
    }

    private static async Task<ClusterHealth> ReadAsync(StatusReader reader, CancellationToken cancel)
    {
        try
        {
            var status = await reader.ReadAsync(cancel);
            return new(status.Budget.MayFail, status.Budget.Summary, ProblemsOf(status), Quarantine.Is(status.Remediation.Pause));
        }
        catch (ClusterException unavailable)
        {
            return new(FailureBudget.None.MayFail, FailureBudget.None.Summary, [unavailable.Message]);
        }
    }

    /// <summary>A part that is short of members is often only slow to start, so <c>status</c> names no problem for it.</summary>
    internal static IReadOnlyList<string> ProblemsOf(ClusterStatus status)
    {
        var degradations = status.Observed.Where(problem => problem.IsDegradation).Select(problem => problem.Sentence);
        var problems = status.Problems.Except(degradations).ToList();
        if (problems.Count > 0)
            return problems;
        return
        [
            .. status.Budget.Parts.Where(p => p.Healthy < p.Members).Select(p => $"{p.Name}: only {p.Healthy} of {p.Members} are healthy"),
        ];
    }
}

internal sealed record ClusterHealth(int MayFail, string Summary, IReadOnlyList<string> Problems, bool IsQuarantined = false);
