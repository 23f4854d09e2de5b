using Ballast.ComponentBase.Health;

namespace Ballast.Etcd;

/// <summary>
/// A client of one etcd cluster. Connections are opened on demand and shared by all calls; disposing it fails in-flight calls.
/// Safe for concurrent use.
/// </summary>
/// <remarks>
/// Each write is one call. Several in one transaction would share a revision, and a watch that resumes from the first would miss the
/// others. An HTTP/2 client of our own would save 18 % of a merge patch, for a thousand lines that every write depends on.
/// </remarks>
public sealed class EtcdClient : IDisposable
{
    private readonly EndpointPool? _pool;
    private readonly EtcdOptions _options = new([]);
    private readonly TimeProvider _time = TimeProvider.System;

    public EtcdClient(EtcdOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _pool = new EndpointPool(options, time);
        Endpoints = options.Endpoints;
        var calls = new Calls(_pool, options, time);
        KeyValues = new KeyValueCalls(calls);
        var watches = new WatchCalls(_pool, options, time);
        Watches = options.DecorateWatches?.Invoke(watches) ?? watches;
        Leases = new LeaseCalls(calls);
        Members = new MemberCalls(calls);
        Maintenance = new MaintenanceCalls(calls, _pool, options);
    }

    /// <summary>A client of a store in this process. It has no endpoints, and no members to maintain.</summary>
    public EtcdClient(IKeyValues keyValues, IWatches watches, ILeases leases)
    {
        KeyValues = keyValues;
        Watches = watches;
        Leases = leases;
        Endpoints = [];
    }

    public IReadOnlyList<Uri> Endpoints { get; }

    public IKeyValues KeyValues { get; }

    /// <summary>The last answer to <see cref="IKeyValues.CurrentRevisionAsync"/>; null for a store in this process.</summary>
    public StoreRevision? LastRevision => (KeyValues as KeyValueCalls)?.LastRevision;

    public IWatches Watches { get; }

    public ILeases Leases { get; }

    public IMembers Members => field ?? throw NoMembers();

    public IMemberMaintenance Maintenance => field ?? throw NoMembers();

    /// <summary>A client of other endpoints, with the same credentials and limits. The caller disposes of it.</summary>
    public EtcdClient For(IEnumerable<Uri> endpoints) => new(_options with { Endpoints = [.. endpoints] }, _time);

    public void Dispose() => _pool?.Dispose();

    private static NotSupportedException NoMembers() => new("a store in this process has no members");
}
