using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Plugins.NodeResources;

/// <summary>Scores the use of one resource: <c>LeastAllocated</c>, <c>MostAllocated</c> or a line through given points.</summary>
/// <param name="Score">A function of the requested amount and the capacity, which is not 0.</param>
/// <param name="LeavesOutZero">A resource without a score has no weight in the mean either, which is rounded.</param>
internal sealed record ScoringFunction(Func<long, long, long> Score, bool LeavesOutZero)
{
    private const int MaxPoints = 10; // of a shape's scores

    public static ScoringFunction Of(ScoringStrategy strategy) =>
        strategy.Type switch
        {
            ScoringStrategy.MostAllocated => new((requested, capacity) => Math.Min(requested, capacity) * Scores.Max / capacity, false),
            ScoringStrategy.ToCapacityRatio => new(Shaped(strategy.RequestedToCapacityRatio!.Shape), true),
            _ => new((requested, capacity) => requested > capacity ? 0 : (capacity - requested) * Scores.Max / capacity, false),
        };

    public static Func<long, long, long> Shaped(IReadOnlyList<UtilizationShapePoint> shape)
    {
        var points = shape.Select(p => (X: (long)p.Utilization, Y: p.Score * Scores.Max / MaxPoints)).ToArray();
        return (requested, capacity) =>
        {
            var utilization = requested > capacity ? 100 : requested * 100 / capacity;
            for (var i = 0; i < points.Length; i++)
            {
                if (utilization > points[i].X)
                    continue;
                return i == 0
                    ? points[0].Y
                    : points[i - 1].Y + (points[i].Y - points[i - 1].Y) * (utilization - points[i - 1].X) / (points[i].X - points[i - 1].X);
            }
            return points[^1].Y;
        };
    }
}
