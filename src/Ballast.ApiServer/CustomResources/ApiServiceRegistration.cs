using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Groups.ApiRegistration;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.CustomResources;

/// <summary>Keeps a local APIService for each group version that CRDs serve. APIServices that others created are left alone.</summary>
internal sealed class ApiServiceRegistration(ServedCustomResources served, IResourceCatalog catalog, TimeProvider time, ILogger log)
{
    private static readonly GroupResource ApiServices = new("apiregistration.k8s.io", "apiservices");
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly WatchedObjects<JsonObject> _apiServices = new(ApiServices, document => document);
    private readonly ConditionalWeakTable<IReadOnlyDictionary<string, StoredCrd>, string[]> _names = [];
    private volatile TaskCompletionSource? _crdsChanged;

    public async Task RunAsync(Task crdsSynced, CancellationToken cancel)
    {
        await crdsSynced.WaitAsync(cancel);
        served.Changed += () => _crdsChanged?.TrySetResult();
        await Supervisor.RunAsync([stop => _apiServices.RunAsync(catalog, time, log, stop), FollowAsync], cancel);
    }

    private async Task FollowAsync(CancellationToken cancel)
    {
        while (true)
        {
            _crdsChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);
            var changed = Task.WhenAny(_crdsChanged.Task, _apiServices.Changed);
            var existing = (await _apiServices.GetAsync(cancel)).ToDictionary(s => s.Name);
            var wanted = served.Groups.Values.SelectMany(group => _names.GetValue(group, NamesInGroup)).ToList();
            var managed = existing.Values.Where(s => s.Labels.Text(LocalApiServices.ManagedLabel) == "true").Select(s => s.Name);
            var isDone = true;
            foreach (var name in wanted.Except(existing.Keys).Concat(managed.Except(wanted)))
                isDone &= await TrySyncAsync(name, existing.GetValueOrDefault(name), cancel);
            await (isDone ? changed.WaitAsync(cancel) : Task.Delay(RetryDelay, time, cancel));
        }
    }

    private async Task<bool> TrySyncAsync(string name, JsonObject? existing, CancellationToken cancel)
    {
        var parts = name.Split('.', 2);
        var version = parts[0];
        var group = parts[^1];
        var store = catalog.Find(ApiServices)!;
        var request = new ResourceRequest(UserInfo.ApiServer, "", name) { FieldManager = "kube-apiserver" };
        try
        {
            // A server that lags behind must not undo what another has just done.
            var crds = await catalog
                .Find(CustomResourceController.Crds)!
                .Objects.ListAsync(new("") { Consistency = ReadConsistency.Linearizable }, cancel);
            var isWanted = crds.Objects.Any(crd =>
                crd.Key.EndsWith(group, StringComparison.Ordinal) && NamesFor(StoredCrd.Read(crd.Json).Outline).Contains(name)
            );
            if (isWanted && existing is null)
                await store.CreateAsync(request, LocalApiServices.Custom(group, version), cancel);
            else if (!isWanted && existing is not null)
                await store.DeleteAsync(request, new() { PreconditionResourceVersion = existing.ResourceVersion }, cancel);
            return true;
        }
        catch (StatusException lost) when (lost.Code is 404 or 409)
        {
            return true; // the other write starts the next pass
        }
        catch (Exception failure) when (failure is StatusException or StorageException)
        {
            log.LogWarning("Unable to sync APIService {Name}: {Error}", name, failure.Message);
            return false;
        }
    }

    private static string[] NamesInGroup(IReadOnlyDictionary<string, StoredCrd> crds) =>
        [.. crds.Values.SelectMany(crd => NamesFor(crd.Outline)).Distinct()];

    private static IEnumerable<string> NamesFor(JsonObject crd) =>
        crd.Objects("spec", "versions").Where(v => v.Bool("served") == true).Select(v => $"{v.Text("name")}.{crd.Text("spec", "group")}");
}
