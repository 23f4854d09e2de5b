namespace Ballast.Apply.Plans;

/// <summary>A <see cref="Plan"/> while it is being made.</summary>
internal sealed class PlanDraft
{
    /// <summary>In the order in which they will run.</summary>
    public List<PlanStep> Steps { get; } = [];

    /// <summary>Any of these refuses the whole plan.</summary>
    public List<string> Problems { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>What will still differ from the file after the plan, a sentence each.</summary>
    public List<string> Skipped { get; } = [];

    public bool Has(params StepAction[] actions) => Steps.Exists(step => actions.Contains(step.Action));
}
