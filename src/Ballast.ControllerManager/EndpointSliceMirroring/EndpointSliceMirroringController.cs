using System.Net;
using System.Net.Sockets;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ControllerManager.EndpointSlices;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Services;
using k8s.Autorest;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.EndpointSliceMirroring;

/// <summary>Mirrors the user-managed Endpoints of Services without a selector into EndpointSlices, which proxies read.</summary>
public sealed class EndpointSliceMirroringController : ObjectController<V1Endpoints>
{
    private const string ServiceNameLabel = "kubernetes.io/service-name";
    private const string ManagedByLabel = "endpointslice.kubernetes.io/managed-by";
    private const string ManagedBy = "endpointslicemirroring-controller.k8s.io";

    private static readonly TimeSpan CacheWait = TimeSpan.FromMilliseconds(20);
    private static readonly string[] NotMirrored =
    [
        "endpoints.kubernetes.io/last-change-trigger-time",
        "kubectl.kubernetes.io/last-applied-configuration",
    ];

    private readonly SliceMetrics _metrics;
    private readonly Histogram _duration;
    private readonly Histogram _skipped;
    private readonly Histogram _updated;
    private readonly ResourceClient<V1EndpointSlice> _sliceClient;
    private readonly Store<V1Service> _services;
    private readonly IIndex<V1EndpointSlice> _slices;
    private readonly UnseenWrites _unseen;

    public EndpointSliceMirroringController(ControllerContext context)
        : base(context, "endpoint_slice_mirroring", context.Options.MirroringConcurrentServiceEndpointSyncs)
    {
        _sliceClient = context.Client.Resources<V1EndpointSlice>();
        _services = WakeOn<V1Service>(s => [ObjectKey.Of(s)], (old, now) => old.HasSelector != now.HasSelector).Store;
        var slices = context.Informers.For<V1EndpointSlice>();
        _slices = slices.Store.AddIndex("mirrored", s => OwnerOf(s) is { } key ? [key.ToString()] : []);
        _unseen = new UnseenWrites(slices.Store, context.Time);
        const string Prefix = "endpoint_slice_mirroring_controller";
        _duration = context.Metrics.Histogram(Prefix + "_endpoints_sync_duration", "Duration of a sync, in seconds.", (0.001, 15));
        _skipped = context.Metrics.Histogram(Prefix + "_addresses_skipped_per_sync", "Number of addresses that a sync skipped.", (2, 15));
        _updated = context.Metrics.Histogram(Prefix + "_endpoints_updated_per_sync", "Number of endpoints that a sync changed.", (2, 15));
        _metrics = new(
            context.Metrics,
            Prefix,
            () => slices.Store.List().Where(s => OwnerOf(s) is not null),
            context.Options.MirroringMaxEndpointsPerSubset
        );
        slices.AddHandler(slice =>
        {
            if (!_unseen.Saw(slice) && OwnerOf(slice) is { } key)
                Queue.Add(key); // somebody else's change, or our own that came late
        });
    }

    private protected override async Task SyncAsync(V1Endpoints endpoints, CancellationToken cancel)
    {
        var key = ObjectKey.Of(endpoints);
        if (_unseen.AnyOf(key))
        {
            Queue.AddAfter(key, CacheWait);
            return;
        }
        using var timer = _duration.NewTimer();
        var existing = _slices[key.ToString()].ToLookup(s => SliceGroup.KeyOf(s.AddressType, s.Ports));
        var wanted = IsMirrored(endpoints) ? SlicesOf(endpoints) : [];
        try
        {
            var updated = 0;
            foreach (var slice in wanted)
                updated += await WriteAsync(
                    endpoints,
                    slice,
                    existing[SliceGroup.KeyOf(slice.AddressType, slice.Ports)].FirstOrDefault(),
                    cancel
                );
            var kept = wanted.Select(s => existing[SliceGroup.KeyOf(s.AddressType, s.Ports)].FirstOrDefault()).ToList();
            foreach (var slice in existing.SelectMany(g => g).Except(kept).OfType<V1EndpointSlice>())
            {
                await _sliceClient.TryDeleteAsync(key.Namespace, slice.Metadata.Name, slice.Metadata.Uid, cancel);
                _metrics.Wrote("delete");
            }
            _metrics.Synced(existing.SelectMany(g => g), wanted.SelectMany(s => s.Endpoints));
            _updated.Observe(updated);
        }
        catch (HttpOperationException e) when (e.IsNamespaceTerminating)
        {
            // The namespace is going away, and these with it.
        }
    }

    private static int CountChanged(V1EndpointSlice before, V1EndpointSlice after)
    {
        var old = (before.Endpoints ?? []).ToLookup(e => e.Addresses[0]);
        return after.Endpoints.Count(e => old[e.Addresses[0]].FirstOrDefault() is { } was && !Json.Same(was, e));
    }

    private bool IsMirrored(V1Endpoints endpoints) =>
        endpoints.Metadata.DeletionTimestamp is null
        && endpoints.Metadata.Labels?.Contains(new("endpointslice.kubernetes.io/skip-mirror", "true")) != true
        && endpoints.Metadata.Annotations?.ContainsKey("control-plane.alpha.kubernetes.io/leader") != true
        && _services.Get(ObjectKey.Of(endpoints)) is { HasSelector: false };

    /// <returns>How many of the existing endpoints it changed.</returns>
    private async Task<int> WriteAsync(V1Endpoints endpoints, V1EndpointSlice wanted, V1EndpointSlice? existing, CancellationToken cancel)
    {
        if (existing is null)
        {
            _unseen.Wrote(
                await Context.Creations.CreateAsync(endpoints, SliceSlot.Of(wanted), () => _sliceClient.CreateAsync(wanted, cancel))
            );
            _metrics.Wrote("create");
        }
        else if (
            !Json.Same(existing.Endpoints, wanted.Endpoints)
            || !Json.Same(existing.Metadata.OwnerReferences, wanted.Metadata.OwnerReferences)
            || !Json.Same(existing.Metadata.Labels, wanted.Metadata.Labels)
            || !Json.Same(existing.Metadata.Annotations ?? new Dictionary<string, string>(), wanted.Metadata.Annotations)
        )
        {
            var metadata = existing.Metadata with
            {
                Labels = wanted.Metadata.Labels,
                Annotations = wanted.Metadata.Annotations,
                OwnerReferences = wanted.Metadata.OwnerReferences,
            };
            _unseen.Wrote(await _sliceClient.UpdateAsync(existing with { Metadata = metadata, Endpoints = wanted.Endpoints }, cancel));
            _metrics.Wrote("update");
            return CountChanged(existing, wanted);
        }
        return 0;
    }

    /// <summary>One for each set of ports and family of addresses.</summary>
    private List<V1EndpointSlice> SlicesOf(V1Endpoints endpoints)
    {
        var slices = new Dictionary<string, V1EndpointSlice>();
        var seen = new HashSet<(string Slice, IPAddress Address, string? Target)>();
        var invalid = 0;
        var excess = 0;
        var max = Context.Options.MirroringMaxEndpointsPerSubset;
        foreach (var subset in endpoints.Subsets ?? [])
        {
            var ports = (subset.Ports ?? [])
                .Select(p => new Discoveryv1EndpointPort
                {
                    Name = p.Name ?? "",
                    Port = p.Port,
                    Protocol = p.Protocol ?? "TCP",
                    AppProtocol = p.AppProtocol,
                })
                .ToList();
            var all = (subset.Addresses ?? []).Select(a => (Address: a, IsReady: true));
            foreach (var (address, isReady) in all.Concat((subset.NotReadyAddresses ?? []).Select(a => (a, false))))
            {
                if (!IPAddress.TryParse(address.Ip, out var ip))
                {
                    invalid++;
                    continue;
                }
                var type = ip.AddressFamily == AddressFamily.InterNetworkV6 ? "IPv6" : "IPv4";
                var key = SliceGroup.KeyOf(type, ports);
                if (!slices.TryGetValue(key, out var slice))
                    slices[key] = slice = Empty(endpoints, type, ports);
                // Subsets with the same ports share a slice, and so its limit.
                if (!seen.Add((key, ip, address.TargetRef?.Uid)))
                    continue;
                if (slice.Endpoints.Count >= max)
                {
                    excess++;
                    continue;
                }
                slice.Endpoints.Add(
                    new()
                    {
                        Addresses = [ip.ToString()],
                        Conditions = new() { Ready = isReady },
                        Hostname = string.IsNullOrEmpty(address.Hostname) ? null : address.Hostname,
                        NodeName = address.NodeName,
                        TargetRef = address.TargetRef,
                    }
                );
            }
        }
        _skipped.Observe(invalid + excess);
        if (invalid > 0)
            Emit(endpoints, "InvalidIPAddress", $"Skipped {invalid} invalid IP addresses when mirroring to EndpointSlices");
        if (excess > 0)
            Emit(
                endpoints,
                "TooManyAddressesToMirror",
                $"A max of {max} addresses can be mirrored to EndpointSlices per Endpoints subset. {excess} addresses were skipped"
            );
        return [.. slices.Values];
    }

    private void Emit(V1Endpoints endpoints, string reason, string message) =>
        Context.Events.Event(endpoints, EventType.Warning, reason, message);

    private static V1EndpointSlice Empty(V1Endpoints endpoints, string addressType, IList<Discoveryv1EndpointPort> ports) =>
        new()
        {
            Metadata = new()
            {
                GenerateName = endpoints.Metadata.Name + "-",
                NamespaceProperty = endpoints.Metadata.NamespaceProperty,
                Labels = new Dictionary<string, string>(endpoints.Metadata.Labels ?? new Dictionary<string, string>())
                {
                    [ServiceNameLabel] = endpoints.Metadata.Name,
                    [ManagedByLabel] = ManagedBy,
                },
                Annotations = (endpoints.Metadata.Annotations ?? new Dictionary<string, string>())
                    .Where(a => !NotMirrored.Contains(a.Key))
                    .ToDictionary(),
                OwnerReferences = [endpoints.NewControllerReference()],
            },
            AddressType = addressType,
            Ports = ports,
            Endpoints = [],
        };

    private static ObjectKey? OwnerOf(V1EndpointSlice slice) =>
        slice.GetLabel(ManagedByLabel) == ManagedBy && slice.GetLabel(ServiceNameLabel) is { } name
            ? new(slice.Metadata.NamespaceProperty, name)
            : null;
}
