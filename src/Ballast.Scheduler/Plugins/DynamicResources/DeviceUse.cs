using Ballast.ApiMachinery.Quantities;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>Which devices claims have, and how much of them.</summary>
internal sealed class DeviceUse
{
    private readonly IIndex<Resourcev1ResourceClaim> _shown;
    private readonly Dictionary<string, List<V1DeviceRequestAllocationResult>> _pending;

    /// <param name="shown">See <see cref="IndexOn"/>.</param>
    /// <param name="pending">Claims whose devices the API does not show yet.</param>
    public DeviceUse(IIndex<Resourcev1ResourceClaim> shown, IEnumerable<Resourcev1ResourceClaim> pending)
    {
        _shown = shown;
        _pending = pending.SelectMany(Devices).GroupBy(d => IdOf(d).ToString()).ToDictionary(g => g.Key, g => g.ToList());
    }

    /// <summary>Finds the claims that have a device by its <see cref="DeviceId"/>.</summary>
    public static IIndex<Resourcev1ResourceClaim> IndexOn(Store<Resourcev1ResourceClaim> claims) =>
        claims.AddIndex("device", c => Devices(c).Select(d => IdOf(d).ToString()).Distinct());

    public bool IsUsed(DeviceId device) => device.ToString() is var id && (_shown.Count(id) > 0 || _pending.ContainsKey(id));

    /// <summary>What claims have of a shared device.</summary>
    public Quantity Taken(DeviceId device, string capacity)
    {
        var id = device.ToString();
        return _shown[id]
            .SelectMany(Devices)
            .Where(d => IdOf(d) == device)
            .Concat(_pending.GetValueOrDefault(id, []))
            // The API may show a share that is still pending.
            .DistinctBy(d => d.ShareID)
            .Select(d => d.ConsumedCapacity is { } all && all.TryGetValue(capacity, out var amount) ? Amounts.Of(amount) : Quantity.Zero)
            .Aggregate(Quantity.Zero, (sum, amount) => sum + amount);
    }

    // Admin access does not consume a device.
    private static IEnumerable<V1DeviceRequestAllocationResult> Devices(Resourcev1ResourceClaim claim) =>
        (claim.Status?.Allocation?.Devices?.Results ?? []).Where(r => r.AdminAccess != true);

    private static DeviceId IdOf(V1DeviceRequestAllocationResult result) => new(result.Driver, result.Pool, result.Device);
}
