using Ballast.ApiMachinery.Quantities;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>An unallocated claim, with each request's alternatives in order of preference.</summary>
internal sealed record OpenClaim(Resourcev1ResourceClaim Claim, IReadOnlyList<IReadOnlyList<DeviceRequest>> Requests);

/// <summary>A device for a request of a claim.</summary>
/// <param name="Claim">The claim's index.</param>
/// <param name="Request">Which one it is for.</param>
/// <param name="Device">The device.</param>
/// <param name="Taken">What the request takes of a shared device; null for one that it has alone.</param>
internal sealed record ChosenDevice(int Claim, DeviceRequest Request, OfferedDevice Device, IReadOnlyDictionary<string, Quantity>? Taken);

/// <summary>
/// Looks for devices on one node for all claims of a pod at once: it takes the first that fits for each request, and backtracks if that
/// leaves nothing for a later one. The first solution wins.
/// </summary>
internal sealed class DeviceSearch(
    IReadOnlyList<OpenClaim> claims,
    IReadOnlyList<DevicePool> pools,
    DeviceUse use,
    Func<DeviceRequest, OfferedDevice, bool> isSelected,
    Func<bool> isLate,
    string node,
    IDictionary<string, string> labels
)
{
    /// <summary>The API stores no more for one claim.</summary>
    private const int MaxDevices = 32;

    // The number of steps between clock checks.
    private const int StepsATime = 256;

    private readonly List<ChosenDevice> _chosen = [];
    private readonly Dictionary<DeviceRequest, List<OfferedDevice>> _candidates = new(ReferenceEqualityComparer.Instance);
    private int _steps;

    /// <summary>Whether the search was abandoned, so a solution may still exist. Constraints can make a search endless.</summary>
    public bool IsGivenUp { get; private set; }

    /// <summary>Null if the node does not have what the claims need.</summary>
    public IReadOnlyList<ChosenDevice>? Run() => Satisfy(0, 0) ? _chosen : null;

    private bool Satisfy(int claim, int request)
    {
        if (claim == claims.Count)
            return true;
        if (request == claims[claim].Requests.Count)
            return Satisfy(claim + 1, 0);
        foreach (var alternative in claims[claim].Requests[request])
        {
            if (!_candidates.TryGetValue(alternative, out var candidates))
                _candidates[alternative] = candidates = Candidates(alternative);
            if (IsGivenUp)
                return false;
            var count = alternative.WantsAll ? candidates.Count : alternative.Count;
            if (count > 0 && Take(claim, request, alternative, candidates, 0, count))
                return true;
        }
        return false;
    }

    /// <summary>
    /// Takes <paramref name="missing"/> more devices, none of them before <paramref name="from"/>: the order of the devices of one request
    /// makes no difference.
    /// </summary>
    private bool Take(int claim, int request, DeviceRequest alternative, List<OfferedDevice> candidates, int from, int missing)
    {
        if (missing == 0)
            return Satisfy(claim, request + 1);
        if (_chosen.Count(c => c.Claim == claim) + missing > MaxDevices)
            return false;
        for (var i = from; i < candidates.Count && !IsOver(); i++)
        {
            var device = candidates[i];
            if (!device.IsShared && !candidates[^1].IsShared && candidates.Count - i < missing)
                return false;
            if (TryChoose(claim, alternative, device) is { } choice)
            {
                _chosen.Add(choice);
                if (Take(claim, request, alternative, candidates, device.IsShared && !alternative.WantsAll ? i : i + 1, missing - 1))
                    return true;
                _chosen.RemoveAt(_chosen.Count - 1);
            }
            if (alternative.WantsAll)
                return false;
        }
        return false;
    }

    private bool IsOver() => IsGivenUp = IsGivenUp || (++_steps % StepsATime == 0 && isLate());

    /// <summary>The node's devices that the request is about; for one that wants all, also those that are taken.</summary>
    private List<OfferedDevice> Candidates(DeviceRequest request)
    {
        if (request.WantsAll && pools.Any(p => (!p.IsComplete || !p.IsValid) && p.Concerns(node, labels)))
            return [];
        return
        [
            .. pools
                .Where(p => p.IsComplete && p.IsValid)
                .SelectMany(p => p.Devices)
                .Where(d => d.IsReachableFrom(node, labels))
                .Where(d => request.WantsAll || request.IsAdmin || d.IsShared || !use.IsUsed(d.Id))
                .TakeWhile(_ => !(IsGivenUp = IsGivenUp || isLate())) // Selectors can be slow.
                .Where(d => isSelected(request, d) && HasCapacity(request, d))
                // Shareable devices go last.
                .OrderBy(d => d.IsShared),
        ];
    }

    private ChosenDevice? TryChoose(int claim, DeviceRequest request, OfferedDevice device)
    {
        if ((device.Device.Taints ?? []).Any(t => t.Effect is "NoSchedule" or "NoExecute" && !request.Tolerates(t)))
            return null;
        if (Amounts.Taken(device.Device, request.Capacity) is not { } taken)
            return null;
        var now = _chosen.Where(c => ReferenceEquals(c.Device, device)).ToArray();
        if (request.IsAdmin)
        {
            if (now.Any(c => c.Claim == claim))
                return null;
        }
        else if (device.IsShared)
        {
            if (taken.Any(t => Sum(now, t.Key) + use.Taken(device.Id, t.Key) + t.Value > Amounts.Of(device.Device.Capacity[t.Key].Value)))
                return null;
        }
        else if (now.Any(c => !c.Request.IsAdmin) || use.IsUsed(device.Id))
            return null;
        if (!HasCounters(device) || !MeetsConstraints(claim, request, device))
            return null;
        return new(claim, request, device, device.IsShared ? taken : null);
    }

    /// <summary>Asking for capacity also selects among devices that are not shared.</summary>
    private static bool HasCapacity(DeviceRequest request, OfferedDevice device) =>
        request.Capacity is null
        || Amounts.Taken(device.Device, request.Capacity)?.All(t => t.Value <= Amounts.Of(device.Device.Capacity[t.Key].Value)) == true;

    private static Quantity Sum(IEnumerable<ChosenDevice> chosen, string capacity) =>
        chosen.Aggregate(Quantity.Zero, (sum, c) => c.Taken is { } taken ? sum + taken[capacity] : sum);

    /// <summary>Whether there is enough left of what the pool's devices share.</summary>
    private bool HasCounters(OfferedDevice device)
    {
        if (device.Device.ConsumesCounters is not { Count: > 0 } wanted)
            return true;
        var users = device
            .Pool.Devices.Where(d => d.Device.ConsumesCounters is { Count: > 0 } && !ReferenceEquals(d, device))
            .Where(d => use.IsUsed(d.Id) || _chosen.Any(c => ReferenceEquals(c.Device, d)))
            .Append(device)
            .SelectMany(d => d.Device.ConsumesCounters)
            .ToArray();
        return wanted.All(w =>
            w.Counters.Keys.All(counter =>
                users
                    .Where(u => u.CounterSet == w.CounterSet && u.Counters.ContainsKey(counter))
                    .Aggregate(Quantity.Zero, (sum, u) => sum + Amounts.Of(u.Counters[counter].Value))
                <= device.Pool.Counters[(w.CounterSet, counter)]
            )
        );
    }

    private bool MeetsConstraints(int claim, DeviceRequest request, OfferedDevice device)
    {
        foreach (var constraint in claims[claim].Claim.Spec.Devices.Constraints ?? [])
        {
            if (!request.IsAmong(constraint.Requests))
                continue;
            if ((constraint.MatchAttribute ?? constraint.DistinctAttribute) is not { } name)
                throw new PluginException($"claim {claims[claim].Claim.Metadata.Name}: empty constraint (unsupported constraint type?)");
            if (device.Attribute(name) is not { } value)
                return false;
            var others = _chosen
                .Where(c => c.Claim == claim && c.Request.IsAmong(constraint.Requests))
                .Select(c => c.Device.Attribute(name));
            if (constraint.MatchAttribute is not null ? others.Any(o => o != value) : others.Contains(value))
                return false;
        }
        return true;
    }
}
