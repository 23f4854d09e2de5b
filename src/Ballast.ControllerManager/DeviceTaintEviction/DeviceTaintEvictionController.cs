using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Supervision;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using Ballast.ControllerManager.TaintEviction;
using k8s.Models;

namespace Ballast.ControllerManager.DeviceTaintEviction;

/// <summary>Deletes pods whose devices have a NoExecute taint that their claims do not tolerate, or tolerate no longer.</summary>
public sealed class DeviceTaintEvictionController : IController
{
    /// <summary>The maximum requeue delay, since a toleration may last for years.</summary>
    private static readonly TimeSpan LookAgain = TimeSpan.FromDays(1);

    private readonly ControllerContext _context;
    private readonly EvictionMetrics _metrics;
    private readonly TaintRuleReporter? _reporter;
    private readonly ResourceClient<V1Pod> _client;
    private readonly Store<V1Pod> _pods;
    private readonly Store<Resourcev1ResourceClaim> _claims;
    private readonly IIndex<Resourcev1ResourceClaim> _claimsByPool;
    private readonly DeviceTaints _taints;
    private readonly ConcurrentDictionary<string, bool> _condemned = []; // the uids of pods that are due for later eviction
    private readonly ConcurrentDictionary<string, bool> _evicted = []; // the uids of pods whose deletion the cache may not show yet
    private readonly ControllerLoop<ObjectKey> _loop;

    public DeviceTaintEvictionController(ControllerContext context)
    {
        _context = context;
        _client = context.Client.Resources<V1Pod>();
        var pods = context.Informers.For<V1Pod>();
        var claims = context.Informers.For<Resourcev1ResourceClaim>();
        var slices = context.Informers.For<V1ResourceSlice>();
        _pods = pods.Store;
        _claims = claims.Store;
        _claimsByPool = _claims.AddIndex("pools", c =>
            (c.Status?.Allocation?.Devices?.Results ?? []).Select(d => DeviceTaints.PoolOf(d.Driver, d.Pool)).Distinct()
        );
        var rules = context.Options.Gates.IsEnabled(FeatureGates.DeviceTaintRules)
            ? context.Informers.ForOptional<V1DeviceTaintRule>()
            : null;
        rules?.AddHandler(OnRule);
        _reporter = rules is null ? null : new(context);
        _taints = new(slices.Store, rules?.Store);
        _metrics = new(context.Metrics, "device_taint_eviction_controller");
        _loop = context.Loop<ObjectKey>("device_taint_eviction", SyncAsync);
        pods.AddHandler(OnPod, OnPodUpdated, Forget);
        claims.AddHandler(WakeUsers, OnClaimUpdated, WakeUsers);
        slices.AddHandler(OnSlice, OnSliceUpdated, OnSlice);
    }

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync([stop => _loop.RunAsync(workers: 10, stop), stop => _reporter?.RunAsync(stop) ?? Task.CompletedTask], cancel);

    private void OnRule(V1DeviceTaintRule rule)
    {
        foreach (var claim in _claims.List().Where(c => DeviceTaints.Hits(rule, c)))
            WakeUsers(claim);
    }

    private void OnPod(V1Pod pod)
    {
        if (pod.DeviceClaims.Any())
            _loop.Queue.Add(ObjectKey.Of(pod));
    }

    private void OnPodUpdated(V1Pod old, V1Pod now)
    {
        if (old.Spec.NodeName != now.Spec.NodeName || !old.DeviceClaims.SequenceEqual(now.DeviceClaims))
            OnPod(now);
    }

    private void Forget(V1Pod pod)
    {
        _condemned.TryRemove(pod.Metadata.Uid, out _);
        _evicted.TryRemove(pod.Metadata.Uid, out _);
    }

    private void OnClaimUpdated(Resourcev1ResourceClaim old, Resourcev1ResourceClaim now)
    {
        WakeUsers(old);
        WakeUsers(now);
    }

    private void WakeUsers(Resourcev1ResourceClaim claim)
    {
        foreach (var user in claim.Status?.ReservedFor ?? [])
            _loop.Queue.Add(new(claim.Metadata.NamespaceProperty, user.Name));
    }

    private void OnSliceUpdated(V1ResourceSlice old, V1ResourceSlice now)
    {
        if (old.Spec.Pool.Generation != now.Spec.Pool.Generation || !Json.Same(DeviceTaints.In(old), DeviceTaints.In(now)))
            OnSlice(now);
    }

    private void OnSlice(V1ResourceSlice slice)
    {
        foreach (var claim in _claimsByPool[DeviceTaints.PoolOf(slice.Spec.Driver, slice.Spec.Pool.Name)])
            WakeUsers(claim);
    }

    private async Task SyncAsync(ObjectKey key, CancellationToken cancel)
    {
        if (_pods.Get(key) is not { IsActive: true } pod || string.IsNullOrEmpty(pod.Spec.NodeName))
            return;
        if (ClaimsOf(pod).Select(_taints.EvictionTime).Min() is not { } due)
        {
            if (_condemned.TryRemove(pod.Metadata.Uid, out _))
                Emit(pod, $"Cancelling deletion of Pod {key}");
            return;
        }
        var remaining = due - _context.Now;
        if (remaining > TimeSpan.Zero)
        {
            _condemned[pod.Metadata.Uid] = true;
            _loop.Queue.AddAfter(key, remaining < LookAgain ? remaining : LookAgain);
            return;
        }
        if (_evicted.TryAdd(pod.Metadata.Uid, true))
            await EvictAsync(pod, due, cancel);
    }

    private async Task EvictAsync(V1Pod pod, DateTime due, CancellationToken cancel)
    {
        Emit(pod, $"Marking for deletion Pod {ObjectKey.Of(pod)}");
        const string Message = "Device Taint manager: deleting due to NoExecute taint";
        try
        {
            if (!await _client.TryDisruptAsync(pod, "DeletionByDeviceTaintManager", Message, _context.Now, cancel))
                return;
        }
        catch
        {
            _evicted.TryRemove(pod.Metadata.Uid, out _); // it is tried again
            throw;
        }
        _metrics.Deleted(_context.Now - due);
    }

    /// <summary>The claims that the pod uses: those that are reserved for it.</summary>
    private IEnumerable<Resourcev1ResourceClaim> ClaimsOf(V1Pod pod) =>
        pod
            .DeviceClaims.Select(c => (Claim: _claims.Get(pod.Metadata.NamespaceProperty, c.Name), c.IsGenerated))
            .Where(c => c.Claim is not null && pod.HasReserved(c.Claim) && (!c.IsGenerated || c.Claim.Metadata.IsControlledBy(pod)))
            .Select(c => c.Claim!);

    private void Emit(V1Pod pod, string message) => _context.Events.Event(pod, EventType.Normal, "DeviceTaintManagerEviction", message);
}
