using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo.Planning;

/// <summary>
/// Gives an object its owners back, with their present uids, and its fields to their old managers. Otherwise the next server-side apply of
/// Helm or kubectl would be in conflict with the undo.
/// </summary>
internal static class OwnerLinks
{
    /// <summary>The references of then that it lacks. An object has at most one controller, so one that has adopted it keeps it.</summary>
    /// <param name="disowned">The uids of owners that it is to lose.</param>
    public static IEnumerable<JsonObject> Missing(ApiObject past, ApiObject present, ClusterState live, List<string> disowned)
    {
        var kept = Kept(present, disowned).ToList();
        return past
            .Owners.ExceptBy(kept.Select(owner => live.IdOf(owner, past)), owner => live.IdOf(owner, past))
            .Where(owner => owner.BoolAt("controller") != true || !kept.Exists(other => other.BoolAt("controller") == true));
    }

    public static bool IsManagedByUndo(ApiObject item) =>
        (item.Document.Metadata["managedFields"] as JsonArray ?? []).Any(entry => (string?)entry?["manager"] == UndoStep.Manager);

    /// <param name="added">References with present uids.</param>
    /// <returns>Empty if nothing is to change.</returns>
    public static JsonObject Patch(ApiObject past, ApiObject present, List<JsonObject> added, List<string> disowned)
    {
        var patch = new JsonObject();
        var kept = Kept(present, disowned).ToList();
        if (added.Count > 0 || kept.Count < present.Owners.Count())
            patch.Metadata["ownerReferences"] = new JsonArray([.. kept.Concat(added).Select(owner => owner.DeepClone())]);
        if (IsManagedByUndo(present))
            patch.Metadata["managedFields"] = past.Document.Metadata["managedFields"]?.DeepClone() ?? new JsonArray(new JsonObject());
        return patch;
    }

    private static IEnumerable<JsonObject> Kept(ApiObject present, List<string> disowned) =>
        present.Owners.Where(owner => !disowned.Contains($"{owner["uid"]}"));
}
