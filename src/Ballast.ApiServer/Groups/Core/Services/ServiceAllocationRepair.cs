using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>
/// Repairs leaked addresses and node ports, and services with missing allocations. Upstream's servers and ours before 0.10.0 can leave
/// those, and so can a new port range. Runs on every server; all writes are conditional, so concurrent runs are safe.
/// </summary>
public sealed class ServiceAllocationRepair(
    IResourceCatalog catalog,
    IRawStore raw,
    PortRange nodePorts,
    TimeProvider time,
    ILogger<ServiceAllocationRepair> log
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan IntervalWithoutRanges = TimeSpan.FromSeconds(1);

    /// <summary>Those servers allocate before they write a service: a recent one without a service may still be in flight.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private static readonly GroupResource Addresses = new("networking.k8s.io", "ipaddresses");
    private static readonly GroupResource ServiceResource = new("", "services");

    private readonly ClusterIPAllocator _addresses = new(catalog, Random.Shared);
    private readonly NodePortAllocator _ports = new(raw, nodePorts, Random.Shared);

    /// <summary>Ports that no Service used in the last pass. They are released if that is still so in the next.</summary>
    private HashSet<int> _suspects = [];

    public async Task RunAsync(CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            try
            {
                // A new cluster has no ranges until bootstrap has made its ServiceCIDR: no service's address can be judged before.
                var hasRanges = (await _addresses.RangesAsync(cancel).ConfigureAwait(false)).Count > 0;
                timer.Period = hasRanges ? Interval : IntervalWithoutRanges;
                if (hasRanges)
                    await RunOnceAsync(cancel).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is StorageException or StatusException)
            {
                log.LogWarning(
                    "Failed to check service IP and port allocations, retrying in {Interval}: {Reason}",
                    Interval,
                    failure.Message
                );
            }
        } while (await timer.WaitForNextTickAsync(cancel).ConfigureAwait(false));
    }

    public async Task RunOnceAsync(CancellationToken cancel)
    {
        // List allocations first, so that those of a service created in between do not look leaked.
        var allocated = await ListAsync(Addresses, cancel).ConfigureAwait(false);
        var takenPorts = await _ports.TakenAsync(cancel).ConfigureAwait(false);
        var prefix = StoreOf(ServiceResource).Definition.StoragePrefix;
        var services = (await StoredAsync(ServiceResource, cancel).ConfigureAwait(false))
            .Select(stored => new SeenService(stored.ToDocument(), new($"{prefix}/{stored.Key}", stored.Version)))
            .ToList();

        await ReturnAddressesAsync(allocated, [.. services.Select(seen => seen.Service)], cancel).ConfigureAwait(false);
        await AllocateMissingAsync(services, cancel).ConfigureAwait(false);
        await RepairPortsAsync(takenPorts, services, cancel).ConfigureAwait(false);
    }

    /// <summary>A service that was deleted since it was read must get nothing. One that has changed waits for the next pass.</summary>
    private static async Task UnlessChangedAsync(Task write)
    {
        try
        {
            await write.ConfigureAwait(false);
        }
        catch (StorageException changed) when (changed.Error == StorageError.ConditionFailed)
        {
            // Nothing was written.
        }
    }

    private async Task ReturnAddressesAsync(List<JsonObject> allocated, List<JsonObject> services, CancellationToken cancel)
    {
        var owned = services.SelectMany(s => s.ClusterIps.Select(ip => (ip, s.Namespace, s.Name))).ToHashSet();
        foreach (var address in allocated)
        {
            var parent = address.Object("spec", "parentRef");
            if (parent.Text("resource") != "services" || owned.Contains((address.Name, parent.Text("namespace"), parent.Text("name"))))
                continue;
            if (
                KubernetesTime.TryParse(address.Text("metadata", "creationTimestamp"), out var created)
                && time.GetUtcNow() - created < Grace
            )
                continue;
            log.LogInformation(
                "Releasing address {Address}: service {Namespace}/{Name} does not use it",
                address.Name,
                parent.Text("namespace"),
                parent.Text("name")
            );
            await _addresses.ReleaseAsync(address, cancel).ConfigureAwait(false);
        }
    }

    private async Task AllocateMissingAsync(List<SeenService> services, CancellationToken cancel)
    {
        // After the services, so that the addresses of one created in between do not look missing.
        var known = (await ListAsync(Addresses, cancel).ConfigureAwait(false)).Select(a => a.Name).ToHashSet();
        var missing = services.SelectMany(s => s.Service.ClusterIps.Where(ip => !known.Contains(ip)).Select(ip => (s, ip))).ToList();
        if (missing.Count == 0)
            return;
        var ranges = await _addresses.RangesAsync(cancel).ConfigureAwait(false);
        foreach (var ((service, unchanged), ip) in missing)
            await UnlessChangedAsync(AllocateAsync(service, unchanged, ip)).ConfigureAwait(false);

        async Task AllocateAsync(JsonObject service, WriteCondition unchanged, string ip)
        {
            if (
                IPAddress.TryParse(ip, out var address)
                && await _addresses.AllocateAsync(service, unchanged, address, ranges, cancel).ConfigureAwait(false) is { } problem
            )
                log.LogWarning(
                    "Service {Namespace}/{Name} has address {Address}, which cannot be allocated to it: {Reason}",
                    service.Namespace,
                    service.Name,
                    ip,
                    problem
                );
        }
    }

    private async Task RepairPortsAsync(IReadOnlySet<int> taken, List<SeenService> services, CancellationToken cancel)
    {
        var used = services.SelectMany(s => s.Service.NodePorts).ToHashSet();
        var unused = taken.Where(p => !used.Contains(p)).ToHashSet();
        var forgotten = unused.Intersect(_suspects).ToList();
        if (forgotten.Count > 0)
        {
            log.LogInformation("Releasing node ports {Ports}: no service uses them", forgotten);
            await _ports.ReleaseAsync(forgotten, cancel).ConfigureAwait(false);
        }
        _suspects = unused;
        foreach (var (service, unchanged) in services)
        {
            if (service.NodePorts.Where(p => !taken.Contains(p)).ToList() is [_, ..] missing)
                await UnlessChangedAsync(_ports.MarkAsync(missing, unchanged, cancel)).ConfigureAwait(false);
        }
    }

    private async Task<List<JsonObject>> ListAsync(GroupResource resource, CancellationToken cancel) =>
        [.. (await StoredAsync(resource, cancel).ConfigureAwait(false)).Select(o => o.ToDocument())];

    private async Task<IReadOnlyList<StoredObject>> StoredAsync(GroupResource resource, CancellationToken cancel)
    {
        var query = new ListQuery("") { Consistency = ReadConsistency.Linearizable };
        return (await StoreOf(resource).Objects.ListAsync(query, cancel).ConfigureAwait(false)).Objects;
    }

    private IResourceStore StoreOf(GroupResource resource) =>
        catalog.Find(resource) ?? throw StatusException.ServiceUnavailable($"{resource} are not served");

    private sealed record SeenService(JsonObject Service, WriteCondition Unchanged);
}
