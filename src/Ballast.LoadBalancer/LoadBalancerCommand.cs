using System.CommandLine;
using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Tracing;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.LoadBalancer.Backends;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer;

/// <summary><c>ballast load-balancer</c>.</summary>
public static class LoadBalancerCommand
{
    public static Command Create() =>
        ComponentCommand.Create("load-balancer", "Balances API clients over the API servers that are ready.", flags =>
        {
            var bindAddress = flags.String("bind-address", "0.0.0.0", "The IP address on which to listen for clients.");
            var securePort = flags.Int("secure-port", 6443, "The port on which to listen for clients.");
            var backends = flags.StringSlice("backends", [], "The API servers to start from, as host:port.");
            var kubeconfig = flags.String(
                "kubeconfig",
                "",
                "Credentials to follow the cluster's own list of API servers with; without it the list stays as given."
            );
            var authority = flags.String(
                "certificate-authority",
                "",
                "The CA that the API servers' certificates are checked against; the kubeconfig's by default."
            );
            var stateFile = flags.String("state-file", "", "Where the list of API servers is saved across restarts.");
            var statusBindAddress = flags.String(
                "status-bind-address",
                "",
                "ip:port on which to serve status, health and metrics over plain HTTP; empty for none."
            );
            var interval = flags.Duration(
                "health-check-interval",
                TimeSpan.FromSeconds(1),
                "How often to probe each API server's /readyz."
            );
            var drainTimeout = flags.Duration(
                "drain-timeout",
                TimeSpan.FromSeconds(15),
                "How long connections stay open when an API server drains or the balancer shuts down."
            );
            var tracing = flags.String("tracing-endpoint", "", "host:port of an OTLP collector that gets a span for each connection.");
            var vip = flags.StringSlice(
                "vip",
                [],
                "Virtual addresses to serve too. One of the balancers that are given an address holds it. Needs root."
            );
            var vipEndpoint = flags.StringSlice(
                "vip-endpoint",
                [],
                "host:port by which clients know each --vip; that address with port 6443 by default. It may be one of --backends."
            );
            var gracePeriod = VipGracePeriod.Declare(flags);
            var birdSocket = flags.String(
                "bird-socket",
                "",
                "The control socket of this host's BIRD. A --vip that is in no subnet of the host is then announced by BGP."
            );
            return async (context, cancel) =>
            {
                var options = new LoadBalancerOptions
                {
                    Bind = new(Address(bindAddress.Name, bindAddress.Value), Port(securePort.Name, securePort.Value)),
                    Backends = [.. backends.Value.Select(text => Backend(backends.Name, text))],
                    Fronts = Fronts(vip.Value, vipEndpoint.Value),
                    AddressGracePeriod = gracePeriod(),
                    BirdSocket = birdSocket.Value.Length == 0 ? "" : Path.GetFullPath(birdSocket.Value),
                    Kubeconfig = kubeconfig.Value,
                    CertificateAuthority = authority.Value,
                    StateFile = stateFile.Value,
                    StatusBind = statusBindAddress.Value.Length == 0 ? null : EndPoint(statusBindAddress.Name, statusBindAddress.Value),
                    HealthCheckInterval = Positive(interval.Name, interval.Value),
                    DrainTimeout = drainTimeout.Value,
                    TracingEndpoint = tracing.Value.Length == 0 ? null : Collector(tracing.Name, tracing.Value),
                };
                HttpTransport.DisableWindowSizing();
                using var balancer = new ApiLoadBalancer(options, Prometheus.Metrics.DefaultRegistry, context.Time, context.Logs);
                context
                    .Logs.CreateLogger<ApiLoadBalancer>()
                    .LogInformation("Listening on {Endpoint} for {Backends}", balancer.Endpoint, string.Join(", ", balancer.Pool.Backends));
                await balancer.RunAsync(cancel);
                return 0;
            };
        });

    private static (IPEndPoint, BackendAddress)[] Fronts(IReadOnlyList<string> vips, IReadOnlyList<string> endpoints) =>
        endpoints.Count == 0 || endpoints.Count == vips.Count
            ? [.. vips.Select((vip, i) => Front(vip, endpoints.ElementAtOrDefault(i) ?? ""))]
            : throw new UsageException("--vip-endpoint needs --vip, with one address for each endpoint");

    private static (IPEndPoint Bind, BackendAddress Endpoint) Front(string vip, string endpoint)
    {
        var address = AddressRange.Unicast(vip)
            ?? throw new UsageException($"--vip: \"{vip}\" is not an address that other machines can use, like 192.0.2.10");
        var known = endpoint.Length == 0 ? new($"{address}", 6443) : Backend("vip-endpoint", endpoint);
        return (new(address, known.Port), known);
    }

    private static BackendAddress Backend(string flag, string text) =>
        BackendAddress.TryParse(text, out var address) ? address : throw new UsageException($"--{flag}: \"{text}\" is not host:port");

    private static IPAddress Address(string flag, string text) =>
        IPAddress.TryParse(text, out var address) ? address : throw new UsageException($"--{flag}: \"{text}\" is not an IP address");

    private static Uri Collector(string flag, string text) =>
        Tracer.ParseEndpoint(text) ?? throw new UsageException($"--{flag}: \"{text}\" is not host:port");

    private static int Port(string flag, int port) =>
        port is >= 0 and <= 65535 ? port : throw new UsageException($"--{flag}: {port} is not a port");

    private static IPEndPoint EndPoint(string flag, string text) =>
        IPEndPoint.TryParse(text, out var endpoint) && text.Contains(':', StringComparison.Ordinal)
            ? endpoint
            : throw new UsageException($"--{flag}: \"{text}\" is not ip:port");

    private static TimeSpan Positive(string flag, TimeSpan duration) =>
        duration > TimeSpan.Zero ? duration : throw new UsageException($"--{flag}: must be more than 0");
}
