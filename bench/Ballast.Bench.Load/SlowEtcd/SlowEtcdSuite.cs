using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Suites;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.SlowEtcd;

/// <summary>Our control plane and upstream's on one etcd at the same time, while all three members are slow.</summary>
internal sealed class SlowEtcdSuite : Suite
{
    public override string Title => "slow etcd";

    public override IReadOnlyList<Work> Works => Slowness.Works;

    public override Task RunAsync(Programs programs, BenchOptions options, Results results, CancellationToken cancel) =>
        PassAsync(Title, Works, results.Ours, stop => MeasureAsync(programs, results, stop), cancel);

    private static async Task MeasureAsync(Programs programs, Results results, CancellationToken cancel)
    {
        var hosts = StandaloneServer.Prepare(3, programs.Ours, [], etcdTls: true);
        await using var etcd = new SlowedEtcd(hosts);
        await etcd.StartAsync(cancel);
        using var ours = new ObservedPlane(hosts[0], "ours", results.Ours);
        using var upstream = programs.IsFolder ? new ObservedPlane(hosts[1], "upstream", results.Upstream) : null;
        hosts[1].Programs = programs;
        ObservedPlane[] planes = upstream is null ? [ours] : [ours, upstream];
        await Task.WhenAll(planes.Select(plane => plane.StartAsync(etcd.Endpoints, cancel)));

        foreach (var slowness in Slowness.All)
        {
            await Task.WhenAll(planes.Select(plane => plane.RecoverAsync(cancel)));
            await Console.Error.WriteLineAsync($"  {slowness.Work.Title}", CancellationToken.None);
            await Task.WhenAll([slowness.InjectAsync(etcd, cancel), .. planes.Select(plane => plane.ObserveAsync(slowness, cancel))]);
        }
    }
}
