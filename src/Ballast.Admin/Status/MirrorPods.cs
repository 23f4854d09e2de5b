using Ballast.Admin.Bird;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Setup;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>A node can create any mirror pod for itself, but cannot give itself a role.</summary>
public static class MirrorPods
{
    /// <summary>Selects those of Ballast's own components.</summary>
    public static ListScope Scope { get; } = new("kube-system", LabelSelector: "tier in (control-plane,node)");

    /// <summary>As in <see cref="ComponentStatus.State"/>.</summary>
    public static string StateOf(V1Pod pod) => pod.IsReady ? "running" : "waiting";

    /// <summary>Leaves out the components that a worker claims to run, although only control planes do.</summary>
    public static List<V1Pod> Credible(IEnumerable<V1Pod> pods, IEnumerable<V1Node> nodes) =>
        Credible(pods, nodes.Where(n => n.IsControlPlane).Select(n => n.Name()).ToHashSet());

    /// <summary>As above, where the control planes are known by more than their label.</summary>
    internal static List<V1Pod> Credible(IEnumerable<V1Pod> pods, IReadOnlySet<string> controlPlanes) =>
        [
            .. pods.Where(p =>
                controlPlanes.Contains(p.Spec.NodeName)
                || p.GetLabel("component") is HostProxy.Component or HostBalancer.Component or HostBird.Component
            ),
        ];
}
