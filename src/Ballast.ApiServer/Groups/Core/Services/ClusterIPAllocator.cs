using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>
/// Allocates cluster IPs. Each allocation is an IPAddress object named after the address, so no two servers allocate the same one.
/// </summary>
/// <param name="catalog">For the ranges (ServiceCIDR) and the allocations (IPAddress).</param>
/// <param name="random">Where in a range the search begins.</param>
internal sealed class ClusterIPAllocator(IResourceCatalog catalog, Random random)
{
    public const string Taken = "provided IP is already allocated";

    private static readonly GroupResource Addresses = new("networking.k8s.io", "ipaddresses");
    private static readonly GroupResource Ranges = new("networking.k8s.io", "servicecidrs");

    /// <summary>The ranges that may be used now, in order of their age.</summary>
    public async Task<IReadOnlyList<IPRange>> RangesAsync(CancellationToken cancel)
    {
        var found = await Store(Ranges)
            .Objects.ListAsync(new ListQuery("") { Consistency = ReadConsistency.Linearizable }, cancel)
            .ConfigureAwait(false);
        return
        [
            .. found
                .Objects.Select(o => o.ToDocument())
                .Where(d => !d.IsBeingDeleted && IsReady(d))
                .OrderBy(d => d.Text("metadata", "creationTimestamp"), StringComparer.Ordinal)
                .SelectMany(d => d.Strings("spec", "cidrs"))
                .Select(IPRange.Parse),
        ];
    }

    /// <summary>Also true if no controller has set the condition yet.</summary>
    private static bool IsReady(JsonObject range) =>
        range.Objects("status", "conditions").All(c => c.Text("type") != "Ready" || c.Text("status") == "True");

    /// <summary>Allocates exactly <paramref name="address"/>, at once. Returns null on success, otherwise the reason.</summary>
    /// <exception cref="StorageException"><see cref="StorageError.ConditionFailed"/>.</exception>
    public async Task<string?> AllocateAsync(
        JsonObject service,
        WriteCondition unchanged,
        IPAddress address,
        IReadOnlyList<IPRange> ranges,
        CancellationToken cancel
    )
    {
        if (WhyNotIn(ranges, address) is { } outside)
            return outside;
        if (await AdmitAsync(service, address, cancel).ConfigureAwait(false) is not { } admitted)
            return Taken;
        try
        {
            await Store(Addresses)
                .Objects.While([unchanged])
                .CreateAsync(address.ToString(), admitted.Json, null, cancel)
                .ConfigureAwait(false);
            return null;
        }
        catch (StorageException taken) when (taken.Error == StorageError.KeyExists)
        {
            return Taken;
        }
    }

    public static string? WhyNotIn(IReadOnlyList<IPRange> ranges, IPAddress address) =>
        ranges.Any(r => r.Contains(address)) ? null : $"provided IP ({address}) is not in the valid range";

    /// <summary>The creation of its IPAddress, as admission lets it pass; null if there is one.</summary>
    public async Task<WriteCondition?> PrepareAsync(JsonObject service, IPAddress address, CancellationToken cancel) =>
        await AdmitAsync(service, address, cancel).ConfigureAwait(false) is { } admitted
            ? new(KeyOf(address.ToString()), 0, new(Addresses, admitted.Json))
            : null;

    /// <summary>The same for any free address of <paramref name="range"/>; null if there is none.</summary>
    public async Task<(IPAddress Address, WriteCondition Creation)?> PrepareNextAsync(
        JsonObject service,
        IPRange range,
        CancellationToken cancel
    )
    {
        foreach (var number in Numbers(range))
        {
            var address = range[number];
            if (
                await Store(Addresses).Objects.GetAsync(address.ToString(), ReadConsistency.Any, cancel).ConfigureAwait(false) is null
                && await PrepareAsync(service, address, cancel).ConfigureAwait(false) is { } creation
            )
            {
                return (address, creation);
            }
        }
        return null;
    }

    /// <summary>The deletion of its IPAddress; null if that is another's, or has a finalizer and is left to the repair loop.</summary>
    public async Task<WriteCondition?> PrepareReleaseAsync(JsonObject service, string address, CancellationToken cancel)
    {
        if (await Store(Addresses).Objects.GetAsync(address, ReadConsistency.Linearizable, cancel).ConfigureAwait(false) is not { } stored)
            return null;
        var allocation = stored.ToDocument();
        var parent = allocation.Object("spec", "parentRef");
        return parent.Text("namespace") == service.Namespace && parent.Text("name") == service.Name && !allocation.Finalizers.Any()
            ? new(KeyOf(address), stored.Version) { IsDeleted = true }
            : null;
    }

    /// <summary>Releases exactly this <paramref name="allocation"/>, not a later one of the same address.</summary>
    public async Task ReleaseAsync(JsonObject allocation, CancellationToken cancel)
    {
        try
        {
            await Store(Addresses)
                .DeleteAsync(new(UserInfo.ApiServer, "", allocation.Name), new DeleteOptions { PreconditionUid = allocation.Uid }, cancel)
                .ConfigureAwait(false);
        }
        catch (StatusException gone) when (gone.Code is 404 or 409)
        {
            // Already released by someone else.
        }
    }

    private string KeyOf(string address) => $"{Store(Addresses).Definition.StoragePrefix}/{address}";

    private async Task<StoredObject?> AdmitAsync(JsonObject service, IPAddress address, CancellationToken cancel)
    {
        var document = new JsonObject
        {
            ["apiVersion"] = "networking.k8s.io/v1",
            ["kind"] = "IPAddress",
            ["metadata"] = new JsonObject
            {
                ["name"] = address.ToString(),
                ["labels"] = new JsonObject
                {
                    ["ipaddress.kubernetes.io/ip-family"] =
                        address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork ? "IPv4" : "IPv6",
                    ["ipaddress.kubernetes.io/managed-by"] = "ipallocator.k8s.io",
                },
            },
            ["spec"] = new JsonObject
            {
                ["parentRef"] = new JsonObject
                {
                    ["group"] = "",
                    ["resource"] = "services",
                    ["namespace"] = service.Namespace,
                    ["name"] = service.Name,
                },
            },
        };
        try
        {
            return await Store(Addresses)
                .CreateAsync(new(UserInfo.ApiServer, "", address.ToString()) { DryRun = true }, document, cancel)
                .ConfigureAwait(false);
        }
        catch (StatusException taken) when (taken.Reason == "AlreadyExists")
        {
            return null;
        }
    }

    /// <summary>Yields each offset once: the dynamic band from a random start, wrapping around, then the static band.</summary>
    private IEnumerable<UInt128> Numbers(IPRange range)
    {
        var reserved = range.Reserved;
        var count = range.Count;
        var open = count - reserved;
        var start = (UInt128)random.NextInt64((long)UInt128.Min(open, long.MaxValue));
        for (UInt128 i = 0; i < open; i++)
            yield return reserved + 1 + ((start + i) % open);
        for (UInt128 number = 1; number <= reserved; number++)
            yield return number;
    }

    private IResourceStore Store(GroupResource resource) =>
        catalog.Find(resource) ?? throw StatusException.ServiceUnavailable($"{resource} are not served");
}
