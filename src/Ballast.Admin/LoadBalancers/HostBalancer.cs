using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.LoadBalancers;

/// <summary>
/// The per-host load balancer. Everything on the host reaches the API through it, so no API server or front balancer is a single point of
/// failure. It is a static pod, because the kubelet needs no API to start one. It discovers the API servers from the API, persists the
/// list, and uses the kubelet's identity.
/// </summary>
public sealed class HostBalancer(Host host)
{
    public const string Component = "load-balancer";

    /// <summary>The daemon that holds the load balancers' shared address.</summary>
    public const string VirtualAddressHolder = "virtual-address";

    /// <inheritdoc cref="NodeLocalBalancer.Port"/>
    public const int Port = NodeLocalBalancer.Port;

    /// <summary>Where it reports on its backends, plain HTTP on <see cref="Host.Loopback"/>.</summary>
    public const int StatusPort = 8404;

    /// <inheritdoc cref="NodeLocalBalancer.ServerName"/>
    public const string ServerName = NodeLocalBalancer.ServerName;

    /// <summary>On a control plane, the virtual addresses that it competes for, each with its endpoint.</summary>
    public IReadOnlyList<(string Address, string Endpoint)> Fronts { get; init; } = [];

    /// <summary>Of the <see cref="Fronts"/>; null for the default.</summary>
    public TimeSpan? GracePeriod { get; init; }

    /// <summary>The control socket of the host's BIRD; null if it has none.</summary>
    public string? BirdSocket { get; init; }

    public string Server => $"https://{new IPEndPoint(host.Address, Port)}";

    /// <param name="seeds">The initial backends: HOST:PORT of API servers or of a load balancer in front of them.</param>
    public StaticPod Pod(IReadOnlyList<string> seeds) =>
        new(
            Component,
            $"ballast/{Component}:{BallastVersion.Text}",
            [
                Component,
                $"--bind-address={host.Address}",
                $"--secure-port={Port}",
                $"--backends={string.Join(',', seeds)}",
                // Each host probes every API server: half as often as a front does, because there are many hosts.
                $"--health-check-interval={(Fronts.Count == 0 ? 2 : 1)}s",
                $"--kubeconfig={host.Paths.Kubeconfig("kubelet.conf")}",
                $"--state-file={host.Paths.LoadBalancerState}",
                $"--status-bind-address={new IPEndPoint(host.Loopback, StatusPort)}",
                .. BirdSocket is null ? Array.Empty<string>() : [$"--bird-socket={BirdSocket}"],
                .. Fronts.Count == 0
                    ? Array.Empty<string>()
                    :
                    [
                        $"--vip={string.Join(',', Fronts.Select(front => front.Address))}",
                        $"--vip-endpoint={string.Join(',', Fronts.Select(front => front.Endpoint))}",
                        .. VipGracePeriod.Arguments(GracePeriod),
                    ],
            ],
            "10m"
        )
        {
            Tier = "node",
            // Start the replacement quickly: a draining balancer accepts no new connections. One in front also has its address to hand on.
            TerminationGracePeriodSeconds = Fronts.Count == 0 ? 2 : 3,
            Liveness = StaticPod.QuickLiveness(host.Loopback.ToString(), StatusPort),
            Readiness = StaticPod.HttpProbe("HTTP", host.Loopback.ToString(), StatusPort, "/readyz", 5, 2),
            Startup = StaticPod.HttpProbe("HTTP", host.Loopback.ToString(), StatusPort, "/livez", 1, 240),
            HostPaths = new Dictionary<string, string>
            {
                ["kubeconfig"] = host.Paths.Kubeconfig("kubelet.conf"),
                ["kubelet-certs"] = host.Paths.KubeletCertificates,
                ["load-balancer-state"] = Path.GetDirectoryName(host.Paths.LoadBalancerState)!,
            },
        };
}
