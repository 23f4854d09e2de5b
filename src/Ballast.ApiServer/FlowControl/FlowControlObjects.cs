using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.FlowControl;

/// <summary>Follows FlowSchemas and PriorityLevelConfigurations, and keeps the schemas' <c>Dangling</c> condition up to date.</summary>
/// <param name="catalog">Has the objects.</param>
/// <param name="configure">Gets all schemas and all levels after every change.</param>
internal sealed class FlowControlObjects(
    IResourceCatalog catalog,
    Action<IReadOnlyList<JsonObject>, IReadOnlyList<JsonObject>> configure,
    ComponentContext context
) : IFeedConsumer
{
    private const string Group = "flowcontrol.apiserver.k8s.io";
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly SyncQueue _queue = new("priority_and_fairness_config_queue", RetryDelay, context.Time);
    private readonly ILogger _log = context.Logs.CreateLogger("FlowControl");

    public static GroupResource Schemas { get; } = new(Group, "flowschemas");

    public static GroupResource Levels { get; } = new(Group, "prioritylevelconfigurations");

    public static string LevelOf(JsonObject schema) => schema.Text("spec", "priorityLevelConfiguration", "name");

    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync(
            [stop => FollowAsync(Schemas, stop), stop => FollowAsync(Levels, stop), stop => _queue.RunAsync(() => SyncAsync(stop), stop)],
            cancel
        );

    public void Replace(IReadOnlyList<StoredObject> objects) => _queue.Add();

    public void Set(StoredObject changed) => _queue.Add();

    public void Remove(StoredObject gone) => _queue.Add();

    private Task FollowAsync(GroupResource resource, CancellationToken stop) =>
        new ObjectFeed(catalog, resource, this, context.Time, _log).RunAsync(stop);

    private async Task<bool> SyncAsync(CancellationToken stop)
    {
        try
        {
            var schemas = await ListAsync(Schemas, stop);
            var levels = await ListAsync(Levels, stop);
            configure(schemas, levels);
            foreach (var schema in schemas)
                await ReportAsync(schema, isDangling: !levels.Exists(level => level.Name == LevelOf(schema)), stop);
            return true;
        }
        catch (Exception failure) when (failure is StatusException or StorageException)
        {
            _log.LogWarning("Cannot sync the flow schemas, trying again: {Error}", failure.Message);
            return false;
        }
    }

    private async Task<List<JsonObject>> ListAsync(GroupResource resource, CancellationToken stop)
    {
        var list = await catalog.Find(resource)!.Objects.ListAsync(new ListQuery("") { Consistency = ReadConsistency.Any }, stop);
        return [.. list.Objects.Select(stored => stored.ToDocument())];
    }

    private async Task ReportAsync(JsonObject schema, bool isDangling, CancellationToken stop)
    {
        var message =
            $"This FlowSchema references the PriorityLevelConfiguration object named \"{LevelOf(schema)}\" "
            + (isDangling ? "but there is no such object" : "and it exists");
        if (schema.Condition("Dangling").Text("message") == message)
            return;
        var condition = new JsonObject
        {
            ["type"] = "Dangling",
            ["status"] = isDangling ? "True" : "False",
            ["lastTransitionTime"] = KubernetesTime.Format(context.Time.GetUtcNow()),
            ["reason"] = isDangling ? "NotFound" : "Found",
            ["message"] = message,
        };
        var others = schema.Objects("status", "conditions").Where(c => c.Text("type") != "Dangling").Select(c => c.DeepClone());
        schema.ObjectAt("status")["conditions"] = new JsonArray([condition, .. others]);
        // If another server was faster, its write is the next change.
        await new AdmissionObjects(catalog).TryUpdateStatusAsync(Schemas, schema, stop);
    }
}
