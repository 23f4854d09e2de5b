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
internal sealed class LeaseObserver(ControllerContext context, ApiClient manager)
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

        // Only at the first sight of a Lease do the wall clocks have to tell how old it is.
        var age = TimeSpan.Zero;
        var now = context.Now;
        if (seen is null && spec.RenewTime < now)
            age = now - spec.RenewTime.Value;

        seen = new SeenLease(lease.ResourceVersion(), context.Time.GetTimestamp(), PeriodOf(spec), age);
        _seen[node] = seen;
        return seen;
    }

    public SeenLease? LastObserved(string node) => _seen.GetValueOrDefault(node);

    /// <summary>Forgets the nodes that are gone.</summary>
    public void KeepOnly(Store<V1Node> nodes)
    {
        if (_seen.Count <= nodes.Count)
            return;
        foreach (var gone in _seen.Keys.Where(name => nodes.Get("", name) is null).ToList())
            _seen.TryRemove(gone, out _);
    }

    /// <summary>Asks the API with a consistent read, because the watch may have stalled.</summary>
    public async Task<bool> IsUnchangedAsync(string node, SeenLease seen, CancellationToken cancel)
    {
        var list = await manager.Resources<V1Lease>().ListAsync(ListScope.One(Namespace, node), cancel);
        return list.Items is [var lease] && lease.ResourceVersion() == seen.Version;
    }
}
