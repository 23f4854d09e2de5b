using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.ControllerManager.DeviceTaintEviction;

/// <summary>The taints that drivers and DeviceTaintRules put on devices. No I/O.</summary>
internal sealed class DeviceTaints(Store<V1ResourceSlice> slices, Store<V1DeviceTaintRule>? rules)
{
    private const string NoExecute = "NoExecute";

    private readonly IIndex<V1ResourceSlice> _byPool = slices.AddIndex("pool", s => [PoolOf(s.Spec.Driver, s.Spec.Pool.Name)]);

    /// <summary>Pool names are scoped to their driver.</summary>
    public static string PoolOf(string driver, string pool) => $"{driver}/{pool}";

    /// <summary>The devices of the slice that evict pods, each with its taints.</summary>
    public static Dictionary<string, List<V1DeviceTaint>> In(V1ResourceSlice slice) =>
        (slice.Spec.Devices ?? [])
            .Select(d => (d.Name, Taints: (d.Taints ?? []).Where(t => t.Effect == NoExecute).ToList()))
            .Where(d => d.Taints.Count > 0)
            .ToDictionary(d => d.Name, d => d.Taints);

    /// <summary>When the claim's users must be evicted; null if they may stay.</summary>
    public DateTime? EvictionTime(Resourcev1ResourceClaim claim) =>
        (claim.Status?.Allocation?.Devices?.Results ?? [])
            .SelectMany(d => TaintsOf(d).Concat(RuledOn(d)).Select(t => EndOf(t, d.Tolerations)))
            .Min();

    /// <summary>Whether the rule evicts the claim's users sooner or later, or would if its effect were NoExecute.</summary>
    public static bool Hits(V1DeviceTaintRule rule, Resourcev1ResourceClaim claim) =>
        (claim.Status?.Allocation?.Devices?.Results ?? []).Any(d =>
            rule.Selects(d.Driver, d.Pool, d.Device) && EndOf(rule.Spec.Taint with { Effect = NoExecute }, d.Tolerations) is not null
        );

    private IEnumerable<V1DeviceTaint> RuledOn(V1DeviceRequestAllocationResult device) =>
        (rules?.List() ?? [])
            .Where(r => r.Spec.Taint.Effect == NoExecute && r.Selects(device.Driver, device.Pool, device.Device))
            .Select(r => r.Spec.Taint);

    /// <summary>A driver replaces its slices one by one, each with the pool's next generation: the older ones no longer count.</summary>
    private IEnumerable<V1DeviceTaint> TaintsOf(V1DeviceRequestAllocationResult device)
    {
        var pool = _byPool[PoolOf(device.Driver, device.Pool)];
        if (pool.Count == 0)
            return [];
        var newest = pool.Max(s => s.Spec.Pool.Generation);
        return pool.Where(s => s.Spec.Pool.Generation == newest)
            .SelectMany(s => s.Spec.Devices ?? [])
            .Where(d => d.Name == device.Device)
            .SelectMany(d => d.Taints ?? [])
            .Where(t => t.Effect == NoExecute);
    }

    /// <returns>Null if the taint is tolerated forever.</returns>
    private static DateTime? EndOf(V1DeviceTaint taint, IList<V1DeviceToleration>? tolerations)
    {
        var since = taint.TimeAdded ?? DateTime.MinValue;
        var matching = (tolerations ?? []).Where(t => t.Tolerates(taint)).ToList();
        if (matching.Count == 0)
            return since;
        if (matching.Exists(t => t.TolerationSeconds is null))
            return null;
        return since.PlusSeconds(Math.Clamp(matching.Min(t => t.TolerationSeconds!.Value), 0, int.MaxValue));
    }
}
