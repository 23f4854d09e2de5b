using System.Diagnostics;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Suites;

/// <summary>Works that share servers. It starts, measures and ends them: upstream's, ours, and ours at another size.</summary>
internal abstract class Suite
{
    public abstract string Title { get; }

    /// <summary>What it will measure.</summary>
    public abstract IReadOnlyList<Work> Works { get; }

    /// <summary>The most that one pass may take, many times what it needs.</summary>
    protected static TimeSpan Timeout => TimeSpan.FromMinutes(20);

    /// <summary>Fills <paramref name="results"/> as far as it gets. What fails is a result too.</summary>
    public abstract Task RunAsync(Programs programs, BenchOptions options, Results results, CancellationToken cancel);

    /// <summary>Runs a pass. If that throws, the works that it has not measured have failed, and the run goes on.</summary>
    protected static async Task PassAsync(
        string title,
        IEnumerable<Work> works,
        Pass pass,
        Func<CancellationToken, Task> run,
        CancellationToken cancel
    )
    {
        var started = Stopwatch.GetTimestamp();
        await Console.Error.WriteLineAsync(title, CancellationToken.None);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(Timeout);
        try
        {
            await run(deadline.Token);
        }
        catch (Exception failure) when (!cancel.IsCancellationRequested)
        {
            var reason = deadline.IsCancellationRequested
                ? new WorkloadException($"not done after {Timeout.TotalMinutes} minutes")
                : failure;
            await Console.Error.WriteLineAsync($"  failed: {reason.Message}", CancellationToken.None);
            pass.FailRest(works, reason);
        }
        await Console.Error.WriteLineAsync($"{title}: took {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s", CancellationToken.None);
    }
}

/// <summary>A suite whose passes run one after the other, each on fresh servers.</summary>
internal abstract class SerialSuite : Suite
{
    /// <summary>Its size is all that a small machine holds, so growth is measured from a tenth of it.</summary>
    protected virtual bool IsLargest => false;

    public override async Task RunAsync(Programs programs, BenchOptions options, Results results, CancellationToken cancel)
    {
        // Go is compiled before it starts, and needs only to fill its caches.
        if (CanCompare(programs))
            await RunAsync("upstream's", programs, options with { WarmUp = TimeSpan.FromSeconds(1) }, results.Upstream);
        await RunAsync("ours", programs.Ours, options, results.Ours);
        if (options.MeasuresGrowth && IsLargest)
            await RunAsync("ours at a tenth of the size", programs.Ours, options.Resized(0.1), results.Smaller);
        else if (options.MeasuresGrowth)
            await RunAsync("ours at ten times the size", programs.Ours, options.Resized(10), results.Larger);

        Task RunAsync(string whose, Programs with, BenchOptions how, Pass pass) =>
            PassAsync($"{Title}, {whose}", Works, pass, stop => MeasureAsync(with, how, pass, stop), cancel);
    }

    protected virtual bool CanCompare(Programs programs) => programs.Reference is not null;

    protected abstract Task MeasureAsync(Programs programs, BenchOptions options, Pass pass, CancellationToken cancel);
}
