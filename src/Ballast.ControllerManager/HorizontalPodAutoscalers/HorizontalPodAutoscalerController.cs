using System.Collections.Concurrent;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Flags;
using Ballast.ControllerManager.Discovery;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.HorizontalPodAutoscalers;

/// <summary>Gives workloads as many replicas as their metrics ask for.</summary>
public sealed class HorizontalPodAutoscalerController : ObjectController<V2HorizontalPodAutoscaler>
{
    private readonly AutoscalerMetrics _monitor;
    private readonly ResourceDiscovery _kinds;
    private readonly MetricReader _metrics;
    private readonly Store<V1Pod> _pods;
    private readonly ConcurrentDictionary<ObjectKey, ScalingHistory> _histories = [];
    private readonly ConcurrentDictionary<ObjectKey, LabelSelector> _selectors = [];

    public HorizontalPodAutoscalerController(ControllerContext context)
        : base(context, "horizontalpodautoscaler", context.Options.Autoscaling.ConcurrentSyncs)
    {
        _kinds = context.Discovery;
        _monitor = new AutoscalerMetrics(context.Metrics, Items, context.Time);
        _metrics = new MetricReader(new MetricsApi(context.Client, _kinds), context.Options.Autoscaling);
        _pods = context.Informers.For<V1Pod>().Store;
    }

    private bool ReportsZero => Context.Options.Gates.IsEnabled(FeatureGates.HpaScaleToZero);

    /// <remarks>Metrics are polled on a timer, not on every status update.</remarks>
    private protected override bool Concerns(V2HorizontalPodAutoscaler? old, V2HorizontalPodAutoscaler now) =>
        old is null || !Json.Same(old.Spec, now.Spec) || (ScaledToZero.IsSet(now) && !ScaledToZero.IsSet(old));

    private protected override void Forget(ObjectKey key)
    {
        _histories.TryRemove(key, out _);
        _selectors.TryRemove(key, out _);
    }

    private protected override async Task SyncAsync(V2HorizontalPodAutoscaler scaler, CancellationToken cancel)
    {
        var report = new StatusReport(scaler, Context.Now, Context.Options.Gates.IsEnabled(FeatureGates.HpaGeneration));
        var started = Context.Time.GetTimestamp();
        var status = await ScaleAsync(scaler, report, cancel);
        _monitor.Synced(status, started);
        Queue.AddAfter(ObjectKey.Of(scaler), Context.Options.Autoscaling.SyncPeriod);
        try
        {
            if (!Json.SameStatus<V2HorizontalPodAutoscaler, V2HorizontalPodAutoscalerStatus>(scaler.Status, status))
                await Client.ReportAsync(scaler with { Status = status }, cancel);
        }
        catch (HttpOperationException e) when (!e.IsConflict)
        {
            Emit(scaler, EventType.Warning, "FailedUpdateStatus", e.StatusMessage);
            throw;
        }
    }

    private async Task<V2HorizontalPodAutoscalerStatus> ScaleAsync(
        V2HorizontalPodAutoscaler scaler,
        StatusReport report,
        CancellationToken cancel
    )
    {
        var ns = scaler.Metadata.NamespaceProperty;
        var reference = scaler.Spec.ScaleTargetRef;
        GroupVersionResource resource;
        V1Scale scale;
        try
        {
            resource = (await _kinds.FindReferencedAsync(reference.ApiVersion, reference.Kind, cancel))?.Resource
                ?? throw new MetricException(
                    $"no matches for kind \"{reference.Kind}\" in group \"{GroupVersion.Parse(reference.ApiVersion ?? "").Group}\""
                );
            scale = await Context.Client.GetScaleAsync(resource, ns, reference.Name, cancel);
        }
        catch (Exception e) when (IsAnswer(e))
        {
            Emit(scaler, EventType.Warning, "FailedGetScale", e.ApiMessage);
            report.Set(
                "AbleToScale",
                false,
                "FailedGetScale",
                $"the HPA controller was unable to get the target's current scale: {e.ApiMessage}"
            );
            return report.Status();
        }
        report.Set("AbleToScale", true, "SucceededGetScale", "the HPA controller was able to get the target's current scale");
        var current = scale.Spec?.Replicas ?? 0;
        var history = _histories.GetOrAdd(ObjectKey.Of(scaler), _ => new ScalingHistory(Context.Time, current));
        var (desired, reason, metrics) = await DecideAsync(scaler, scale, history, report, cancel);
        if (ReportsZero && current > 0 && (desired == 0) != ScaledToZero.IsSet(scaler))
        {
            // The condition is stored first, and the next sync scales: a target at zero without it would stay there.
            ScaledToZero.Set(report, desired == 0);
            if (desired == 0)
                return report.Status(current, null, metrics);
        }
        if (desired is not { } next || next == current)
            return report.Status(current, desired, metrics);
        try
        {
            await ResizeAsync(resource, scale, next, cancel);
        }
        catch (Exception e) when (IsAnswer(e))
        {
            Emit(scaler, EventType.Warning, "FailedRescale", $"New size: {next}; reason: {reason}; error: {e.ApiMessage}");
            report.Set(
                "AbleToScale",
                false,
                "FailedUpdateScale",
                $"the HPA controller was unable to update the target scale: {e.ApiMessage}"
            );
            return report.Status(current, null, metrics);
        }
        history.Scaled(current, next, scaler.Spec.Behavior);
        report.Set("AbleToScale", true, "SucceededRescale", $"the HPA controller was able to update the target scale to {next}");
        if (ReportsZero)
            ScaledToZero.Set(report, next == 0);
        Emit(scaler, EventType.Normal, "SuccessfulRescale", $"New size: {next}; reason: {reason}");
        return report.Status(current, next, metrics);
    }

    /// <returns>The desired replica count; null if that cannot be determined.</returns>
    private async Task<(int? Desired, string Reason, IList<V2MetricStatus>? Metrics)> DecideAsync(
        V2HorizontalPodAutoscaler scaler,
        V1Scale scale,
        ScalingHistory history,
        StatusReport report,
        CancellationToken cancel
    )
    {
        var current = scale.Spec?.Replicas ?? 0;
        var min = scaler.Spec.MinReplicas ?? 1;
        var max = scaler.Spec.MaxReplicas;
        if (current == 0 && !(ReportsZero ? ScaledToZero.IsOwnDoing(scaler) : min == 0))
        {
            // Somebody else's scaling to zero disables autoscaling.
            report.Set("ScalingActive", false, "ScalingDisabled", "scaling is disabled since the replica count of the target is zero");
            return (0, "", null);
        }
        if (current > max)
            return (max, "Current number of replicas above Spec.MaxReplicas", null);
        if (current < min)
            return (min, "Current number of replicas below Spec.MinReplicas", null);
        var (wanted, name, metrics) = await ReadAsync(scaler, scale, report, cancel);
        if (wanted is not { } asked)
            return (null, "", metrics);
        var behavior = scaler.Spec.Behavior;
        var stable = history.Stabilize(current, asked, behavior, Context.Options.Autoscaling.DownscaleStabilization);
        report.Set("AbleToScale", true, stable.Reason, stable.Message);
        var limited = history.Limit(current, stable.Replicas, min, max, behavior);
        report.Set("ScalingLimited", limited.Replicas != stable.Replicas, limited.Reason, limited.Message);
        return (limited.Replicas, asked > current ? $"{name} above target" : "All metrics below target", metrics);
    }

    /// <summary>
    /// The highest replica count that any metric asks for. If some metrics are unavailable, the others may scale up but not down.
    /// </summary>
    private async Task<(int? Wanted, string Name, IList<V2MetricStatus>? Metrics)> ReadAsync(
        V2HorizontalPodAutoscaler scaler,
        V1Scale scale,
        StatusReport report,
        CancellationToken cancel
    )
    {
        if (SelectedBy(scaler, scale, report) is not { } pods)
            return (null, "", null);
        var statuses = new List<V2MetricStatus>();
        Reading? highest = null;
        var failures = new List<(V2MetricSpec Metric, string Message)>();
        foreach (var metric in scaler.Spec.Metrics ?? [])
        {
            var started = Context.Time.GetTimestamp();
            try
            {
                var reading = await _metrics.ReadAsync(scaler, metric, scale, pods, Context.Now, cancel);
                _monitor.Read(metric.Type, reading.Replicas - (scale.Spec?.Replicas ?? 0), started);
                statuses.Add(reading.Status);
                highest = highest is null || reading.Replicas > highest.Replicas ? reading : highest;
            }
            catch (MetricException e)
            {
                _monitor.Read(metric.Type, null, started);
                statuses.Add(new() { Type = metric.Type });
                failures.Add((metric, e.Message));
                Emit(scaler, EventType.Warning, $"FailedGet{metric.Type}Metric", e.Message);
            }
        }
        if (failures is [var (first, message), ..] && (highest is null || highest.Replicas < (scale.Spec?.Replicas ?? 0)))
        {
            report.Set(
                "ScalingActive",
                false,
                $"FailedGet{first.Type}Metric",
                $"the HPA was unable to compute the replica count: {message}"
            );
            var summary = $"invalid metrics ({failures.Count} invalid out of {statuses.Count}), first error is: ";
            Emit(scaler, EventType.Warning, "FailedComputeMetricsReplicas", summary + MetricReader.FailureOf(first) + message);
            return (null, "", statuses);
        }
        if (highest is null)
            return (null, "", null); // no metrics at all: the API fills one in
        report.Set(
            "ScalingActive",
            true,
            "ValidMetricFound",
            $"the HPA was able to successfully calculate a replica count from {highest.Name}"
        );
        return (highest.Replicas, highest.Name, statuses);
    }

    /// <summary>The target's pods; null if they cannot be told from others'.</summary>
    private List<V1Pod>? SelectedBy(V2HorizontalPodAutoscaler scaler, V1Scale scale, StatusReport report)
    {
        var key = ObjectKey.Of(scaler);
        var text = scale.Status?.Selector;
        if (string.IsNullOrEmpty(text))
        {
            Emit(scaler, EventType.Warning, "SelectorRequired", "selector is required");
            report.Set("ScalingActive", false, "InvalidSelector", "the HPA target's scale is missing a selector");
            return null;
        }
        LabelSelector selector;
        try
        {
            selector = _selectors[key] = LabelSelector.Parse(text);
        }
        catch (StatusException e)
        {
            var problem = $"couldn't convert selector into a corresponding internal selector object: {e.Message}";
            Emit(scaler, EventType.Warning, "InvalidSelector", problem);
            report.Set("ScalingActive", false, "InvalidSelector", problem);
            return null;
        }
        var pods = _pods.InNamespace(key.Namespace).Where(p => selector.Matches(p.Metadata.Labels)).ToList();
        var others = _selectors.Where(s => s.Key.Namespace == key.Namespace && s.Key != key);
        if (others.FirstOrDefault(o => pods.Exists(p => o.Value.Matches(p.Metadata.Labels))) is not { Value: not null } other)
            return pods;
        var conflict = $"pods by selector {text} are controlled by more than one HPA (e.g. {key} and {other.Key})";
        Emit(scaler, EventType.Warning, "AmbiguousSelector", conflict);
        report.Set("ScalingActive", false, "AmbiguousSelector", conflict);
        return null;
    }

    /// <summary>A concurrent resize is not overwritten. Other changes of the target, such as those of its status, do not matter.</summary>
    private async Task ResizeAsync(GroupVersionResource resource, V1Scale scale, int replicas, CancellationToken cancel)
    {
        var client = Context.Client.MetadataOf(resource);
        try
        {
            await client.UpdateScaleAsync(scale with { Spec = new() { Replicas = replicas } }, cancel);
        }
        catch (HttpOperationException conflict) when (conflict.IsConflict)
        {
            await Retry.OnConflictAsync(
                async c =>
                {
                    var latest = await Context.Client.GetScaleAsync(resource, scale.Namespace(), scale.Name(), c);
                    return (latest.Spec?.Replicas ?? 0) == (scale.Spec?.Replicas ?? 0)
                        ? await client.UpdateScaleAsync(latest with { Spec = new() { Replicas = replicas } }, c)
                        : throw new MetricException(conflict.StatusMessage, conflict);
                },
                cancel
            );
        }
    }

    private void Emit(V2HorizontalPodAutoscaler scaler, string type, string reason, string message) =>
        Context.Events.Event(scaler, type, reason, message);

    private static bool IsAnswer(Exception e) => e.IsApiFailure || e is MetricException;
}
