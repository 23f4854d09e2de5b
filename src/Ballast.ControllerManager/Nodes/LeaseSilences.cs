using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>A version of a node's Lease.</summary>
/// <param name="Seen">When this process first saw it.</param>
/// <param name="Period">How often its kubelet renews it.</param>
/// <param name="Age">How old it was then, by two wall clocks. Zero if this process saw it change.</param>
internal sealed record SeenLease(string Version, long Seen, TimeSpan Period, TimeSpan Age);

/// <summary>Since when each node's Lease has not changed. One thread observes, and any may ask.</summary>
internal sealed class LeaseSilences(ControllerContext context, ApiClient manager)
{
    private const string Namespace = "kube-node-lease";

    private readonly Store<V1Lease> _leases = context.Informers.For<V1Lease>(new ListScope(Namespace)).Store;
    private readonly ConcurrentDictionary<string, SeenLease> _seen = [];

    /// <summary>How often a kubelet renews such a Lease.</summary>
    public static TimeSpan PeriodOf(V1LeaseSpec? spec) => TimeSpan.FromSeconds((spec?.LeaseDurationSeconds ?? 40) / 4.0);

    /// <summary>Null if the node has no Lease.</summary>
    public SeenLease? Observe(string node)
    {
        if (_leases.Get(Namespace, node) is not { Spec: { } spec } lease)
            return null;
        if (_seen.TryGetValue(node, out var seen) && seen.Version == lease.ResourceVersion())
            return seen;
        var age = seen is null && context.Now - spec.RenewTime is { Ticks: > 0 } byClocks ? byClocks : TimeSpan.Zero;
        return _seen[node] = new(lease.ResourceVersion(), context.Time.GetTimestamp(), PeriodOf(spec), age);
    }

    public SeenLease? LastObserved(string node) => _seen.GetValueOrDefault(node);

    /// <summary>Forgets the nodes that are gone.</summary>
    public void KeepOnly(Store<V1Node> nodes)
    {
        foreach (var gone in _seen.Count > nodes.Count ? _seen.Keys.Where(name => nodes.Get("", name) is null).ToList() : [])
            _seen.TryRemove(gone, out _);
    }

    /// <summary>By a consistent read: the watch may have stalled.</summary>
    public async Task<bool> IsUnchangedAsync(string node, SeenLease seen, CancellationToken cancel) =>
        (await manager.Resources<V1Lease>().ListAsync(ListScope.One(Namespace, node), cancel)).Items is [var now]
        && now.ResourceVersion() == seen.Version;
}
