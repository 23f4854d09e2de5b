using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;
using Ballast.ComponentBase.PodEncryption;

namespace Ballast.Apply.Plans;

/// <summary>Follows <c>networks.encryption</c>. A file that merely lacks the line does not turn it off.</summary>
internal sealed class WireGuardPlanner(Survey survey)
{
    /// <summary>A new cluster begins with what its file says.</summary>
    private WireGuardStage? Change =>
        survey.Cluster is { } cluster && cluster.WireGuard != survey.Configuration.WireGuard ? survey.Configuration.WireGuard : null;

    /// <summary>Before all else, because broken tunnels would hold up every drain.</summary>
    public IEnumerable<PlanStep> FirstSteps() =>
        Change == WireGuardStage.Off
            ? [new("", StepAction.WireGuard, "Stop encrypting pod traffic", Ask.ControlPlane(new SwitchWireGuard(false)))]
            : [];

    /// <summary>Once all nodes have joined and run this build.</summary>
    public IEnumerable<PlanStep> LastSteps(IReadOnlyList<PlanStep> earlier) =>
        Change == WireGuardStage.Require && Away(earlier) is []
            ?
            [
                new(
                    "",
                    StepAction.WireGuard,
                    "Check the tunnels between all nodes, then encrypt pod traffic with WireGuard",
                    Ask.ControlPlane(new SwitchWireGuard(true))
                ),
            ]
            : [];

    public IEnumerable<string> Skipped(IReadOnlyList<PlanStep> earlier) =>
        Change == WireGuardStage.Require && Away(earlier) is [var node, ..] ? [$"WireGuard is not turned on while {node} is away"] : [];

    public IEnumerable<string> Warnings() =>
        survey is { Configuration.WireGuard: null, Cluster.WireGuard: > WireGuardStage.Off }
            ? ["networks.encryption stays wireguard, although the file does not say so: to turn it off, set it to none"]
            : [];

    /// <summary>The dead nodes that this run neither removes nor joins anew. They cannot be checked, and might come back cut off.</summary>
    private List<string> Away(IReadOnlyList<PlanStep> earlier) =>
        [
            .. survey
                .Cluster!.Hosts.Where(host => host.Node is { IsAlive: false })
                .Select(host => host.Name)
                .Except(
                    earlier
                        .Where(step => step.Known?.Node is not null || step.Action is StepAction.JoinWorker or StepAction.JoinControlPlane)
                        .Select(step => step.Host)
                ),
        ];
}
