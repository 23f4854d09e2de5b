using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Suites;

/// <summary>Workloads in turn on one API server of their own.</summary>
/// <param name="workloads">Makes them anew for each server.</param>
/// <param name="measuresStart">Whether the server's start is a result too.</param>
internal sealed class RequestSuite(Func<IReadOnlyList<IWorkload>> workloads, bool measuresStart) : SerialSuite
{
    public override string Title => "requests";

    public override IReadOnlyList<Work> Works { get; } =
    [.. measuresStart ? [Workloads.Works.Start] : (Work[])[], .. workloads().Select(w => w.Work)];

    protected override async Task MeasureAsync(Programs programs, BenchOptions options, Pass pass, CancellationToken cancel)
    {
        await using var server = await StandaloneServer.StartAsync(programs, [], etcdTls: true, cancel);
        if (measuresStart)
            pass.Add(Workloads.Works.Start, server.StartFigures);
        if (Works.Contains(Workloads.Works.Deployment))
        {
            server.StartControllerManager();
            server.StartScheduler();
        }
        await using var bench = await server.BenchAsUserAsync(options, cancel);
        foreach (var workload in workloads())
            await pass.MeasureAsync(workload.Work, () => workload.RunAsync(bench, cancel), cancel);
    }
}
