using k8s.Models;

namespace Ballast.Client.Nodes;

/// <summary>The features of the kubelet that a node has to declare before it gets a pod that needs them.</summary>
public static class DeclaredFeatures
{
    /// <summary>The features whose need can be inferred from the pod.</summary>
    private static readonly (string Feature, Func<V1PodSpec, bool> IsNeeded)[] Features =
    [
        ("RestartAllContainersOnContainerExits", RestartsAllContainers),
        ("UserNamespacesHostNetworkSupport", spec => spec is { HostNetwork: true, HostUsers: false }),
    ];

    /// <summary>Null if it needs none.</summary>
    public static IReadOnlyList<string>? NeededBy(V1PodSpec spec)
    {
        List<string>? needed = null;
        foreach (var (feature, isNeeded) in Features)
            if (isNeeded(spec))
                (needed ??= []).Add(feature);
        return needed;
    }

    private static bool RestartsAllContainers(V1PodSpec spec)
    {
        foreach (var containers in (ReadOnlySpan<IList<V1Container>?>)[spec.Containers, spec.InitContainers])
        foreach (var container in containers ?? [])
        foreach (var rule in container.RestartPolicyRules ?? [])
            if (rule.Action == "RestartAllContainers")
                return true;
        return false;
    }
}
