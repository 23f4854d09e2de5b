using System.Collections.Concurrent;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.ResourceQuotas;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Pods;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.ResourceQuotas;

/// <summary>Computes each ResourceQuota's usage in its namespace.</summary>
public sealed class ResourceQuotaController : ObjectController<V1ResourceQuota>
{
    /// <summary>Objects change in bursts, so their changes are batched into one recount.</summary>
    private static readonly TimeSpan Batch = TimeSpan.FromMilliseconds(200);

    /// <summary>Upstream's API servers charge a quota before they create the object. After this long it should exist.</summary>
    private static readonly TimeSpan WriteTime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ObjectKey, Sighting> _seen = [];
    private readonly Informer<V1Pod> _pods;
    private readonly Informer<V1Service> _services;
    private readonly Informer<V1PersistentVolumeClaim> _claims;
    private readonly Informer<Resourcev1ResourceClaim> _devices;
    private readonly Store<V1DeviceClass> _classes;
    private readonly ObjectCounts _others;

    public ResourceQuotaController(ControllerContext context)
        : base(context, "resourcequota_primary", context.Options.ConcurrentResourceQuotaSyncs)
    {
        _pods = WakeOn<V1Pod>(QuotasBeside, Differs, Batch);
        _services = WakeOn<V1Service>(QuotasBeside, null, Batch);
        _claims = WakeOn<V1PersistentVolumeClaim>(QuotasBeside, null, Batch);
        _devices = WakeOn<Resourcev1ResourceClaim>(QuotasBeside, (_, _) => false, Batch);
        _classes = WakeOn<V1DeviceClass>(
            _ => Items.List().Where(q => q.Spec.Hard?.Keys.Any(ExtendedDeviceUsage.Tracks) == true).Select(q => ObjectKey.Of(q)),
            null,
            Batch
        ).Store;
        _ = WakeOn<V1ResourceQuota>(q => [ObjectKey.Of(q)], (old, now) => !Json.Same(old.Status?.Used, now.Status?.Used), WriteTime);
        _others = new ObjectCounts(context, ns =>
        {
            foreach (var quota in Items.InNamespace(ns))
                Queue.AddAfter(ObjectKey.Of(quota), Batch);
        });
    }

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await base.RunAsync(cancel);
        }
        finally
        {
            await _others.WaitForEndAsync();
        }
    }

    /// <remarks>What is charged to a quota wakes it later.</remarks>
    private protected override bool Concerns(V1ResourceQuota? old, V1ResourceQuota now) => old is null || !Json.Same(old.Spec, now.Spec);

    /// <summary>False for a change that no quota notices, as most reports of kubelets are.</summary>
    private static bool Differs(V1Pod old, V1Pod now) =>
        old.Metadata.Generation != now.Metadata.Generation
        || old.IsTerminal != now.IsTerminal
        || old.IsTerminating != now.IsTerminating
        || (now.Metadata.Generation > 1 && HasOtherUsage(old, now));

    /// <summary>Its node has carried out a resize.</summary>
    private static bool HasOtherUsage(V1Pod old, V1Pod now) =>
        !PodUsage.Of(old, DateTime.MinValue).ToHashSet().SetEquals(PodUsage.Of(now, DateTime.MinValue));

    private protected override void Forget(ObjectKey key)
    {
        _seen.TryRemove(key, out _);
        EndUnusedWatches();
    }

    private void EndUnusedWatches() =>
        _others.KeepOnly(resource =>
            Items.List().Any(quota => quota.Spec.Hard?.Keys.Any(name => ObjectCount.ResourceOf(name) == resource) == true)
        );

    private IEnumerable<ObjectKey> QuotasBeside(IKubernetesObject<V1ObjectMeta> item) =>
        Items.InNamespace(item.Metadata.NamespaceProperty).Select(q => ObjectKey.Of(q));

    private protected override async Task SyncAsync(V1ResourceQuota quota, CancellationToken cancel)
    {
        // Quotas that one write charged share a resourceVersion. A watch that broke between their events has missed one.
        var listed = await Client.ListAsync(ListScope.One(quota.Namespace(), quota.Name()), cancel);
        if (listed.Items is [var newest])
            await RecountAsync(newest, cancel);
    }

    private async Task RecountAsync(V1ResourceQuota quota, CancellationToken cancel)
    {
        var settled = WriteTime - SeenFor(quota);
        var hard = quota.Spec.Hard ?? new Dictionary<string, ResourceQuantity>();
        if (quota.Status?.Hard?.Keys.Except(hard.Keys).Any() == true)
            EndUnusedWatches();
        var behind = await BehindAsync(quota, hard.Keys, cancel);
        var status = new V1ResourceQuotaStatus { Hard = hard, Used = await CountAsync(quota, hard.Keys, cancel) };
        var released = Released(quota.Status?.Used, status.Used);
        if (settled > TimeSpan.Zero && released.Count > 0)
        {
            // The charged object may still be in flight. Releasing the charge now would overcommit the quota.
            Queue.AddAfter(ObjectKey.Of(quota), settled);
            return;
        }
        if (released.Exists(behind.Contains))
        {
            await Task.WhenAll(behind.SelectMany(informers => informers).Distinct().Select(i => i.CatchUpAsync(cancel)))
                .WaitAsync(ObjectCounts.Timeout, Context.Time, cancel);
            status.Used = await CountAsync(quota, hard.Keys, cancel);
        }
        if (!Json.SameStatus<V1ResourceQuota, V1ResourceQuotaStatus>(quota.Status, status))
            await Client.ReportAsync(quota with { Status = status }, cancel);
        Queue.AddAfter(ObjectKey.Of(quota), Context.Options.ResourceQuotaSyncPeriod);
    }

    /// <summary>How long the quota has been unchanged.</summary>
    private TimeSpan SeenFor(V1ResourceQuota quota)
    {
        var now = new Sighting(quota.Metadata.ResourceVersion, Context.Time.GetTimestamp());
        var first = _seen.AddOrUpdate(ObjectKey.Of(quota), now, (_, known) => known.Version == now.Version ? known : now);
        return Context.Time.GetElapsedTime(first.Timestamp, now.Timestamp);
    }

    private static List<string> Released(IDictionary<string, ResourceQuantity>? old, IDictionary<string, ResourceQuantity> now) =>
        [
            .. now.Keys.Where(name =>
                old?.TryGetValue(name, out var was) == true && Quantity.Parse($"{now[name]}") < Quantity.Parse($"{was}")
            ),
        ];

    /// <summary>The informers that may not have seen everything that was charged to the quota, by the names that they count.</summary>
    private async Task<ILookup<string, IInformer>> BehindAsync(V1ResourceQuota quota, ICollection<string> names, CancellationToken cancel)
    {
        var behind = new List<(string Name, IInformer Informer)>();
        var version = ResourceVersions.Parse(quota.Metadata.ResourceVersion);
        foreach (var name in names)
        {
            IInformer? informer =
                PodUsage.Tracks(name) ? _pods
                : ClaimUsage.Tracks(name) ? _claims
                : ServiceUsage.Tracks(name) ? _services
                : DeviceUsage.Tracks(name) ? _devices
                : ObjectCount.ResourceOf(name) is { } resource ? await _others.InformerAsync(resource, cancel)
                : null;
            if (informer?.HasReached(version) == false)
                behind.Add((name, informer));
            if (ExtendedDeviceUsage.Tracks(name) && !_devices.HasReached(version))
                behind.Add((name, _devices));
        }
        return behind.ToLookup(one => one.Name, one => one.Informer);
    }

    /// <summary>Usage by quota resource name. Anything that cannot be counted now keeps its last value.</summary>
    private async Task<IDictionary<string, ResourceQuantity>> CountAsync(
        V1ResourceQuota quota,
        ICollection<string> names,
        CancellationToken cancel
    )
    {
        var ns = quota.Metadata.NamespaceProperty;
        var scopes = Scopes.Of(quota.Spec);
        var used = names
            .Where(n => quota.Status?.Used?.ContainsKey(n) == true)
            .ToDictionary(n => n, n => Quantity.Parse(quota.Status.Used[n].ToString()));
        if (names.Any(PodUsage.Tracks))
        {
            var pods = _pods.Store.InNamespace(ns).Where(scopes.Has).Select(p => PodUsage.Of(p, Context.Now));
            var claims = scopes.IsEmpty && names.Any(ExtendedDeviceUsage.Tracks) ? _devices.Store.InNamespace(ns) : [];
            var extended = new ExtendedDeviceUsage(name => _classes.Get("", name), name => _pods.Store.Get(ns, name), claims);
            Sum(used, names.Where(PodUsage.Tracks), pods.Concat(claims.Select(claim => extended.Of(claim, Context.Now))));
        }
        if (names.Any(ClaimUsage.Tracks))
            Sum(used, names.Where(ClaimUsage.Tracks), _claims.Store.InNamespace(ns).Where(scopes.Has).Select(ClaimUsage.Of));
        if (names.Any(ServiceUsage.Tracks))
            Sum(used, names.Where(ServiceUsage.Tracks), (scopes.IsEmpty ? _services.Store.InNamespace(ns) : []).Select(ServiceUsage.Of));
        if (names.Any(DeviceUsage.Tracks))
            Sum(used, names.Where(DeviceUsage.Tracks), (scopes.IsEmpty ? _devices.Store.InNamespace(ns) : []).Select(DeviceUsage.Of));
        foreach (
            var name in names.Where(n => !(PodUsage.Tracks(n) || ClaimUsage.Tracks(n) || ServiceUsage.Tracks(n) || DeviceUsage.Tracks(n)))
        )
        {
            if (ObjectCount.ResourceOf(name) is { } resource && await _others.CountAsync(resource, ns, cancel) is { } count)
                used[name] = Quantity.Of(scopes.IsEmpty ? count : 0);
        }
        return used.ToDictionary(u => u.Key, u => new ResourceQuantity(u.Value.ToString()));
    }

    private static void Sum(
        Dictionary<string, Quantity> used,
        IEnumerable<string> names,
        IEnumerable<IReadOnlyDictionary<string, Quantity>> each
    )
    {
        var amounts = each.ToList();
        foreach (var name in names)
            used[name] = amounts.Aggregate(Quantity.Zero, (sum, a) => sum + a.GetValueOrDefault(name));
    }

    private sealed record Sighting(string Version, long Timestamp);
}
