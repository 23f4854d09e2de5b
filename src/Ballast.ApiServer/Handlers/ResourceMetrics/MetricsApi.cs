using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Groups;
using Ballast.ApiServer.Handlers.Connect;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Commands;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Handlers.ResourceMetrics;

/// <summary>The resource metrics API, which <c>kubectl top</c> and autoscalers read. Upstream leaves it to metrics-server.</summary>
internal static class MetricsApi
{
    public const string Group = "metrics.k8s.io";
    public const string GroupVersion = Group + "/v1beta1";

    private const string UsageField = """
        "usage": {"type": "object", "additionalProperties": {"type": "string"}, "description": "CPU in cores, and the memory working set."}
        """;
    private const string ContainersField = $$"""
        "containers": {"type": "array", "items": {"type": "object", "properties": {"name": {"type": "string"}, {{UsageField}} } } }
        """;

    private static readonly Column[] Columns =
    [
        Column.ObjectName,
        Column.Text("cpu", "CPU usage in cores.", d => Total(d, "cpu", "n")),
        Column.Text("memory", "The memory working set.", d => Total(d, "memory", "Ki")),
        Column.Text("Window", "The time over which CPU usage was measured.", d => d.Text("window")),
    ];

    public static IEnumerable<ResourceDefinition> Definitions(
        IResourceCatalog catalog,
        KubeletConnection kubelets,
        ComponentContext context
    )
    {
        var scraper = new NodeScraper(kubelets, context.Time, context.Logs.CreateLogger<NodeScraper>());
        yield return Definition("nodes", "NodeMetrics", UsageField, new NodeUsage(catalog, scraper), catalog.Version);
        yield return Definition("pods", "PodMetrics", ContainersField, new PodUsage(catalog, scraper), catalog.Version) with
        {
            Namespaced = true,
        };
    }

    private static ResourceDefinition Definition(
        string resource,
        string kind,
        string field,
        IComputedResource handler,
        KubernetesVersion server
    )
    {
        var schema = $$"""
            {"type": "object", "description": "The resource usage of {{resource}}.", "properties": {
              "timestamp": {"type": "string", "format": "date-time", "description": "The end of the window."},
              "window": {"type": "string", "description": "The time over which CPU usage was measured."},
              {{field}} } }
            """;
        var definition = BuiltIn.ClusterScoped(GroupVersion, resource, kind, new ResourceStrategy(), Columns);
        var version = definition.Versions[0] with
        {
            SchemaName = $"io.k8s.metrics.pkg.apis.metrics.v1beta1.{kind}",
            CustomSchema = new(Encoding.UTF8.GetBytes(schema)),
        };
        var stable = version with { Name = "v1", SchemaName = $"io.k8s.metrics.pkg.apis.metrics.v1.{kind}" };
        return definition with
        {
            Verbs = ["get", "list"],
            Virtual = handler,
            StoragePrefix = $"{Group}/{resource}",
            Versions = server.HasGraduated(Group, resource) ? [stable, version] : [version],
        };
    }

    private static string Total(JsonObject metrics, string resource, string unit)
    {
        var amounts = metrics.Objects("containers").DefaultIfEmpty(metrics).Select(part => part.Text("usage", resource));
        return $"{amounts.Sum(a => decimal.Parse(a.AsSpan().TrimEnd(unit), CultureInfo.InvariantCulture))}{unit}";
    }
}
