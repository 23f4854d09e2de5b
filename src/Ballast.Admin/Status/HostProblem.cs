namespace Ballast.Admin.Status;

/// <summary>Something wrong on a host that may look healthy: its Node is Ready, and its processes are there.</summary>
/// <param name="Summary">What is wrong.</param>
/// <param name="Evidence">What shows it.</param>
/// <param name="Command">What to type.</param>
public sealed record HostProblem(string Host, string Summary, string Evidence, string Command)
{
    internal string Check { get; init; } = HealthChecks.Nodes;

    internal bool IsCritical { get; init; }

    internal bool HasLostPeering { get; init; }

    internal bool IsSplitOfEtcd { get; init; }

    public Problem AsProblem() => new(Check, Summary, Evidence, Command) { IsCritical = IsCritical };

    public override string ToString() => AsProblem().Sentence;
}
