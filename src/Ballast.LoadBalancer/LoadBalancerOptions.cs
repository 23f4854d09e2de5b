using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer;

/// <summary>The command-line settings.</summary>
public sealed record LoadBalancerOptions
{
    /// <summary>Where clients connect.</summary>
    public required IPEndPoint Bind { get; init; }

    /// <summary>The servers to start from.</summary>
    public required IReadOnlyList<BackendAddress> Backends { get; init; }

    /// <summary>With it the balancer follows the cluster's own list of servers; empty: it stays with <see cref="Backends"/>.</summary>
    public string Kubeconfig { get; init; } = "";

    public string CertificateAuthority { get; init; } = "";

    /// <summary>Where the list is remembered; empty: nowhere.</summary>
    public string StateFile { get; init; } = "";

    /// <summary>Where status and metrics are served, plain HTTP; null: nowhere.</summary>
    public IPEndPoint? StatusBind { get; init; }

    /// <summary>
    /// The virtual addresses to compete for, each with the port to serve there and the backend that leads to it. What arrives at a virtual
    /// address would go round in circles through such a backend.
    /// </summary>
    public IReadOnlyList<(IPEndPoint Bind, BackendAddress Endpoint)> Fronts { get; init; } = [];

    /// <summary>The control socket of the host's BIRD; empty without BGP.</summary>
    public string BirdSocket { get; init; } = "";

    public TimeSpan AddressGracePeriod { get; init; } = VipGracePeriod.Default;

    /// <summary>An OTLP collector; null for no tracing.</summary>
    public Uri? TracingEndpoint { get; init; }

    public TimeSpan HealthCheckInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long connections may stay open at a server that drains, and at the balancer when it stops.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(15);
}
