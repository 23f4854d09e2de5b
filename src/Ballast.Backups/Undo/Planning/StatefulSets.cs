using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;

namespace Ballast.Backups.Undo.Planning;

/// <summary>Their controller makes an empty claim for each that is missing, and may delete those that it no longer needs.</summary>
internal static class StatefulSets
{
    /// <summary>The object if it is one, and those that it owns at any depth: an operator scales them by its custom resource.</summary>
    public static IEnumerable<ApiObject> Below(ApiObject item, ClusterState state)
    {
        var seen = new HashSet<ObjectId> { item.Id };
        var next = new Queue<ApiObject>([item]);
        while (next.TryDequeue(out var owner))
        {
            if (owner.Kind == Kinds.StatefulSet)
                yield return owner;
            else
                state.DependentsOf(owner).Where(dependent => seen.Add(dependent.Id)).ToList().ForEach(next.Enqueue);
        }
    }

    /// <summary>The claims that its replicas use.</summary>
    public static IEnumerable<ApiObject> ClaimsOf(ApiObject set, ClusterState state) =>
        NamedAfter(set, state).Where(named => Wants(set, named.Ordinal)).Select(named => named.Claim);

    /// <summary>The claims that the controller deletes once the set is as <paramref name="wanted"/>.</summary>
    public static IEnumerable<ApiObject> ScaledAway(ApiObject wanted, ClusterState live) =>
        from named in NamedAfter(wanted, live)
        where DeletesWhenScaled(wanted) && !Wants(wanted, named.Ordinal) && live.FindLasting(named.Claim.Id) is not null
        let hasPod = live.Find(new("Pod", wanted.Id.Namespace, $"{wanted.Id.Name}-{named.Ordinal}")) is not null
        where hasPod || (live.Find(wanted.Id) is { } present && Wants(present, named.Ordinal))
        select named.Claim;

    /// <summary>Whether one of its replicas uses that claim.</summary>
    public static bool Uses(ApiObject set, ObjectId claim) =>
        set.Id.Namespace == claim.Namespace
        && PrefixesOf(set).Any(prefix => OrdinalOf(claim, prefix) is { } ordinal && Wants(set, ordinal));

    /// <summary>How to stop the pod of a set's claim; null if it is no set's. A pod that is only deleted gets a new claim.</summary>
    public static string? HowToStop(ObjectId claim, ClusterState live) =>
        live.OfKind(Kinds.StatefulSet).FirstOrDefault(set => live.FindLasting(set.Id) is not null && Uses(set, claim)) is { } user
            ? $"{(DeletesWhenScaled(user) ? "set whenScaled to Retain and " : "")}scale {user} to 0"
            : null;

    /// <summary>The pods that have the names of its own, and that it would not adopt.</summary>
    public static IEnumerable<ApiObject> InTheWayOf(ApiObject set, ClusterState live) =>
        from pod in live.In(set.Id.Namespace)
        where pod.Kind == "Pod" && OrdinalOf(pod.Id, $"{set.Id.Name}-") is not null && !pod.Document.IsBeingDeleted
        where set.Document["spec"]?["selector"] is JsonObject selector && !LabelSelector.From(selector).Matches(pod.Document.Labels)
        select pod;

    private static bool DeletesWhenScaled(ApiObject set) =>
        (string?)set.Document["spec"]?["persistentVolumeClaimRetentionPolicy"]?["whenScaled"] == "Delete";

    private static bool Wants(ApiObject set, int ordinal)
    {
        var spec = set.Document.ObjectAt("spec");
        var first = (spec["ordinals"] as JsonObject)?.LongAt("start") ?? 0;
        return ordinal >= first && ordinal < first + (spec.LongAt("replicas") ?? 1);
    }

    private static IEnumerable<(ApiObject Claim, int Ordinal)> NamedAfter(ApiObject set, ClusterState state) =>
        from prefix in PrefixesOf(set)
        from claim in state.In(set.Id.Namespace)
        let ordinal = claim.Kind == Kinds.Claim ? OrdinalOf(claim.Id, prefix) : null
        where ordinal is not null
        select (claim, ordinal.Value);

    private static IEnumerable<string> PrefixesOf(ApiObject set) =>
        (set.Document["spec"]?["volumeClaimTemplates"] as JsonArray ?? [])
            .OfType<JsonObject>()
            .Select(template => $"{template.Name}-{set.Id.Name}-");

    private static int? OrdinalOf(ObjectId id, string prefix) =>
        id.Name.StartsWith(prefix, StringComparison.Ordinal)
        && int.TryParse(id.Name.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
            ? ordinal
            : null;
}
