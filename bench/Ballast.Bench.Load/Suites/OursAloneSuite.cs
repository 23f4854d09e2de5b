using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Suites;

/// <summary>One work that starts what it needs, and is not compared.</summary>
internal sealed class OursAloneSuite(Work work, Func<BenchOptions, CancellationToken, Task<Figures>> measure) : Suite
{
    public override string Title => work.Title;

    public override IReadOnlyList<Work> Works => [work];

    public override Task RunAsync(Programs programs, BenchOptions options, Results results, CancellationToken cancel) =>
        PassAsync(Title, Works, results.Ours, async stop => results.Ours.Add(work, await measure(options, stop)), cancel);
}
