using System.Net;
using Ballast.Admin;
using Ballast.Admin.Bird;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.Etcd;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Faults;
using Ballast.Laboratory.Network;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Laboratory.Hosts;

/// <summary>A cluster of <c>up</c>: processes are inspected directly on its hosts, whether the API answers or not.</summary>
internal sealed class LabStatusSource(ClusterDirectory directory, TimeProvider time) : IStatusSource
{
    private readonly ClusterSpec _spec = directory.Load();
    private readonly IReadOnlyList<HostFault> _faults = FaultsOf(directory.Load());

    public string Kubeconfig => directory.OperatorKubeconfig(_spec);

    public string Flags => directory.Flags;

    public RestoreJournals Journals => directory.Journals;

    public IEnumerable<(string Name, HostPaths Paths)> Files => _spec.Hosts.Select(h => (h.Name, directory.Paths(h)));

    public async Task<ClusterStatus> LookAsync(StatusProbes probes, CancellationToken cancel)
    {
        var seen = _spec.Hosts.AsParallel().AsOrdered().Select(HostOf).ToList();
        var nodes = probes.RunAsync("the API", NodesAsync, null);
        var etcd = EtcdAsync(seen, cancel);
        var backends = probes.RunAsync("the load balancer", token => BackendsAsync(null, token), []);
        var endpoint = _spec.Front is null
            ? probes.RunAsync($"the endpoint {_spec.Endpoint}", EndpointProblemAsync, null)
            : Task.FromResult<string?>(null);
        var damage = await endpoint is null ? await probes.RunAsync($"the endpoint {_spec.Endpoint}", DamageAsync, null) : null;
        var ready = await nodes;
        if (ready is not null)
            await probes.RunAsync("the etcd of Events", AskForEventsAsync, false);
        HostStatus[] hosts =
        [
            .. seen.Select(h => h with { Node = ready?.GetValueOrDefault(h.Name)?.Readiness ?? "", Missing = MissingOn(h) }),
        ];
        string[] states =
        [
            .. hosts.SelectMany(ProblemsOf),
            .. hosts.All(h => h.State == "stopped") ? new[] { $"the whole cluster is stopped; try: ballast up{Flags}" } : [],
            .. _spec.IsChanging ? new[] { $"a change of the hosts is not finished; try: ballast up{Flags}" } : [],
            .. ready is null ? [] : NodeProblemsOf(hosts),
            .. _faults.Select(fault => $"{fault}, until ballast node heal{Flags}"),
        ];
        return new(_spec.Name, _spec.Topology.ToString().ToLowerInvariant(), _spec.Endpoint, directory.AdminKubeconfig(_spec))
        {
            LoadBalancer = _spec.LoadBalancer.ToString().ToLowerInvariant(),
            VirtualAddress = await probes.RunAsync("this machine's neighbour table", token => VirtualAddressAsync(hosts, token), null),
            Hosts = hosts,
            Etcd = (await etcd).Voters,
            HostProblems =
            [
                .. ready?.Values.SelectMany(NodeProblems.Of) ?? [],
                .. (await etcd).Problems(_spec.Settled.EtcdHosts.Select(h => h.Name), directory.Flags),
            ],
            Backends = await backends,
            Damage = damage,
            Observed =
            [
                .. await endpoint is { } unavailable ? new Problem[] { new(HealthChecks.Endpoint, unavailable) } : [],
                .. ready is null ? [] : NodeProblems.OfUnheard(ready.Values),
                .. states.Select(state => new Problem(HealthChecks.Nodes, state)),
                .. ready is null ? [] : PodNetwork.Problems(ready.Values),
            ],
        };
    }

    public Task<IReadOnlyList<BackendStatus>> BackendsAsync(string? front, CancellationToken cancel) =>
        new BackendReader(_spec, directory) { Asked = _spec.Fronts.FirstOrDefault(h => h.Name == front) }.ReadAsync(cancel);

    internal static IEnumerable<string> NodeProblemsOf(IEnumerable<HostStatus> hosts) =>
        from host in hosts
        where host is { Role: "control-plane" or "worker", State: "running", Node: not "Ready" }
        select $"node {host.Name} is {(host.Node.Length == 0 ? "not registered" : host.Node)}";

    private async Task<VirtualAddressStatus?> VirtualAddressAsync(IEnumerable<HostStatus> hosts, CancellationToken cancel)
    {
        var endpoint = _spec.ServedEndpoints[0];
        if (endpoint.VirtualAddress is { } routed && _spec.HasRoutedZones)
            return new(routed, "") { Bgp = Files.Any(host => new HostBird(host.Paths).IsSetUp) };
        var holders = hosts.Where(h =>
            h.State == "running" && h.Role == (endpoint.VirtualAddress is null ? "load-balancer" : "control-plane")
        );
        return (endpoint.VirtualAddress ?? _spec.VirtualAddress) is null
            ? null
            : await VirtualAddressStatus.ReadAsync(IPEndPoint.Parse(endpoint.HostPort), holders, cancel);
    }

    /// <summary>Only where they have an etcd of their own: the API servers stay ready without it.</summary>
    private async Task<bool> AskForEventsAsync(CancellationToken cancel)
    {
        var manifests = Files.Select(host => host.Paths.Manifest("kube-apiserver")).Where(File.Exists);
        if (!manifests.Any(manifest => File.ReadAllText(manifest).Contains("/events#", StringComparison.Ordinal)))
            return false;
        using var api = ClientFactory.Create(Kubeconfig, "ballast");
        await api.Resources<Corev1Event>().FindAsync("default", "any", cancel);
        return true;
    }

    private IEnumerable<string> ProblemsOf(HostStatus host)
    {
        // Its fault is named below.
        if (host.State == HostStatus.CutOff)
            yield break;
        if (host.State != "running")
        {
            yield return $"{host.Name} is {host.State}";
            yield break;
        }
        foreach (var component in host.Components.Where(c => c.State == "paused"))
            yield return $"{component.Name}@{host.Name} is paused";
        foreach (var component in host.Missing)
            yield return $"{component}@{host.Name} is not running";
    }

    private string[] MissingOn(HostStatus host) =>
        [.. ControlPlaneComponents.MissingOn(host), .. Daemons(host.Role).Except(host.Components.Select(c => c.Name))];

    private string[] Daemons(string role) =>
        role switch
        {
            "etcd" => ["kubelet"],
            "witness" => ["kubelet", EtcdHostRole.WitnessComponent],
            "load-balancer" when _spec.VirtualAddress is null => [HostBalancer.Component],
            "load-balancer" => [HostBalancer.Component, HostBalancer.VirtualAddressHolder],
            _ when _spec.RunsContainers => ["kubelet", HostBalancer.Component, HostProxy.Component, HostContainerd.Component],
            _ => ["kubelet", HostBalancer.Component],
        };

    private static IReadOnlyList<HostFault> FaultsOf(ClusterSpec spec) => spec.HasNetwork ? new ClusterNetwork(spec).Faults.All : [];

    private HostStatus HostOf(ClusterHost host)
    {
        var processes = directory.Processes(host).List();
        var state =
            processes.Count == 0 ? "stopped"
            : processes.All(p => p.Paused || p.Component == HostProcesses.Watchdog) ? "paused"
            : _faults.Any(f => f.IsCutOff && f.Host == host.Name) ? HostStatus.CutOff
            : "running";
        return new(host.Name, RoleName(host.Role), host.Address, host.Zone, state, Node: "")
        {
            Components =
            [
                .. processes
                    .Where(p => ClusterHosts.Components.Contains(p.Component))
                    .OrderBy(c => c.Component, StringComparer.Ordinal)
                    .Select(c => new ComponentStatus(c.Component, c.Id, c.Paused ? "paused" : "running", c.MemoryBytes())),
            ],
        };
    }

    private static string RoleName(HostRole role) =>
        role switch
        {
            HostRole.ControlPlane => "control-plane",
            HostRole.LoadBalancer => "load-balancer",
            HostRole.Etcd => "etcd",
            HostRole.Witness => "witness",
            _ => "worker",
        };

    private async Task<Dictionary<string, V1Node>?> NodesAsync(CancellationToken cancel)
    {
        using var api = ClientFactory.Create(Kubeconfig, "ballast");
        return (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items.ToDictionary(n => n.Metadata.Name);
    }

    /// <summary>A cluster whose first <c>up</c> was interrupted has no configuration either, but has lost nothing.</summary>
    internal static Damage WithoutConfiguration(ClusterDirectory directory)
    {
        var evidence = $"the ConfigMap kube-system/{ClusterObjects.ConfigurationName} is missing";
        return directory.WasFormed
            ? new("etcd may have lost its data", evidence, $"ballast etcd snapshot restore FILE{directory.Flags}")
            : new("the cluster is not completely set up yet", evidence, $"ballast up{directory.Flags}");
    }

    /// <summary>Goes the administrator's way. The other questions bypass the endpoint and RBAC, so they work on an empty etcd.</summary>
    private async Task<Damage?> DamageAsync(CancellationToken cancel)
    {
        var emptied = WithoutConfiguration(directory);
        try
        {
            return await IsConfiguredAsync(directory.AdminKubeconfig(_spec)) ? null : emptied;
        }
        catch (HttpOperationException refused) when (refused.IsForbidden)
        {
            return await IsConfiguredAsync(Kubeconfig)
                ? new("admin.conf has lost its permissions", refused.StatusMessage, $"ballast rbac reconcile{Flags}")
                : emptied;
        }

        async Task<bool> IsConfiguredAsync(string kubeconfig)
        {
            using var api = ClientFactory.Create(kubeconfig, "ballast");
            var scope = ListScope.One("kube-system", ClusterObjects.ConfigurationName);
            return (await api.Resources<V1ConfigMap>().ListCachedAsync(scope, cancel)).Count > 0;
        }
    }

    /// <summary>A member that is paused or whose host is gone never answers, so it is not asked.</summary>
    private async Task<EtcdSurvey> EtcdAsync(IEnumerable<HostStatus> hosts, CancellationToken cancel)
    {
        using var client = directory.ConnectEtcd(_spec, time, Probe.ClientTimeout);
        var members = await Task.WhenAll(
            _spec.EtcdHosts.Select(host =>
            {
                var url = new Uri($"https://{host.Address.WithPort(2379)}");
                return WhyEtcdIsUnavailable(hosts.First(h => h.Name == host.Name)) is { } why
                    ? Task.FromResult(EtcdMemberStatus.Unavailable(host.Name, url, why))
                    : EtcdMemberStatus.AskAsync(client, host.Name, url, time, cancel);
            })
        );
        var paths = directory.Paths(_spec.EtcdHosts.First());
        return await EtcdSurvey.TakeAsync(members, Connect, isExternal: false, time, cancel);

        EtcdClient Connect(IReadOnlyList<Uri> urls) => ClusterEtcd.Connect(urls, paths, time, Probe.ClientTimeout);
    }

    internal static string? WhyEtcdIsUnavailable(HostStatus host) =>
        host.State is "stopped" or HostStatus.CutOff ? $"its host is {host.State}"
        : host.Components.Any(c => c is { Name: "etcd", State: "paused" }) ? "it is paused"
        : null;

    /// <summary>
    /// An external load balancer is someone else's, but clients of this cluster depend on it. Null if it leads to an API server.
    /// </summary>
    private async Task<string?> EndpointProblemAsync(CancellationToken cancel)
    {
        using var readiness = new ClusterReadiness(_spec, directory, time);
        return await readiness.EndpointAnswersAsync(cancel)
            ? null
            : $"the endpoint {_spec.Endpoint} does not reach an API server: {string.Join(", ", _spec.ApiServers)}";
    }
}
