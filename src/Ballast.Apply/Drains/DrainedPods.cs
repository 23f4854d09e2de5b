using Ballast.Admin;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Drains;

/// <summary>The pods that drains would evict, and where else they could run.</summary>
internal sealed class DrainedPods
{
    private readonly Dictionary<string, V1Node> _nodes;
    private readonly ILookup<(string Namespace, string Claim), V1PersistentVolume> _volumes;

    public DrainedPods(IEnumerable<V1Node> nodes, IEnumerable<V1PersistentVolume> volumes, IEnumerable<V1Pod> pods)
    {
        _nodes = nodes.ToDictionary(node => node.Name());
        _volumes = volumes
            .Where(volume => volume.Spec.ClaimRef is not null)
            .ToLookup(volume => (volume.Spec.ClaimRef.NamespaceProperty, volume.Spec.ClaimRef.Name));
        All = [.. pods.Where(pod => NodeDrain.Evicts(pod) && _nodes.ContainsKey(pod.Spec.NodeName ?? ""))];
    }

    /// <summary>Without those that have finished.</summary>
    public IReadOnlyList<V1Pod> All { get; }

    public static async Task<DrainedPods> ReadAsync(ApiClient api, CancellationToken cancel)
    {
        var nodes = await api.Resources<V1Node>().ListAsync(ListScope.All, cancel);
        var volumes = await api.Resources<V1PersistentVolume>().ListAsync(ListScope.All, cancel);
        var pods = await api.Resources<V1Pod>().ListAsync(new(FieldSelector: "status.phase!=Succeeded,status.phase!=Failed"), cancel);
        return new(nodes.Items, volumes.Items, pods.Items);
    }

    public bool HasLocalVolume(V1Pod pod)
    {
        var claims = (pod.Spec.Volumes ?? []).Select(volume => volume.PersistentVolumeClaim?.ClaimName).OfType<string>();
        return NodeData.LocalVolumes(_nodes[pod.Spec.NodeName], claims.SelectMany(claim => _volumes[(pod.Namespace(), claim)])).Count > 0;
    }

    /// <summary>By selectors and taints alone. Whether there is room, only the scheduler can tell.</summary>
    public bool FitsANodeBut(IReadOnlyList<string> excluded, V1Pod pod) =>
        _nodes.Values.Any(node =>
            !excluded.Contains(node.Name())
            && IsInService(node)
            && NodeSelector.Matches(pod.Spec, node.Name(), node.Metadata.Labels ?? new Dictionary<string, string>())
            && (node.Spec?.Taints ?? []).All(taint => IsHarmless(taint) || Tolerations.Tolerate(pod.Spec.Tolerations, taint))
        );

    /// <summary>One that an interrupted upgrade has cordoned comes back first.</summary>
    private static bool IsInService(V1Node node) =>
        node.IsReady && (node.Spec?.Unschedulable != true || node.GetAnnotation(NodeCordon.UpgradeMark) is not null);

    private static bool IsHarmless(V1Taint taint) => taint is { Effect: "PreferNoSchedule" } or { Key: "node.kubernetes.io/unschedulable" };
}
