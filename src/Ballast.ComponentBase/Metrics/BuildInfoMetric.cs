namespace Ballast.ComponentBase.Metrics;

/// <summary><c>kubernetes_build_info</c>. Metrics belong to the process, so its command sets this, and nothing else reads it.</summary>
public static class BuildInfoMetric
{
    public static KubernetesVersion Version { get; set; } = KubernetesVersion.Unstated;
}
