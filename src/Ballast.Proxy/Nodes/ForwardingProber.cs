using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>Keeps a <see cref="ProbePod"/> on the pods' bridge, and finds out with it whether their traffic and queries pass.</summary>
internal sealed class ForwardingProber(
    ProxyOptions options,
    PodRoutes routes,
    ServiceCatalog catalog,
    Func<bool> rulesAreReady,
    NetworkTools tools,
    Repairs repairs,
    ComponentContext context
)
{
    /// <summary>A repair takes up to two seconds, and must not be reported as a failure.</summary>
    private const int Attempts = 4;

    /// <summary>The fault may be the probe's own, so it is plugged in anew before a verdict, and then after this many misses.</summary>
    private const int MissesPerPlug = 30;

    private volatile Plugged? _plugged;
    private volatile int _misses;
    private volatile int _dnsMisses;
    private volatile bool _hasWorked;
    private uint _generation;
    private long _lastProbe;

    /// <summary>Null while the pods' traffic passes, and while that is not known.</summary>
    public string? Failure =>
        _misses >= Attempts && _plugged is { } plugged
            ? $"a connection from a pod on {plugged.Bridge.Name} through a Service is not forwarded: let the node's firewall forward "
                + $"from and to {string.Join(" and ", options.ClusterCidrs)}"
            : null;

    /// <summary>Queries end at the node itself, so a firewall can drop them while it forwards all else.</summary>
    public string? DnsFailure =>
        _dnsMisses >= Attempts && options.Dns is { } dns
            ? $"pods do not reach the cluster's DNS: let the node's firewall accept port {dns.Listen.Port}, UDP and TCP, "
                + $"from {string.Join(" and ", options.ClusterCidrs)}"
            : null;

    /// <summary>Whether the probe has this address, and has ever worked on this node.</summary>
    /// <param name="hasAnswered">The node that asks has reached it once, maybe before this process started.</param>
    public bool Serves(IPAddress address, bool hasAnswered) =>
        (_hasWorked || hasAnswered) && _plugged?.Bridge.Ranges.Select(ProbePod.AddressIn).Contains(address) == true;

    /// <summary>Whether the probe here reaches another node's; null if it cannot tell.</summary>
    public async Task<bool?> ReachesAsync(IPAddress probe, CancellationToken cancel) =>
        _misses == 0 && _plugged is { } plugged && plugged.Bridge.Ranges.Any(IPFamily.Of(probe).Has)
            ? await plugged.Pod.ReachesProbeAsync(probe, context.Time, cancel)
            : null;

    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await repairs.WatchAsync("the probe of the pods' path", LookAsync, cancel);
        }
        finally
        {
            Unplug();
        }
    }

    private async Task LookAsync(CancellationToken cancel)
    {
        if (!rulesAreReady() || routes.Bridge is not { Ranges: [_, ..] } bridge)
        {
            Unplug();
            _misses = 0;
            _dnsMisses = 0;
            return;
        }
        if (!bridge.IsSameAs(_plugged?.Bridge) || _misses % MissesPerPlug == Attempts - 2)
            await PlugAsync(bridge, cancel);
        if (_plugged is not { } plugged || !IsDue())
            return;
        plugged.Pod.CloseAccepted();
        var passed = await Task.WhenAll(
            bridge.Ranges.Select(r => plugged.Pod.ReachesProbeAsync(PodRoute.GatewayOf(r), context.Time, cancel))
        );
        _misses = passed.Contains(false) ? _misses + 1 : 0;
        _hasWorked |= _misses == 0;
        _dnsMisses = _misses == 0 && !await ReachesDnsAsync(plugged, cancel) ? _dnsMisses + 1 : 0;
    }

    /// <summary>A CoreDNS that has taken over the address is not judged: its network policies need not let the probe in.</summary>
    private async Task<bool> ReachesDnsAsync(Plugged plugged, CancellationToken cancel) =>
        options.Dns?.Address is not { } dns
        || !plugged.Bridge.Ranges.Any(IPFamily.Of(dns).Has)
        || catalog
            .Services.Store.InNamespace("kube-system")
            .Where(service => ServiceCatalog.ClusterIPsOf(service).Contains(dns))
            .SelectMany(catalog.SlicesOf)
            .Any(slice => slice.Endpoints is [_, ..])
        || await plugged.Pod.ReachesAsync(dns, 53, context.Time, cancel);

    /// <summary>Once a period, after a miss, and after anybody has changed a rule.</summary>
    private bool IsDue()
    {
        var generation = tools.Ruleset.Generation();
        if (_misses + _dnsMisses == 0 && generation == _generation && context.Time.GetElapsedTime(_lastProbe) < options.PathProbePeriod)
            return false;
        _generation = generation;
        _lastProbe = context.Time.GetTimestamp();
        return true;
    }

    private async Task PlugAsync(PodBridge bridge, CancellationToken cancel)
    {
        var old = _plugged;
        var pod = new ProbePod();
        try
        {
            await pod.PlugAsync(bridge, tools, cancel);
            _plugged = new(pod, bridge);
            _lastProbe = 0;
        }
        catch
        {
            _plugged = null;
            pod.Dispose();
            throw;
        }
        finally
        {
            old?.Pod.Dispose();
        }
    }

    private void Unplug() => Interlocked.Exchange(ref _plugged, null)?.Pod.Dispose();

    private sealed record Plugged(ProbePod Pod, PodBridge Bridge);
}
