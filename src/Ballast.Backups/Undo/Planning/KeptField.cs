using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo.Planning;

/// <summary>A field of the spec that another object makes it harmful to revert.</summary>
internal sealed record KeptField(string Name, string Note)
{
    /// <param name="isClaimPruned">For a volume: the plan deletes its claim.</param>
    /// <returns>Null if there is none.</returns>
    public static KeptField? Of(ApiObject then, ApiObject now, ClusterState past, ClusterState live, bool isClaimPruned)
    {
        if (then.Kind == Kinds.Volume)
            return
                now.Spec(VolumeData.Policy) == "Retain"
                && then.Spec(VolumeData.Policy) is { } old and not "Retain"
                && !VolumeData.IsHeld(now)
                && (isClaimPruned || LosesClaim(now, live))
                ? new(VolumeData.Policy, $"it keeps the policy Retain: its claim is going, so {old} would delete its data")
                : null;
        // An autoscaler leaves a workload at 0 alone.
        return
            ReplicasOf(then) is > 0 and var before
            && ReplicasOf(now) is > 0 and var replicas
            && before != replicas
            && live.OfKind(Kinds.Autoscaler).Any(scaler => Scales(scaler, now, live) && Scales(past.Find(scaler.Id), then, past))
            ? new("replicas", $"it keeps its {replicas} replicas, which its autoscaler sets")
            : null;
    }

    /// <summary>The object of the past, with this field as it is now.</summary>
    public ApiObject Onto(ApiObject then, ApiObject now)
    {
        var document = then.Document.DeepClone().AsObject();
        document.ObjectAt("spec")[Name] = now.Document["spec"]![Name]!.DeepClone();
        return then with { Document = document };
    }

    private static bool LosesClaim(ApiObject volume, ClusterState live) =>
        volume.Phase == "Bound"
        && VolumeData.ClaimOf(volume) is { } id
        && (live.FindLasting(id) is not { } claim || claim.Owners.Any(owner => live.FindLasting(live.IdOf(owner, claim)) is null));

    private static long? ReplicasOf(ApiObject item) =>
        (item.Document["spec"] as JsonObject)?["replicas"] is JsonValue value && long.TryParse(value.ToJsonString(), out var replicas)
            ? replicas
            : null;

    private static bool Scales(ApiObject? scaler, ApiObject workload, ClusterState state) =>
        scaler?.Document["spec"]?["scaleTargetRef"] is JsonObject target
        && state.FindLasting(scaler.Id) is not null
        && state.IdOf(target, scaler) == workload.Id;
}
