using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using Ballast.Laboratory.Clusters;

namespace Ballast.Bench.Load.Suites;

/// <summary>Workloads in turn on an API that is there already.</summary>
/// <param name="target">The API.</param>
/// <param name="processes">Its servers, if they are on this machine.</param>
/// <param name="workloads">What to do.</param>
/// <param name="cluster">The cluster of <c>up</c> that it belongs to, if any.</param>
internal sealed class RunningClusterSuite(
    ApiTarget target,
    ServerProcesses processes,
    IReadOnlyList<IWorkload> workloads,
    ClusterDirectory? cluster
) : Suite
{
    public override string Title => target.Server.Authority;

    public override IReadOnlyList<Work> Works => [.. workloads.Select(w => w.Work)];

    public override async Task RunAsync(Programs programs, BenchOptions options, Results results, CancellationToken cancel)
    {
        await using (var bench = new Bench(target, processes, options))
        {
            foreach (var workload in workloads)
                await results.Ours.MeasureAsync(workload.Work, () => workload.RunAsync(bench, cancel), cancel);
        }
        foreach (var memory in cluster is null ? [] : ComponentMemory.Of(cluster))
            results.Ours.Add(memory.Work, memory.Figures!);
    }
}
