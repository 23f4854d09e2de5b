using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Groups.Autoscaling;

/// <summary>
/// Converts a list of metrics in place. autoscaling/v1 has <c>targetAverageValue</c> where v2 has <c>target.averageValue</c>, and so on.
/// The <c>amount</c> is <c>target</c> in a spec, and <c>current</c> in a status.
/// </summary>
internal static class FlatMetrics
{
    public static void Flatten(JsonNode metrics, string amount)
    {
        foreach (var (source, fields) in SourcesIn(metrics, amount))
        {
            var nested = source.DeepClone().AsObject();
            source.Clear();
            foreach (var (flat, path) in fields.Where(f => nested.Has(f.Path)))
                source[flat] = nested.Node(path)!.DeepClone();
        }
    }

    public static void Nest(JsonNode metrics, string amount)
    {
        foreach (var (source, fields) in SourcesIn(metrics, amount))
        {
            var flat = source.DeepClone().AsObject();
            // Go's type always has a value, also beside an average.
            if (flat.Has("averageValue") && flat[$"{amount}Value"]?.ToString() == "0")
                flat.Remove($"{amount}Value");
            source.Clear();
            foreach (var (name, path) in fields.Where(f => flat.Has(f.Name)))
                (path is [var parent, _] ? source.ObjectAt(parent) : source)[path[^1]] = flat[name]!.DeepClone();
            if (source["target"] is JsonObject target)
                target["type"] =
                    target.Has("averageUtilization") ? "Utilization"
                    : target.Has("averageValue") ? "AverageValue"
                    : "Value";
        }
    }

    private static IEnumerable<(JsonObject Source, (string Name, string[] Path)[] Fields)> SourcesIn(JsonNode metrics, string amount) =>
        from metric in (metrics as JsonArray ?? []).OfType<JsonObject>()
        from source in metric
        where source.Value is JsonObject
        select (source.Value.AsObject(), FieldsOf(source.Key, amount));

    private static (string Name, string[] Path)[] FieldsOf(string source, string amount) =>
        [
            ("target", ["describedObject"]),
            ("name", ["name"]),
            ("metricName", ["metric", "name"]),
            (source == "external" ? "metricSelector" : "selector", ["metric", "selector"]),
            ($"{amount}Value", [amount, "value"]),
            ($"{amount}AverageUtilization", [amount, "averageUtilization"]),
            (source == "object" ? "averageValue" : $"{amount}AverageValue", [amount, "averageValue"]),
            ("container", ["container"]),
        ];
}
