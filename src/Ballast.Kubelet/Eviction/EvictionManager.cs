using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Serving;
using Ballast.Kubelet.Stats;
using Ballast.Kubelet.Volumes;
using k8s.Models;

namespace Ballast.Kubelet.Eviction;

/// <summary>
/// Keeps the node from running out of memory, disk or process ids: it reports the pressure, removes unused images, and then evicts one pod
/// at a time.
/// </summary>
internal sealed class EvictionManager(
    KubeletOptions options,
    IRuntime runtime,
    PodWorkers workers,
    StatsProvider stats,
    NodeState node,
    TimeProvider time,
    ILogger<EvictionManager> logger
)
{
    private static readonly TimeSpan SignalsInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LimitsInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ImagesInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly NodeSignals _signals = new(options, runtime);
    private readonly ImageCollector _images = new(runtime, options.Resources, time, logger);
    private readonly Dictionary<string, long> _lastPressure = []; // Timestamps, by condition.
    private Dictionary<Threshold, long> _crossedSince = [];
    private long _collected = time.GetTimestamp();

    public Task RunAsync(CancellationToken cancel) =>
        Task.WhenAll(EveryAsync(SignalsInterval, RelieveAsync, cancel), EveryAsync(LimitsInterval, EnforceLimitsAsync, cancel));

    /// <summary>Only reports the pressure, for a node where evicting a pod would free nothing.</summary>
    public Task ReportAsync(CancellationToken cancel) => EveryAsync(LimitsInterval, _ => Task.FromResult(Observe()), cancel);

    /// <summary>The lowest goes first: pods above their request, then by priority, then by how far they are above it.</summary>
    public static (bool WithinRequest, int Priority, long Headroom) Rank(V1Pod pod, string resource, long usage)
    {
        var headroom = PodResources.Request(pod, resource) - usage;
        return (headroom >= 0, pod.Spec.Priority ?? 0, headroom);
    }

    private async Task RelieveAsync(CancellationToken cancel)
    {
        var shortage = Observe();
        if (shortage?.Threshold.Condition == NodeState.DiskPressure)
        {
            await TryAsync(token => _images.FreeAsync(long.MaxValue, token), cancel);
            shortage = Observe();
        }
        if (shortage is not null)
            await EvictOneAsync(shortage, cancel);
        await _signals.LocateImagesAsync(cancel);
        if (time.GetElapsedTime(_collected) >= ImagesInterval)
        {
            _collected = time.GetTimestamp();
            await _images.CollectAsync(_signals.Read(Threshold.ImageFs), cancel);
        }
    }

    /// <summary>Updates the node's conditions, and returns the most urgent shortage that has outlasted its grace period.</summary>
    private Shortage? Observe()
    {
        List<Shortage> shortages =
        [
            .. from threshold in options.Resources.EvictionHard.Union(options.Resources.EvictionSoft)
            let signal = _signals.Read(threshold.Signal)
            where signal.Capacity > 0 && signal.Available < threshold.Of(signal.Capacity)
            orderby threshold.GracePeriod is not null, threshold.Signal != Threshold.Memory
            select new Shortage(threshold, threshold.Of(signal.Capacity), signal.Available),
        ];
        foreach (
            var (condition, _) in _lastPressure
                .Where(p => time.GetElapsedTime(p.Value) >= options.Resources.PressureTransitionPeriod)
                .ToList()
        )
            _lastPressure.Remove(condition);
        foreach (var shortage in shortages)
            _lastPressure[shortage.Threshold.Condition] = time.GetTimestamp();
        node.SetPressures([.. _lastPressure.Keys.Order(StringComparer.Ordinal)]);
        _crossedSince = shortages.ToDictionary(s => s.Threshold, s => _crossedSince.GetValueOrDefault(s.Threshold, time.GetTimestamp()));
        return shortages.Find(s => time.GetElapsedTime(_crossedSince[s.Threshold]) >= s.Threshold.GracePeriod.GetValueOrDefault());
    }

    private async Task EvictOneAsync(Shortage shortage, CancellationToken cancel)
    {
        var resource = shortage.Threshold.Resource;
        var candidates = workers.Active.Where(w => !w.Pod.IsCritical).ToList();
        if (candidates.Count == 0)
            return;
        var usage = await UsageAsync(resource, [.. candidates.Select(w => w.Pod)], cancel);
        var overruns = resource == PodResources.Storage ? await OverrunsAsync(candidates, cancel) : [];
        var victim = candidates.MinBy(w => Rank(w.Pod, resource, usage.GetValueOrDefault(w.Pod.Uid()) + overruns.GetValueOrDefault(w)))!;
        var message =
            $"The node was low on resource: {resource}. "
            + $"Threshold quantity: {Show(shortage.Wanted)}, available: {Show(shortage.Available)}. ";
        await EvictAsync(
            victim,
            shortage.Threshold.Signal,
            new(PodFailure.Evicted, message, IsDisruption: true),
            GraceOf(victim.Pod, shortage.Threshold),
            cancel
        );

        static string Show(long amount) => new ResourceQuantity(amount, 0, ResourceQuantity.SuffixFormat.BinarySI).ToString();
    }

    /// <summary>By uid. As upstream, process ids are not counted, so only the priority decides.</summary>
    private async Task<Dictionary<string, long>> UsageAsync(string resource, List<V1Pod> pods, CancellationToken cancel) =>
        resource switch
        {
            PodResources.Memory => pods.ToDictionary(pod => pod.Uid(), _signals.MemoryOf),
            PodResources.Storage => (await stats.SummaryAsync(withStorage: true, cancel)).Pods.ToDictionary(
                p => p.PodRef.Uid,
                p => p.EphemeralStorage?.UsedBytes ?? 0
            ),
            "inodes" => await stats.InodesAsync(pods, cancel),
            _ => [],
        };

    /// <summary>The bytes by which each pod's <c>local-path</c> volumes exceed their claims. Evicting it stops their growth.</summary>
    private static async Task<Dictionary<PodWorker, long>> OverrunsAsync(List<PodWorker> pods, CancellationToken cancel)
    {
        var volumes = pods.ToDictionary(pod => pod, pod => pod.Volumes.Values.Where(v => v.LocalPathSize is not null).ToList());
        var sizes = await MachineUsage.FoldersAsync(volumes.Values.SelectMany(own => own).Select(v => v.Path), cancel);
        return volumes.ToDictionary(
            p => p.Key,
            p => p.Value.Sum(v => Math.Max(0, sizes.GetValueOrDefault(v.Path) - v.LocalPathSize!.Value))
        );
    }

    private TimeSpan GraceOf(V1Pod pod, Threshold threshold) =>
        threshold.GracePeriod is null ? TimeSpan.Zero
        : options.Resources.EvictionMaxPodGracePeriod is var most && most >= TimeSpan.Zero && most < pod.GracePeriod ? most
        : pod.GracePeriod;

    private async Task EnforceLimitsAsync(CancellationToken cancel)
    {
        var limited = workers.Active.Where(w => !w.Pod.IsCritical && StorageLimits.Has(w.Pod)).ToDictionary(w => w.Pod.Metadata.Uid);
        if (limited.Count == 0 || !options.Resources.EnforcesStorageLimits)
            return;
        foreach (var used in (await stats.SummaryAsync(withStorage: true, cancel)).Pods)
        {
            if (limited.TryGetValue(used.PodRef.Uid, out var worker) && StorageLimits.Exceeded(worker.Pod, used) is { } message)
                await EvictAsync(worker, "ephemeralpodfs.limit", new(PodFailure.Evicted, message), TimeSpan.Zero, cancel);
        }
    }

    private Task EvictAsync(PodWorker worker, string signal, PodFailure failure, TimeSpan grace, CancellationToken cancel)
    {
        logger.LogWarning("Evicting pod {Pod}: {Message}", worker.Pod.Described, failure.Message);
        KubeletMetrics.Evictions.WithLabels(signal).Inc();
        worker.Fail(failure, grace);
        return worker.Stopped.WaitAsync(cancel);
    }

    private async Task EveryAsync(TimeSpan interval, Func<CancellationToken, Task> round, CancellationToken cancel)
    {
        while (true)
        {
            await TryAsync(round, cancel);
            await Beat.NextAsync(interval, time, cancel);
        }
    }

    private async Task TryAsync(Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, deadline.Token);
        try
        {
            await work(either.Token);
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            logger.LogWarning("Eviction manager: failed to synchronize: {Error}", e.Message);
        }
    }

    private sealed record Shortage(Threshold Threshold, long Wanted, long Available);
}
