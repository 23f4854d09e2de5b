using System.Collections.Concurrent;
using Ballast.Client.Events;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Serving;
using k8s.Models;
using Prometheus;

namespace Ballast.Kubelet.Probes;

/// <summary>
/// The probes of one pod: one loop per probe and running container, which ends with the container. A startup probe holds the other two back
/// until it has passed.
/// </summary>
/// <param name="changed">Called, from any thread, after a verdict changed.</param>
internal sealed class PodProbes(IProbeRunner runner, IRuntime runtime, PodEnvironment environment, Action changed) : IPodProbes
{
    private readonly TimeProvider _time = environment.Time;
    private readonly ConcurrentDictionary<(string ContainerId, ProbeKind Kind), ProbeVerdict> _verdicts = new();
    private readonly ConcurrentDictionary<string, CancellationTokenSource> _probed = new();
    private readonly Lock _lock = new();
    private readonly HashSet<Counter.Child> _series = [];

    public ProbeVerdict Verdict(string containerId, ProbeKind kind) =>
        _verdicts.TryGetValue((containerId, kind), out var verdict) ? verdict
        : _probed.ContainsKey(containerId) ? ProbeVerdict.Success // Without such a probe.
        : ProbeVerdict.Unknown;

    public void Follow(V1Pod pod, PodState state)
    {
        if (state.Sandbox is not { } sandbox)
            return;
        var running = state.Running.ToDictionary(c => c.Id);
        foreach (var gone in _probed.Keys.Where(id => !running.ContainsKey(id)).ToList())
            Forget(gone);
        foreach (var container in running.Values.Where(c => !_probed.ContainsKey(c.Id)))
        {
            if (pod.AllContainers.FirstOrDefault(c => c.Name == container.Config.Name) is { } spec)
                Begin(pod, container, spec, new ProbeTarget(runtime, container.Id, spec, sandbox.PodIP));
        }
    }

    public void Stop()
    {
        foreach (var (_, stop) in _probed)
            stop.Cancel();
        // Otherwise every pod that ever ran here would stay in /metrics.
        lock (_lock)
        {
            foreach (var series in _series)
                series.Remove();
            _series.Clear();
        }
    }

    private void Count(string[] labels, CancellationToken cancel)
    {
        lock (_lock)
        {
            if (cancel.IsCancellationRequested)
                return;
            var series = KubeletMetrics.Probes.WithLabels(labels);
            _series.Add(series);
            series.Inc();
        }
    }

    private void Begin(V1Pod pod, Container container, V1Container spec, ProbeTarget target)
    {
        // A restart of the kubelet must not take a pod out of its Services.
        var reported =
            pod.ReportedStatus(spec.Name) is { } status && status.ContainerID == $"{runtime.Name}://{container.Id}" ? status : null;
        foreach (var (kind, _) in ProbesOf(spec))
        {
            var passed = kind == ProbeKind.Liveness || (kind == ProbeKind.Startup ? reported?.Started : reported?.Ready) == true;
            _verdicts[(container.Id, kind)] = passed ? ProbeVerdict.Success : ProbeVerdict.Unknown;
        }
        var stop = new CancellationTokenSource();
        _probed[container.Id] = stop;
        foreach (var (kind, probe) in ProbesOf(spec).Where(p => p.Kind != ProbeKind.Startup || reported?.Started != true))
            _ = Task.Run(() => RunAsync(kind, probe, pod, container, target, stop.Token), CancellationToken.None);
    }

    private void Forget(string containerId)
    {
        if (_probed.TryRemove(containerId, out var stop))
        {
            stop.Cancel();
            stop.Dispose();
        }
        foreach (var kind in Enum.GetValues<ProbeKind>())
            _verdicts.TryRemove((containerId, kind), out _);
    }

    private static IEnumerable<(ProbeKind Kind, V1Probe Probe)> ProbesOf(V1Container spec)
    {
        if (spec.StartupProbe is { } startup)
            yield return (ProbeKind.Startup, startup);
        if (spec.LivenessProbe is { } liveness)
            yield return (ProbeKind.Liveness, liveness);
        if (spec.ReadinessProbe is { } readiness)
            yield return (ProbeKind.Readiness, readiness);
    }

    private async Task RunAsync(ProbeKind kind, V1Probe probe, V1Pod pod, Container container, ProbeTarget target, CancellationToken cancel)
    {
        var period = TimeSpan.FromSeconds(Math.Max(1, probe.PeriodSeconds ?? 10));
        var counter = new ProbeCounter(kind, probe.SuccessThreshold ?? 1, probe.FailureThreshold ?? 3);
        try
        {
            var delay =
                TimeSpan.FromSeconds(probe.InitialDelaySeconds ?? 0) - (_time.GetUtcNow() - (container.StartedAt ?? _time.GetUtcNow()));
            if (delay > TimeSpan.Zero)
                await Task.Delay(delay, _time, cancel);
            while (true)
            {
                if (kind == ProbeKind.Startup || Verdict(container.Id, ProbeKind.Startup) == ProbeVerdict.Success)
                {
                    var failure = await ProbeAsync(probe, target, cancel);
                    Count(
                        [kind.ToString(), failure is null ? "successful" : "failed", target.Container.Name, pod.Name(), pod.Namespace()],
                        cancel
                    );
                    if (failure is not null)
                        environment.Events.Record(pod, target.Container, EventType.Warning, "Unhealthy", $"{kind} probe failed: {failure}");
                    if (
                        counter.Add(failure is null) is { } verdict
                        && _verdicts.TryUpdate((container.Id, kind), verdict, Other(container.Id, kind, verdict))
                    )
                        changed();
                    if (kind == ProbeKind.Startup && counter.Verdict is not null)
                        return; // Its result is final.
                }
                // While the startup probe is pending, poll frequently, so that a container is ready as soon as it can be.
                var waiting = kind != ProbeKind.Startup && Verdict(container.Id, ProbeKind.Startup) != ProbeVerdict.Success;
                // The cluster waits for the node's own components, so they are probed every second until they are ready.
                var awaited =
                    kind == ProbeKind.Readiness
                    && counter.Verdict != ProbeVerdict.Success
                    && pod.Spec.PriorityClassName == "system-node-critical";
                var pause = awaited ? TimeSpan.FromSeconds(1) : period;
                // Only the node's own components keep the beat: the probes of a hundred pods are better spread out.
                if (target.IsOwnComponent && !waiting && kind != ProbeKind.Startup && counter.IsPassing)
                    await Beat.NextAsync(pause, _time, cancel);
                else
                    await Task.Delay(waiting ? TimeSpan.FromMilliseconds(200) : pause, _time, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The container is gone, or its pod is ending.
        }
    }

    private async Task<string?> ProbeAsync(V1Probe probe, ProbeTarget target, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                return await runner.RunAsync(probe, target, cancel);
            }
            catch (RuntimeException e) when (e.IsOutage)
            {
                // That says nothing about the container, so the last verdict stands.
                await Task.Delay(TimeSpan.FromSeconds(1), _time, cancel);
            }
            catch (RuntimeException e)
            {
                return e.Message;
            }
        }
    }

    /// <summary>The verdict that stands now, when it differs; else one that matches nothing.</summary>
    private ProbeVerdict Other(string containerId, ProbeKind kind, ProbeVerdict verdict) =>
        _verdicts.TryGetValue((containerId, kind), out var now) && now != verdict ? now : (ProbeVerdict)(-1);
}

/// <summary>Turns individual results into a verdict, using the probe's thresholds for consecutive results.</summary>
internal sealed class ProbeCounter(ProbeKind kind, int successThreshold, int failureThreshold)
{
    private bool _last;
    private int _row;

    /// <summary>The last verdict reached; null before the first.</summary>
    public ProbeVerdict? Verdict { get; private set; }

    public bool IsPassing => _last;

    /// <summary>The verdict after one more result; null while there is none yet or the streak is too short to change it.</summary>
    public ProbeVerdict? Add(bool passed)
    {
        _row = _row > 0 && passed == _last ? _row + 1 : 1;
        _last = passed;
        if (_row < (passed ? successThreshold : failureThreshold))
            return null;
        Verdict = passed ? ProbeVerdict.Success : ProbeVerdict.Failure;
        if (!passed && kind != ProbeKind.Readiness)
            _row = 0; // The container is about to be replaced; the next one begins anew.
        return Verdict;
    }
}
