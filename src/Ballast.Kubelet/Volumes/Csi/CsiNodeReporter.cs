using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>Tells the control plane which drivers this node has, and which attached volumes it must not detach.</summary>
internal sealed class CsiNodeReporter(ApiClient api, OwnNode own, CsiDrivers drivers, CsiRecords records)
{
    private (string NodeUid, IReadOnlyList<CsiDriver> Drivers, string Limits) _reported;

    public async Task ReportAsync(CancellationToken cancel)
    {
        if (own.Current is not { } node)
            return;
        var inUse = records.All.Where(r => r.Attachable).Select(r => r.UniqueName).ToHashSet();
        if (!inUse.SetEquals(node.Status?.VolumesInUse ?? []))
            await own.PatchAsync(new V1Node { Status = new() { VolumesInUse = [.. inUse] } }, cancel, "status");
        if (drivers.All is not { } all)
            return;
        var entries = all.Select(EntryOf).ToList();
        var state = (node.Uid(), all, string.Join(',', entries.Select(entry => entry.Allocatable?.Count)));
        if (_reported == state)
            return;
        await LabelNodeAsync(node, all, cancel);
        await WriteCsiNodeAsync(node, entries, cancel);
        _reported = state;
    }

    private async Task LabelNodeAsync(V1Node node, IReadOnlyList<CsiDriver> all, CancellationToken cancel)
    {
        const string NodeIds = "csi.volume.kubernetes.io/nodeid";
        if (all.Count == 0 && node.GetAnnotation(NodeIds) is null)
            return;
        var labels = all.SelectMany(d => d.Info.AccessibleTopology?.Segments ?? []).DistinctBy(s => s.Key).ToDictionary();
        var annotations = new Dictionary<string, string>
        {
            [NodeIds] = JsonCodec.Default.Serialize(all.ToDictionary(d => d.Name, d => d.Info.NodeId)),
        };
        await own.PatchAsync(
            new V1Node
            {
                Metadata = new() { Labels = labels, Annotations = annotations },
            },
            cancel
        );
    }

    private async Task WriteCsiNodeAsync(V1Node node, List<V1CSINodeDriver> entries, CancellationToken cancel)
    {
        var client = api.Resources<V1CSINode>();
        V1OwnerReference[] owner =
        [
            new()
            {
                ApiVersion = "v1",
                Kind = "Node",
                Name = own.Name,
                Uid = node.Uid(),
            },
        ];
        if (await client.FindAsync(null, own.Name, cancel) is not { } known)
        {
            await client.CreateAsync(
                new()
                {
                    Metadata = new() { Name = own.Name, OwnerReferences = owner },
                    Spec = new() { Drivers = entries },
                },
                cancel
            );
            return;
        }
        known.Metadata.OwnerReferences = owner;
        // Only an entry's limit can change, so one that differs otherwise is removed first.
        var unchanged = entries.IntersectBy((known.Spec?.Drivers ?? []).Select(Identity), Identity).ToList();
        known = await client.UpdateAsync(known with { Spec = new() { Drivers = unchanged } }, cancel);
        if (unchanged.Count < entries.Count)
            await client.UpdateAsync(known with { Spec = new() { Drivers = entries } }, cancel);
    }

    private static string Identity(V1CSINodeDriver d) => $"{d.Name} {d.NodeID} {string.Join(',', d.TopologyKeys ?? [])}";

    private static V1CSINodeDriver EntryOf(CsiDriver driver) =>
        new()
        {
            Name = driver.Name,
            NodeID = driver.Info.NodeId,
            TopologyKeys = driver.Info.AccessibleTopology?.Segments.Keys.Order(StringComparer.Ordinal).ToList(),
            Allocatable = driver.MaxVolumes is > 0 and var limit ? new() { Count = int.CreateSaturating(limit) } : null,
        };
}
