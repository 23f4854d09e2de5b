using System.Globalization;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using Ballast.ComponentBase.Processes;

namespace Ballast.Bench.Load;

/// <summary>How long test clusters take to start, beside etcd with kube-apiserver. They take turns, to meet the same load.</summary>
internal static class TestClusterRun
{
    private const int Rounds = 5;

    private sealed record Start(double Seconds, double CpuSeconds);

    /// <param name="startTime">The built sample <c>StartTime</c>.</param>
    /// <param name="programs">With upstream's kube-apiserver.</param>
    /// <param name="cancel">Ends the run.</param>
    public static async Task<IReadOnlyList<Result>> RunAsync(string startTime, Programs programs, CancellationToken cancel)
    {
        List<Start> theirs = [];
        List<Start[]> alone = [];
        List<Start[]> whole = [];
        for (var round = 1; round <= Rounds; round++)
        {
            await Console.Error.WriteLineAsync($"round {round} of {Rounds}", CancellationToken.None);
            await using (var server = await StandaloneServer.StartAsync(programs, [], etcdTls: false, cancel))
                theirs.Add(new(server.TimeToReady.TotalSeconds, server.Processes.Sum(p => p.Process.Cpu?.TotalSeconds ?? 0)));
            alone.Add(await StartsAsync(new(startTime, "--api-server-only"), cancel));
            whole.Add(await StartsAsync(new(startTime), cancel));
        }
        var reference = Median(theirs);
        return
        [
            Row("", "the first, API server alone", alone.Select(starts => starts[0]), share: 0.5),
            Row("-further", "each further, API server alone", alone.SelectMany(starts => starts.Skip(1)), share: 0.1),
            Row("-whole", "the first, with controllers and a node", whole.Select(starts => starts[0]), share: null),
            Row("-whole-further", "each further, with controllers and a node", whole.SelectMany(starts => starts.Skip(1)), share: null),
        ];

        Result Row(string suffix, string title, IEnumerable<Start> starts, double? share)
        {
            var (work, ours) = (Works.TestCluster, Median([.. starts]));
            ours.Details["cpu, ratio"] = ours.CpuMilliseconds / reference.CpuMilliseconds;
            return new(
                new(work.Key + suffix, $"{work.Title}: {title}", work.Unit, reference, new() { Seconds = reference.Seconds * share }),
                ours,
                null
            );
        }
    }

    private static async Task<Start[]> StartsAsync(ProcessSpec sample, CancellationToken cancel)
    {
        var result = await sample.RunAsync(cancel);
        if (result.ExitCode != 0)
            throw new WorkloadException($"{sample.Program} ended with {result.ExitCode}: {result.Error.Trim()}");
        return
        [
            .. from line in result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let numbers = Array.ConvertAll(line.Split(' '), text => double.Parse(text, CultureInfo.InvariantCulture))
            select new Start(numbers[0], numbers[1]),
        ];
    }

    private static Figures Median(List<Start> starts) =>
        new()
        {
            Seconds = starts.Select(start => start.Seconds).Order().ElementAt(starts.Count / 2),
            CpuMilliseconds = 1000 * starts.Select(start => start.CpuSeconds).Order().ElementAt(starts.Count / 2),
        };
}
