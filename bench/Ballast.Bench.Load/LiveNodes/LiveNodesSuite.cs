using System.Diagnostics;
using System.Runtime;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Suites;
using Ballast.Bench.Load.Workloads;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>Thousands of connections that each say little, on three control planes that fail.</summary>
internal sealed class LiveNodesSuite : SerialSuite
{
    private const double EvenShare = 0.8;

    // As in the components of a node.
    public LiveNodesSuite() => HttpTransport.DisableWindowSizing();

    public override string Title => "live nodes";

    public override IReadOnlyList<Work> Works => LiveWorks.All;

    protected override bool IsLargest => true;

    protected override bool CanCompare(Programs programs) => programs.IsFolder;

    protected override async Task MeasureAsync(Programs programs, BenchOptions options, Pass pass, CancellationToken cancel)
    {
        await using var planes = new ControlPlanes(programs);
        await planes.StartAsync(cancel);
        await using var fleet = new Fleet(planes, options.Nodes);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var phases = new Phases(planes, fleet, options, pass, end.Token).RunAsync();
        var first = await Task.WhenAny(phases, fleet.Failed);
        await end.CancelAsync();
        await phases.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The first to end has the cause.
        await first;
    }

    private sealed class Phases(ControlPlanes planes, Fleet fleet, BenchOptions options, Pass pass, CancellationToken cancel)
    {
        public async Task RunAsync()
        {
            await Console.Error.WriteLineAsync($"  {options.Nodes} nodes join");
            await AddAsync(LiveWorks.Join, await TimeAsync(_ => fleet.JoinAsync(options.Clients, cancel)));
            await Console.Error.WriteLineAsync("  they renew their Leases, and get pods");
            await MeasureHeartbeatsAsync();
            await fleet.FillAsync(cancel);
            fleet.StartCreatingPods();
            await Task.Delay(options.Phase / 2, cancel);
            await WithoutCollectionsAsync(MeasureSteadyAsync);
            await Console.Error.WriteLineAsync("  a control plane dies, and returns");
            await WithoutCollectionsAsync(MeasureDeathAsync);
            await pass.MeasureAsync(LiveWorks.Balance, MeasureReturnAsync, cancel);
            await Console.Error.WriteLineAsync("  all API servers restart");
            await WithoutCollectionsAsync(MeasureRestartAsync);
        }

        /// <summary>A collection here would stop all nodes at once, which real ones do not.</summary>
        private static async Task WithoutCollectionsAsync(Func<Task> phase)
        {
            // If the budget is refused or used up, the report shows the pauses.
            _ = GC.TryStartNoGCRegion(totalSize: 3L << 30, lohSize: 1L << 30);
            await Task.Delay(TimeSpan.FromSeconds(5)); // That has collected once.
            await phase();
            if (GCSettings.LatencyMode == GCLatencyMode.NoGCRegion)
                GC.EndNoGCRegion();
        }

        /// <summary>Before there are pods. It includes what the servers use at rest.</summary>
        private async Task MeasureHeartbeatsAsync()
        {
            await Task.Delay(options.Phase / 6, cancel);
            var servers = new ServerProcesses([.. planes.Processes["kube-apiserver"].SelectMany(server => server.Ids)]);
            var (cpu, renewals) = (servers.Cpu, fleet.Nodes.Sum(node => node.Renewals));
            await Task.Delay(options.Phase / 6, cancel);
            var each = (servers.Cpu - cpu) / Math.Max(1, fleet.Nodes.Sum(node => node.Renewals) - renewals);
            await AddAsync(LiveWorks.Heartbeat, new() { CpuMilliseconds = each?.TotalMilliseconds });
        }

        private async Task MeasureSteadyAsync()
        {
            await Console.Error.WriteLineAsync("  all pods run");
            var parts = planes.Processes.ToDictionary(part => part.Key, part => new ServerProcesses([.. part.SelectMany(p => p.Ids)]));
            foreach (var elected in (string[])["kube-controller-manager", "kube-scheduler"])
            {
                parts[$"the leading {elected}"] = planes.Processes[elected].First();
                parts[$"a standby {elected}"] = planes.Processes[elected].Last();
            }
            parts["the load"] = new([Environment.ProcessId]);
            var (started, before) = (Stopwatch.GetTimestamp(), parts.ToDictionary(part => part.Key, part => part.Value.Cpu));
            await MeasureLatenciesAsync(LiveWorks.Steady);
            if (parts.FirstOrDefault(part => part.Value.Cpu is null).Key is { } ended)
                throw new WorkloadException($"a {ended} has ended");
            var cpu = parts.ToDictionary(
                p => $"{p.Key}, %",
                p => 100 * ((p.Value.Cpu - before[p.Key]) / Stopwatch.GetElapsedTime(started))
            );
            var memory = parts.ToDictionary(p => $"{p.Key}, MiB", p => p.Value.MebiBytes * p.Value.Ids.Count);
            await AddAsync(LiveWorks.Cpu, new() { PercentOfCore = OfKubernetes(cpu), Details = cpu });
            await AddAsync(LiveWorks.Memory, new() { MebiBytes = OfKubernetes(memory), Details = memory });
            await AddAsync(LiveWorks.LeaderMemory, new() { MebiBytes = planes.Hosts[0].ProportionalMebiBytes });
            await AddAsync(LiveWorks.StandbyMemory, new() { MebiBytes = planes.Hosts.Skip(1).Average(host => host.ProportionalMebiBytes) });

            static double? OfKubernetes(Dictionary<string, double?> figures) =>
                figures.Where(part => part.Key.StartsWith("kube-", StringComparison.Ordinal)).Sum(part => part.Value);
        }

        private async Task MeasureDeathAsync()
        {
            var latencies = MeasureLatenciesAsync(LiveWorks.AfterDeath);
            var death = Stopwatch.GetTimestamp();
            await planes.KillLeaderAsync();
            var back = await TimeAsync(UntilBackAsync);
            // Being back takes a renewal, which may be due only in 10 s. This has no such floor.
            var resumed = Stopwatch.GetElapsedTime(death, fleet.Nodes.Max(node => node.LastWatchOpenedAt));
            back.Details["until all watches have resumed, s"] = resumed.TotalSeconds;
            await latencies;
            await AddAsync(LiveWorks.Back, back);
        }

        /// <summary>Has no time if they stay uneven, as upstream's do.</summary>
        private async Task<Figures> MeasureReturnAsync()
        {
            await planes.ReviveLeaderAsync(cancel);
            var poll = new Poll(TimeSpan.FromSeconds(1), 5 * options.Phase, TimeProvider.System);
            var figures = await TimeAsync(_ => poll.UntilAsync(() => fleet.SmallestShare >= EvenShare, cancel));
            figures.Details["the emptiest server, % of its share"] = 100 * fleet.SmallestShare;
            return poll.IsOver ? figures with { Seconds = null } : figures;
        }

        private async Task MeasureRestartAsync()
        {
            await planes.KillApiServersAsync();
            var back = CountHandshakesUntilBackAsync();
            await planes.StartApiServersAsync(cancel);
            await pass.MeasureAsync(LiveWorks.Status, () => TimeAsync(_ => planes.Status.RunAsync(options.Nodes, cancel)), cancel);
            await pass.MeasureAsync(LiveWorks.Restart, () => back, cancel);
        }

        private async Task<Figures> CountHandshakesUntilBackAsync()
        {
            var (before, handshakes) = (fleet.Nodes.Sum(node => node.Handshakes.OfClients), 0.0);
            var figures = await TimeAsync(since => fleet.UntilAllAsync("all nodes to be back", node => IsBack(node, since), cancel));
            figures.Details["until a node is back, handshakes"] = planes.AreOurs ? (handshakes - before) / fleet.Nodes.Count : null;
            return figures;

            bool IsBack(LiveNode node, long since)
            {
                var isBack = node.IsBackSince(since);
                handshakes += isBack ? node.Handshakes.OfClients + node.Handshakes.OfChecks : 0;
                return isBack;
            }
        }

        private async Task MeasureLatenciesAsync(Slos<Work> works)
        {
            foreach (var earlier in fleet.Timings.All)
                earlier.Take();
            await Task.Delay(options.Phase, cancel);
            foreach (var (work, timings) in works.All.Zip(fleet.Timings.All))
                await AddAsync(work, timings.Take());
        }

        private Task UntilBackAsync(long since) => fleet.UntilAllAsync("all nodes to be back", node => node.IsBackSince(since), cancel);

        private async Task<Figures> TimeAsync(Func<long, Task> phase)
        {
            var (started, lists) = (Stopwatch.GetTimestamp(), fleet.Nodes.Sum(node => node.Lists));
            var paused = GC.GetTotalPauseDuration();
            await phase(started);
            return new()
            {
                Seconds = Stopwatch.GetElapsedTime(started).TotalSeconds,
                Details =
                {
                    ["taken for lost so far, nodes"] = fleet.Nodes.Count(node => node.WasTakenForLost),
                    ["unheard and spared so far, nodes"] = fleet.Nodes.Count(node => node.WasSpared),
                    ["have ejected a server that outlived the death so far, nodes"] = fleet.Nodes.Count(node => node.HasEjectedSurvivor),
                    ["marked not ready so far, pods"] = fleet.Nodes.Sum(node => node.PodsMarkedNotReady),
                    ["the nodes' own garbage collection, s"] = (GC.GetTotalPauseDuration() - paused).TotalSeconds,
                    ["meanwhile, lists"] = fleet.Nodes.Sum(node => node.Lists) - lists,
                },
            };
        }

        private Task AddAsync(Work work, Figures figures) => pass.MeasureAsync(work, () => Task.FromResult(figures), cancel);
    }
}
