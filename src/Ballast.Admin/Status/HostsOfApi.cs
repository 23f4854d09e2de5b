using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Client.Nodes;
using Ballast.Etcd;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>
/// A cluster of machines, as one of its control planes sees it: nodes and static pods from the API, etcd's members from etcd itself.
/// Per-host load balancers are checked; the external front load balancer is not.
/// </summary>
internal sealed class HostsOfApi : IStatusSource
{
    private readonly Host _host;
    private readonly TimeProvider _time;

    /// <param name="paths">The control plane's files.</param>
    /// <exception cref="ClusterException">It is not a control plane.</exception>
    public HostsOfApi(HostPaths paths, TimeProvider time)
    {
        _host = HostIdentity.Read(paths);
        _time = time;
        if (CloneCheck.VerdictOn(paths) is { } verdict)
            throw new ClusterException(verdict) { Hint = ResetAdvice.For(paths) };
        if (!HostIdentity.IsControlPlane(paths))
            throw new ClusterException($"{_host.Name} is not a control plane: only control planes know the whole cluster", 2);
        if (paths.Root == "/" && !AddressChange.IsOfThisMachine(_host.Address))
            throw new ClusterException(
                $"this machine no longer has the address {_host.Address}: give that back, "
                    + "or write its new one into the cluster file and run ballast apply"
            );
    }

    public string Kubeconfig => _host.Paths.Kubeconfig("admin.conf");

    public string Flags => _host.Paths.Flags;

    public RestoreJournals Journals => RestoreJournals.Of(_host.Paths);

    public IEnumerable<(string Name, HostPaths Paths)> Files => [(_host.Name, _host.Paths)];

    public async Task<ClusterStatus> LookAsync(StatusProbes probes, CancellationToken cancel)
    {
        using var api = ClientFactory.Create(Kubeconfig, "ballast");
        // Without a quorum the endpoint may have no backend left, but this host's API server still answers from its cache.
        using var own = ClientFactory.CreateDirect(Kubeconfig, new(_host.Address, ApiServerPort.On(_host.Paths)), "ballast");
        var version = await probes.RunAsync("the endpoint", token => api.GetAsync<VersionInfo?>("version", token), null);
        try
        {
            return await LookAsync(version is null ? own : api, probes, cancel);
        }
        catch (Exception unavailable) when (unavailable.IsApiFailure)
        {
            throw new ClusterException(
                unavailable is TimeoutException
                    ? "the API could not be asked in time"
                    : $"the API cannot be asked: {unavailable.ApiMessage}"
            )
            {
                Hint = unavailable is HttpOperationException { IsForbidden: true }
                    ? $"ballast rbac reconcile{Flags}"
                    : $"see the log of the kubelet here: {_host.Paths.LogHint("kubelet")}",
            };
        }
    }

    /// <summary>Asks this host's own load balancer.</summary>
    public Task<IReadOnlyList<BackendStatus>> BackendsAsync(string? front, CancellationToken cancel) =>
        BalancerBackends.ReadAsync(_host.Loopback, cancel);

    private async Task<ClusterStatus> LookAsync(ApiClient api, StatusProbes probes, CancellationToken cancel)
    {
        // If it does not answer, its pod reports that.
        var backends = new StatusProbes(_time, cancel).RunAsync("the load balancer", token => BackendsAsync(null, token), []);
        var kubelets = probes.RunAsync("the kubelets' events", token => KubeletSigns.ReadAsync(api, _time, token), null);
        var cluster = await AskAsync(token => ClusterObjects.CachedConfigurationAsync(api, token));
        var nodes = await AskAsync(token => api.Resources<V1Node>().ListCachedAsync(ListScope.All, token));
        var claimed = await AskAsync(token => api.Resources<V1Pod>().ListCachedAsync(MirrorPods.Scope, token));
        var etcd = await EtcdAsync(cluster, MirrorPods.Credible(claimed, nodes), cancel);
        var isStacked = cluster.ExternalEtcd is null;
        var witnesses = await AskAsync(token => Witnesses.ListCachedAsync(api, token));
        var stacked = etcd.Voters.Where(m => isStacked && witnesses.All(w => w.Name != m.Name));
        var hosts = HostsOf(_host, nodes, claimed, stacked).ConvertAll(h => h with { ApiPort = cluster.ApiPort });
        var controlPlanes = hosts.Where(h => h.Role == "control-plane").Select(h => h.Name).ToList();
        return new(cluster.ClusterName, isStacked ? "stacked" : "external", cluster.Server, Kubeconfig)
        {
            Hosts = [.. isStacked ? [] : etcd.Voters.Select(EtcdHost), .. hosts, .. witnesses.SelectMany(w => WitnessHost(w, etcd))],
            VirtualAddress = cluster.VirtualAddress is { } vip
                ? await probes.RunAsync<VirtualAddressStatus?>(
                    "this host's neighbour table",
                    async token =>
                        await VirtualAddressStatus.ReadAsync(new(vip, cluster.ApiPort), hosts.Where(h => h.Role == "control-plane"), token),
                    null
                )
                : null,
            Etcd = etcd.Voters,
            // Until it has discovered the API servers, its only backend is the endpoint.
            Backends = [.. (await backends).Where(b => hosts.Exists(h => b.Address == h.Backend))],
            HostProblems =
            [
                .. nodes.SelectMany(NodeProblems.Of),
                .. (await kubelets)?.Against(nodes) ?? [],
                .. nodes.Where(n => !n.IsControlPlane && controlPlanes.Contains(n.Name())).Select(WithoutRole),
                .. etcd.Problems(isStacked ? controlPlanes : [], _host.Paths.Flags),
                .. witnesses
                    .Where(w => etcd.IsConfirmed && !etcd.Learners.Contains(w.Name) && !WitnessHost(w, etcd).Any())
                    .Select(WithoutMember),
            ],
            Observed =
            [
                .. NodeProblems.OfUnheard(nodes),
                .. hosts.SelectMany(ProblemsOf).Select(state => new Problem(HealthChecks.Nodes, state)),
                .. PodNetwork.Problems(nodes),
                .. UnfinishedChanges.OfEtcd(isStacked, etcd.Voters.ExceptBy(witnesses.Select(w => w.Name), m => m.Name), hosts),
            ],
        };

        Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> ask) => Probe.RunAsync(ask, _time, cancel);
    }

    /// <summary>This host, and each one with a stacked etcd member, is a control plane whatever has become of its Node.</summary>
    internal static List<HostStatus> HostsOf(Host self, IList<V1Node> nodes, IList<V1Pod> claimed, IEnumerable<EtcdMemberStatus> stacked)
    {
        var known = stacked
            .Where(m => Uri.CheckHostName(m.Name) != UriHostNameType.Unknown) // One that has never started goes by its URL.
            .Select(m => EtcdHost(m) with { Role = "control-plane" })
            .UnionBy([new HostStatus(self.Name, "control-plane", self.Address.ToString(), "", "running", "")], h => h.Name)
            .ToList();
        var controlPlanes = nodes.Where(n => n.IsControlPlane).Select(n => n.Name()).Concat(known.Select(h => h.Name)).ToHashSet();
        var pods = MirrorPods.Credible(claimed, controlPlanes);
        return
        [
            .. nodes
                .Select(n => HostOf(n, controlPlanes.Contains(n.Name()), pods))
                .Select(h => h with { Missing = [.. ControlPlaneComponents.MissingOn(h)] })
                .UnionBy(known, h => h.Name)
                .OrderBy(h => h.Role, StringComparer.Ordinal)
                .ThenBy(h => h.Name, StringComparer.Ordinal),
        ];
    }

    internal static IEnumerable<string> ProblemsOf(HostStatus host)
    {
        if (host.Node != "Ready")
            yield return $"node {host.Name} is {(host.Node.Length == 0 ? "not registered" : host.Node)}";
        foreach (var component in host.Components.Where(c => c.State != "running"))
            yield return $"{component.Name}@{host.Name} is not Ready";
        foreach (var component in host.Missing)
            yield return $"{component}@{host.Name} has no pod";
    }

    private static HostProblem WithoutRole(V1Node node) =>
        new(
            node.Name(),
            $"the control plane {node.Name()} passes for a worker",
            "its node has lost the label of its role",
            $"kubectl label node {node.Name()} {NodeRoles.ControlPlaneLabel}="
        );

    private static HostProblem WithoutMember(Witness witness) =>
        new(
            witness.Name,
            $"the witness {witness.Name} has no etcd member",
            "it was removed, or the quorum was made anew",
            $"ballast etcd replace on {witness.Name} or, if it is gone for good, {Witnesses.ForgetCommand(witness.Name)}"
        );

    private static IEnumerable<HostStatus> WitnessHost(Witness witness, EtcdSurvey etcd) =>
        etcd.Voters.Where(m => m.Name == witness.Name).Select(m => EtcdHost(m) with { Role = "witness", Zone = witness.Zone });

    private static HostStatus HostOf(V1Node node, bool isControlPlane, IEnumerable<V1Pod> pods)
    {
        var labels = node.Metadata.Labels ?? new Dictionary<string, string>();
        return new(
            node.Metadata.Name,
            isControlPlane ? "control-plane" : "worker",
            node.Status?.Addresses?.FirstOrDefault(a => a.Type == "InternalIP")?.Address ?? "",
            labels.TryGetValue("topology.kubernetes.io/zone", out var zone) ? zone : "",
            node.IsReady || node.IsUnheard ? "running" : "stopped",
            node.Readiness
        )
        {
            Components =
            [
                .. pods.Where(p => p.Spec.NodeName == node.Metadata.Name && p.Metadata.Labels?.ContainsKey("component") == true)
                    .OrderBy(p => p.Metadata.Name, StringComparer.Ordinal)
                    .Select(p => new ComponentStatus(p.Metadata.Labels["component"], 0, MirrorPods.StateOf(p), 0)),
            ],
        };
    }

    /// <summary>A member that answers is running, even while it has no leader.</summary>
    private static HostStatus EtcdHost(EtcdMemberStatus member) =>
        new(
            member.Name,
            "etcd",
            new Uri(member.Endpoint).DnsSafeHost,
            "",
            member.Version.Length > 0 ? "running"
                : member.Unknown ? "unknown"
                : "stopped",
            ""
        )
        {
            Components = member.Version.Length > 0 ? [new("etcd", 0, "running", 0)] : [],
        };

    /// <summary>An external member is named after its host, because the API knows no other name for it.</summary>
    private async Task<EtcdSurvey> EtcdAsync(ClusterConfiguration cluster, IEnumerable<V1Pod> pods, CancellationToken cancel)
    {
        var expected = cluster.ExternalEtcd?.Endpoints.Select(e => (Name: new Uri(e).Host, Url: new Uri(e))).ToList() ?? Stacked(pods);
        using var etcd = Connect([.. expected.Select(m => m.Url)]);
        var answers = await Task.WhenAll(expected.Select(m => EtcdMemberStatus.AskAsync(etcd, m.Name, m.Url, _time, cancel)));
        return await EtcdSurvey.TakeAsync(answers, Connect, cluster.ExternalEtcd is not null, _time, cancel);

        EtcdClient Connect(IReadOnlyList<Uri> urls) =>
            cluster.ExternalEtcd is { } external
                ? ClusterEtcd.Connect(urls, external.On(_host.Paths), _time, Probe.ClientTimeout)
                : ClusterEtcd.Connect(urls, _host.Paths, _time, Probe.ClientTimeout);
    }

    /// <summary>This host's own member comes first: if the quorum was made anew without the others, they tell of the old one.</summary>
    private List<(string Name, Uri Url)> Stacked(IEnumerable<V1Pod> pods) =>
        [
            .. pods.Where(p => p.GetLabel("component") == "etcd" && ClusterEtcd.UrlOf(p) is not null)
                .Select(p => (Name: p.Spec.NodeName, Url: ClusterEtcd.UrlOf(p)!))
                .Append((_host.Name, Url: new MachineEtcd(_host, _time).Own))
                .DistinctBy(m => m.Name)
                .OrderByDescending(m => m.Name == _host.Name),
        ];
}
