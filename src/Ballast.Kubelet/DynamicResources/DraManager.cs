using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Kubelet.Allocations;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Serving;
using k8s.Models;

namespace Ballast.Kubelet.DynamicResources;

/// <summary>
/// Has DRA drivers prepare a ResourceClaim before its first pod on this node starts, and unprepare it after its last one has ended.
/// </summary>
internal sealed class DraManager : IResourceManager
{
    private readonly ApiClient? _api;
    private readonly IPodEvents _events;
    private readonly TimeProvider _time;
    private readonly DraCheckpoint _checkpoint;
    private readonly KeyedLock _claimLocks = new(); // One claim's preparation may wait for another's, so they share no lock.
    private readonly Lock _lock = new(); // Guards the checkpoint, and changes of the field below.
    private volatile ImmutableDictionary<string, PreparedClaim> _claims;

    /// <param name="api">Null without an API server.</param>
    public DraManager(ApiClient? api, PodEnvironment environment)
    {
        _api = api;
        _events = environment.Events;
        _checkpoint = new(environment.Folders.Root);
        _claims = _checkpoint.Read(environment.Logs.CreateLogger<DraManager>()).ToImmutableDictionary(c => Key(c.Namespace, c.ClaimName));
        Drivers = new(api, environment);
        _time = environment.Time;
    }

    public DraDrivers Drivers { get; }

    public IReadOnlyCollection<string> Pods => _claims.IsEmpty ? [] : [.. _claims.Values.SelectMany(c => c.PodUIDs.Keys).Distinct()];

    /// <summary>Null unless it was prepared for this pod.</summary>
    public PreparedClaim? Find(V1Pod pod, string name) =>
        _claims.GetValueOrDefault(Key(pod.Namespace(), name)) is { } claim && claim.PodUIDs.ContainsKey(pod.Uid()) ? claim : null;

    public async Task<PodFailure?> AllocateAsync(V1Pod pod, CancellationToken cancel)
    {
        try
        {
            await MeasureAsync("PrepareResources", [.. PodClaims.Of(pod)], claim => PrepareAsync(pod, claim.Name, claim.IsOwned, cancel));
            return null;
        }
        catch (Exception e) when (e.IsHttpFailure || e is RuntimeException)
        {
            var message = $"Failed to prepare dynamic resources: {e.ApiMessage}";
            _events.Record(pod, null, EventType.Warning, "FailedPrepareDynamicResources", message);
            throw new RuntimeException(message, e);
        }
    }

    public async Task<ContainerEdits> EditAsync(V1Pod pod, V1Container container, ContainerEdits edits, CancellationToken cancel)
    {
        foreach (var (name, request) in PodClaims.Of(pod, container))
        {
            if (Find(pod, name) is null)
                await AllocateAsync(pod, cancel); // The checkpoint was lost.
            var ids =
                from prepared in Find(pod, name)!.Devices
                where request == "" || prepared.Device.RequestNames is null or [] || prepared.Device.RequestNames.Contains(request)
                from id in prepared.Device.CDIDeviceIDs ?? []
                select id;
            edits = edits with { CdiDevices = [.. edits.CdiDevices.Union(ids)] };
        }
        return edits;
    }

    public Task ReleaseAsync(string podUid, CancellationToken cancel) =>
        MeasureAsync("UnprepareResources", [.. _claims.Where(c => c.Value.PodUIDs.ContainsKey(podUid)).Select(c => c.Key)], key =>
            ReleaseAsync(podUid, key, cancel)
        );

    private async Task MeasureAsync<T>(string operation, List<T> claims, Func<T, Task> handle)
    {
        if (claims.Count == 0)
            return;
        var started = _time.GetTimestamp();
        var isError = "true";
        try
        {
            foreach (var claim in claims)
                await handle(claim);
            isError = "false";
        }
        finally
        {
            KubeletMetrics.DraOperations.WithLabels(operation, isError).Observe(_time.GetElapsedTime(started).TotalSeconds);
        }
    }

    private async Task ReleaseAsync(string podUid, string key, CancellationToken cancel)
    {
        using var locked = await _claimLocks.EnterAsync(key, cancel);
        var claim = _claims[key];
        if (claim.PodUIDs.Count > 1)
        {
            Set(key, claim with { PodUIDs = claim.PodUIDs.Where(p => p.Key != podUid).ToDictionary() });
            return;
        }
        // If this fails halfway, the next pod must not take the claim as prepared.
        Set(key, claim with { IsPrepared = false });
        foreach (var driver in claim.DriverState.Keys)
            await Drivers.Get(driver).UnprepareAsync(claim, cancel);
        Set(key, null);
    }

    private async Task PrepareAsync(V1Pod pod, string name, bool isOwned, CancellationToken cancel)
    {
        var allocated = await ReadAsync(pod, name, isOwned, cancel);
        // Before the claim is recorded: a pod whose driver never came must not wait for it when it is deleted.
        var drivers = (allocated.Status.Allocation.Devices?.Results ?? []).Select(r => r.Driver).Distinct().Select(Drivers.Get).ToList();
        var key = Key(pod.Namespace(), name);
        using var locked = await _claimLocks.EnterAsync(key, cancel);
        var claim = _claims.GetValueOrDefault(key)
            ?? new(
                allocated.Uid(),
                name,
                pod.Namespace(),
                new Dictionary<string, JsonObject>(),
                drivers.ToDictionary(d => d.Name, _ => new DriverState(null))
            );
        // A claim that is given to another pod may get other devices, so the last pod's must be unprepared first.
        if (claim.ClaimUID != allocated.Uid() || claim.PodUIDs.Count > 0 && !claim.PodUIDs.Keys.Any(uid => IsReservedFor(allocated, uid)))
            throw new RuntimeException($"ResourceClaim {name} is still prepared for a pod that is ending");
        Set(key, claim = claim with { PodUIDs = new Dictionary<string, JsonObject>(claim.PodUIDs) { [pod.Uid()] = new() } });
        if (claim.IsPrepared)
            return;
        Dictionary<string, DriverState> states = [];
        foreach (var driver in drivers)
            states[driver.Name] = new(await driver.PrepareAsync(claim, cancel));
        Set(key, claim with { DriverState = states, IsPrepared = true });
    }

    /// <summary>A pod can name any claim. Only the claim says whose it is.</summary>
    private async Task<Resourcev1ResourceClaim> ReadAsync(V1Pod pod, string name, bool isOwned, CancellationToken cancel)
    {
        if (_api is null || pod.IsStatic)
            throw new RuntimeException("static pods cannot use ResourceClaims");
        var claim = await _api.Resources<Resourcev1ResourceClaim>().GetAsync(pod.Namespace(), name, cancel);
        if (isOwned && claim.GetController()?.Uid != pod.Uid())
            throw new RuntimeException($"ResourceClaim {pod.Namespace()}/{name} was not created for pod {pod.FullName} (pod is not owner)");
        if (!IsReservedFor(claim, pod.Uid()))
            throw new RuntimeException($"pod {pod.Name()} ({pod.Uid()}) is not allowed to use ResourceClaim {name} ({claim.Uid()})");
        return claim.Status.Allocation is null ? throw new RuntimeException($"ResourceClaim {name}: not allocated") : claim;
    }

    private static bool IsReservedFor(Resourcev1ResourceClaim claim, string podUid) =>
        claim.Status?.ReservedFor?.Any(consumer => consumer.Uid == podUid) == true;

    private static string Key(string ns, string name) => $"{ns}/{name}";

    /// <param name="claim">Null to forget it.</param>
    private void Set(string key, PreparedClaim? claim)
    {
        lock (_lock)
        {
            var changed = claim is null ? _claims.Remove(key) : _claims.SetItem(key, claim);
            _checkpoint.Write(changed.Values);
            _claims = changed;
        }
    }
}
