using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Backups.Undo;

/// <summary>A Service gets its addresses and node ports back, unless another has taken them.</summary>
internal static class ServiceAddresses
{
    private static readonly string[] Allocated = ["clusterIP", "clusterIPs", "healthCheckNodePort"];

    /// <summary>Clients use those of a Service that exists.</summary>
    /// <param name="isSame">It was not made anew, so other node ports are an edit to revert.</param>
    public static void Keep(JsonObject service, ApiObject live, bool isSame)
    {
        var spec = service.ObjectAt("spec");
        var now = live.Document.ObjectAt("spec");
        if (spec.StringAt("clusterIP") == "None" || now.StringAt("clusterIP") == "None")
            return;
        foreach (var field in Allocated.Where(field => spec[field] is not null && now[field] is not null))
            spec[field] = now[field]!.DeepClone();
        foreach (var port in PortsOf(spec).Where(port => !isSame && port["nodePort"] is not null))
        {
            if (PortsOf(now).FirstOrDefault(other => other.StringAt("name") == port.StringAt("name"))?.LongAt("nodePort") is { } taken)
                port["nodePort"] = taken;
        }
    }

    /// <summary>Removes what <paramref name="holder"/> has, and would set free by its deletion.</summary>
    public static void RemoveThoseOf(ApiObject holder, JsonObject service)
    {
        var spec = service.ObjectAt("spec");
        var held = holder.Document.ObjectAt("spec");
        spec.RemoveAll(field => Allocated.Contains(field) && JsonNode.DeepEquals(spec[field], held[field]));
        foreach (var port in PortsOf(spec).Where(port => PortsOf(held).Any(other => other.LongAt("nodePort") == port.LongAt("nodePort"))))
            port.Remove("nodePort");
    }

    /// <summary>Removes what the API has refused as taken, so that it allocates anew.</summary>
    /// <returns>What is lost; null if the refusal is about something else.</returns>
    public static string? GiveUp(JsonObject service, HttpOperationException refused)
    {
        var spec = service.ObjectAt("spec");
        var fields = (refused.IsInvalid ? refused.Status?.Details?.Causes ?? [] : []).Select(cause => cause.Field ?? "").ToList();
        if (
            fields.Exists(field => field.StartsWith("spec.clusterIP", StringComparison.Ordinal))
            && spec.StringAt("clusterIP") is { } address and not "None"
        )
        {
            spec.RemoveAll(field => field is "clusterIP" or "clusterIPs");
            return $"its address {address} is taken, so it has another";
        }
        var ports = PortsOf(spec).Select((port, index) => (port, "nodePort", $"spec.ports[{index}].nodePort"));
        foreach (var (holder, field, path) in ports.Append((spec, "healthCheckNodePort", "spec.healthCheckNodePort")))
        {
            if (fields.Contains(path) && holder.LongAt(field) is { } port && holder.Remove(field))
                return $"its node port {port} is taken, so it has another";
        }
        return null;
    }

    /// <summary>An external address is only in the status, beside the condition by which our allocator knows it for its own.</summary>
    /// <returns>What is lost; or null.</returns>
    public static async Task<string?> RestoreExternalAsync(ApiObject past, ApiClient api, CancellationToken cancel)
    {
        if (past.Document["status"]?["loadBalancer"]?["ingress"] is not JsonArray { Count: > 0 } ingress)
            return null;
        var services = api.Resources<V1Service>();
        var others = (await services.ListAsync(ListScope.All, cancel)).Items.Where(s =>
            (s.Namespace(), s.Name()) != (past.Id.Namespace, past.Id.Name)
        );
        var inUse = others.SelectMany(other => other.Status?.LoadBalancer?.Ingress ?? []).Select(entry => entry.Ip).OfType<string>();
        if (inUse.Intersect(ingress.Select(entry => $"{entry!["ip"]}")).FirstOrDefault() is { } taken)
            return $"another Service has its external address {taken}";
        await services.MergePatchAsync(
            past.Id.Namespace,
            past.Id.Name,
            new JsonObject { ["status"] = past.Document["status"]?.DeepClone() },
            cancel,
            "status"
        );
        return null;
    }

    private static IEnumerable<JsonObject> PortsOf(JsonObject spec) => (spec["ports"] as JsonArray ?? []).OfType<JsonObject>();
}
