using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups.ApiExtensions;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>
/// Who may have which names in a group. A pure function of the CRDs and the built-in resources, so that every server comes to the same
/// answer; if two servers accepted the same name for two CRDs at the same moment, the CRD that came later gives it up.
/// </summary>
/// <param name="builtIn">The built-in resources.</param>
/// <param name="crds">All CRDs of the group, or more.</param>
internal sealed class NameClaims(IReadOnlyList<ResourceDefinition> builtIn, IReadOnlyCollection<JsonObject> crds)
{
    private static readonly string[] ResourceFields = ["plural", "singular"];
    private static readonly string[] KindFields = ["kind", "listKind"];

    private readonly ILookup<Name, JsonObject> _holders = crds.SelectMany(crd => AcceptedNames(crd).Select(name => (name, crd)))
        .ToLookup(held => held.name, held => held.crd);

    /// <summary>Tries <see cref="Settle"/> on a copy of what it reads.</summary>
    public bool WouldChange(JsonObject crd, DateTimeOffset now) =>
        Settle(
            new()
            {
                ["metadata"] = crd.Metadata.DeepClone(),
                ["spec"] = new JsonObject
                {
                    ["group"] = crd.Text("spec", "group"),
                    ["names"] = crd.Node("spec", "names")?.DeepClone(),
                    ["conversion"] = crd.Node("spec", "conversion")?.DeepClone(),
                },
                ["status"] = crd["status"]?.DeepClone(),
            },
            now
        );

    /// <summary>
    /// Writes accepted names and the conditions that follow from them into <paramref name="crd"/>. True if anything changed.
    /// </summary>
    public bool Settle(JsonObject crd, DateTimeOffset now)
    {
        var requested = crd.Object("spec", "names") ?? [];
        var accepted = crd.Object("status", "acceptedNames") ?? [];
        var settled = accepted.DeepClone().AsObject();
        (string Reason, string Message)? conflict = null;
        // The last conflict found is the one reported.
        Claim("plural", "PluralConflict", isKind: false);
        Claim("singular", "SingularConflict", isKind: false);
        ClaimShortNames();
        Claim("kind", "KindConflict", isKind: true);
        Claim("listKind", "ListKindConflict", isKind: true);
        Copy("categories");

        var changed = !JsonNode.DeepEquals(settled, accepted);
        crd.ObjectAt("status")["acceptedNames"] = settled;
        if (conflict is var (reason, message))
            changed |= CustomResourceConditions.Set(crd, "NamesAccepted", "False", reason, message, now);
        else
            changed |= CustomResourceConditions.Set(crd, "NamesAccepted", "True", "NoConflicts", "no conflicts found", now);
        if (!CustomResourceConditions.IsTrue(crd, "Established"))
        {
            var (why, text) =
                conflict is not null ? ("NotAccepted", "not all names are accepted")
                : CustomResourceDefinitionStrategy.HasInvalidBundle(crd) ? ("InvalidCABundle", "The conversion webhook CABundle is invalid")
                : ("Installing", "the initial names have been accepted");
            changed |= CustomResourceConditions.Set(crd, "Established", "False", why, text, now);
        }
        return changed;

        void Claim(string field, string conflictReason, bool isKind)
        {
            var name = requested.Text(field);
            if (IsTaken(crd, name, isKind))
                conflict = (conflictReason, $"\"{name}\" is already in use");
            else
                settled[field] = name;
        }

        void ClaimShortNames()
        {
            var refused = requested
                .Strings("shortNames")
                .Where(n => IsTaken(crd, n, isKind: false))
                .Select(n => $"\"{n}\" is already in use")
                .ToList();
            if (refused.Count > 0)
                conflict = ("ShortNamesConflict", refused.Count == 1 ? refused[0] : $"[{string.Join(", ", refused)}]");
            else
                Copy("shortNames");
        }

        void Copy(string field)
        {
            if (requested[field] is JsonArray { Count: > 0 } list)
                settled[field] = list.DeepClone();
            else
                settled.Remove(field);
        }
    }

    /// <summary>Whether a name is unavailable to <paramref name="crd"/>. One that it has is kept, unless an older CRD has it too.</summary>
    private bool IsTaken(JsonObject crd, string text, bool isKind)
    {
        var name = new Name(crd.Text("spec", "group"), text, isKind);
        return builtIn.Any(d =>
                d.Group == name.Group
                && (isKind ? text == d.Kind || text == d.ListKind : text == d.Resource || text == d.Singular || d.ShortNames.Contains(text))
            ) || _holders[name].Any(other => other.Name != crd.Name && !(Precedes(crd, other) && AcceptedNames(crd).Contains(name)));
    }

    private static IEnumerable<Name> AcceptedNames(JsonObject crd)
    {
        var group = crd.Text("spec", "group");
        var names = crd.Object("status", "acceptedNames") ?? [];
        return ResourceFields
            .Select(field => names.Text(field))
            .Concat(names.Strings("shortNames"))
            .Select(text => new Name(group, text, IsKind: false))
            .Concat(KindFields.Select(field => new Name(group, names.Text(field), IsKind: true)))
            .Where(name => name.Text.Length > 0);
    }

    private static bool Precedes(JsonObject crd, JsonObject other) =>
        (
            string.CompareOrdinal(crd.Text("metadata", "creationTimestamp"), other.Text("metadata", "creationTimestamp"))
                is not 0
                    and var order
                ? order
                : string.CompareOrdinal(crd.Uid, other.Uid)
        ) < 0;

    /// <summary>Resources and kinds have separate names.</summary>
    private sealed record Name(string Group, string Text, bool IsKind);
}
