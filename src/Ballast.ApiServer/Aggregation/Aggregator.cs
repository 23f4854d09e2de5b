using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Discovery;
using Ballast.ApiServer.Groups.ApiExtensions;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.ApiServer.Aggregation;

/// <summary>
/// Follows the APIServices that name a Service: routes their group versions, and keeps their <c>Available</c> conditions.
/// </summary>
internal sealed class Aggregator(
    IResourceCatalog catalog,
    BackendConnections connections,
    ProxyIdentity proxy,
    TimeProvider time,
    ILogger log
)
{
    private static readonly GroupResource ApiServices = new("apiregistration.k8s.io", "apiservices");
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly Gauge Unavailable = Metrics.CreateGauge(
        "aggregator_unavailable_apiservice",
        "1 if the APIService is unavailable.",
        "name"
    );
    private static readonly Counter Outages = Metrics.CreateCounter(
        "aggregator_unavailable_apiservice_total",
        "How often the APIService became unavailable.",
        ["name", "reason"]
    );

    private readonly WatchedObjects<JsonObject> _apiServices = new(ApiServices, document => document);
    private volatile Dictionary<GroupVersion, RemoteApiService> _remotes = []; // replaced as a whole

    /// <summary>Null once all APIServices are known. For <c>/readyz</c>.</summary>
    public string? NotReadyBecause { get; private set; } = "API services not synced yet";

    public IReadOnlyList<ExtensionApi> Apis() => [.. _remotes.Values.Select(remote => remote.Api)];

    /// <returns>What serves the request; null if this server does.</returns>
    public Func<ApiRequest, Task>? Route(RequestInfo info)
    {
        if (_remotes is not { Count: > 0 } remotes)
            return null;
        var version =
            !info.IsResourceRequest && info.Path.Split('/', StringSplitOptions.RemoveEmptyEntries) is ["apis", var group, var name]
                ? new GroupVersion(group, name)
                : new(info.Group, info.Version);
        return remotes.TryGetValue(version, out var remote) ? remote.ServeAsync : null;
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        var changed = _apiServices.Changed;
        List<Task> running = [_apiServices.RunAsync(catalog, time, log, cancel)];
        while (true)
        {
            // Any failure here is fatal to the server.
            var done = await Task.WhenAny(running.Append(changed)).WaitAsync(cancel);
            await done;
            if (running.Remove(done))
                continue;
            changed = _apiServices.Changed;
            var before = _remotes;
            _remotes = _apiServices.Current.Where(IsRemote).ToDictionary(RemoteApiService.VersionOf, Follow);
            running.AddRange(_remotes.Values.Except(before.Values).Select(remote => MonitorAsync(remote, cancel)));
            NotReadyBecause = null;
        }
    }

    /// <summary>Services and APIServices are always served here. Otherwise a wrong APIService could never be repaired.</summary>
    private static bool IsRemote(JsonObject apiService) =>
        apiService.Has("spec", "service") && apiService.Text("spec", "group") is not ("" or "apiregistration.k8s.io");

    private RemoteApiService Follow(JsonObject apiService)
    {
        var known = _remotes.GetValueOrDefault(RemoteApiService.VersionOf(apiService));
        if (known is not null && JsonNode.DeepEquals(known.Document["spec"], apiService["spec"]))
        {
            known.Document = apiService;
            return known;
        }
        var remote = new RemoteApiService(apiService, new(apiService.Object("spec")!, connections, proxy), time, log);
        if (known is not null)
            remote.TakeOverFrom(known);
        return remote;
    }

    private async Task MonitorAsync(RemoteApiService remote, CancellationToken cancel)
    {
        while (_remotes.ContainsValue(remote))
        {
            var (reason, message) = await remote.CheckAsync(cancel);
            var unavailable = Unavailable.WithLabels(remote.Document.Name);
            if (!remote.IsAvailable && unavailable.Value == 0)
                Outages.WithLabels(remote.Document.Name, reason).Inc();
            unavailable.Set(remote.IsAvailable ? 0 : 1);
            var isReported = await TryReportAsync(remote, reason, message, cancel);
            await Task.Delay(remote.IsAvailable && isReported ? CheckInterval : RetryInterval, time, cancel);
        }
        if (_remotes.ContainsKey(remote.Api.Version))
            return;
        Unavailable.RemoveLabelled(remote.Document.Name);
        foreach (var labels in Outages.GetAllLabelValues().Where(labels => labels[0] == remote.Document.Name))
            Outages.RemoveLabelled(labels);
    }

    /// <summary>
    /// A message-only change is not written: servers that word one failure differently would overwrite each other for ever.
    /// </summary>
    private async Task<bool> TryReportAsync(RemoteApiService remote, string reason, string message, CancellationToken cancel)
    {
        var document = remote.Document.DeepClone().AsObject();
        var status = remote.IsAvailable ? "True" : "False";
        if (document.Condition("Available") is var stored && (stored.Text("status"), stored.Text("reason")) == (status, reason))
            return true;
        CustomResourceConditions.Set(document, "Available", status, reason, message, time.GetUtcNow());
        try
        {
            return await new AdmissionObjects(catalog).TryUpdateStatusAsync(ApiServices, document, cancel);
        }
        catch (Exception failure) when (failure is StatusException or StorageException)
        {
            log.LogWarning("Unable to write the status of APIService {Name}: {Error}", document.Name, failure.Message);
            return false;
        }
    }
}
