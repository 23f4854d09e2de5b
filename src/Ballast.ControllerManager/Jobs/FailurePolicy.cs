using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>What a Job's <c>podFailurePolicy</c> says of a failed pod: the first rule that it matches counts.</summary>
internal static class FailurePolicy
{
    public const string FailJob = "FailJob";
    public const string FailIndex = "FailIndex";
    public const string Ignore = "Ignore";

    /// <returns>The rule's action, and why it matches; null if no rule does.</returns>
    public static (string Action, string Why)? Judge(V1PodFailurePolicy? policy, V1Pod pod)
    {
        for (var i = 0; i < policy?.Rules?.Count; i++)
        {
            var rule = policy.Rules[i];
            if (Match(rule, pod) is { } match)
                return (rule.Action, $"{match} matching {rule.Action} rule at index {i}");
        }
        return null;
    }

    private static string? Match(V1PodFailurePolicyRule rule, V1Pod pod)
    {
        var name = $"{pod.Metadata.NamespaceProperty}/{pod.Metadata.Name}";
        if (rule.OnExitCodes is { } codes)
        {
            return Exited(pod, codes) is { } container
                ? $"Container {container.Name} for pod {name} failed with exit code {container.State.Terminated.ExitCode}"
                : null;
        }
        var condition = (pod.Status?.Conditions ?? []).FirstOrDefault(c =>
            rule.OnPodConditions?.Any(p => p.Type == c.Type && (p.Status ?? "True") == c.Status) == true
        );
        return condition is null ? null : $"Pod {name} has condition {condition.Type}";
    }

    private static V1ContainerStatus? Exited(V1Pod pod, V1PodFailurePolicyOnExitCodesRequirement codes) =>
        (pod.Status?.ContainerStatuses ?? [])
            .Concat(pod.Status?.InitContainerStatuses ?? [])
            .FirstOrDefault(c =>
                c.State?.Terminated is { ExitCode: not 0 } end
                && (codes.ContainerName is null || codes.ContainerName == c.Name)
                && codes.OperatorProperty switch
                {
                    "In" => codes.Values?.Contains(end.ExitCode) == true,
                    "NotIn" => codes.Values?.Contains(end.ExitCode) != true,
                    _ => false,
                }
            );
}
