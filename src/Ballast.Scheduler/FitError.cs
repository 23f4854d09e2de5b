using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler;

/// <summary>Why no node takes a pod, in upstream's wording: they are what people see in <c>kubectl describe pod</c>.</summary>
internal sealed class FitError(int nodeCount, IReadOnlyDictionary<string, Status> nodeStatuses, Status? preFilter = null)
{
    public IReadOnlyDictionary<string, Status> NodeStatuses { get; } = nodeStatuses;

    /// <summary>What PostFilter has to add.</summary>
    public string PostFilterMessage { get; set; } = "";

    /// <summary>The plugins that restricted the candidate nodes.</summary>
    public IReadOnlyList<string> RestrictedBy { get; init; } = [];

    public IEnumerable<string> Plugins =>
        preFilter is not null ? [preFilter.Plugin] : Same(NodeStatuses.Values).Keys.Select(s => s.Plugin).Concat(RestrictedBy).Distinct();

    public string Message
    {
        get
        {
            if (nodeCount == 0)
                return "no nodes available to schedule pods";
            var reasons = preFilter is not null ? preFilter.Message : Histogram(NodeStatuses.Values);
            var why = reasons.Length > 0 ? $" {reasons}." : "";
            var postFilter = PostFilterMessage.Length > 0 ? $" {PostFilterMessage}" : "";
            return $"0/{nodeCount} nodes are available:{why}{postFilter}";
        }
    }

    /// <summary>Each reason with the number of nodes that gave it.</summary>
    private static string Histogram(IEnumerable<Status> statuses) =>
        string.Join(
            ", ",
            Same(statuses)
                .SelectMany(s => s.Key.Reasons.Select(reason => (reason, s.Value)))
                .GroupBy(r => r.reason, r => r.Value)
                .Select(r => $"{r.Sum()} {r.Key}")
                .Order(StringComparer.Ordinal)
        );

    // Thousands of nodes share a few statuses.
    private static Dictionary<Status, int> Same(IEnumerable<Status> statuses)
    {
        var counts = new Dictionary<Status, int>(ReferenceEqualityComparer.Instance);
        foreach (var status in statuses)
            counts[status] = counts.GetValueOrDefault(status) + 1;
        return counts;
    }
}
