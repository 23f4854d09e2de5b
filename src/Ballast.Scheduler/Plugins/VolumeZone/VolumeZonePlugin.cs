using Ballast.Client.Informers;
using Ballast.Client.Volumes;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.Volumes;
using Ballast.Scheduler.Queue;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.VolumeZone;

/// <summary>A pod runs in the zone and region that its volumes are labelled with.</summary>
internal sealed class VolumeZonePlugin(SharedInformerFactory informers) : IPreFilterPlugin, IFilterPlugin, IEnqueueExtensions
{
    private const string PluginName = "VolumeZone";
    private const string Zone = "topology.kubernetes.io/zone",
        Region = "topology.kubernetes.io/region";

    /// <summary>The labels, each with its present name.</summary>
    private static readonly (string Label, string Today)[] Topology =
    [
        ("failure-domain.beta.kubernetes.io/zone", Zone),
        ("failure-domain.beta.kubernetes.io/region", Region),
        (Zone, Zone),
        (Region, Region),
    ];
    private static readonly Status Elsewhere = Status.Unresolvable(PluginName, "node(s) had no available volume zone");

    private readonly Store<V1PersistentVolumeClaim> _claims = informers.For<V1PersistentVolumeClaim>().Store;
    private readonly Store<V1PersistentVolume> _volumes = informers.For<V1PersistentVolume>().Store;
    private readonly Store<V1StorageClass> _classes = informers.For<V1StorageClass>().Store;

    public string Name => PluginName;

    public IReadOnlyList<QueueingHint> Events { get; } =
    [
        QueueingHint.On<V1StorageClass>(ClusterEvents.StorageClass, (_, old, now) =>
            old is null && now.VolumeBindingMode == StorageExtensions.WaitForFirstConsumer
        ),
        new(ClusterEvents.NodeAdded | ClusterEvents.NodeLabels),
        QueueingHint.On<V1PersistentVolumeClaim>(ClusterEvents.PersistentVolumeClaim, (pod, _, now) => pod.Uses(now)),
        QueueingHint.On<V1PersistentVolume>(ClusterEvents.PersistentVolume, (_, old, now) =>
            old is null || Topology.Any(t => LabelOf(old, t.Label) != LabelOf(now, t.Label))
        ),
    ];

    public Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        List<Place>? places = null;
        foreach (var wanted in pod.Claims)
        {
            if (wanted.IsEphemeral)
                continue;
            if (_claims.Get(pod.Namespace, wanted.Name) is not { } claim)
                return Status.Unresolvable(Name, Absent.Claim(wanted.Name));
            if (string.IsNullOrEmpty(claim.Spec.VolumeName))
            {
                if (WhyUnbound(claim) is { } problem)
                    return Status.Unresolvable(Name, problem);
                continue;
            }
            if (_volumes.Get("", claim.Spec.VolumeName) is not { } volume)
                return Status.Unresolvable(Name, Absent.Volume(claim.Spec.VolumeName));
            foreach (var (label, today) in Topology)
                if (LabelOf(volume, label) is { } value && Values(value) is { } values)
                    (places ??= []).Add(new(label, today, values));
        }
        if (places is null)
            return Status.Skip;
        state.Write(new Places(places));
        return null;
    }

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node)
    {
        // Without any such label the cluster is one zone.
        var hasZone = false;
        foreach (var (label, _) in Topology)
            hasZone |= node.Labels.ContainsKey(label);
        if (!hasZone)
            return null;
        foreach (var place in state.Read<Places>().All)
            if (
                !(node.Labels.TryGetValue(place.Label, out var value) || node.Labels.TryGetValue(place.Today, out value))
                || !place.Values.Contains(value)
            )
                return Elsewhere;
        return null;
    }

    /// <summary>Null for a claim that waits for its pod.</summary>
    private string? WhyUnbound(V1PersistentVolumeClaim claim) =>
        claim.ClassName.Length == 0 ? "PersistentVolumeClaim had no pv name and storageClass name"
        : _classes.Get("", claim.ClassName) is not { } storageClass ? Absent.Class(claim.ClassName)
        : storageClass.VolumeBindingMode == StorageExtensions.WaitForFirstConsumer ? null
        : "PersistentVolume had no name";

    private static string? LabelOf(V1PersistentVolume volume, string label) =>
        volume.Metadata.Labels is { } labels && labels.TryGetValue(label, out var value) ? value : null;

    /// <summary>A volume may be in several zones: <c>a__b</c>. Null for a label that makes no sense, which does not count.</summary>
    private static string[]? Values(string label) =>
        label.Split("__", StringSplitOptions.TrimEntries) is var values && values.Contains("") ? null : values;

    private sealed record Place(string Label, string Today, string[] Values);

    private sealed record Places(IReadOnlyList<Place> All) : ICycleData
    {
        public ICycleData Copy() => this;
    }
}
