using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups.ApiExtensions.Rules;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.ApiExtensions;

/// <summary>
/// Holds an <c>openAPIV3Schema</c> to upstream's rules for structural schemas: every value's type is declared once, outside of
/// <c>allOf</c>, <c>anyOf</c>, <c>oneOf</c> and <c>not</c>, so that pruning, defaulting and merging are unambiguous.
/// </summary>
internal static class StructuralSchema
{
    private static readonly string[] Combinations = ["allOf", "anyOf", "oneOf"];

    public static void Check(Field schema)
    {
        var count = schema.Errors.Count;
        SchemaKeywords.Check(schema);
        CheckRoot(schema);
        CheckStructure(schema, "must not be empty at the root", isRoot: true);
        foreach (var part in SubschemasOf(schema))
            CheckComplete(part, schema);
        if (schema.Errors.Count == count)
            CheckDefaults(schema);
        // Types come from the schema. While that is invalid, expression errors would be misleading.
        if (schema.Errors.Count == count)
            RuleChecks.CheckExpressions(schema);
    }

    private static void CheckRoot(Field schema)
    {
        if (schema["nullable"].IsTrue)
            schema["nullable"].Forbidden("nullable cannot be true at the root");
        if (schema["additionalProperties"].IsPresent)
            schema["additionalProperties"].Forbidden("must not be used at the root");
        foreach (var (name, property) in schema["properties"].Entries)
            if (name is "apiVersion" or "kind" or "metadata" && property["default"].IsPresent)
                property["default"].Forbidden($"must not be set in top-level {name}");
    }

    /// <param name="schema">A schema that is part of the structure.</param>
    /// <param name="typeMissing">The error message for a missing type.</param>
    /// <param name="isRoot">Is it the object itself?</param>
    private static void CheckStructure(Field schema, string typeMissing, bool isRoot)
    {
        CheckType(schema, typeMissing, isRoot);
        if (isRoot || Flag(schema, "embedded-resource"))
            CheckEnvelope(schema, isRoot);
        JsonNode?[] typed =
        [
            .. schema["allOf"]
                .Items.Take(1)
                .Prepend(schema)
                .Where(IsIntOrString)
                .SelectMany(owner => owner["anyOf"].Items)
                .Select(part => part.Value),
        ];
        foreach (var part in SubschemasOf(schema))
            CheckNested(part, typed);
        foreach (var (_, property) in schema["properties"].Entries)
            CheckStructure(property, "must not be empty for specified object fields", isRoot: false);
        if (schema["additionalProperties"] is { Object: not null } values)
            CheckStructure(values, "must not be empty for specified object fields", isRoot: false);
        if (schema["items"] is { Object: not null } items)
            CheckStructure(items, "must not be empty for specified array items", isRoot: false);
    }

    private static void CheckType(Field schema, string typeMissing, bool isRoot)
    {
        var type = schema["type"];
        var embedded = Flag(schema, "embedded-resource");
        var intOrString = Flag(schema, "int-or-string");
        var preserve = Flag(schema, "preserve-unknown-fields");
        if (intOrString && embedded)
            schema["x-kubernetes-embedded-resource"].Invalid("must be false if x-kubernetes-int-or-string is true");
        if (intOrString && preserve)
            schema["x-kubernetes-preserve-unknown-fields"].Invalid("must be false if x-kubernetes-int-or-string is true");
        if (embedded && type.Text != "object")
            MissingOrWrong(type, "must be object if x-kubernetes-embedded-resource is true");
        else if (type.Text.Length == 0 && !intOrString && !preserve)
            type.Missing(typeMissing);
        else if (isRoot && type.Text is not ("" or "object"))
            type.Invalid("must be object at the root");

        if (type.Text == "array" && !schema["items"].IsPresent)
            schema["items"].Missing("must be specified");
        if (embedded && schema["additionalProperties"].IsPresent)
            schema["additionalProperties"].Forbidden("must not be used if x-kubernetes-embedded-resource is set");
        if (embedded && !preserve && schema["properties"].IsEmpty)
            schema["properties"]
                .Missing("must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields");
    }

    /// <summary>What every object has is implied; at the root, a schema may only narrow names.</summary>
    private static void CheckEnvelope(Field schema, bool isRoot)
    {
        foreach (var (name, property) in schema["properties"].Entries)
        {
            if (name is "kind" or "apiVersion" && property["type"].Text != "string")
                property["type"].Invalid("must be string");
            if (name != "metadata")
                continue;
            if (property["type"].Text != "object")
                property["type"].Invalid("must be object");
            if (
                isRoot
                && (
                    property["properties"].Entries.Any(e => e.Key is not ("name" or "generateName"))
                    || property.Entries.Any(e => e.Key is not ("type" or "properties" or "default" or "example" or "externalDocs"))
                )
            )
                property.Forbidden("must not specify anything other than name and generateName, but metadata is implicitly specified");
        }
    }

    private static IEnumerable<Field> SubschemasOf(Field schema) =>
        Combinations.SelectMany(combination => schema[combination].Items).Append(schema["not"]).Where(part => part.IsPresent);

    private static bool IsIntOrString(Field schema) =>
        schema["anyOf"].Items.Select(part => part.Object?.Count == 1 ? part["type"].Text : "").SequenceEqual(["integer", "string"]);

    /// <param name="nested">A schema inside a combination.</param>
    /// <param name="typed">The two halves of an int-or-string, which alone may name a type.</param>
    private static void CheckNested(Field nested, JsonNode?[] typed)
    {
        if (!nested["type"].IsEmpty && !typed.Contains(nested.Value))
            nested.Add(FieldError.Forbidden(nested["type"].Path, "must be empty to be structural") with { IsRestorable = true });
        foreach (var field in (ReadOnlySpan<string>)["title", "description", "x-kubernetes-validations"])
            if (!nested[field].IsEmpty)
                nested[field].Forbidden("must be empty to be structural");
        foreach (
            var field in (ReadOnlySpan<string>)["default", "x-kubernetes-list-type", "x-kubernetes-list-map-keys", "x-kubernetes-map-type"]
        )
            if (nested[field].IsPresent)
                nested[field].Forbidden("must be undefined to be structural");
        if (nested["additionalProperties"] is ({ IsTrue: true } or { Object: not null }) and var additional)
            additional.Forbidden("must be undefined to be structural");
        foreach (
            var field in (ReadOnlySpan<string>)
                ["nullable", "x-kubernetes-preserve-unknown-fields", "x-kubernetes-embedded-resource", "x-kubernetes-int-or-string"]
        )
            if (nested[field].IsTrue)
                nested[field].Forbidden("must be false to be structural");

        foreach (var (name, property) in nested["properties"].Entries)
        {
            if (name == "metadata")
                property.Forbidden("must not be specified in a nested context");
            CheckNested(property, typed: []);
        }
        if (nested["items"].IsPresent)
            CheckNested(nested["items"], typed: []);
        foreach (var part in SubschemasOf(nested))
            CheckNested(part, typed);
    }

    /// <summary>
    /// The structure must have all that a combination speaks of. Upstream asks this only of combinations at the root, so CRDs that break it
    /// further down must install.
    /// </summary>
    private static void CheckComplete(Field nested, Field structure)
    {
        if (!structure.IsPresent)
        {
            structure.Missing($"because it is defined in {nested.Path}");
            return;
        }
        if (structure["additionalProperties"].Object is null && !Flag(structure, "preserve-unknown-fields"))
            foreach (var (name, property) in nested["properties"].Entries)
                CheckComplete(property, structure["properties"][name].At(structure.Path.Child("properties").Key(name)));
        if (nested["items"].IsPresent)
            CheckComplete(nested["items"], structure["items"]);
        foreach (var part in SubschemasOf(nested))
            CheckComplete(part, structure);
    }

    /// <summary>Upstream does not look below <c>additionalProperties</c>, so CRDs with a wrong default there must install.</summary>
    private static void CheckDefaults(Field schema, bool isMetadata = false)
    {
        if (schema["default"] is { IsPresent: true } value)
        {
            var read = SchemaReader.Read(schema.Object!);
            foreach (var error in SchemaValidator.Validate(value.Value, read, value.Path))
                value.Add(error);
            if (!isMetadata && value.Value is JsonObject map && HasUnknownFields(map.DeepClone().AsObject(), read))
                value.Invalid("must not have unknown fields");
        }
        foreach (var (name, property) in schema["properties"].Entries)
            CheckDefaults(property, isMetadata || (name == "metadata" && Flag(schema, "embedded-resource")));
        if (schema["items"] is { Object: not null } items)
            CheckDefaults(items, isMetadata);
    }

    /// <summary>Embedded metadata does not count: a later version may know more of its fields.</summary>
    private static bool HasUnknownFields(JsonObject value, Schema schema)
    {
        foreach (
            var embedded in EmbeddedObjects
                .In(value, schema)
                .Select(found => found.Object)
                .Concat(schema.EmbeddedResource ? [value] : [])
                .ToList()
        )
            embedded.Remove("metadata");
        return UnknownFields.Prune(value, schema);
    }

    private static void MissingOrWrong(Field field, string what)
    {
        if (field.IsEmpty)
            field.Missing(what);
        else
            field.Invalid(what);
    }

    private static bool Flag(Field schema, string extension) => schema["x-kubernetes-" + extension].IsTrue;
}
