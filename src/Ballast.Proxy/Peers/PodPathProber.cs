using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
using Ballast.Proxy.Nodes;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Peers;

/// <summary>
/// Probes each route to another node's pods, over the path that they use: from this node to the other's gateway, which is its address
/// among its pods, and from the <see cref="ProbePod"/> here to the one there. Only kernels answer, so a busy process fails no probe.
/// </summary>
/// <remarks>
/// A firewall may drop a probe and let the pods through. So endpoints are avoided only for a probe that has been answered before, or if
/// something else bears it out.
/// </remarks>
internal sealed class PodPathProber(
    ProxyOptions options,
    PodRoutes routes,
    ServiceCatalog catalog,
    PeerHealth health,
    NodeProbes probes,
    ForwardingProber forwarding,
    PathDiagnosis diagnosis,
    PodNetworkCondition condition,
    ComponentContext context
)
{
    /// <summary>A probe pod is gone for a moment when it is plugged in anew.</summary>
    private const int ProbePodAttempts = 4;

    /// <summary>A node that has just joined needs a moment to set up its end, and so does a tunnel that is renewed.</summary>
    private const int PeriodsBeforeReport = 4;

    /// <summary>Over a slower path, the probe pods would time out although their packets are forwarded.</summary>
    private static readonly TimeSpan Prompt = TimeSpan.FromMilliseconds(800);

    private readonly ILogger _log = context.Logs.CreateLogger<PodPathProber>();
    private volatile Dictionary<(Peer, string), ProbedPath> _paths = [];

    /// <summary>Of the routes that can be probed.</summary>
    public bool AreMostBroken { get; private set; }

    public async Task RunAsync(CancellationToken cancel)
    {
        await Task.WhenAll(catalog.WaitForSyncAsync(cancel), routes.WaitForSyncAsync(cancel));
        var interval = options.PathProbePeriod < ProbeRounds.Interval ? options.PathProbePeriod : ProbeRounds.Interval;
        await Supervisor.RunAsync([stop => ProbeRounds.RunAsync(ListPaths, ProbeAsync, interval, context.Time, stop), ReportAsync], cancel);
    }

    private IEnumerable<ProbedPath> ListPaths()
    {
        var paths = new Dictionary<(Peer, string), ProbedPath>();
        foreach (var route in routes.Current.Where(HasGateway))
        {
            var peer = Peer.Of(route.Node)!;
            var range = $"{route.Range}";
            var path = paths[(peer, range)] = _paths.GetValueOrDefault((peer, range)) ?? new(peer, range) { Route = route };
            path.Route = route;
        }
        _paths = paths;
        health.KeepFaultsOnlyOf((peer, range) => paths.ContainsKey((peer, range)));
        return paths.Values;
    }

    /// <summary>A tunnel always has that address. A bridge gets it with the node's first pod, and other plugins have no bridge.</summary>
    private bool HasGateway(PodRoute route) =>
        route.Node.Status?.NodeInfo?.ContainerRuntimeVersion?.StartsWith("hollow:", StringComparison.Ordinal) != true
        && (route.Way != PodWay.Direct || route.IsEncrypted || BothHavePods(route));

    private bool BothHavePods(PodRoute route) =>
        routes.Bridge is not null && catalog.ReadyAddressesOn(route.Node.Name()).Any(route.Range.Contains);

    private async Task ProbeAsync(ProbedPath path, CancellationToken cancel)
    {
        var gateway = PodRoute.GatewayOf(path.Route.Range);
        var started = context.Time.GetTimestamp();
        if (!await probes.Ping(gateway, cancel))
        {
            // Side by side, so that the verdict comes before a client's last SYN within three seconds.
            var pods = ReachesProbePodAsync(path, cancel);
            if (!await probes.AnswersAsync(gateway, cancel))
            {
                await JudgeOutageAsync(path, await pods, cancel);
                return;
            }
        }
        health.Record(path.Finding(Fact.GatewayHasAnswered));
        if (context.Time.GetElapsedTime(started) > Prompt)
            SetWorking(path);
        else if (path.IsInDoubt || HasPassed(path.ProbedPodAt, periods: 1))
            await JudgeForwardingAsync(path, cancel);
    }

    private async Task JudgeOutageAsync(ProbedPath path, bool? reachesProbePod, CancellationToken cancel)
    {
        if (reachesProbePod == true)
        {
            // A firewall drops only what is for the node itself. Its gateway counts again once that answers.
            health.Forget(path.Finding(Fact.GatewayHasAnswered));
            SetWorking(path);
            return;
        }
        var isBorneOut =
            health.Has(path.Finding(Fact.GatewayHasAnswered))
            || diagnosis.LacksHandshake(path.Route)
            || (reachesProbePod == false && await HasProbePodAsync(path, cancel));
        var avoided = path.Route.IsEncrypted ? Fact.FamilyIsAvoided : Fact.RangeIsAvoided;
        SetFaults(path, isBorneOut ? [Fact.PathIsDown, avoided] : [Fact.PathIsDown]);
        if (IsTimeToExplain(path))
            (path.Report, path.IsKnown) = (await diagnosis.ExplainOutageAsync(path.Route, cancel), true);
    }

    private async Task JudgeForwardingAsync(ProbedPath path, CancellationToken cancel)
    {
        path.ProbedPodAt = context.Time.GetTimestamp();
        if (await ReachesProbePodAsync(path, cancel) != false || !await HasProbePodAsync(path, cancel))
        {
            SetWorking(path);
            return;
        }
        if (++path.ProbePodMisses < ProbePodAttempts)
            return;
        SetFaults(path, health.Has(path.Finding(Fact.ProbePodHasAnswered)) ? [Fact.RangeIsAvoided] : []);
        if (IsTimeToExplain(path))
        {
            path.Report = PathDiagnosis.NotForwarded(path.Route);
            path.IsKnown = true;
        }
    }

    /// <returns>Null if that cannot be tried.</returns>
    private async Task<bool?> ReachesProbePodAsync(ProbedPath path, CancellationToken cancel)
    {
        if (!BothHavePods(path.Route) || ProbePod.AddressIn(path.Route.Range) is not { } probe)
            return null;
        var reaches = await forwarding.ReachesAsync(probe, cancel);
        if (reaches == true)
            health.Record(path.Finding(Fact.ProbePodHasAnswered));
        return reaches;
    }

    /// <summary>A node whose kube-proxy is down or older has none.</summary>
    private Task<bool> HasProbePodAsync(ProbedPath path, CancellationToken cancel) =>
        probes.HasProbePod(
            new IPEndPoint(path.Route.Address, NodeProber.ProxyPort),
            ProbePod.AddressIn(path.Route.Range)!,
            health.Has(path.Finding(Fact.ProbePodHasAnswered)),
            cancel
        );

    private void SetWorking(ProbedPath path)
    {
        path.BrokenAt = null;
        path.ExplainedAt = null;
        path.Report = null;
        path.ProbePodMisses = 0;
        path.IsKnown = true;
        if (health.SetFaults(path.Peer, path.Range))
            _log.LogInformation("The path to {Range} of node {Node} works again", path.Range, path.Peer.Name);
    }

    private void SetFaults(ProbedPath path, Fact[] faults)
    {
        path.BrokenAt ??= context.Time.GetTimestamp();
        if (health.SetFaults(path.Peer, path.Range, faults) && faults.Any(fault => fault != Fact.PathIsDown))
            _log.LogWarning("The path to {Range} of node {Node} is broken: avoiding its endpoints", path.Range, path.Peer.Name);
    }

    private bool IsTimeToExplain(ProbedPath path)
    {
        if (!HasPassed(path.BrokenAt, PeriodsBeforeReport - 1) || !HasPassed(path.ExplainedAt, periods: 1))
            return false;
        path.ExplainedAt = context.Time.GetTimestamp();
        return true;
    }

    private bool HasPassed(long? since, int periods) =>
        since is not { } then || context.Time.GetElapsedTime(then) >= periods * options.PathProbePeriod;

    private async Task ReportAsync(CancellationToken cancel)
    {
        var started = context.Time.GetTimestamp();
        var hasReported = false;
        while (true)
        {
            await Ticker.NextAsync(options.PathProbePeriod, context.Time, cancel);
            var paths = _paths.Values;
            var broken = paths.Select(path => path.Report).OfType<BrokenPath>().ToList();
            AreMostBroken = 2 * broken.Count > paths.Count;
            // Any sooner, a restart would withdraw a report that still holds.
            hasReported |= HasPassed(started, PeriodsBeforeReport) && paths.All(path => path.IsKnown);
            if (hasReported)
                await condition.ReportAsync(broken, cancel);
        }
    }

    /// <summary>What only this prober needs to remember of a route. One probe at a time writes it.</summary>
    private sealed class ProbedPath(Peer peer, string range)
    {
        public Peer Peer => peer;

        public string Range => range;

        public required PodRoute Route { get; set; }

        public long? BrokenAt { get; set; }

        public long? ExplainedAt { get; set; }

        public long? ProbedPodAt { get; set; }

        public int ProbePodMisses { get; set; }

        /// <summary>It has worked, or has been broken for long enough to be reported.</summary>
        public bool IsKnown { get; set; }

        public BrokenPath? Report { get; set; }

        public bool IsInDoubt => BrokenAt is not null || ProbePodMisses > 0;

        public Finding Finding(Fact fact) => new(peer, fact, range);
    }
}
