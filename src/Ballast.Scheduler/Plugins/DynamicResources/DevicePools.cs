using System.Collections.Concurrent;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>A device's name in the cluster.</summary>
internal readonly record struct DeviceId(string Driver, string Pool, string Device)
{
    public override string ToString() => $"{Driver}/{Pool}/{Device}";
}

/// <summary>A device that drivers offer, with where it comes from.</summary>
internal sealed class OfferedDevice(DevicePool pool, V1ResourceSliceSpec slice, V1Device device)
{
    public DeviceId Id { get; } = new(slice.Driver, slice.Pool.Name, device.Name);

    public DevicePool Pool { get; } = pool;

    public V1Device Device { get; } = device;

    /// <summary>Several claims may have a part of it each.</summary>
    public bool IsShared => Device.AllowMultipleAllocations == true;

    // With per-device node selection, each device specifies its own nodes.
    private bool SaysItself => slice.PerDeviceNodeSelection == true;

    /// <summary>The only node that has it; null if that is left to <see cref="Reach"/>.</summary>
    public string? NodeName => SaysItself ? Device.NodeName : slice.NodeName;

    /// <summary>Which nodes reach it; null for all, or for <see cref="NodeName"/>.</summary>
    public V1NodeSelector? Reach => SaysItself ? Device.NodeSelector : slice.NodeSelector;

    public bool IsReachableFrom(string node, IDictionary<string, string> labels) =>
        !string.IsNullOrEmpty(NodeName)
            ? NodeName == node
            : (SaysItself ? Device.AllNodes : slice.AllNodes) == true
                || Reach?.NodeSelectorTerms?.Any(t => NodeSelector.Matches(t, node, labels)) == true;

    /// <summary>The attribute as text that is equal for equal values; null if the device has none.</summary>
    /// <param name="name">With the domain. Names without one are the driver's.</param>
    public string? Attribute(string name)
    {
        if (Device.Attributes is not { } attributes)
            return null;
        if (!attributes.TryGetValue(name, out var value))
        {
            var slash = name.IndexOf('/', StringComparison.Ordinal);
            if (slash < 0 || name[..slash] != Id.Driver || !attributes.TryGetValue(name[(slash + 1)..], out value))
                return null;
        }
        return value switch
        {
            { StringValue: { } text } => $"string {text}",
            { IntValue: { } number } => $"int {number}",
            { BoolValue: { } truth } => $"bool {truth}",
            { Version: { } version } => $"version {version}",
            _ => null,
        };
    }
}

/// <summary>The devices that a driver manages together, as of its newest generation.</summary>
internal sealed class DevicePool
{
    private readonly IReadOnlyList<V1ResourceSliceSpec> _slices;

    public DevicePool(IReadOnlyList<V1ResourceSliceSpec> slices)
    {
        _slices = slices;
        Driver = slices[0].Driver;
        Name = slices[0].Pool.Name;
        Devices = [.. slices.SelectMany(s => (s.Devices ?? []).Select(d => new OfferedDevice(this, s, d)))];
        Counters = slices
            .SelectMany(s => s.SharedCounters ?? [])
            .SelectMany(set => set.Counters.Select(c => (Name: (set.Name, c.Key), c.Value.Value)))
            .DistinctBy(c => c.Name)
            .ToDictionary(c => c.Name, c => Amounts.Of(c.Value));
        IsComplete = slices.Count == slices[0].Pool.ResourceSliceCount;
        IsValid =
            Devices.DistinctBy(d => d.Id).Count() == Devices.Count
            && Devices
                .SelectMany(d => d.Device.ConsumesCounters ?? [])
                .All(c => c.Counters.Keys.All(counter => Counters.ContainsKey((c.CounterSet, counter))));
        HasBindingConditions = Devices.Any(d => d.Device.BindingConditions is { Count: > 0 });
    }

    public string Driver { get; }

    public string Name { get; }

    public IReadOnlyList<OfferedDevice> Devices { get; }

    /// <summary>What devices share, by counter set and counter: the parts of one card, for instance.</summary>
    public IReadOnlyDictionary<(string Set, string Counter), Quantity> Counters { get; }

    /// <summary>False while the driver is writing it.</summary>
    public bool IsComplete { get; }

    /// <summary>False if the driver contradicts itself.</summary>
    public bool IsValid { get; }

    public bool HasBindingConditions { get; }

    /// <summary>Whether it has devices for the node, or a slice of counters whose devices may be yet to come.</summary>
    public bool Concerns(string node, IDictionary<string, string> labels) =>
        Devices.Any(d => d.IsReachableFrom(node, labels))
        || _slices.Any(s => s.Devices is null or [] && (string.IsNullOrEmpty(s.NodeName) || s.NodeName == node));

    public override string ToString() => $"{Driver}/{Name}";
}

/// <summary>All pools of the cluster. They are put together again only after a slice or a rule has changed. Thread-safe.</summary>
internal sealed class DevicePools
{
    private readonly Store<V1ResourceSlice> _slices;
    private readonly Store<V1DeviceTaintRule>? _rules;
    private int _changes;
    private (int Changes, Pools Pools) _current = (-1, new([]));

    /// <param name="slices">An informer that has not been started.</param>
    /// <param name="rules">Likewise; null if DeviceTaintRules are off.</param>
    public DevicePools(Informer<V1ResourceSlice> slices, Informer<V1DeviceTaintRule>? rules)
    {
        _rules = rules?.Store;
        rules?.AddHandler(_ => Interlocked.Increment(ref _changes));
        _slices = slices.Store;
        slices.AddHandler(_ => Interlocked.Increment(ref _changes));
    }

    public Pools Current
    {
        get
        {
            var changes = Volatile.Read(ref _changes);
            lock (_slices)
            {
                if (_current.Changes != changes)
                    _current = (changes, new(PutTogether(_rules?.List() ?? [])));
                return _current.Pools;
            }
        }
    }

    private static V1ResourceSliceSpec Tainted(V1ResourceSliceSpec slice, IReadOnlyList<V1DeviceTaintRule> rules)
    {
        return rules.Count == 0 ? slice : slice with { Devices = [.. (slice.Devices ?? []).Select(d => d with { Taints = TaintsOf(d) })] };

        V1DeviceTaint[] TaintsOf(V1Device device) =>
            [.. device.Taints ?? [], .. rules.Where(r => r.Selects(slice.Driver, slice.Pool.Name, device.Name)).Select(r => r.Spec.Taint)];
    }

    private IEnumerable<DevicePool> PutTogether(IReadOnlyList<V1DeviceTaintRule> rules) =>
        _slices
            .List()
            .Select(s => Tainted(s.Spec, rules))
            .GroupBy(s => (s.Driver, s.Pool.Name))
            .Select(pool => pool.GroupBy(s => s.Pool.Generation).MaxBy(g => g.Key)!)
            .Select(newest => new DevicePool([.. newest]))
            // Devices that are ready at once go first.
            .OrderBy(p => p.HasBindingConditions)
            .ThenBy(p => p.ToString(), StringComparer.Ordinal);
}

/// <summary>The pools at one time, in the order in which devices are taken from them.</summary>
internal sealed class Pools
{
    private const int MaxAnswers = 100_000;

    private readonly List<DevicePool> _all;
    private readonly Dictionary<string, List<int>> _ofOneNode = [];
    private readonly List<int> _ofSeveral = [];
    private readonly ConcurrentDictionary<(string Expression, OfferedDevice Device), bool> _answers = [];
    private int _answerCount;

    public Pools(IEnumerable<DevicePool> all)
    {
        _all = [.. all];
        for (var i = 0; i < _all.Count; i++)
        {
            var nodes = _all[i].Devices.Select(d => d.NodeName).Distinct().ToArray();
            if (nodes is not [{ Length: > 0 } only])
                _ofSeveral.Add(i);
            else if (_ofOneNode.TryGetValue(only, out var pools))
                pools.Add(i);
            else
                _ofOneNode[only] = [i];
        }
    }

    /// <summary>Asks the selector, unless it was asked the same before. Thread-safe.</summary>
    public bool Matches(IDeviceSelector selector, string expression, OfferedDevice device)
    {
        if (_answers.TryGetValue((expression, device), out var known))
            return known;
        var answer = selector.Matches(expression, device.Id.Driver, device.Device);
        if (Interlocked.Increment(ref _answerCount) > MaxAnswers)
        {
            _answers.Clear();
            _answerCount = 0;
        }
        return _answers[(expression, device)] = answer;
    }

    /// <summary>The pools that may have a device for the node. Most belong to one node, and are skipped for the others.</summary>
    public IEnumerable<DevicePool> For(string node) =>
        _ofOneNode.GetValueOrDefault(node, []).Concat(_ofSeveral).Order().Select(i => _all[i]);
}
