using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Status;
using Ballast.ComponentBase.Http;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Hosts;

/// <summary>
/// Reads backend state from the front load balancer or, if that is external, from a control plane's own. If that one is unreachable, probes
/// the API servers directly.
/// </summary>
internal sealed class BackendReader(ClusterSpec spec, ClusterDirectory directory)
{
    /// <summary>The load balancer in front to ask; null for any that answers.</summary>
    public ClusterHost? Asked { get; init; }

    public async Task<IReadOnlyList<BackendStatus>> ReadAsync(CancellationToken cancel)
    {
        if (spec is { Front: null, HasNetwork: true })
            return await AskServersAsync(cancel);
        if (spec.LoadBalancer != LoadBalancerKind.Haproxy)
            return await BalancerBackends.ReadAsync((Front ?? Running).IPAddress, cancel);
        using var http = new HttpClient(new HttpTransport().CreateHandler());
        return HAProxyServers(await http.GetStringAsync(new Uri(Status(Front!), ";csv"), cancel), spec.ControlPlaneHosts);
    }

    private async Task<IReadOnlyList<BackendStatus>> AskServersAsync(CancellationToken cancel)
    {
        using var http = Readyz.TrustingClient(directory.Paths(spec.ControlPlaneHosts.First()).Pki("ca.crt"));
        return await Task.WhenAll(
            spec.ControlPlaneHosts.Select(async host => new BackendStatus(
                host.Address.WithPort(6443),
                await Readyz.AnswersAsync(http, host.Address, cancel) ? "Ready" : "Down",
                0
            ))
        );
    }

    /// <summary>Any front load balancer that responds will do. A frozen one still accepts connections.</summary>
    private ClusterHost? Front =>
        Asked ?? spec.Fronts.FirstOrDefault(h => !IsFrozen(h) && ListeningPort.Answers(h.IPAddress, HostBalancer.StatusPort)) ?? spec.Front;

    private bool IsFrozen(ClusterHost host) => directory.Processes(host).List().Any(p => p.Component == HostBalancer.Component && p.Paused);

    private ClusterHost Running =>
        spec.ControlPlaneHosts.FirstOrDefault(h => directory.Processes(h).List().Any(p => p.Component == HostBalancer.Component))
        ?? spec.ControlPlaneHosts.First();

    private static Uri Status(ClusterHost host) => new($"http://{host.Address.WithPort(HostBalancer.StatusPort)}/");

    /// <param name="csv">HAProxy's statistics, whose first line names the columns.</param>
    /// <param name="hosts">The hosts that its servers are named after.</param>
    internal static IReadOnlyList<BackendStatus> HAProxyServers(string csv, IEnumerable<ClusterHost> hosts)
    {
        var lines = csv.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.TrimStart('#', ' ').Split(',')).ToList();
        var columns = lines.Count == 0 ? [] : lines[0];
        var proxy = Array.IndexOf(columns, "pxname");
        var server = Array.IndexOf(columns, "svname");
        var state = Array.IndexOf(columns, "status");
        var open = Array.IndexOf(columns, "scur");
        var rows = lines.Skip(1).Where(l => l.Length == columns.Length).ToLookup(l => (l[proxy], l[server]));
        return
        [
            .. hosts.Select(host =>
            {
                var ready = rows[(HAProxyConfig.Ready, host.Name)];
                var alive = rows[(HAProxyConfig.Alive, host.Name)];
                return new BackendStatus(
                    host.Address.WithPort(6443),
                    IsUp(ready) ? "Ready"
                        : IsUp(alive) ? "NotReady"
                        : "Down",
                    rows[(HAProxyConfig.Serving, host.Name)].Concat(alive).Sum(r => int.Parse(r[open], CultureInfo.InvariantCulture))
                );
            }),
        ];

        bool IsUp(IEnumerable<string[]> servers) => servers.Any(s => s[state].StartsWith("UP", StringComparison.Ordinal));
    }
}
