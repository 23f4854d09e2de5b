using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo;

/// <summary>
/// Gives a restored object its owners back, with their new uids, and its fields to their old managers. Otherwise the next server-side
/// apply of Helm or kubectl would be in conflict with the undo.
/// </summary>
internal static class OwnerLinks
{
    /// <param name="isRestored">Whether an owner that is gone will be back.</param>
    public static async Task<bool> AreMissingAsync(ApiObject past, ApiObject present, ClusterState live, Func<ObjectId, bool> isRestored)
    {
        foreach (var owner in Unlinked(past, present, live).Select(owner => live.IdOf(owner, past)))
        {
            if (isRestored(owner) || await live.FindLastingAsync(owner) is not null)
                return true;
        }
        return IsManagedByUndo(present);
    }

    /// <returns>The owners that are gone, and so are left out.</returns>
    public static async Task<List<string>> RestoreAsync(ApiObject past, ApiObject present, ClusterState live, CancellationToken cancel)
    {
        var (owners, gone, patch) = (new JsonArray([.. present.Owners.Select(o => o.DeepClone())]), new List<string>(), new JsonObject());
        foreach (var owner in Unlinked(past, present, live))
        {
            if (await live.FindLastingAsync(live.IdOf(owner, past)) is { } found)
            {
                owners.Add(owner.DeepClone());
                owners[^1]!["uid"] = found.Document.Uid;
            }
            else
                gone.Add($"{owner.Kind} {owner["name"]}");
        }
        if (owners.Count > present.Owners.Count())
            patch.Metadata["ownerReferences"] = owners;
        if (IsManagedByUndo(present))
            patch.Metadata["managedFields"] = past.Document.Metadata["managedFields"]?.DeepClone() ?? new JsonArray(new JsonObject());
        if (patch.Count > 0)
            await present.PatchAsync(live.Api, patch, cancel);
        return gone;
    }

    /// <summary>An object has at most one controller, so one that has adopted it keeps it.</summary>
    private static IEnumerable<JsonObject> Unlinked(ApiObject past, ApiObject present, ClusterState live) =>
        past
            .Owners.ExceptBy(present.Owners.Select(owner => live.IdOf(owner, past)), owner => live.IdOf(owner, past))
            .Where(owner => present.Controller is null || owner.BoolAt("controller") != true);

    private static bool IsManagedByUndo(ApiObject item) =>
        (item.Document.Metadata["managedFields"] as JsonArray ?? []).Any(entry => (string?)entry?["manager"] == UndoStep.Manager);
}
