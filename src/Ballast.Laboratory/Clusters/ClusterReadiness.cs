using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Laboratory.Clusters;

/// <summary>
/// Waits until the parts of a cluster are ready. Each wait returns a few words on what it found; <see cref="Waiting"/> names what is still
/// missing.
/// </summary>
internal sealed class ClusterReadiness : IDisposable
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan UntilComponentsAnswer = TimeSpan.FromSeconds(15);

    private readonly ClusterDirectory _directory;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private readonly HttpClient _fronts;
    private readonly Lazy<ApiClient> _client;
    private ClusterPhases? _hosts;
    private string _missing = "";

    public ClusterReadiness(ClusterSpec spec, ClusterDirectory directory, TimeProvider time)
    {
        Spec = spec;
        _directory = directory;
        _time = time;
        var authority = directory.Paths(spec.ControlPlaneHosts.First()).Pki("ca.crt");
        _http = Readyz.TrustingClient(authority);
        _fronts = Readyz.TrustingClient(authority);
        // The API servers' certificates lack the balancers' own addresses.
        _fronts.DefaultRequestHeaders.Host = HostBalancer.ServerName;
        _client = new(() => ClientFactory.Create(directory.OperatorKubeconfig(spec), "ballast"));
    }

    /// <summary>The hosts that are waited for.</summary>
    public ClusterSpec Spec { get; set; }

    /// <summary>What the current wait is for, as one clause.</summary>
    public string Waiting => string.Join(", ", new[] { _hosts?.Waiting ?? "", _missing }.Where(part => part.Length > 0));

    /// <summary>
    /// Every API server answers /readyz, and so does the endpoint if its load balancers are hosts of the cluster; each of
    /// those forwards a request, which a frozen one does not.
    /// </summary>
    /// <param name="hosts">The control planes, and maybe others.</param>
    public async Task<string> ApiServersAsync(ClusterPhases hosts, CancellationToken cancel)
    {
        _hosts = hosts;
        await Task.WhenAll(hosts.ReadyAsync(cancel), PollAsync(UnavailableFrontsAsync, cancel));
        return $"{Spec.ApiServers.Count} behind {Spec.Endpoint}";

        async Task<string> UnavailableFrontsAsync()
        {
            if (Spec.Front is not null && !await EndpointAnswersAsync(cancel))
                return $"the endpoint {Spec.Endpoint}";
            var answers = await Task.WhenAll(
                Spec.Fronts.Select(async front => await Readyz.AnswersAsync(_fronts, front.Address, cancel) ? "" : front.Name)
            );
            return string.Join(", ", answers.Where(unavailable => unavailable.Length > 0));
        }
    }

    /// <summary>Whether the endpoint currently reaches an API server.</summary>
    public Task<bool> EndpointAnswersAsync(CancellationToken cancel) =>
        Readyz.AnswersAsync(_http, new Uri($"{Spec.Endpoint}/readyz"), cancel);

    /// <summary>Every host that is a node is registered and Ready.</summary>
    public async Task<string> NodesAsync(CancellationToken cancel)
    {
        var wanted = Spec.Hosts.Where(h => h.IsNode).Select(h => h.Name).ToArray();
        await PollAsync(
            async () =>
            {
                var nodes = await _client.Value.Resources<V1Node>().ListAsync(ListScope.All, cancel);
                var ready = nodes.Items.Where(n => n.IsReady).Select(n => n.Metadata.Name).ToHashSet();
                return string.Join(", ", wanted.Where(n => !ready.Contains(n)).Select(n => $"node {n} is not Ready"));
            },
            cancel
        );
        return $"{wanted.Length} Ready";
    }

    /// <summary>Every static pod of every control plane is Ready, and so is every kube-proxy.</summary>
    public async Task<string> ControlPlanePodsAsync(CancellationToken cancel)
    {
        string[] components =
            Spec.Topology == Topology.Stacked
                ? ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"]
                : ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
        var proxies = Spec.Hosts.Where(h => Spec.SettingsOf(h).RunsContainers).Select(h => $"{HostProxy.Component}-{h.Name}");
        var wanted = Spec.ControlPlaneHosts.SelectMany(h => components.Select(c => $"{c}-{h.Name}")).Concat(proxies).ToArray();
        await PollAsync(
            async () =>
            {
                var pods = await _client.Value.Resources<V1Pod>().ListAsync(new("kube-system", "tier in (control-plane, node)"), cancel);
                var ready = pods.Items.Where(p => p.IsReady).Select(p => p.Metadata.Name).ToHashSet();
                return string.Join(", ", wanted.Where(n => !ready.Contains(n)).Select(n => $"pod {n} is not Ready"));
            },
            cancel
        );
        return $"{wanted.Length} Ready";
    }

    /// <summary>
    /// Asks each component as <c>status</c> does. A mirror pod may be Ready from before a restart, and a host's balancer only becomes ready
    /// with its next health check. The wait is short, because the user may have injected a fault.
    /// </summary>
    /// <param name="deadline">Ends the wait earlier, which is no failure.</param>
    /// <returns>Those that are still not ready.</returns>
    public async Task<IEnumerable<HostProblem>> ComponentsAsync(CancellationToken deadline, CancellationToken cancel)
    {
        var components = new ComponentReadiness(_directory.Flags, _time);
        return (await Task.WhenAll(Spec.Hosts.Except(Spec.Fronts).Select(OfHostAsync))).SelectMany(problems => problems);

        Task<List<HostProblem>> OfHostAsync(ClusterHost host) =>
            new Poll(PollEvery, UntilComponentsAnswer, _time).ReadUntilAsync<List<HostProblem>>(
                async () => [.. await components.OfHostAsync(host.Name, _directory.Paths(host), cancel)],
                problems => problems.Count == 0 || deadline.IsCancellationRequested,
                cancel
            );
    }

    public void Dispose()
    {
        _http.Dispose();
        _fronts.Dispose();
        if (_client.IsValueCreated)
            _client.Value.Dispose();
    }

    private async Task PollAsync(Func<Task<string>> missing, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                _missing = await missing();
            }
            catch (Exception failure) when (failure.IsApiFailure)
            {
                _missing = $"the API does not answer ({failure.Message})";
            }
            if (_missing.Length == 0)
                return;
            await Task.Delay(PollEvery, _time, cancel);
        }
    }
}
