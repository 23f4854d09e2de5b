using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Groups.ApiExtensions;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.CustomResources;

/// <summary>
/// The CRD controller: serves what they define, settles their names, establishes them, and removes the instances of those that are deleted.
/// Every server does all of it, at the same time as the others: each step is decided from what is stored, written only if that is
/// unchanged, and idempotent.
/// </summary>
/// <param name="builtIn">The resources that come with the server.</param>
/// <param name="catalog">Serves the built-in resources already.</param>
/// <param name="storage">Where the instances are.</param>
/// <param name="makeStore">Makes a definition's store.</param>
/// <param name="webhooks">Reaches conversion webhooks.</param>
internal sealed class CustomResourceController(
    IReadOnlyList<ResourceDefinition> builtIn,
    ResourceCatalog catalog,
    IStorage storage,
    Func<ResourceDefinition, IResourceStore> makeStore,
    BackendConnections webhooks,
    TimeProvider time,
    ILogger<CustomResourceController> log
)
{
    public static readonly GroupResource Crds = new("apiextensions.k8s.io", "customresourcedefinitions");

    // Time for all servers to start serving a CRD before it is marked Established.
    private static readonly TimeSpan EstablishDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly ServedCustomResources _served = new(
        builtIn,
        catalog,
        storage,
        crd => CustomResourceKind.Definitions(crd, webhooks, time),
        time
    );
    private readonly SyncQueue _queue = new("crd_controller", RetryDelay, time);
    private readonly HashSet<IReadOnlyDictionary<string, StoredCrd>> _settled = [];
    private readonly ConditionalWeakTable<IReadOnlyDictionary<string, StoredCrd>, NameClaims> _claims = [];
    private Task? _synced;
    private HashSet<string> _waitedFor = []; // uids

    /// <summary>Null once all custom resources present at startup are served, otherwise what is pending. For <c>/readyz</c>.</summary>
    public string? NotReadyBecause => _synced is { IsCompletedSuccessfully: true } ? null : "custom resource definitions not synced yet";

    /// <inheritdoc cref="ServedCustomResources.Unestablished"/>
    public IReadOnlySet<string> Unestablished => _served.Unestablished;

    public async Task RunAsync(CancellationToken cancel)
    {
        var feed = new ObjectFeed(catalog, Crds, _served, time, log);
        _synced = feed.Synced;
        _served.Changed += _queue.Add;
        var removal = new InstanceRemoval(catalog, crd => _served.Open(crd, makeStore), time);
        var registration = new ApiServiceRegistration(_served, catalog, time, log);
        await Supervisor.RunAsync(
            [
                stop => _queue.RunAsync(() => SyncAllAsync(removal, stop), stop),
                feed.RunAsync,
                stop => registration.RunAsync(feed.Synced, stop),
            ],
            cancel
        );
    }

    private async Task<bool> SyncAllAsync(InstanceRemoval removal, CancellationToken cancel)
    {
        var isDone = true;
        // CRDs affect only those of their own group, so a group is left alone until one of them changes.
        var groups = _served.Groups;
        _settled.IntersectWith(groups.Values);
        foreach (var (group, crds) in groups.Where(g => !_settled.Contains(g.Value)))
        {
            if (await SyncGroupAsync(group, crds, removal, cancel))
                _settled.Add(crds);
            else
                isDone = false;
        }
        return isDone;
    }

    private async Task<bool> SyncGroupAsync(
        string group,
        IReadOnlyDictionary<string, StoredCrd> crds,
        InstanceRemoval removal,
        CancellationToken cancel
    )
    {
        var isDone = true;
        foreach (
            var crd in crds
                .Values.OrderBy(c => c.Outline.Text("metadata", "creationTimestamp"), StringComparer.Ordinal)
                .ThenBy(c => c.Outline.Name, StringComparer.Ordinal)
        )
        {
            try
            {
                isDone &= await SyncAsync(group, crd, removal, cancel);
            }
            catch (StatusException failure)
            {
                // Another server got there first, or etcd does not answer: retry.
                log.LogInformation("Retrying CustomResourceDefinition {Name}: {Reason}", crd.Outline.Name, failure.Message);
                isDone = false;
            }
        }
        return isDone;
    }

    /// <summary>One step for one CRD. False if it must be requeued even if it does not change.</summary>
    private async Task<bool> SyncAsync(string group, StoredCrd stored, InstanceRemoval removal, CancellationToken cancel)
    {
        var crd = stored.Outline;
        if (crd.IsBeingDeleted)
            return await removal.SyncAsync(stored, cancel);
        if (ClaimsIn(group).WouldChange(crd, time.GetUtcNow()))
        {
            await WriteStatusAsync(crd, current => ClaimsIn(group).Settle(current, time.GetUtcNow()), cancel);
        }
        else if (crd.Condition("Established").Text("reason") == "Installing")
        {
            await WaitForOtherServersAsync(crd, cancel);
            await WriteStatusAsync(crd, Establish, cancel);
        }
        return true;
    }

    /// <summary>As of now, which may be later than the start of this pass.</summary>
    private NameClaims ClaimsIn(string group) =>
        _served.Groups.TryGetValue(group, out var crds)
            ? _claims.GetValue(crds, _ => new(builtIn, [.. crds.Values.Select(crd => crd.Outline)]))
            : new(builtIn, []);

    /// <summary>One wait covers all CRDs that are accepted by now. An operator may bring hundreds at once.</summary>
    private async Task WaitForOtherServersAsync(JsonObject crd, CancellationToken cancel)
    {
        if (_waitedFor.Contains(crd.Uid))
            return;
        _waitedFor =
        [
            .. _served
                .Groups.Values.SelectMany(crds => crds.Values)
                .Select(c => c.Outline)
                .Where(CustomResourceKind.IsServed)
                .Select(served => served.Uid),
        ];
        await Task.Delay(EstablishDelay, time, cancel);
    }

    private void Establish(JsonObject crd)
    {
        if (CustomResourceConditions.IsTrue(crd, "NamesAccepted"))
            _ = CustomResourceConditions.Set(
                crd,
                "Established",
                "True",
                "InitialNamesAccepted",
                "the initial names have been accepted",
                time.GetUtcNow()
            );
    }

    private async Task WriteStatusAsync(JsonObject crd, Action<JsonObject> change, CancellationToken cancel)
    {
        try
        {
            await catalog
                .Find(Crds)!
                .UpdateAsync(
                    new ResourceRequest(UserInfo.ApiServer, "", crd.Name) { Subresource = "status", FieldManager = "kube-apiserver" },
                    current =>
                    {
                        change(current!);
                        return current!;
                    },
                    cancel
                );
        }
        catch (StatusException gone) when (gone.Reason == "NotFound")
        {
            // The CRD is gone, so there is no status to update.
        }
    }
}
