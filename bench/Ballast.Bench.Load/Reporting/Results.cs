using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Reporting;

/// <summary>What has been measured so far.</summary>
internal sealed class Results
{
    public Pass Ours { get; } = new();

    public Pass Upstream { get; } = new();

    /// <summary>Ours, at a tenth of the size.</summary>
    public Pass Smaller { get; } = new();

    /// <summary>Ours, at ten times the size.</summary>
    public Pass Larger { get; } = new();

    /// <summary>One row for each work. If one of its passes failed, it has failed, but keeps the figures of the others.</summary>
    public IReadOnlyList<Result> Rows() => [.. Ours.Results.OrderBy(r => Works.PlaceOf(r.Work.Key)).Select(Row)];

    private Result Row(Result ours)
    {
        var (upstream, smaller, larger) = (Upstream.Of(ours.Work), Smaller.Of(ours.Work), Larger.Of(ours.Work));
        return ours with
        {
            Upstream = upstream?.Figures,
            Growth = smaller is null ? Growth.Of(ours, larger) : Growth.Of(smaller, ours),
            Failure = ours.Failure ?? Why("upstream's", upstream) ?? Why("at a tenth", smaller) ?? Why("at ten times", larger),
        };

        static string? Why(string pass, Result? result) => result?.Failure is { } failure ? $"{pass}: {failure}" : null;
    }
}

/// <summary>The results of one implementation at one size.</summary>
internal sealed class Pass
{
    private readonly List<Result> _results = [];

    public IReadOnlyList<Result> Results => _results;

    public Result? Of(Work work) => _results.Find(r => r.Work.Key == work.Key);

    public void Add(Work work, Figures figures) => _results.Add(new(work, figures, null));

    /// <summary>A failure of any kind is this work's result, and does not keep the next from being measured.</summary>
    public async Task MeasureAsync(Work work, Func<Task<Figures>> measure, CancellationToken cancel)
    {
        await Console.Error.WriteLineAsync($"  {work.Title}", CancellationToken.None);
        try
        {
            var figures = await measure();
            Add(work, figures);
            await Console.Error.WriteLineAsync($"    {Report.WithUnit(figures.In(work.Unit), work)}", CancellationToken.None);
        }
        catch (Exception failure) when (!cancel.IsCancellationRequested)
        {
            await Console.Error.WriteLineAsync($"    failed: {failure.Message}", CancellationToken.None);
            FailRest([work], failure);
        }
    }

    /// <summary>Those of <paramref name="works"/> that have no result yet have failed.</summary>
    public void FailRest(IEnumerable<Work> works, Exception failure)
    {
        var reason = failure.InnerException is { } cause ? $"{failure.Message} {cause.Message}" : failure.Message;
        foreach (var work in works.Where(w => Of(w) is null))
            _results.Add(new(work, null, reason));
    }
}
