using System.Collections.Concurrent;
using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Metrics;
using Prometheus;

namespace Ballast.ApiServer.Storage;

/// <summary>The series of a custom resource go with its definition.</summary>
internal static class ResourceSeries
{
    public static ObjectSeries All { get; } = new();

    public static Counter PerResource(this Counter metric) => All.Of(metric, LabelsOf(metric));

    public static Gauge PerResource(this Gauge metric) => All.Of(metric, LabelsOf(metric));

    public static Histogram PerResource(this Histogram metric) => All.Of(metric, LabelsOf(metric));

    /// <summary>For as long as the process runs. Looking up a series by its labels costs more than counting.</summary>
    public static ConcurrentDictionary<TKey, TSeries> NewCache<TKey, TSeries>(Func<TKey, GroupResource> resourceOf)
        where TKey : notnull
    {
        var cache = new ConcurrentDictionary<TKey, TSeries>();
        All.OnRemoval(cache, names =>
        {
            foreach (var key in cache.Keys.Where(key => names.Contains($"{resourceOf(key)}")))
                cache.TryRemove(key, out _);
        });
        return cache;
    }

    private static string[] LabelsOf(Collector metric) => metric.LabelNames.Contains("group") ? ["resource", "group"] : ["resource"];
}
