using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.History;

namespace Ballast.Backups.Undo.Planning;

/// <summary>
/// Custom resources in which an operator notes what is so now. An old one would be a lie that it acts on: Longhorn would take a stale
/// replica for healthy, and deletes a volume's data with its object. So they are left alone unless they are named.
/// </summary>
internal sealed class OperatorState(ClusterState live, ObjectSelection selection)
{
    /// <summary>By API group: the field managers that write the status of its custom resources.</summary>
    private readonly HashSet<(string Group, string Manager)> _operators =
    [
        .. from item in live.Objects
        where IsCustom(item, live)
        from entry in EntriesOf(item)
        let manager = entry.StringAt("manager") ?? ""
        where
            entry.StringAt("subresource") == "status"
            && manager != UndoStep.Manager
            && !manager.StartsWith("kubectl", StringComparison.Ordinal)
        select (GroupOf(item), manager),
    ];

    /// <summary>The plan's note on an object of the past or the present; null if it may be changed.</summary>
    public string? WhyLeft(ApiObject item)
    {
        if (selection.Names.Any(name => item.Resource.IsCalled(name) && name.Name == item.Id.Name))
            return null;
        var isState = live.FindLasting(item.Id) is { } present
            ? OperatorOf(present) is not null
            : item.Kind != "ConfigMap" && HasSurvivingOwner(item);
        return isState && OperatorOf(item) is { } manager ? $"it is state that {manager} keeps, and changes only if you name it" : null;
    }

    private static bool IsCustom(ApiObject item, ClusterState state) =>
        state.Find(new(Kinds.Definition, null, item.Resource.Name)) is not null;

    private static string GroupOf(ApiObject item) => item.Kind.Split('.', 2)[^1];

    private static IEnumerable<JsonObject> EntriesOf(ApiObject item) =>
        (item.Document.Metadata["managedFields"] as JsonArray ?? []).OfType<JsonObject>();

    /// <summary>The operator that has created it, or that alone writes it. A user's later edit does not make it the user's.</summary>
    private string? OperatorOf(ApiObject item)
    {
        // Rook has the addresses of Ceph's monitors in these.
        var group = item.Kind is "ConfigMap" or Kinds.Deployment
            ? item.Owners.FirstOrDefault()?.ApiVersion.Split('/')[0] ?? ""
            : GroupOf(item);
        var writers = EntriesOf(item)
            .Where(entry => entry["fieldsV1"] is JsonObject fields && fields.Any(field => field.Key is not ("f:metadata" or "f:status")))
            .ToList();
        var creators = writers.FindAll(entry => entry["fieldsV1"]!["f:spec"]?["."] is not null);
        var managers = (creators is [] ? writers : creators).ConvertAll(entry => entry.StringAt("manager") ?? "");
        return managers.TrueForAll(manager => _operators.Contains((group, manager))) ? managers.FirstOrDefault() : null;
    }

    /// <summary>Then the operator has deleted it on purpose, as a replica that it has rebuilt.</summary>
    private bool HasSurvivingOwner(ApiObject gone) =>
        gone.Owners.Any(owner => live.FindLasting(live.IdOf(owner, gone))?.Uid == $"{owner["uid"]}");
}
