using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// A request's label and field selectors, as one test on stored objects. Name, namespace and node need no tree of the object.
/// </summary>
internal static class ObjectSelection
{
    /// <summary>Null if every object matches.</summary>
    /// <exception cref="StatusException">BadRequest: a field this resource cannot be selected by.</exception>
    public static Func<StoredObject, bool>? Compile(ResourceDefinition definition, ListOptions options)
    {
        var labels = options.Labels;
        var node = NodeOf(definition, options);
        var onAttributes = new List<FieldRequirement>();
        var onDocument = new List<FieldRequirement>();
        foreach (var requirement in options.Fields.Requirements)
        {
            if (requirement is (NodeIndex.Field, true, var value) && value == node)
                continue;
            if (requirement.Field is "metadata.name" or "metadata.namespace")
                onAttributes.Add(requirement);
            else if (definition.SelectableFields.ContainsKey(requirement.Field))
                onDocument.Add(requirement);
            else
                throw StatusException.BadRequest(
                    definition.SelectableFields.Count == 0
                        ? $"\"{requirement.Field}\" is not a known field selector: only \"metadata.name\", \"metadata.namespace\""
                        : $"field label not supported: {requirement.Field}"
                );
        }
        if (labels.IsEverything && options.Fields.IsEverything)
            return null;

        return stored =>
        {
            if (node is not null && stored.NodeName != node)
                return false;
            foreach (var requirement in onAttributes)
                if (!requirement.Matches(requirement.Field == "metadata.name" ? stored.Attributes.Name : stored.Attributes.Namespace))
                    return false;
            if (!labels.IsEverything && !labels.Matches(stored.Attributes.Labels))
                return false;
            if (onDocument.Count == 0)
                return true;
            var fields = stored.FieldsFor(definition, d => ReadFields(definition, d));
            foreach (var requirement in onDocument)
                if (!requirement.Matches(fields[requirement.Field]))
                    return false;
            return true;
        };
    }

    /// <summary>The one node that is selected, if the resource is indexed by node.</summary>
    public static string? NodeOf(ResourceDefinition definition, ListOptions options) =>
        NodeIndex.Covers(definition.GroupResource) && options.Fields.RequiredValue(NodeIndex.Field) is { Length: > 0 } node ? node : null;

    /// <summary>The key of the one object that is selected, if that is known; else <paramref name="prefix"/>.</summary>
    public static string Narrow(string prefix, ResourceDefinition definition, ListOptions options) =>
        prefix.Length > 0 || !definition.Namespaced ? prefix + options.Fields.RequiredValue("metadata.name") : prefix;

    private static Dictionary<string, string> ReadFields(ResourceDefinition definition, JsonObject document) =>
        definition.SelectableFields.ToDictionary(f => f.Key, f => f.Value(document));
}
