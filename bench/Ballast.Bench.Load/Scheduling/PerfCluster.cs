using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Scheduling;

/// <summary>The steps that scheduling cases consist of, on a control plane that is thrown away afterwards.</summary>
internal sealed class PerfCluster(StandaloneServer server, ApiTarget target, BenchOptions options, CancellationToken cancel) : IDisposable
{
    /// <summary>The namespace of the pods that are there before the measurement.</summary>
    public const string Initial = "initial";

    public const string Measured = "measured";

    // One for all clients, as client-go has it.
    private readonly ApiConnection _api = target.Connect();

    /// <summary>Scales a number of objects by <c>--nodes</c>.</summary>
    public int Scaled(int at5000Nodes) => (int)Math.Max(1, (long)at5000Nodes * options.Nodes / 5000);

    public Task EachAsync(int count, Func<int, Task> act) =>
        Parallel.ForAsync(
            0,
            Scaled(count),
            new ParallelOptions { MaxDegreeOfParallelism = options.Clients, CancellationToken = cancel },
            (i, _) => new(act(i))
        );

    public Task CreateAsync(string path, string json) =>
        _api.SendAsync(HttpMethod.Post, path, Encoding.UTF8.GetBytes(json), Bench.Json, cancel).AsTask();

    public Task CreatePodAsync(string ns, string json) => CreateAsync($"/api/v1/namespaces/{ns}/pods", json);

    /// <summary>Creates a volume or a claim, and does the volume binder's part.</summary>
    public async Task CreateBoundAsync(string path, string name, string json)
    {
        await CreateAsync(path, json);
        var bound = """{"status":{"phase":"Bound"}}"""u8.ToArray();
        await _api.SendAsync(HttpMethod.Patch, $"{path}/{name}/status", bound, "application/merge-patch+json", cancel);
    }

    /// <summary>Creates the initial pods, and waits until the scheduler has nothing left to do.</summary>
    public async Task FillAsync(int pods, Func<int, Task> create)
    {
        await ScheduleAsync(Initial, pods, create);
        await UntilAsync("the events of the initial pods", async () => await CountEventsAsync(Initial) >= Scaled(pods));
    }

    public Task FillAsync(int pods, Func<int, string> template) => FillAsync(pods, i => CreatePodAsync(Initial, template(i)));

    /// <summary>From the first request until the last pod is seen on a node.</summary>
    public async Task<Figures> MeasureAsync(int pods, Func<int, Task> create)
    {
        await Console.Error.WriteLineAsync("  measuring");
        var processes = server.Processes.Append((Name: "load tool", Process: new ServerProcesses([Environment.ProcessId])));
        var before = processes.Select(p => (p.Name, p.Process, p.Process.Cpu)).ToList();
        var started = Stopwatch.GetTimestamp();
        var bound = await ScheduleAsync(Measured, pods, create);
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        var details = before.ToDictionary(p => $"{p.Name}, CPU ms a pod", p => (p.Process.Cpu - p.Cpu)?.TotalMilliseconds / Scaled(pods));
        details["pods/s, as scheduler_perf samples it"] = SampledRate(bound);
        details["events stored by then"] = await CountEventsAsync(Measured);
        return new()
        {
            Seconds = seconds,
            PerSecond = Scaled(pods) / seconds,
            Details = details,
        };
    }

    public Task<Figures> MeasureAsync(int pods, Func<int, string> template) =>
        MeasureAsync(pods, i => CreatePodAsync(Measured, template(i)));

    /// <summary>Creates pods one by one, with a pause before each, for as long as <paramref name="goOn"/> says.</summary>
    public async Task TrickleAsync(string ns, TimeSpan period, Func<int, string> template, Func<int, bool> goOn)
    {
        using var timer = new PeriodicTimer(period);
        for (var i = 0; await timer.WaitForNextTickAsync(cancel) && goOn(i); i++)
            await CreatePodAsync(ns, template(i));
    }

    /// <summary>The sum of the scheduler's series that begin with this text.</summary>
    public async Task<double> MetricAsync(string series)
    {
        using var scheduler = (target with { Server = new UriBuilder(target.Server) { Port = 10259 }.Uri }).Connect();
        using var text = new StreamReader(await scheduler.OpenAsync("/metrics", cancel));
        return (await text.ReadToEndAsync(cancel))
            .Split('\n')
            .Where(line => line.StartsWith(series, StringComparison.Ordinal))
            .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }

    public Task<JsonObject> GetAsync(string path) => _api.GetObjectAsync(path, cancel);

    public Task UntilAsync(string what, Func<Task<bool>> isDone) => Wait.UntilAsync(what, isDone, cancel);

    public void Dispose() => _api.Dispose();

    /// <summary>The mean of whole seconds, after the first in which a pod was bound. Null if there was no such second.</summary>
    private static double? SampledRate(List<double> bound)
    {
        var (from, to) = (Math.Ceiling(bound[0]), Math.Floor(bound[^1]));
        return to > from ? bound.Count(at => at > from && at <= to) / (to - from) : null;
    }

    private Task<List<double>> ScheduleAsync(string ns, int pods, Func<int, Task> create) =>
        BoundPods.WaitAsync(target, ns, Scaled(pods), () => EachAsync(pods, create), cancel);

    private async Task<int> CountEventsAsync(string ns)
    {
        var list = await GetAsync($"/api/v1/namespaces/{ns}/events?limit=1");
        return list["items"]!.AsArray().Count + ((int?)list["metadata"]!["remainingItemCount"] ?? 0);
    }
}
