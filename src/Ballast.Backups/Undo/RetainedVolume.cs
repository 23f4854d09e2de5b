using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;

namespace Ballast.Backups.Undo;

/// <summary>Hands a volume from a deleted claim to its successor. Meanwhile its policy is Retain, so no interruption costs data.</summary>
internal sealed class RetainedVolume(ApiObject past, ObjectId claim, ApiClient api)
{
    private const string Policy = "persistentVolumeReclaimPolicy";

    /// <summary>The policy to go back to.</summary>
    private const string Held = "undo.ballast.dev/reclaim-policy";

    public static bool IsHeld(ApiObject? volume) => volume?.Document.Annotations?[Held] is not null;

    /// <summary>Null if the data is still there.</summary>
    public static string? WhyLost(ApiObject past, ApiObject? live)
    {
        var (kept, name) = ((live ?? past).Spec(Policy) == "Retain", past.Id.Name);
        if (live is null || live.Document.IsBeingDeleted)
            return kept ? null : $"the volume {name} was deleted with its data";
        if (ClaimOf(live) is { } other && other != ClaimOf(past))
            return $"the volume {name} now belongs to {other.Namespace}/{other.Name}";
        return kept || !IsReleased(live) || live.Document.Annotations?[LocalPath.KeepDeletedAnnotation] is not null
            ? null
            : $"the volume {name} is being deleted with its data";
    }

    /// <summary>First of all, because the old claim may go at any moment.</summary>
    public async Task HoldAsync(CancellationToken cancel)
    {
        if (await FindAsync(cancel) is { } live && live.Spec(Policy) is var policy and not "Retain")
            await SetPolicyAsync(live, "Retain", policy, cancel);
    }

    /// <summary>Makes it wait for a claim of the old name. There must be none.</summary>
    /// <returns>What to wait for; or null.</returns>
    public async Task<string?> ReserveAsync(CancellationToken cancel)
    {
        var reference = new JsonObject
        {
            ["namespace"] = claim.Namespace,
            ["name"] = claim.Name,
            ["uid"] = null,
            ["resourceVersion"] = null,
        };
        if (await FindAsync(cancel) is not { } live)
            await past.Resource.On(api).CreateDocumentAsync(RestoredForm.ToCreate(past).Document, UndoStep.Manager, cancel);
        else if (live.Document.IsBeingDeleted)
            return $"the old {live} is still terminating";
        else
            await live.PatchAsync(api, new() { ["spec"] = new JsonObject { ["claimRef"] = reference } }, cancel);
        return null;
    }

    /// <returns>What to wait for; or null.</returns>
    public async Task<string?> ReleaseHoldAsync(string claimUid, CancellationToken cancel)
    {
        if (await past.FindAsync(api, cancel) is not { } live || !IsHeld(live))
            return null;
        if (IsReleased(live) || (string?)live.Document["spec"]!["claimRef"]?["uid"] != claimUid)
            return $"{live} is not bound yet";
        await SetPolicyAsync(live, live.Document.Annotations!.StringAt(Held), held: null, cancel);
        return null;
    }

    private static bool IsReleased(ApiObject volume) => (string?)volume.Document["status"]?["phase"] is "Released" or "Failed";

    private static ObjectId? ClaimOf(ApiObject volume) =>
        volume.Document["spec"]?["claimRef"] is { } claim ? new(RestoredForm.Claim, $"{claim["namespace"]}", $"{claim["name"]}") : null;

    private async Task<ApiObject?> FindAsync(CancellationToken cancel) =>
        await past.FindAsync(api, cancel) is var live && WhyLost(past, live) is { } lost ? throw new ClusterException(lost) : live;

    private Task SetPolicyAsync(ApiObject live, string? policy, string? held, CancellationToken cancel)
    {
        JsonObject patch = [];
        patch.ObjectAt("spec")[Policy] = policy;
        patch.Metadata.ObjectAt("annotations")[Held] = held;
        return live.PatchAsync(api, patch, cancel);
    }
}
