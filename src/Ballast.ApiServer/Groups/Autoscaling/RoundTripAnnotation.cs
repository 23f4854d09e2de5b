using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiServer.Groups.Autoscaling;

/// <summary>An annotation in which autoscaling/v1 carries a field of v2, in upstream's form. Older manifests write these by hand.</summary>
/// <param name="name">The key, without its prefix.</param>
/// <param name="part"><c>spec</c> or <c>status</c>.</param>
/// <param name="field">The field of v2 in that part.</param>
/// <param name="toV1">Changes a value into the annotation's form.</param>
/// <param name="toV2">The reverse. It gets whatever JSON a client wrote.</param>
internal sealed class RoundTripAnnotation(string name, string part, string field, Action<JsonNode> toV1, Action<JsonNode> toV2)
{
    private readonly string _key = $"autoscaling.alpha.kubernetes.io/{name}";

    public static RoundTripAnnotation Metrics { get; } = OfMetrics("metrics", "spec", "metrics", "target");

    public static RoundTripAnnotation CurrentMetrics { get; } = OfMetrics("current-metrics", "status", "currentMetrics", "current");

    /// <summary>Upstream writes Go's field names here, and reads either case.</summary>
    public static RoundTripAnnotation Behavior { get; } =
        new("behavior", "spec", "behavior", v2 => Recase(v2, char.ToUpperInvariant), v1 => Recase(v1, char.ToLowerInvariant));

    public static RoundTripAnnotation Conditions { get; } = new("conditions", "status", "conditions", _ => { }, _ => { });

    public static void RemoveAll(JsonObject document)
    {
        foreach (var annotation in new[] { Metrics, CurrentMetrics, Behavior, Conditions })
            document.Annotations?.Remove(annotation._key);
        if (document.Annotations is { Count: 0 })
            document.Metadata.Remove("annotations");
    }

    public void Write(JsonObject document, JsonNode? value)
    {
        if (value is null or JsonArray { Count: 0 })
            return;
        toV1(value);
        document.Metadata.ObjectAt("annotations")[_key] = value.ToJsonString();
    }

    /// <summary>As upstream, null for a value that the field cannot hold. Stored, it would break every typed client that lists.</summary>
    public JsonNode? Read(JsonObject document)
    {
        if (document.Annotations?.StringAt(_key) is not { } text || Parse(text) is not { } value)
            return null;
        toV2(value);
        var autoscaler = new JsonObject { [part] = new JsonObject { [field] = value.DeepClone() } };
        var schema = SchemaCatalog.BuiltIn.Find(new("autoscaling", "v2", "HorizontalPodAutoscaler"))!;
        return TypeErrors.FindFirst(autoscaler, schema) is null ? value : null;
    }

    private static JsonNode? Parse(string text)
    {
        var json = Encoding.UTF8.GetBytes(text);
        // The limits of the request's body have seen only one string here.
        new ValueCount().AddJson(json);
        try
        {
            return JsonText.Parse(json);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static RoundTripAnnotation OfMetrics(string name, string part, string field, string amount) =>
        new(name, part, field, v2 => FlatMetrics.Flatten(v2, amount), v1 => FlatMetrics.Nest(v1, amount));

    private static void Recase(JsonNode? node, Func<char, char> first)
    {
        foreach (var item in node as JsonArray ?? [])
            Recase(item, first);
        if (node is not JsonObject map)
            return;
        var fields = map.Where(f => f.Key.Length > 0).ToArray();
        map.Clear();
        foreach (var (key, value) in fields)
        {
            Recase(value, first);
            map[first(key[0]) + key[1..]] = value;
        }
    }
}
