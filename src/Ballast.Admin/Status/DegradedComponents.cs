using Ballast.Admin.Setup;
using Ballast.ComponentBase.Health;

namespace Ballast.Admin.Status;

/// <summary>Components that are ready, and say in their metrics that they cannot do a task.</summary>
internal static class DegradedComponents
{
    /// <summary>One problem for all its tasks, because one cause usually strikes many: an expired certificate ends every watch.</summary>
    public static Problem? ProblemOf(string component, string host, IEnumerable<MetricSample> samples, string flags)
    {
        // A quarantine is meant to stop the scheduler, and status has a line of its own for it.
        var tasks = samples
            .Where(sample => sample.Name == Degradations.Metric && !Quarantine.IsRefusal(sample.Text("cause")))
            .OrderBy(sample => sample["task"], StringComparer.Ordinal)
            .ToList();
        if (tasks.Count == 0)
            return null;
        var names = NodeProblems.Some([.. tasks.Select(task => task.Text("task"))]);
        var summary = NodeProblems.DaemonSummary(component, host, $"cannot {NodeProblems.Line(names)}");
        var cause = NodeProblems.Line(tasks[0].Text("cause"));
        if (tasks.Count > 1)
            cause = $"{NodeProblems.Line(tasks[0].Text("task"))}: {cause}";
        return new(HealthChecks.ControlPlanes, summary, cause, $"ballast logs {component}@{host}{flags}") { IsDegradation = true };
    }
}
