using System.Diagnostics;
using Ballast.Admin;
using Ballast.Bench.Load.LiveNodes;
using Ballast.Bench.Load.Objects;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Scheduling;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.SlowEtcd;
using Ballast.Bench.Load.Suites;
using Ballast.Bench.Load.Workloads;
using Ballast.ComponentBase.Processes;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Faults;

namespace Ballast.Bench.Load;

/// <summary>Chooses the suites that the options ask for, and runs them in turn.</summary>
internal sealed class BenchRun(Programs programs, BenchOptions options)
{
    /// <summary>On servers that the run starts.</summary>
    public IEnumerable<Suite> Standalone()
    {
        var measuresRest = IsWanted(Works.Rest[0], options.ComparesAll);
        Suite[] suites = [.. OwnServersFirst(), new RequestSuite(() => Workloads(null), options.Includes(Works.Start)), .. OwnServers()];
        // Without --standalone, pod-start-100 goes to the nodes of a running cluster.
        return suites
            .Concat(IsWanted(Works.PodStart100, byDefault: false) && !measuresRest ? [new NodeSuite(measuresRest: false)] : [])
            .Where(suite => suite.Works.Count > 0);
    }

    /// <summary>On an API that is there already, as far as the works need one.</summary>
    /// <param name="directory">The cluster of <c>up</c> that it may be.</param>
    /// <param name="connect">Makes the suite for that API.</param>
    public IEnumerable<Suite> Against(ClusterDirectory directory, Func<IReadOnlyList<IWorkload>, Suite> connect) =>
        [.. OwnServersFirst(), .. Workloads(directory) is { Count: > 0 } workloads ? [connect(workloads)] : (Suite[])[], .. OwnServers()];

    /// <summary>The page is written after each suite, so that an interrupted run keeps what it has.</summary>
    public async Task RunAsync(IReadOnlyList<Suite> suites, Results results, Page? page, CancellationToken cancel)
    {
        page?.Check(suites.SelectMany(s => s.Works));
        if (programs.Reference is not null)
            await WarnOfOldEtcdAsync(cancel);
        var machine = page is not null && options.ComparesAll ? await DescribeMachineAsync(cancel) : null;
        var started = Stopwatch.GetTimestamp();
        foreach (var suite in suites)
        {
            await suite.RunAsync(programs, options, results, cancel);
            page?.Write(results.Rows(), machine);
        }
        await Console.Error.WriteLineAsync($"all took {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s", CancellationToken.None);
    }

    private bool IsWanted(Work work, bool byDefault) => options.Only.Count == 0 ? byDefault : options.Includes(work);

    private IEnumerable<Suite> OwnServersFirst() =>
        IsWanted(Works.Up, options.NeedsControllers)
            ? [new OursAloneSuite(Works.Up, (_, cancel) => UpWorkload.RunAsync(programs.Ballast, cancel))]
            : [];

    private IEnumerable<Suite> OwnServers()
    {
        foreach (var workload in SchedulingWorkload.All(programs.Ballast).Where(w => IsWanted(w.Work, options.NeedsControllers)))
            yield return new OursAloneSuite(workload.Work, workload.RunAsync);
        if (IsWanted(Works.ChangeLog, byDefault: false))
            yield return new OursAloneSuite(Works.ChangeLog, (how, cancel) => ChangeLogWorkloads.WriteAsync(programs.Ballast, how, cancel));
        if (IsWanted(Works.History, byDefault: false))
            yield return new OursAloneSuite(Works.History, (_, cancel) => ChangeLogWorkloads.SearchAsync(programs.Ballast, cancel));
        if (IsWanted(Works.Crds, options.ComparesAll))
            yield return new CrdSuite();
        if (IsWanted(Works.ScheduleMemory, options.ComparesAll || options.NeedsControllers))
            yield return new LargeClusterSuite();
        if (IsWanted(NodeTrafficSuite.Requests, byDefault: false))
            yield return new NodeTrafficSuite();
        if (IsWanted(LiveWorks.Cpu, byDefault: false))
            yield return new LiveNodesSuite();
        if (IsWanted(Slowness.Works[0], byDefault: false))
            yield return new SlowEtcdSuite();
        if (IsWanted(Works.Rest[0], options.ComparesAll))
            yield return new NodeSuite(measuresRest: true);
    }

    /// <param name="directory">Null for a server of the run's own.</param>
    private List<IWorkload> Workloads(ClusterDirectory? directory)
    {
        List<IWorkload> all =
        [
            new CreateWorkload(),
            new GetWorkload(),
            new ListWorkload(),
            new PatchWorkload(),
            new ApplyWorkload(),
            new DeleteWorkload(),
            new WatchWorkload(),
            new MemoryWorkload(),
        ];
        // They define a CRD and make thousands of pods, which somebody else's cluster gets only when they are named.
        if (directory is null || options.Only.Count > 0)
            all.AddRange(ObjectWorkloads.All());
        if (IsWanted(Works.Deployment, options.NeedsControllers))
            all.Add(new DeploymentWorkload());
        // Only a cluster on this machine has a supervisor that can be watched at its work.
        if (options.NeedsControllers && directory is not null)
        {
            var hosts = new ClusterHosts(directory, programs.Ballast, TimeProvider.System);
            all.AddRange([new FailoverWorkload(hosts, wholeHost: false), new FailoverWorkload(hosts, wholeHost: true)]);
        }
        // These need real containers, so they run only when they are named.
        if (directory is not null && options.Only.Count > 0)
            all.AddRange(PodStartWorkload.All);
        return [.. all.Where(w => options.Includes(w.Work))];
    }

    private async Task<string> DescribeMachineAsync(CancellationToken cancel)
    {
        var processor = File.ReadLines("/proc/cpuinfo").FirstOrDefault(l => l.StartsWith("model name", StringComparison.Ordinal));
        var upstream = await VersionAsync(programs.UpstreamOf("kube-apiserver")!, cancel);
        return $"Ballast {BallastVersion.Text} beside Kubernetes {upstream}, with etcd {await VersionAsync("etcd", cancel)}. "
            + $"All processes shared {Environment.ProcessorCount} cores{(processor is null ? "" : $" ({processor.Split(':')[^1].Trim()})")}.";
    }

    private static async Task WarnOfOldEtcdAsync(CancellationToken cancel)
    {
        var etcd = await VersionAsync("etcd", cancel);
        if (Version.TryParse(etcd, out var version) && version < (version.Minor < 5 ? new Version(3, 4, 31) : new Version(3, 5, 13)))
            await Console.Error.WriteLineAsync(
                $"! with etcd {etcd}, upstream does not serve consistent lists from its cache, which flatters Ballast: "
                    + "put etcd 3.5.13 or later first in PATH",
                CancellationToken.None
            );
    }

    private static async Task<string> VersionAsync(string program, CancellationToken cancel) =>
        (await new ProcessSpec(program, "--version").RunAsync(cancel)).Output.Split('\n')[0].Split(' ')[^1].TrimStart('v');
}
