using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Queue;

namespace Ballast.Scheduler.Framework;

/// <summary>
/// A part of the decision. A plugin implements the interfaces of the extension points it takes part in and is called at those only. All are
/// called from the one scheduling loop, except <see cref="IPreEnqueuePlugin"/>, <see cref="IPreBindPlugin"/>, <see cref="IBindPlugin"/> and
/// queueing hints, which must be thread-safe.
/// </summary>
public interface IPlugin
{
    string Name { get; }
}

/// <summary>Decides whether a pod may enter the active queue at all.</summary>
public interface IPreEnqueuePlugin : IPlugin
{
    Status? PreEnqueue(PodInfo pod);
}

/// <summary>Orders the active queue. Exactly one is enabled.</summary>
public interface IQueueSortPlugin : IPlugin
{
    /// <summary>Less than zero if <paramref name="left"/> goes first.</summary>
    int Compare(QueuedPod left, QueuedPod right);
}

/// <summary>Lists the events that can make a pod rejected by this plugin schedulable.</summary>
public interface IEnqueueExtensions : IPlugin
{
    IReadOnlyList<QueueingHint> Events { get; }
}

/// <summary>Runs once per pod, before any node is looked at.</summary>
public interface IPreFilterPlugin : IPlugin
{
    /// <summary>A rejection ends the attempt; <see cref="Status.Skip"/> leaves this plugin's Filter out.</summary>
    Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot);
}

/// <summary>Keeps PreFilter's data valid while a simulation moves pods.</summary>
public interface IPreFilterExtensions : IPlugin
{
    void AddPod(CycleState state, PodInfo pod, PodInfo added, NodeInfo node);

    void RemovePod(CycleState state, PodInfo pod, PodInfo removed, NodeInfo node);
}

/// <summary>Says whether a pod can run on a node. Called for every node: it allocates nothing if the answer is yes.</summary>
public interface IFilterPlugin : IPlugin
{
    Status? Filter(CycleState state, PodInfo pod, NodeInfo node);
}

/// <summary>
/// Promises that Filter and Score read only the node and the pod's requests, tolerations and node name. Their results are then reused
/// within a <see cref="PodBatch"/>.
/// </summary>
internal interface INodeLocalPlugin : IPlugin;

/// <summary>Runs when no node fits; may make room.</summary>
internal interface IPostFilterPlugin : IPlugin
{
    /// <summary>The profile it belongs to, whose filters tell whether there is room; called once, before anything else.</summary>
    void Attach(SchedulingProfile profile);

    ValueTask<PostFilterResult> PostFilterAsync(
        CycleState state,
        PodInfo pod,
        Snapshot snapshot,
        IReadOnlyDictionary<string, Status> nodeStatuses,
        CancellationToken cancel
    );
}

/// <param name="NominatedNode">Where the pod may fit soon; empty to clear a nomination, null to leave it as it is.</param>
/// <param name="Message">Added to the message about the pod.</param>
public readonly record struct PostFilterResult(string? NominatedNode, string Message);

/// <summary>Runs once per pod, over the nodes that fit.</summary>
public interface IPreScorePlugin : IPlugin
{
    /// <summary><see cref="Status.Skip"/> leaves this plugin's Score out.</summary>
    Status? PreScore(CycleState state, PodInfo pod, Snapshot snapshot, IReadOnlyList<NodeInfo> nodes);
}

/// <summary>Scores a node; the higher, the better.</summary>
public interface IScorePlugin : IPlugin
{
    /// <summary>0 to <see cref="Scores.Max"/>, or any number if the plugin also implements <see cref="INormalizeScorePlugin"/>.</summary>
    long Score(CycleState state, PodInfo pod, NodeInfo node);
}

/// <summary>Brings a plugin's scores into 0 to <see cref="Scores.Max"/>.</summary>
public interface INormalizeScorePlugin : IScorePlugin
{
    void NormalizeScore(CycleState state, PodInfo pod, IReadOnlyList<NodeInfo> nodes, Span<long> scores);
}

/// <summary>Holds what the pod needs on the node chosen for it, so that the next pod does not get it too.</summary>
public interface IReservePlugin : IPlugin
{
    /// <summary>A rejection, or an exception, ends the attempt; <see cref="Unreserve"/> is called then as well.</summary>
    Status? Reserve(CycleState state, PodInfo pod, string nodeName);

    /// <summary>
    /// Releases the reservation when the pod is not placed there after all. Thread-safe, and harmless if nothing is held.
    /// </summary>
    void Unreserve(CycleState state, PodInfo pod, string nodeName);
}

/// <summary>Prepares something before the pod is bound, such as its volumes. Thread-safe.</summary>
public interface IPreBindPlugin : IPlugin
{
    /// <summary>False if there is nothing to do for this pod.</summary>
    bool NeedsPreBind(CycleState state, PodInfo pod, string nodeName);

    /// <summary>
    /// May take minutes. A rejection sends the pod back until a change may help; an exception, until its backoff is over.
    /// </summary>
    Task<Status?> PreBindAsync(CycleState state, PodInfo pod, string nodeName, CancellationToken cancel);
}

/// <summary>Tells the API where the pod goes.</summary>
public interface IBindPlugin : IPlugin
{
    /// <summary>Throws what the API client throws.</summary>
    Task BindAsync(PodInfo pod, string nodeName, CancellationToken cancel);
}

public static class Scores
{
    public const long Max = 100;

    /// <summary>Scales so that the largest becomes <see cref="Max"/>; reversed, the smallest does.</summary>
    public static void Normalize(Span<long> scores, bool reverse)
    {
        long max = 0;
        foreach (var score in scores)
            max = Math.Max(max, score);
        if (max == 0)
        {
            if (reverse)
                scores.Fill(Max);
            return;
        }
        foreach (ref var score in scores)
        {
            score = Max * score / max;
            if (reverse)
                score = Max - score;
        }
    }
}
