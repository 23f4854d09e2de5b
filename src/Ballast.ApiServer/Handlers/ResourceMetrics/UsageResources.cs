using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Handlers.ResourceMetrics;

/// <summary>The usage of nodes or of pods. Only the nodes of the selected objects are scraped, and each speaks only for its own.</summary>
internal abstract class UsageResource(string resource, IResourceCatalog catalog, NodeScraper scraper) : IComputedResource
{
    private const int NodesAtOnce = 256;

    private IObjectStore Subjects => (catalog.Find(new GroupResource("", resource)) ?? throw StatusException.PathNotFound()).Objects;

    public async Task<IReadOnlyList<JsonObject>> ListAsync(string ns, Func<StoredObject, bool> selects, CancellationToken cancel)
    {
        var query = new ListQuery(Prefix(ns)) { Consistency = ReadConsistency.Any, Predicate = selects };
        return await MeasureAsync((await Subjects.ListAsync(query, cancel)).Objects, cancel);
    }

    public async Task<JsonObject?> GetAsync(string ns, string name, CancellationToken cancel) =>
        await Subjects.GetAsync(Prefix(ns) + name, ReadConsistency.Any, cancel) is { } subject
            ? (await MeasureAsync([subject], cancel)).SingleOrDefault()
            : null;

    /// <summary>The node to scrape; empty if there is nothing to measure.</summary>
    protected abstract string NodeOf(JsonObject subject);

    /// <summary>Null if the node has no figures for it.</summary>
    protected abstract JsonObject? Measure(JsonObject subject, Scrape scrape);

    private async Task<List<JsonObject>> MeasureAsync(IReadOnlyList<StoredObject> subjects, CancellationToken cancel)
    {
        var measured = new ConcurrentDictionary<string, JsonObject?>();
        await Parallel.ForEachAsync(
            subjects.GroupBy(s => NodeOf(s.ToDocument())).Where(node => node.Key.Length > 0),
            new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancel },
            async (node, token) =>
            {
                if (await scraper.GetAsync(node.Key).WaitAsync(token) is { } scrape)
                    foreach (var subject in node)
                        measured[subject.Key] = Measure(subject.ToDocument(), scrape);
            }
        );
        return [.. subjects.Select(s => measured.GetValueOrDefault(s.Key)).OfType<JsonObject>()];
    }

    private static string Prefix(string ns) => ns.Length > 0 ? ns + "/" : "";
}

internal sealed class NodeUsage(IResourceCatalog catalog, NodeScraper scraper) : UsageResource("nodes", catalog, scraper)
{
    // A node that has stopped reporting would only make everyone wait for the timeout.
    protected override string NodeOf(JsonObject subject) =>
        subject.Condition("Ready").Text("status") is "True" or "False" ? subject.Name : "";

    protected override JsonObject? Measure(JsonObject subject, Scrape scrape)
    {
        if (scrape.Now.Node?.Since(scrape.Before.Node) is not { } usage)
            return null;
        var metrics = usage.ToDocument("NodeMetrics", subject);
        metrics["usage"] = usage.ToResourceList();
        return metrics;
    }
}

internal sealed class PodUsage(IResourceCatalog catalog, NodeScraper scraper) : UsageResource("pods", catalog, scraper)
{
    protected override string NodeOf(JsonObject subject) =>
        subject.Text("status", "phase") == "Running" ? subject.Text("spec", "nodeName") : "";

    protected override JsonObject? Measure(JsonObject subject, Scrape scrape)
    {
        var key = $"{subject.Namespace}/{subject.Name}";
        var before = scrape.Before.Containers[key].ToLookup(c => c.Name);
        var containers = scrape.Now.Containers[key].Select(c => (c.Name, Usage: c.Since(before[c.Name].FirstOrDefault()))).ToList();
        // An autoscaler would mistake part of a pod's usage for all of it.
        if (containers.Count == 0 || containers.Any(c => c.Usage is null))
            return null;
        var metrics = containers[0].Usage!.ToDocument("PodMetrics", subject);
        metrics["containers"] = new JsonArray([
            .. containers.Select(c => new JsonObject { ["name"] = c.Name, ["usage"] = c.Usage!.ToResourceList() }),
        ]);
        return metrics;
    }
}
