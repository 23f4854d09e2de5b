using System.Net;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;
using Ballast.Proxy.ApiServers;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.LoadBalancers;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Peers;
using Ballast.Proxy.Serving;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Services;

/// <summary>Keeps the kernel's Service rules in step with the API. A sync costs as much as the Services that have changed.</summary>
internal sealed class ServiceProxy
{
    private static readonly ObjectKey Api = new("default", "kubernetes");

    private readonly ChangedServices _changed;
    private readonly FrontendClaims _claims = new();
    private readonly HashSet<Destination> _mayHaveStaleFlows = [];
    private readonly ProxyOptions _options;
    private readonly ServiceCatalog _catalog;
    private readonly ClusterNodes _nodes;
    private readonly PeerHealth _health;
    private readonly HostPorts? _hostPorts;
    private readonly InterfaceAddresses _interfaces;
    private readonly ServiceRules _rules;
    private readonly NftTable _table;
    private readonly RuleBacklog _backlog;
    private readonly StaleFlows _flows;
    private readonly BalancerWatch _balancer;
    private readonly ConnectionResets _resets;
    private readonly HealthCheckPorts _healthChecks;
    private readonly PortConflicts _conflicts;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private volatile Lazy<ExternalIPGuard> _externalIPs;
    private NodeView _view;
    private bool _watchesInterfaces;

    public ServiceProxy(
        ProxyOptions options,
        ServiceCatalog catalog,
        ClusterNodes nodes,
        PeerHealth health,
        HostPorts? hostPorts,
        InterfaceAddresses interfaces,
        NetworkTools tools,
        Repairs repairs,
        IEventRecorder events,
        ComponentContext context
    )
    {
        _options = options;
        _catalog = catalog;
        _nodes = nodes;
        _health = health;
        _hostPorts = hostPorts;
        _interfaces = interfaces;
        _time = context.Time;
        _log = context.Logs.CreateLogger<ServiceProxy>();
        _changed = new(_time.GetUtcNow());
        Loop = new("Service rules", options.MinSyncPeriod, options.SyncPeriod, context);
        _rules = new(options);
        _table = new(ServiceRules.Table, tools, repairs);
        _backlog = new(_table, destination => _claims.Winner(destination) is { } winner ? _rules.Of(winner) : [], Declared);
        _flows = new(options, tools, context);
        _balancer = new(context);
        _resets = new(options, tools, context);
        _healthChecks = new(() => !Loop.IsStuck, context.Logs);
        _healthChecks.Failed += (key, why) =>
        {
            if (catalog.Services.Store.Get(key) is { } service)
                events.Event(service, EventType.Warning, "FailedToStartServiceHealthcheck", $"Node {options.NodeName}: {why}", "Listen");
        };
        _conflicts = new(options.NodeName, catalog, tools, events, _log);
        _externalIPs = new(CollectAddresses, LazyThreadSafetyMode.PublicationOnly);
        _view = CurrentView();

        catalog.Services.AddHandler(service => Queue(ObjectKey.Of(service), ProxyMetrics.ServiceChanges));
        catalog.Slices.AddHandler(slice => SliceWritten(null, slice), SliceWritten, SliceLeft);
        catalog.Ranges.AddHandler(changed: _ => AddressesChanged());
        nodes.OnChange(AddressesChanged);
        hostPorts?.OnChange(Loop.Request);
        health.Changed += Loop.Request;
        _balancer.Changed += () =>
        {
            _changed.Add(Api);
            Loop.Request();
        };
    }

    public SyncLoop Loop { get; }

    /// <summary>The kernel has the rules for what was known a moment ago.</summary>
    public event Action? Committed;

    private IEnumerable<IPNetwork> ServiceRanges => _catalog.Ranges.Store.List().SelectMany(range => Parsed.Networks(range.Spec?.Cidrs));

    public async Task RunAsync(CancellationToken cancel)
    {
        await Task.WhenAll(_catalog.WaitForSyncAsync(cancel), _nodes.WaitForSyncAsync(cancel));
        if (_options.Dns is { } dns)
        {
            var nobody = new ObjectKey("", "");
            Claim(
                nobody,
                [
                    .. new[] { "udp", "tcp" }.Select(protocol => new Frontend(
                        nobody,
                        FrontendKind.NodeDns,
                        new(dns.Address, protocol, 53),
                        [dns.Listen]
                    )),
                ]
            );
        }
        if (_options.NodePortAddresses.Count > 0)
            WatchInterfaces();
        try
        {
            await Supervisor.RunAsync(
                [
                    ("Service rules", stop => Loop.RunAsync(SyncAsync, stop)),
                    ("Watch of the Service rules", stop => _table.WatchAsync(Loop.Request, stop)),
                    ("Conntrack", _flows.RunAsync),
                    ("Load balancer", stop => _options.BalancerStatus is { } at ? _balancer.RunAsync(at, stop) : Task.CompletedTask),
                    ("Resets", _resets.RunAsync),
                ],
                _log,
                cancel
            );
        }
        finally
        {
            if (_watchesInterfaces)
                _interfaces.Changed -= InterfacesChanged;
            await _healthChecks.ListenAsync([]);
        }
    }

    private async Task SyncAsync(bool verify, CancellationToken cancel)
    {
        var started = _time.GetTimestamp();
        var full = !_table.IsInSync;
        var keys = _changed.Keys;
        await _conflicts.LookAsync(keys, verify, cancel);
        var affected = RefreshView();
        ProxyMetrics.Syncing();
        var causes = new List<DateTimeOffset>();
        foreach (var key in keys.Union(affected))
        {
            if (_changed.Take(key) is { } cause)
                causes.Add(cause);
            Update(key);
        }
        // A table that is replaced must be whole, and a pause between syncs would make short transactions crawl.
        _backlog.Fill(all: full || _options.MinSyncPeriod > TimeSpan.Zero);
        if (!_backlog.IsEmpty)
            Loop.Request();
        var ranges = ClusterNodes.PodRangesOf(_nodes.Own).ToList();
        var hostPorts = _hostPorts?.Within(ranges) ?? [];
        _table.Declare(this, NodeRules(ranges, hostPorts));

        full = await ProxyMetrics.CountFailureAsync(_table.CommitAsync(cancel));
        ProxyMetrics.Synced(full, _time.GetElapsedTime(started), _time.GetUtcNow(), causes);
        if (full)
            _log.LogInformation("Wrote the rules of {Count} Services", _catalog.Services.Store.Count);

        Committed?.Invoke();
        if (full)
            SuspectAllFlows(hostPorts);
        foreach (var destination in _mayHaveStaleFlows)
            _flows.KeepOnly(destination, [.. _claims.Winner(destination)?.Serving ?? []]);
        _mayHaveStaleFlows.Clear();
        // Never one that the Service still uses, for want of another.
        _resets.Reset([.. ApiRoutes(frontend => _balancer.Current.Ejected.Except(frontend.Serving))]);
        _resets.Verify([.. ApiRoutes(_ => _balancer.Current.Ready)]);
        await _healthChecks.ListenAsync(_view.NodePortAddresses);
    }

    /// <summary>Each address of the Service <c>kubernetes</c>, with each of these servers that is of its family.</summary>
    private IEnumerable<(IPEndPoint Service, IPEndPoint Server)> ApiRoutes(Func<Frontend, IEnumerable<IPEndPoint>> servers) =>
        from frontend in _claims.Of(Api)
        where frontend is { Kind: FrontendKind.ClusterIP, Destination.Protocol: "tcp", Serving.Count: > 0 }
        from server in servers(frontend)
        where frontend.Destination.Family.Has(server.Address)
        select (new IPEndPoint(frontend.Destination.Address, frontend.Destination.Port), server);

    /// <summary>The rules that belong to no Service.</summary>
    private IEnumerable<NftObject> NodeRules(List<IPNetwork> ranges, List<HostPort> hostPorts) =>
        [
            .. IPFamily.Both.SelectMany(family => _rules.Base(family, ServiceRanges, ranges)),
            .. HostPorts.Rules(hostPorts, ranges, _rules.Masquerade),
            .. _options is { PodRoutes: true, ProbeNodes: true } ? ProbePod.Rules(ranges, _rules.Masquerade) : [],
        ];

    /// <summary>A UDP flow that began while the rules were gone would never be translated.</summary>
    private void SuspectAllFlows(List<HostPort> hostPorts)
    {
        foreach (var port in hostPorts.Where(port => port.Protocol == "udp"))
        {
            foreach (var address in port.HostIP is { } only ? [only] : _view.Addresses.Where(IPFamily.Of(port.Target.Address).Has))
                _flows.KeepOnly(new(address, port.Protocol, port.Port), [port.Target]);
        }
        _mayHaveStaleFlows.UnionWith(_claims.Destinations.Where(destination => destination.Protocol == "udp"));
    }

    private void Update(ObjectKey key)
    {
        if (_catalog.Services.Store.Get(key) is not { } service || ServiceCatalog.HasOtherProxy(service))
        {
            _conflicts.Forget(key);
            Claim(key, []);
            _healthChecks.Remove(key);
            return;
        }
        var view = key == Api ? _view with { AvoidedServers = _balancer.Current.Avoided } : _view;
        var frontends = new ServiceFrontends(service, [.. _catalog.SlicesOf(service)], view);
        Claim(key, frontends.List());
        _conflicts.Report(service, frontends.Conflicts);
        if (frontends.Warning is { } warning)
            _log.LogWarning("Service {Service}: {Warning}", key, warning);
        if (Parsed.Port(service.Spec.HealthCheckNodePort) is { } port)
            _healthChecks.Set(key, port, frontends.LocalEndpoints);
        else
            _healthChecks.Remove(key);
    }

    private void Claim(ObjectKey service, IReadOnlyList<Frontend> frontends)
    {
        ProxyMetrics.Replaced(_claims.Of(service), frontends);
        _backlog.Add(service.Namespace, _claims.Replace(service, frontends).Distinct());
    }

    private void Declared(Destination destination)
    {
        // A node that is up refuses a SYN for a pod that is gone. Only a lost node or path leaves TCP clients waiting.
        var isAnyLost = _view.AvoidsSomeNode || (_balancer.Current.Avoided.Count > 0 && _claims.Winner(destination)?.Service == Api);
        if (destination.Protocol == "udp" || (destination.Protocol == "tcp" && isAnyLost))
            _mayHaveStaleFlows.Add(destination);
    }

    /// <summary>Returns the Services that look different from this node now.</summary>
    private List<ObjectKey> RefreshView()
    {
        (var before, _view) = (_view, CurrentView());
        IEnumerable<ObjectKey> affected = [];
        var hasMoved = !before.Addresses.SequenceEqual(_view.Addresses) || !before.NodePortAddresses.SequenceEqual(_view.NodePortAddresses);
        if (before.Zone != _view.Zone || hasMoved)
            affected = _catalog.Services.Store.List().Select(ObjectKey.Of);
        else if (before.Unreachable != _view.Unreachable || before.CutOff != _view.CutOff)
            affected =
                from slice in _catalog.Slices.Store.List()
                where (slice.Endpoints ?? []).Any(endpoint => before.Reaches(endpoint) != _view.Reaches(endpoint))
                select ServiceCatalog.ServiceOf(slice);
        if (before.ExternalIPs != _view.ExternalIPs)
            affected = affected.Concat(_catalog.Services.Store.List().Where(s => s.Spec.ExternalIPs?.Count > 0).Select(ObjectKey.Of));
        if (before.Listeners != _view.Listeners)
            affected = affected.Concat(_catalog.WithAddresses(AssignedAddresses.OfNodes).Select(ObjectKey.Of));
        return [.. affected];
    }

    private NodeView CurrentView()
    {
        var addresses =
            _options.NodePortAddresses.Count == 0
                ? ClusterNodes.AddressesOf(_nodes.Own)
                : _interfaces.List().Select(own => own.Address).Where(own => _options.NodePortAddresses.Any(range => range.Contains(own)));
        return new(_options.NodeName, ClusterNodes.ZoneOf(_nodes.Own), [.. addresses], _health.Unreachable)
        {
            CutOff = _health.CutOff,
            ExternalIPs = _externalIPs,
            Addresses = [.. ClusterNodes.AddressesOf(_nodes.Own)],
            Listeners = _conflicts.Listeners,
            DnsServer = _options.Dns?.Listen,
        };
    }

    private ExternalIPGuard CollectAddresses()
    {
        WatchInterfaces();
        var own = _interfaces.List().ToList();

        return new()
        {
            ClusterRanges = [.. _options.ClusterCidrs, .. ServiceRanges],
            Nodes = [.. _nodes.AllAddresses(), .. own.Select(a => a.Address)],
            Links = [.. own.Select(a => new IPNetwork(a.Address, a.PrefixLength))],
            ApiPorts = [.. _catalog.ApiPorts],
        };
    }

    private void WatchInterfaces()
    {
        if (!_watchesInterfaces)
            _interfaces.Changed += InterfacesChanged;
        _watchesInterfaces = true;
    }

    private void InterfacesChanged(object? sender, EventArgs change) => AddressesChanged();

    private void AddressesChanged()
    {
        _externalIPs = new(CollectAddresses, LazyThreadSafetyMode.PublicationOnly);
        Loop.Request();
    }

    private void SliceLeft(V1EndpointSlice slice) => Queue(ServiceCatalog.ServiceOf(slice), ProxyMetrics.EndpointChanges);

    private void SliceWritten(V1EndpointSlice? was, V1EndpointSlice now)
    {
        if (was is not null && ServiceCatalog.ServiceOf(was) != ServiceCatalog.ServiceOf(now))
            SliceLeft(was);
        Queue(ServiceCatalog.ServiceOf(now), ProxyMetrics.EndpointChanges, _changed.CauseOf(was, now));
    }

    private void Queue(ObjectKey service, ChangeMetrics changes, DateTimeOffset? cause = null)
    {
        if (service == Api)
            AddressesChanged();
        changes.Add();
        ProxyMetrics.Queued(_time.GetUtcNow());
        _changed.Add(service, cause);
        Loop.Request();
    }
}
