using System.Text.Json.Serialization;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>One line of a plan: what is done, and what that costs.</summary>
public sealed record PlanStep
{
    internal PlanStep(string host, StepAction action, string description, Work work)
    {
        Host = host;
        Action = action;
        Description = description;
        Work = work;
    }

    /// <summary>Empty for the cluster as a whole.</summary>
    public string Host { get; init; }

    public StepAction Action { get; }

    public string Description { get; init; }

    /// <summary>What changes in a release, or a host's updates, a line each; null for other steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Diff { get; init; }

    public StepEffect Effect { get; init; } = StepEffect.None;

    /// <summary>For how long its host is watched, as the first to get a change; zero for other steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int CanarySeconds { get; init; }

    internal Work Work { get; }

    internal Pace Pace { get; init; }

    /// <summary>Whether further hosts of its stage are begun after one has failed.</summary>
    internal bool GoesOn { get; init; }

    /// <summary>What its stage needs before the first step and after the last; null for nothing.</summary>
    internal AroundStage? Around { get; init; }

    /// <summary>Steps of one kind run side by side only if they agree in this.</summary>
    internal string? Batch { get; init; }

    /// <summary>The member or Node that it takes out of the cluster; null for none.</summary>
    internal KnownHost? Known { get; init; }

    internal HostWork? Maintenance { get; init; }

    /// <summary>Steps of two plans that agree in this are the same.</summary>
    internal (string, StepAction, string) Key => (Host, Action, Description);
}

/// <summary>How many steps of a stage run at once.</summary>
internal enum Pace
{
    OneAtATime,

    /// <summary>Up to <c>--parallel</c>.</summary>
    Parallel,

    /// <summary>Up to <c>--max-unavailable</c>.</summary>
    MaxUnavailable,

    /// <summary>All that are no workers, however low <c>--parallel</c> is: a member of etcd may need the others for its quorum.</summary>
    AllServers,
}
