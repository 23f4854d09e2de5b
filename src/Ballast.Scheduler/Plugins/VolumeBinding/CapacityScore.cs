using Ballast.Client.Volumes;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.NodeResources;

namespace Ballast.Scheduler.Plugins.VolumeBinding;

/// <summary>Scores a node by how much of each class's storage the pod's waiting claims would use there (KEP-4049).</summary>
/// <param name="shape">By default, more left over is better.</param>
internal sealed class CapacityScore(IReadOnlyList<UtilizationShapePoint>? shape)
{
    private readonly Func<long, long, long> _score = ScoringFunction.Shaped(shape is [_, ..] ? shape : [new(0, 10), new(100, 0)]);

    /// <summary>As upstream, new volumes count only where no claim gets one that exists.</summary>
    public long Of(PodVolumes volumes, NodeInfo node)
    {
        var existing = volumes.On(node.Name, node.Labels).Volumes.Existing;
        var uses =
            existing.Count > 0
                ? from pair in existing
                group pair by pair.Volume.ClassName into ofClass
                select (
                    Requested: ofClass.Sum(pair => pair.Claim.Size.ToDouble()),
                    Capacity: ofClass.Sum(pair => pair.Volume.Size.ToDouble())
                )
                : from waiting in volumes.Waiting
                let room = waiting.RoomOn(node.Labels)
                where room is not null
                group (waiting.Claim, Room: room ?? 0) by waiting.Claim.ClassName into ofClass
                select (Requested: ofClass.Sum(each => each.Claim.Size.ToDouble()), Capacity: ofClass.Max(each => each.Room));
        // In percent, because a hundred times a size need not fit into 64 bits.
        var scores = uses.Select(use => _score(use.Requested >= use.Capacity ? 100 : (long)(100 * use.Requested / use.Capacity), 100));
        return (long)Math.Round(scores.DefaultIfEmpty().Average(), MidpointRounding.AwayFromZero);
    }
}
