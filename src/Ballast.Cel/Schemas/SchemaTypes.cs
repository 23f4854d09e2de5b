using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;
using Ballast.Cel.Values;

namespace Ballast.Cel.Schemas;

/// <summary>
/// Derives types from OpenAPI schemas, as upstream does for validation rules: what a schema leaves open is not visible. Sizes are what the
/// schema allows, or else what fits into a request.
/// </summary>
internal static class SchemaTypes
{
    private const long MaxRequest = 3 * 1024 * 1024;
    private const long MaxString = MaxRequest - 2;
    private const long MaxTime = 32;
    private const long DateSize = 12;

    /// <summary>Keys have no size limit. Upstream counts them as empty, and accepts rules that iterate over them.</summary>
    private static readonly CelType Key = CelType.String.With(new JsonShape { MinJsonSize = 2 });

    private static readonly Schema Text = new() { Type = "string" };
    private static readonly Schema Metadata = MetadataOf(Text);

    /// <summary>The names of custom resources are DNS subdomains. Those of embedded ones may be anything.</summary>
    private static readonly Schema RootMetadata = MetadataOf(
        new()
        {
            Type = "string",
            Rules = new() { MaxLength = 253 },
        }
    );

    /// <param name="schema">The value's schema.</param>
    /// <param name="name">The type's name, if it is an object; those inside are named after it.</param>
    /// <param name="isResource">Whether <c>apiVersion</c>, <c>kind</c> and the name are there, whatever the schema says.</param>
    public static CelType? Of(Schema schema, string name, bool isResource) => Of(schema, name, isResource, []);

    private static CelType? Of(Schema schema, string name, bool isResource, Stack<string> within)
    {
        if (schema.IntOrString)
            return CelType.Dyn.With(
                Shape(schema, schema.Rules?.MaxLength is { } length ? Math.Clamp(length, 0, long.MaxValue / 4) * 4 : MaxString, 1) with
                {
                    IsIntOrString = true,
                }
            );
        // A recursive type would expand forever.
        if (schema.Reference is { } reference && within.Contains(reference))
            return null;
        within.Push(schema.Reference ?? "");
        var type = schema.Type switch
        {
            "array" => OfList(schema, name, within),
            "object" when schema.AdditionalProperties is { } values && values != Schema.Any && !isResource => OfMap(
                schema,
                values,
                name,
                within
            ),
            "object" => OfObject(schema, name, isResource, within),
            "string" => OfString(schema),
            "boolean" => CelType.Bool.With(Shape(schema, 0, 4)),
            "number" => CelType.Double.With(Shape(schema, 0, 1)),
            "integer" => CelType.Int.With(Shape(schema, 0, 1)),
            _ => null,
        };
        within.Pop();
        return type;
    }

    private static CelType? OfList(Schema schema, string name, Stack<string> within)
    {
        if (schema.Items is not { } items || Of(items, $"{name}.@idx", items.EmbeddedResource, within) is not { } element)
            return null;
        var max = schema.Rules?.MaxItems ?? (MaxRequest - 2) / (element.MinJsonSize + 1);
        var shape = Shape(schema, max, 2) with
        {
            ListType = schema.ListType,
            ListMapKeys = [.. schema.ListMapKeys.Select(key => FieldNames.Escape(key) ?? key)],
        };
        return CelType.List(element).With(shape);
    }

    private static CelType? OfMap(Schema schema, Schema values, string name, Stack<string> within)
    {
        if (Of(values, $"{name}.@elem", values.EmbeddedResource, within) is not { } value)
            return null;
        var max = schema.Rules?.MaxProperties ?? (MaxRequest - 2) / (value.MinJsonSize + 6);
        return CelType.Map(Key, value).With(Shape(schema, max, 2));
    }

    private static CelType OfObject(Schema schema, string name, bool isResource, Stack<string> within)
    {
        var fields = new Dictionary<string, CelType>();
        var names = new Dictionary<string, string>();
        long size = 2;
        foreach (var (field, property) in isResource ? WithMetadata(schema) : schema.Properties)
        {
            var escaped = FieldNames.Escape(field);
            if (Of(property, $"{name}.{escaped}", property.EmbeddedResource, within) is not { } type)
                continue;
            if (schema.Required.Contains(field) && property.Default is null)
                size += field.Length + type.MinJsonSize + 4;
            if (escaped is null)
                continue;
            fields[escaped] = type;
            names[escaped] = field;
            // "self.namespace" works too.
            if (FieldNames.IsReserved(field))
                fields[field] = type;
        }
        return CelType.Object(name, fields).With(Shape(schema, 0, size) with { FieldNames = names });
    }

    private static IEnumerable<KeyValuePair<string, Schema>> WithMetadata(Schema schema)
    {
        var properties = schema.Properties;
        bool IsText(IReadOnlyDictionary<string, Schema> of, string name) => of.GetValueOrDefault(name)?.Type == "string";
        if (
            IsText(properties, "kind")
            && IsText(properties, "apiVersion")
            && properties.GetValueOrDefault("metadata") is { Type: "object" } metadata
            && IsText(metadata.Properties, "name")
            && IsText(metadata.Properties, "generateName")
        )
            return properties;
        return new Dictionary<string, Schema>(properties)
        {
            ["kind"] = Text,
            ["apiVersion"] = Text,
            ["metadata"] = schema.EmbeddedResource ? Metadata : RootMetadata,
        };
    }

    private static Schema MetadataOf(Schema name) =>
        new()
        {
            Type = "object",
            Properties = new Dictionary<string, Schema> { ["name"] = name, ["generateName"] = name },
        };

    private static CelType OfString(Schema schema)
    {
        var max = schema.Rules?.MaxLength;
        return schema.Format switch
        {
            "byte" => CelType.Bytes.With(Shape(schema, max ?? MaxString, 2)),
            "duration" => CelType.Duration.With(Shape(schema, MaxTime, 3)),
            "date" => CelType.Timestamp.With(Shape(schema, DateSize, DateSize)),
            "date-time" => CelType.Timestamp.With(Shape(schema, MaxTime, 21)),
            // A character is up to four bytes long.
            _ => CelType.String.With(Shape(schema, max * 4 ?? LongestChoice(schema) ?? MaxString, 2)),
        };
    }

    private static long? LongestChoice(Schema schema) =>
        schema.Rules is { Enum: { Count: > 0 } choices }
            ? choices.Max(c => c is JsonValue value && value.TryGetValue<string>(out var text) ? text.Length : 0)
            : null;

    private static JsonShape Shape(Schema schema, long max, long minJsonSize) =>
        new()
        {
            IsNullable = schema.Nullable,
            Size = new(0, (ulong)Math.Max(0, max)),
            MinJsonSize = minJsonSize,
        };
}
