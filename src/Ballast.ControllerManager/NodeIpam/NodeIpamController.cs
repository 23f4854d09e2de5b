using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Events;
using k8s.Autorest;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.NodeIpam;

/// <summary>Gives every node a range of its own for its pods, of each family that the cluster has.</summary>
public sealed class NodeIpamController : ObjectController<V1Node>
{
    private const int Workers = 30; // As upstream's.

    private readonly Counter _allocations;
    private readonly Counter _releases;
    private readonly Histogram _tries;
    private readonly Lock _gate = new(); // Guards the fields below.
    private readonly List<RangePool> _pools;
    private readonly Dictionary<ObjectKey, List<IPNetwork>> _given = [];

    public NodeIpamController(ControllerContext context, PodRanges ranges)
        : base(context, "cidrallocator", Workers)
    {
        _pools =
        [
            .. ranges.Cluster.Select(r => new RangePool(
                r,
                r.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6 ? ranges.NodePrefixIPv6 : ranges.NodePrefixIPv4
            )),
        ];
        foreach (var reserved in ranges.Reserved)
            _pools.ForEach(p => p.Occupy(reserved));
        // In the order of the events: a worker might come to it only after another has given its range away.
        context.Informers.For<V1Node>().AddHandler(added: Note, updated: (_, now) => Note(now));
        const string Prefix = "node_ipam_controller_";
        var metrics = context.Metrics;
        _allocations = metrics.Counter(Prefix + "cidrset_cidrs_allocations_total", "Number of ranges given to nodes.", "clusterCIDR");
        _releases = metrics.Counter(Prefix + "cidrset_cidrs_releases_total", "Number of ranges given back.", "clusterCIDR");
        _tries = metrics.Histogram(
            Prefix + "cidrset_allocation_tries_per_request",
            "Number of taken ranges before a free one.",
            [1, 5, 25, 125, 625],
            "clusterCIDR"
        );
        metrics.Gauge(Prefix + "cidrset_usage_cidrs", "Share of the ranges that is taken.", ["clusterCIDR"], () =>
            _pools.Select(p => new Sample((double)p.Used / p.Count, $"{p.Range}"))
        );
        // The misspelling is upstream's.
        metrics.Gauge(Prefix + "cirdset_max_cidrs", "Number of ranges.", ["clusterCIDR"], () =>
            _pools.Select(p => new Sample(p.Count, $"{p.Range}"))
        );
    }

    /// <remarks>Existing allocations are loaded before any new one is made.</remarks>
    public override Task RunAsync(CancellationToken cancel)
    {
        foreach (var node in Items.List())
            Note(node);
        return base.RunAsync(cancel);
    }

    private protected override bool Concerns(V1Node? old, V1Node now) => old is null || Has(old) != Has(now);

    private protected override void Forget(ObjectKey key)
    {
        lock (_gate)
        {
            if (!_given.Remove(key, out var ranges))
                return;
            foreach (var range in ranges)
                _pools.ForEach(p => p.Release(range));
            Count(_releases, ranges);
        }
    }

    private protected override async Task SyncAsync(V1Node node, CancellationToken cancel)
    {
        var key = ObjectKey.Of(node);
        if (Has(node))
        {
            Note(node);
            return;
        }
        List<IPNetwork>? ranges;
        lock (_gate)
        {
            if (!_given.TryGetValue(key, out ranges))
                _given[key] = ranges = Take(node);
        }
        var podCIDRs = ranges.ConvertAll(r => r.ToString());
        var metadata = new JsonObject { ["uid"] = node.Metadata.Uid };
        if (node.GetAnnotation(ReturningNode.PodRanges) is not null)
            metadata["annotations"] = new JsonObject { [ReturningNode.PodRanges] = null };
        try
        {
            await Client.MergePatchAsync(
                null,
                key.Name,
                new JsonObject
                {
                    ["metadata"] = metadata,
                    ["spec"] = new JsonObject { ["podCIDR"] = podCIDRs[0], ["podCIDRs"] = podCIDRs.ToJsonArray() },
                },
                cancel
            );
            Count(_allocations, ranges);
        }
        catch (HttpOperationException e) when (!e.IsNotFound)
        {
            Context.Events.Event(node, EventType.Normal, "CIDRAssignmentFailed", $"Node {key.Name} status is now: CIDRAssignmentFailed");
            throw;
        }
    }

    private void Count(Counter counter, List<IPNetwork> ranges)
    {
        foreach (var pool in _pools.Where(p => ranges.Exists(r => p.Range.Contains(r.BaseAddress))))
            counter.WithLabels($"{pool.Range}").Inc();
    }

    private List<IPNetwork> Take(V1Node node)
    {
        var taken = new List<IPNetwork>();
        foreach (var pool in _pools)
        {
            if ((TakePrevious(node, pool) ?? pool.Take()) is { } range)
            {
                _tries.WithLabels($"{pool.Range}").Observe(pool.Skipped);
                taken.Add(range);
                continue;
            }
            foreach (var other in taken)
                _pools.ForEach(p => p.Release(other));
            Context.Events.Event(node, EventType.Normal, "CIDRNotAvailable", $"Node {node.Metadata.Name} status is now: CIDRNotAvailable");
            throw new InvalidOperationException("there are no remaining CIDRs left to allocate in the accepted range");
        }
        return taken;
    }

    /// <summary>The pods of a node that registers again still have their addresses.</summary>
    private static IPNetwork? TakePrevious(V1Node node, RangePool pool)
    {
        foreach (var text in node.GetAnnotation(ReturningNode.PodRanges)?.Split(',') ?? [])
        {
            if (IPNetwork.TryParse(text, out var range) && pool.TryTake(range))
                return range;
        }
        return null;
    }

    private void Note(V1Node node)
    {
        var key = ObjectKey.Of(node);
        if (!Has(node))
            return;
        var ranges = node.Spec.PodCIDRs.Select(r => IPNetwork.TryParse(r, out var range) ? range : (IPNetwork?)null).OfType<IPNetwork>();
        lock (_gate)
        {
            if (_given.TryAdd(key, [.. ranges]))
                _given[key].ForEach(range => _pools.ForEach(p => p.Occupy(range)));
        }
    }

    private static bool Has(V1Node node) => node.Spec?.PodCIDRs is { Count: > 0 };
}
