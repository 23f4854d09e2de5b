using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Registry;

internal enum DeletionStep
{
    /// <summary>Deletion is already pending, and this request changes nothing.</summary>
    Wait,

    /// <summary>The changed document will be written: the object waits for its grace to pass or its finalizers to go.</summary>
    Update,

    /// <summary>Nothing holds the object.</summary>
    Remove,

    /// <summary>
    /// Nothing holds it, but its grace period of 0 is written first. So the kubelet of a pod that still runs learns of that, and
    /// operators see every pod with a <c>deletionTimestamp</c> before it goes.
    /// </summary>
    UpdateAndRemove,
}

/// <summary>
/// Decides what a delete request does to an object: first the grace period (for kinds that have one), then finalizers, including the
/// garbage collector's. A later request can shorten the grace period but never extend it.
/// </summary>
internal static class Deletion
{
    public const string OrphanFinalizer = "orphan";
    public const string ForegroundFinalizer = "foregroundDeletion";

    /// <summary>Changes <paramref name="document"/> to what will be stored, and says what will be done with it.</summary>
    public static DeletionStep Plan(JsonObject document, IResourceStrategy strategy, DeleteOptions options, DateTimeOffset now)
    {
        var before = document.Metadata.DeepClone();
        var wasMarked = document.IsBeingDeleted;
        var grace = Grace(document, strategy, options, now);
        SetFinalizers(document, strategy, options);
        var isFree = grace == 0 && !document.Finalizers.Any() && !strategy.HoldsBackDeletion(document);
        var usualGrace = strategy.GracePeriodSeconds(document, asked: null);
        if (isFree && (usualGrace is null || (usualGrace == 0 && wasMarked)))
            return DeletionStep.Remove;
        if (!document.IsBeingDeleted)
            Mark(document, strategy, now, 0);
        if (isFree)
            return JsonNode.DeepEquals(before, document.Metadata) ? DeletionStep.Remove : DeletionStep.UpdateAndRemove;
        return JsonNode.DeepEquals(before, document.Metadata) ? DeletionStep.Wait : DeletionStep.Update;
    }

    /// <summary>Whether an update has removed the last thing blocking a deletion.</summary>
    public static bool IsComplete(JsonObject document, IResourceStrategy strategy) =>
        document.IsBeingDeleted
        && (document.Metadata.LongAt("deletionGracePeriodSeconds") ?? 0) == 0
        && !document.Finalizers.Any()
        && !strategy.HoldsBackDeletion(document);

    private static long Grace(JsonObject document, IResourceStrategy strategy, DeleteOptions options, DateTimeOffset now)
    {
        if (Bounded(strategy.GracePeriodSeconds(document, options.GracePeriodSeconds)) is not { } grace)
            return 0;
        if (!document.IsBeingDeleted)
        {
            if (grace > 0 || document.Finalizers.Any())
                Mark(document, strategy, now.AddSeconds(grace), grace);
            return grace;
        }
        var metadata = document.Metadata;
        var current = metadata.LongAt("deletionGracePeriodSeconds") ?? 0;
        if (Bounded(options.GracePeriodSeconds) is not { } shorter || shorter >= current)
            return current;
        if (KubernetesTime.TryParse(metadata.StringAt("deletionTimestamp"), out var until))
        {
            until = until.AddSeconds(shorter - current);
            // The deadline never lies in the past. A period of 0 would remove the object without its kubelet's word.
            if (until < now)
            {
                until = now;
                shorter = Math.Min(shorter, 1);
            }
            metadata["deletionTimestamp"] = KubernetesTime.Format(until);
        }
        metadata["deletionGracePeriodSeconds"] = shorter;
        return shorter;
    }

    /// <summary>A negative period counts as 1, as upstream. The maximum keeps the deadline representable.</summary>
    private static long? Bounded(long? seconds) =>
        seconds < 0 ? 1
        : seconds > int.MaxValue ? int.MaxValue
        : seconds;

    private static void Mark(JsonObject document, IResourceStrategy strategy, DateTimeOffset until, long grace)
    {
        var metadata = document.Metadata;
        metadata["deletionTimestamp"] = KubernetesTime.Format(until);
        metadata["deletionGracePeriodSeconds"] = grace;
        if (document.Generation > 0)
            document.Generation++;
        strategy.PrepareForDelete(document);
    }

    private static void SetFinalizers(JsonObject document, IResourceStrategy strategy, DeleteOptions options)
    {
        var finalizers = document.Finalizers.ToList();
        // What was decided by an earlier request stands, unless this one decides again.
        var policy = options.PropagationPolicy
            ?? (
                finalizers.Contains(OrphanFinalizer) ? "Orphan"
                : finalizers.Contains(ForegroundFinalizer) ? "Foreground"
                : strategy.DefaultPropagationPolicy
            );
        var wanted = finalizers.Where(f => f is not (OrphanFinalizer or ForegroundFinalizer)).ToList();
        if (policy == "Orphan" && strategy.IsGarbageCollected)
            wanted.Add(OrphanFinalizer);
        else if (policy == "Foreground" && strategy.IsGarbageCollected)
            wanted.Add(ForegroundFinalizer);
        if (finalizers.ToHashSet().SetEquals(wanted))
            return;
        if (wanted.Count == 0)
            document.Metadata.Remove("finalizers");
        else
            document.Metadata["finalizers"] = new JsonArray([.. wanted.Select(f => (JsonNode)f)]);
    }
}
