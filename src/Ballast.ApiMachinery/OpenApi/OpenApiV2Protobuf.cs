using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;

namespace Ballast.ApiMachinery.OpenApi;

/// <summary>
/// An OpenAPI v2 document in protobuf, as gnostic's <c>openapi.v2.Document</c> has it and kubectl asks for it. The numbers are that
/// schema's field numbers.
/// </summary>
internal static class OpenApiV2Protobuf
{
    public static byte[] Path(string name, JsonObject item) => Wrapped(2, Named(name, PathItem(item))).ToArray();

    public static byte[] Definition(string name, JsonObject schema) => Wrapped(1, Named(name, Schema(schema))).ToArray();

    /// <summary>The pieces of a document with the version and title of <paramref name="frame"/>.</summary>
    public static IReadOnlyList<ReadOnlyMemory<byte>> Join(JsonObject frame, IReadOnlyList<byte[]> paths, IReadOnlyList<byte[]> definitions)
    {
        var head = new WireWriter();
        var middle = new WireWriter();
        head.Text(1, frame.StringAt("swagger"));
        head.Message(2, Info(frame["info"]!.AsObject()));
        head.Header(8, paths.Sum(p => (long)p.Length));
        middle.Header(9, definitions.Sum(d => (long)d.Length));
        return [head.ToArray(), .. paths, middle.ToArray(), .. definitions];
    }

    private static WireWriter Info(JsonObject info)
    {
        var message = new WireWriter();
        message.Text(1, info.StringAt("title"));
        message.Text(2, info.StringAt("version"));
        return message;
    }

    private static WireWriter PathItem(JsonObject item)
    {
        var message = new WireWriter();
        foreach (var (number, verb) in ((int, string)[])[(2, "get"), (3, "put"), (4, "post"), (5, "delete"), (8, "patch")])
        {
            if (item[verb] is JsonObject operation)
                message.Message(number, Operation(operation));
        }
        Parameters(message, 9, item);
        return message;
    }

    private static WireWriter Operation(JsonObject operation)
    {
        var message = new WireWriter();
        message.Texts(1, operation.StringsAt("tags"));
        message.Text(3, operation.StringAt("description"));
        message.Text(5, operation.StringAt("operationId"));
        message.Texts(6, operation.StringsAt("produces"));
        message.Texts(7, operation.StringsAt("consumes"));
        Parameters(message, 8, operation);
        message.Message(9, Named(1, operation["responses"]!.AsObject(), Response));
        Extensions(message, 13, operation);
        return message;
    }

    private static void Parameters(WireWriter message, int number, JsonObject holder)
    {
        foreach (var parameter in (holder["parameters"] as JsonArray ?? []).OfType<JsonObject>())
            message.Message(
                number,
                Wrapped(
                    1,
                    parameter.StringAt("in") == "body" ? Wrapped(1, BodyParameter(parameter)) : Wrapped(2, OtherParameter(parameter))
                )
            );
    }

    private static WireWriter BodyParameter(JsonObject parameter)
    {
        var message = new WireWriter();
        message.Text(2, parameter.StringAt("name"));
        message.Text(3, "body");
        message.Flag(4, parameter.BoolAt("required"));
        message.Message(5, Schema(parameter["schema"]!.AsObject()));
        return message;
    }

    // Query and path parameters differ by one field, allow_empty_value, which shifts the later field numbers.
    private static WireWriter OtherParameter(JsonObject parameter)
    {
        var isQuery = parameter.StringAt("in") == "query";
        var message = new WireWriter();
        message.Flag(1, parameter.BoolAt("required"));
        message.Text(2, parameter.StringAt("in"));
        message.Text(3, parameter.StringAt("description"));
        message.Text(4, parameter.StringAt("name"));
        message.Text(isQuery ? 6 : 5, parameter.StringAt("type"));
        return Wrapped(isQuery ? 3 : 4, message);
    }

    private static WireWriter Response(JsonObject response)
    {
        var message = new WireWriter();
        message.Text(1, response.StringAt("description"));
        if (response["schema"] is JsonObject schema)
            message.Message(2, Wrapped(1, Schema(schema)));
        return Wrapped(1, message);
    }

    private static WireWriter Schema(JsonObject schema)
    {
        var message = new WireWriter();
        message.Text(1, schema.StringAt("$ref"));
        message.Text(2, schema.StringAt("format"));
        message.Text(4, schema.StringAt("description"));
        if (schema["default"] is { } value)
            message.Message(5, Any(value));
        message.Texts(19, schema.StringsAt("required"));
        foreach (var allowed in schema["enum"] as JsonArray ?? [])
            message.Message(20, Any(allowed));
        if (schema["additionalProperties"] is JsonObject values)
            message.Message(21, Wrapped(1, Schema(values)));
        if (schema.StringAt("type") is { } type)
        {
            var types = new WireWriter();
            types.Text(1, type);
            message.Message(22, types);
        }
        if (schema["items"] is JsonObject items)
            message.Message(23, Wrapped(1, Schema(items)));
        if (schema["properties"] is JsonObject properties)
            message.Message(25, Named(1, properties, Schema));
        Extensions(message, 31, schema);
        return message;
    }

    private static void Extensions(WireWriter message, int number, JsonObject holder)
    {
        foreach (var (name, value) in holder.Where(p => p.Key.StartsWith("x-", StringComparison.Ordinal)))
            message.Message(number, Named(name, Any(value)));
    }

    // Readers take the value from its YAML text; JSON is YAML.
    private static WireWriter Any(JsonNode? value)
    {
        var message = new WireWriter();
        message.Text(2, (value?.ToJsonString() ?? "null") + "\n");
        return message;
    }

    private static WireWriter Named(int number, JsonObject values, Func<JsonObject, WireWriter> encode)
    {
        var message = new WireWriter();
        foreach (var (name, value) in values)
            message.Message(number, Named(name, encode(value!.AsObject())));
        return message;
    }

    private static WireWriter Named(string name, WireWriter value)
    {
        var message = new WireWriter();
        message.Text(1, name);
        message.Message(2, value);
        return message;
    }

    private static WireWriter Wrapped(int number, WireWriter inner)
    {
        var message = new WireWriter();
        message.Message(number, inner);
        return message;
    }
}
