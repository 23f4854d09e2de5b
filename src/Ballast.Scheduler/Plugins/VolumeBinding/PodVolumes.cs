using Ballast.ApiMachinery.Selectors;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.Volumes;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.VolumeBinding;

/// <summary>The node-independent state of a pod's volumes.</summary>
/// <param name="Bound">The volumes of bound claims; null for one that is gone.</param>
/// <param name="Waiting">The claims that get theirs together with the node, the smallest first.</param>
internal sealed record PodVolumes(IReadOnlyList<V1PersistentVolume?> Bound, IReadOnlyList<WaitingClaim> Waiting) : ICycleData
{
    /// <summary>What is held for the pod on the node that it got; null before.</summary>
    public HeldVolumes? Held { get; set; }

    public ICycleData Copy() => this;

    /// <summary>Where the waiting claims would get their volumes if the pod went to this node, or why that is impossible.</summary>
    public (Obstacles Obstacles, NodeVolumes Volumes) On(string node, IDictionary<string, string> labels)
    {
        var obstacles = Obstacles.None;
        foreach (var volume in Bound)
            if ((obstacles = ObstacleTo(volume, labels)) != Obstacles.None)
                break;
        if (Waiting.Count == 0)
            return (obstacles, NodeVolumes.None);

        var volumes = new NodeVolumes([], []);
        // Cheap check first: a volume that is being provisioned elsewhere rules out this node.
        if (Waiting.Any(w => w.Claim.SelectedNode is { } selected && selected != node))
            return (obstacles | Obstacles.NoVolume, volumes);
        foreach (var waiting in Waiting)
        {
            if (waiting.Candidates.BestOn(labels, volumes) is { } existing)
                volumes.Existing.Add((existing, waiting.Claim));
            else if (waiting.ObstacleToNewOne(labels) is var obstacle and not Obstacles.None)
                return (obstacles | obstacle, volumes);
            else
                volumes.New.Add(waiting.Claim);
        }
        return (obstacles, volumes);
    }

    private static Obstacles ObstacleTo(V1PersistentVolume? bound, IDictionary<string, string> labels) =>
        bound is null ? Obstacles.VolumeGone
        : bound.IsReachableFrom(labels) ? Obstacles.None
        : Obstacles.NotReachable;
}

/// <summary>A claim whose volume is chosen, or provisioned, for the pod's node.</summary>
/// <param name="Claim">An unbound claim.</param>
/// <param name="Candidates">Volumes that would do; none once a new one is being made.</param>
/// <param name="Class">Says whether a new one can be made, and where.</param>
/// <param name="Room">Which nodes can reach storage with room for a new one; null if that is not known of this class.</param>
internal sealed record WaitingClaim(
    V1PersistentVolumeClaim Claim,
    CandidateVolumes Candidates,
    V1StorageClass Class,
    IReadOnlyList<(LabelSelector Nodes, double Bytes)>? Room
)
{
    private const string NoProvisioner = "kubernetes.io/no-provisioner";

    public Obstacles ObstacleToNewOne(IDictionary<string, string> labels) =>
        Class.Provisioner is null or "" or NoProvisioner || !IsAllowedOn(labels) ? Obstacles.NoVolume
        : Room?.Any(r => r.Nodes.Matches(labels)) == false ? Obstacles.NoRoom
        : Obstacles.None;

    /// <summary>The free bytes of the largest storage that can take it there; null if that is not known.</summary>
    public double? RoomOn(IDictionary<string, string> labels) => Room?.Where(r => r.Nodes.Matches(labels)).Max(r => (double?)r.Bytes);

    private bool IsAllowedOn(IDictionary<string, string> labels) =>
        Class.AllowedTopologies is null or { Count: 0 }
        || Class.AllowedTopologies.Any(t =>
            t.MatchLabelExpressions is { Count: > 0 } all
            && all.All(e => labels.TryGetValue(e.Key, out var value) && e.Values.Contains(value))
        );
}

/// <summary>What becomes of a pod's waiting claims on one node.</summary>
/// <param name="Existing">Volumes that exist, with the claims they go to.</param>
/// <param name="New">Claims for which a volume is provisioned.</param>
internal sealed record NodeVolumes(
    List<(V1PersistentVolume Volume, V1PersistentVolumeClaim Claim)> Existing,
    List<V1PersistentVolumeClaim> New
)
{
    public static NodeVolumes None { get; } = new([], []);

    public bool Has(V1PersistentVolume volume)
    {
        foreach (var taken in Existing)
            if (ReferenceEquals(taken.Volume, volume))
                return true;
        return false;
    }
}

/// <summary>What is held for a pod, and what of it this pod has to write. Another pod with the same claim may have been first.</summary>
internal sealed record HeldVolumes(
    NodeVolumes All,
    IReadOnlyList<V1PersistentVolume> VolumesToWrite,
    IReadOnlyList<V1PersistentVolumeClaim> ClaimsToWrite
);

/// <summary>Why a pod's volumes keep it off a node.</summary>
[Flags]
internal enum Obstacles
{
    None = 0,
    NotReachable = 1,
    NoVolume = 2,
    NoRoom = 4,
    VolumeGone = 8,
}
