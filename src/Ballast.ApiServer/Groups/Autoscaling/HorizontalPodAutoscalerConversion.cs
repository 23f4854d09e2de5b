using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Groups.Autoscaling;

/// <summary>
/// Converts between autoscaling/v2, in which autoscalers are stored, and v1, which knows one metric, the CPU's utilization. Fields that v1
/// lacks are kept in annotations, so that a v1 client that reads and writes loses nothing.
/// </summary>
internal static class HorizontalPodAutoscalerConversion
{
    public static JsonObject ToV1(JsonObject document)
    {
        var copy = document.DeepClone().AsObject();
        copy["apiVersion"] = "autoscaling/v1";
        RoundTripAnnotation.RemoveAll(copy);
        if (copy["spec"] is JsonObject spec)
        {
            var cpu = spec.Objects("metrics").FirstOrDefault(IsCpuUtilization);
            var others = Take(spec, "metrics") as JsonArray;
            others?.Remove(cpu);
            if (cpu?.Long("resource", "target", "averageUtilization") is { } target)
                spec["targetCPUUtilizationPercentage"] = target;
            RoundTripAnnotation.Metrics.Write(copy, others);
            RoundTripAnnotation.Behavior.Write(copy, Take(spec, "behavior"));
        }
        if (copy["status"] is JsonObject status)
        {
            var cpu = status.Objects("currentMetrics").FirstOrDefault(IsCpuUtilizationStatus);
            if (cpu?.Long("resource", "current", "averageUtilization") is { } current)
                status["currentCPUUtilizationPercentage"] = current;
            RoundTripAnnotation.CurrentMetrics.Write(copy, Take(status, "currentMetrics"));
            RoundTripAnnotation.Conditions.Write(copy, Take(status, "conditions"));
        }
        return copy;
    }

    public static JsonObject ToV2(JsonObject document)
    {
        var copy = document.DeepClone().AsObject();
        copy["apiVersion"] = "autoscaling/v2";
        if (copy["spec"] is JsonObject spec)
        {
            var metrics = RoundTripAnnotation.Metrics.Read(copy) as JsonArray ?? [];
            if (Take(spec, "targetCPUUtilizationPercentage") is { } target)
                metrics.Add((JsonNode)Cpu("target", new JsonObject { ["type"] = "Utilization", ["averageUtilization"] = target }));
            SetIfAny(spec, "metrics", metrics);
            if (RoundTripAnnotation.Behavior.Read(copy) is { } behavior)
                spec["behavior"] = behavior;
        }
        if (copy["status"] is JsonObject status)
        {
            var metrics = RoundTripAnnotation.CurrentMetrics.Read(copy) as JsonArray ?? [];
            if (Take(status, "currentCPUUtilizationPercentage") is { } current && metrics.Count == 0)
                metrics.Add((JsonNode)Cpu("current", new JsonObject { ["averageUtilization"] = current }));
            SetIfAny(status, "currentMetrics", metrics);
            if (RoundTripAnnotation.Conditions.Read(copy) is { } conditions)
                status["conditions"] = conditions;
        }
        RoundTripAnnotation.RemoveAll(copy);
        return copy;
    }

    private static bool IsCpuUtilization(JsonObject metric) => IsCpu(metric) && metric.Has("resource", "target", "averageUtilization");

    private static bool IsCpuUtilizationStatus(JsonObject metric) =>
        IsCpu(metric) && metric.Has("resource", "current", "averageUtilization");

    private static bool IsCpu(JsonObject metric) => metric.Text("type") == "Resource" && metric.Text("resource", "name") == "cpu";

    private static JsonObject Cpu(string field, JsonObject value) =>
        new()
        {
            ["type"] = "Resource",
            ["resource"] = new JsonObject { ["name"] = "cpu", [field] = value },
        };

    private static JsonNode? Take(JsonObject parent, string field)
    {
        var value = parent[field];
        parent.Remove(field);
        return value;
    }

    private static void SetIfAny(JsonObject parent, string field, JsonArray list)
    {
        if (list.Count > 0)
            parent[field] = list;
    }
}
