using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.ComponentBase.Flags;
using k8s.Models;

namespace Ballast.ControllerManager.HorizontalPodAutoscalers;

/// <summary>The three APIs that metrics come from. Each is served by a third-party adapter, if at all.</summary>
internal sealed class MetricsApi(ApiClient client, ResourceDiscovery kinds)
{
    private static readonly TimeSpan UsualWindow = TimeSpan.FromMinutes(1);

    /// <summary>Resource usage by pod name; for one container if it is named.</summary>
    public async Task<Dictionary<string, PodMetric>> OfResourceAsync(
        string resource,
        string? container,
        string ns,
        string selector,
        CancellationToken cancel
    )
    {
        var list = await GetAsync<PodMetricsList>(
            "resource",
            $"apis/metrics.k8s.io/v1beta1/namespaces/{ns}/pods?labelSelector={Uri.EscapeDataString(selector)}",
            cancel
        );
        var metrics = new Dictionary<string, PodMetric>();
        foreach (var pod in NotEmpty("resource", list.Items))
        {
            var counted = pod.Containers.Where(c => container is null || c.Name == container).ToList();
            if (counted.Count > 0 && counted.TrueForAll(c => c.Usage.ContainsKey(resource)))
                metrics[pod.Metadata.Name] = new(
                    counted.Total(c => Milli(c.Usage[resource])),
                    pod.Timestamp ?? default,
                    WindowOf(pod.Window)
                );
        }
        return metrics;
    }

    /// <summary>A metric of the pods' own, by their names.</summary>
    public async Task<Dictionary<string, PodMetric>> OfPodsAsync(
        V2MetricIdentifier metric,
        string ns,
        string selector,
        CancellationToken cancel
    )
    {
        var path = $"namespaces/{ns}/pods/*/{Uri.EscapeDataString(metric.Name)}?labelSelector={Uri.EscapeDataString(selector)}";
        var values = await CustomAsync(path + "&metricLabelSelector=" + Text(metric.Selector), cancel);
        return values.ToDictionary(
            v => v.DescribedObject.Name,
            v => new PodMetric(
                Milli(v.Value),
                v.Timestamp ?? default,
                v.WindowSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : UsualWindow
            )
        );
    }

    /// <summary>A metric of any object, in thousandths.</summary>
    public async Task<long> OfObjectAsync(
        V2MetricIdentifier metric,
        V2CrossVersionObjectReference described,
        string ns,
        CancellationToken cancel
    )
    {
        var name = Uri.EscapeDataString(metric.Name);
        string path;
        if (described is { Kind: "Namespace", ApiVersion: null or "" or "v1" })
            path = $"namespaces/{ns}/metrics/{name}"; // its own, whichever is named: a reference does not leave the namespace
        else if (await kinds.FindReferencedAsync(described.ApiVersion, described.Kind, cancel) is { Resource: var resource })
            path = $"namespaces/{ns}/{resource.GroupResource}/{Uri.EscapeDataString(described.Name)}/{name}";
        else
            throw new MetricException(
                "unable to fetch metrics from custom metrics API: "
                    + $"no matches for kind \"{described.Kind}\" in version \"{described.ApiVersion}\""
            );
        return Milli((await CustomAsync(path + "?metricLabelSelector=" + Text(metric.Selector), cancel))[0].Value);
    }

    /// <summary>The sum of all series of a metric that has nothing to do with the cluster, in thousandths.</summary>
    public async Task<long> OfExternalAsync(V2MetricIdentifier metric, string ns, CancellationToken cancel)
    {
        var path = $"apis/external.metrics.k8s.io/v1beta1/namespaces/{ns}/{Uri.EscapeDataString(metric.Name)}";
        var list = await GetAsync<MetricValues>("external", $"{path}?labelSelector={Text(metric.Selector)}", cancel);
        return (long)NotEmpty("external", list.Items).Aggregate(Int128.Zero, (sum, v) => Int128.Min(sum + Milli(v.Value), long.MaxValue));
    }

    private async Task<IList<MetricValue>> CustomAsync(string path, CancellationToken cancel)
    {
        const string group = "apis/custom.metrics.k8s.io";
        var served = await GetAsync<V1APIGroup>("custom", group, cancel);
        var version = served.Versions.Any(v => v.Version == "v1beta2") ? "v1beta2" : "v1beta1";
        return NotEmpty("custom", (await GetAsync<MetricValues>("custom", $"{group}/{version}/{path}", cancel)).Items);
    }

    private async Task<T> GetAsync<T>(string api, string path, CancellationToken cancel)
    {
        try
        {
            return await client.GetAsync<T>(path, cancel);
        }
        catch (Exception e) when (e.IsApiFailure)
        {
            throw new MetricException($"unable to fetch metrics from {api} metrics API: {e.ApiMessage}", e);
        }
    }

    private static IList<T> NotEmpty<T>(string api, IEnumerable<T>? items) =>
        items?.ToList() is { Count: > 0 } some ? some : throw new MetricException($"no metrics returned from {api} metrics API");

    private static string Text(V1LabelSelector? selector) =>
        selector is null ? "" : Uri.EscapeDataString(LabelSelector.From(selector).ToString() ?? "");

    private static long Milli(ResourceQuantity value) => Quantity.Parse(value.ToString()).MilliValue;

    /// <summary>As Go writes durations; adapters give whole seconds.</summary>
    private static TimeSpan WindowOf(string? window) => GoDuration.TryParse(window ?? "", out var parsed) ? parsed : UsualWindow;

    /// <summary>The lists of both the custom and the external API.</summary>
    internal sealed record MetricValues
    {
        [JsonPropertyName("items")]
        public IList<MetricValue> Items { get; init; } = [];
    }

    internal sealed record MetricValue
    {
        [JsonPropertyName("describedObject")]
        public V1ObjectReference DescribedObject { get; init; } = new();

        [JsonPropertyName("timestamp")]
        public DateTime? Timestamp { get; init; }

        [JsonPropertyName("windowSeconds")]
        public long? WindowSeconds { get; init; }

        [JsonPropertyName("value")]
        public ResourceQuantity Value { get; init; } = new("0");
    }
}
