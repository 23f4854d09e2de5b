using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;
using Ballast.LoadBalancer.Proxy;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>
/// Makes the balancer of a control plane one in front too: it listens on a virtual address, and competes for it. The process that serves
/// is the one that announces, so if it dies or hangs, the address moves.
/// </summary>
internal sealed class VirtualFront : IDisposable
{
    private readonly ProxyListener _listener;
    private readonly AddressCandidate _candidate;

    /// <param name="listener">Bound to the address, whether or not this host has it.</param>
    /// <param name="beside">This host's own address.</param>
    /// <param name="servers">Those that the listener leads to.</param>
    /// <param name="route">Null if the host has no BGP.</param>
    /// <param name="log">Logs when the address comes or goes.</param>
    public VirtualFront(
        ProxyListener listener,
        IPAddress beside,
        IEnumerable<Backend> servers,
        HealthMonitor health,
        RoutePreference? route,
        AddressElector elector,
        TimeProvider time,
        ILogger log
    )
    {
        _listener = listener;
        var address = listener.Endpoint.Address;
        var fitness = new FrontFitness(servers, health, time);
        var uplink = UplinkCheck.OfThisHost(time);
        _candidate = new(
            address,
            () => VirtualAddress.OnThisHost(address, route is null ? beside : null),
            fitness.Candidacy,
            elector,
            time,
            log
        )
        {
            OpenRoute = () => route is null ? null : RoutedAddress.For(address),
            PrefersRoute = () => route?.IsPreferred() is { } isPreferred ? !uplink.LosesLargePackets() && isPreferred : null,
        };
    }

    public ProxyListener Listener => _listener;

    public bool Holds => _candidate.Holds;

    /// <summary>When cancelled, it hands the address on before it closes the port, so that no connection is refused.</summary>
    public async Task RunAsync(TimeSpan drain, CancellationToken cancel)
    {
        using var handedOn = new CancellationTokenSource();
        var serving = _listener.RunAsync(drain, handedOn.Token);
        await _candidate.RunAsync(cancel);
        await handedOn.CancelAsync();
        await serving;
    }

    public void Dispose() => _listener.Dispose();
}
