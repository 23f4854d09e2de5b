using System.Globalization;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Health;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Extenders;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Scheduler;

/// <summary>
/// Takes pods from the queue one at a time and finds each a node. API calls run in the background, for many pods at once.
/// </summary>
internal sealed class SchedulingLoop(
    IReadOnlyDictionary<string, SchedulingProfile> profiles,
    SchedulingQueue queue,
    SchedulerCache cache,
    Snapshot snapshot,
    Nominator nominator,
    NodeSelection selection,
    Store<V1Pod> pods,
    ResourceClient<V1Pod> api,
    PodStatusWriter statuses,
    IEventRecorder events,
    BackgroundWork background,
    Preparations preparations,
    IReadOnlyList<HttpExtender> extenders,
    TimeProvider time,
    ILogger<SchedulingLoop> log
)
{
    private const int MaxEventMessage = 1024; // the API's length limit
    private static readonly TimeSpan BindTimeout = TimeSpan.FromSeconds(30);

    private readonly FailureStreak _bindings = new("bind pods", time);

    // Pods whose volumes or devices are being made ready. That may take minutes, so they hold no slot. Used only by the loop.
    private readonly List<Task> _preparing = [];

    /// <summary>Schedules until cancelled; when it returns, nothing is being bound any more, and it may run again.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
                await ScheduleOneAsync(await queue.PopAsync(cancel), cancel);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested) { }
        await Task.WhenAll(_preparing);
        await background.DrainAsync();
        queue.RequeueInFlight();
    }

    internal async Task ScheduleOneAsync(QueuedPod queued, CancellationToken cancel)
    {
        var pod = queued.Info;
        if (
            !NeedsNode(pod)
            || !profiles.TryGetValue(pod.Pod.Spec.SchedulerName ?? SchedulerConfiguration.DefaultSchedulerName, out var profile)
        )
        {
            queue.Done(queued);
            return;
        }
        var started = time.GetTimestamp();
        var state = new CycleState();
        string? node = null;
        try
        {
            cache.Update(snapshot);
            (node, var error) = await selection.SelectAsync(profile, state, pod, snapshot, cancel);
            SchedulerMetrics.AlgorithmDuration.Observe(time.GetElapsedTime(started).TotalSeconds);
            if (node is null)
            {
                await RefuseAsync(profile, state, queued, error!, cancel);
                Observe(profile, SchedulerMetrics.Unschedulable, started);
                return;
            }
            cache.Assume(pod, node);
            nominator.Withdraw(pod.Uid);
            if (profile.RunReserve(state, pod, node) is { } rejection)
            {
                Release(profile, state, pod, node);
                queued.UnschedulablePlugins.Add(rejection.Plugin);
                await background.StartAsync(() => UnreserveAndRequeueAsync(queued, node, rejection, cancel), cancel);
                Observe(profile, SchedulerMetrics.Unschedulable, started);
            }
            else if (profile.NeedsPreBind(state, pod, node))
            {
                queue.ForgetEvents(queued);
                _preparing.RemoveAll(p => p.IsCompleted);
                _preparing.Add(background.WatchAsync(() => PrepareAsync(profile, state, queued, node, started, cancel), cancel));
            }
            else
                await background.StartAsync(() => BindAsync(profile, state, queued, node, started, cancel), cancel);
        }
        catch (Exception e)
        {
            if (node is not null && cache.IsAssumed(pod.Uid))
                Release(profile, state, pod, node);
            if (e is OperationCanceledException && cancel.IsCancellationRequested)
                throw;
            await FailAsync(profile, queued, e, cancel);
            Observe(profile, SchedulerMetrics.Error, started);
        }
    }

    // What was queued may be gone, or bound by someone else, by the time its turn comes.
    private bool NeedsNode(PodInfo pod) =>
        pods.Get(pod.Key) is { } now
        && now.Metadata.Uid == pod.Uid
        && now.Metadata.DeletionTimestamp is null
        && string.IsNullOrEmpty(now.Spec.NodeName)
        && !cache.IsAssumed(pod.Uid);

    private async Task RefuseAsync(SchedulingProfile profile, CycleState state, QueuedPod queued, FitError error, CancellationToken cancel)
    {
        var pod = queued.Info;
        // With no nodes, or no plugin to make room, an old nomination is void.
        var result =
            error.NodeStatuses.Count > 0 && profile.HasPostFilter
                ? await profile.RunPostFilterAsync(state, pod, snapshot, error.NodeStatuses, cancel)
                : new("", "");
        error.PostFilterMessage = result.Message;
        if (result.NominatedNode is { Length: > 0 } nominated)
            nominator.Nominate(pod, nominated);
        else if (result.NominatedNode is "")
            nominator.Withdraw(pod.Uid);
        queued.UnschedulablePlugins.UnionWith(error.Plugins);
        var message = error.Message;
        await background.StartAsync(() => ReportAndRequeueAsync(queued, "Unschedulable", message, result.NominatedNode, cancel), cancel);
    }

    private async Task FailAsync(SchedulingProfile profile, QueuedPod queued, Exception error, CancellationToken cancel)
    {
        log.LogError(error, "Error scheduling pod {Pod} with profile {Profile}; retrying", queued, profile.SchedulerName);
        await background.StartAsync(() => RetryLaterAsync(queued, error.ApiMessage, cancel), cancel);
    }

    /// <summary>Prepares what the pod needs on its node, then binds it.</summary>
    private async Task PrepareAsync(
        SchedulingProfile profile,
        CycleState state,
        QueuedPod queued,
        string node,
        long started,
        CancellationToken cancel
    )
    {
        var pod = queued.Info;
        // Still in the loop, because the very next pod may preempt this one.
        using var preparation = preparations.Begin(pod.Uid);
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel, preparation.Preempted);
        // The queue gets no updates of an assumed pod. Without this, a failure would see no nomination to clear.
        queued.Info = new(pod.Pod with { Status = (pod.Pod.Status ?? new()) with { NominatedNodeName = node } });
        try
        {
            // This may take minutes. Autoscalers, and a successor of this scheduler, must know that the room is taken.
            await statuses.WriteNominationAsync(pod, node, cancel);
            if (await profile.RunPreBindAsync(state, pod, node, stop.Token) is not { } rejection)
            {
                preparation.Complete();
                await background.StartAsync(() => BindAsync(profile, state, queued, node, started, cancel), cancel);
                return;
            }
            Release(profile, state, pod, node);
            await UnreserveAndRequeueAsync(queued, node, rejection, cancel);
            Observe(profile, SchedulerMetrics.Unschedulable, started);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            Release(profile, state, pod, node);
        }
        catch (Exception e)
        {
            Release(profile, state, pod, node);
            var error = preparation.Preempted.IsCancellationRequested ? new PluginException("preempted by DefaultPreemption", e) : e;
            await BindFailedAsync(profile, queued, node, error, cancel);
            Observe(profile, SchedulerMetrics.Error, started);
        }
    }

    private async Task BindAsync(
        SchedulingProfile profile,
        CycleState state,
        QueuedPod queued,
        string node,
        long started,
        CancellationToken cancel
    )
    {
        var pod = queued.Info;
        try
        {
            using var deadline = new CancellationTokenSource(BindTimeout, time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, deadline.Token);
            if (!await IsBoundByExtenderAsync(pod, node, both.Token))
                await profile.RunBindAsync(pod, node, both.Token);
        }
        catch (Exception e) when (e.IsApiFailure || e is ExtenderException or OperationCanceledException)
        {
            if (!await WasBoundAfterAllAsync(pod, node, e, cancel))
            {
                Release(profile, state, pod, node);
                if (cancel.IsCancellationRequested)
                    return;
                await BindFailedAsync(profile, queued, node, e, cancel);
                Observe(profile, SchedulerMetrics.Error, started);
                return;
            }
        }
        _bindings.End();
        queue.Done(queued);
        events.Event(pod.Pod, EventType.Normal, "Scheduled", $"Successfully assigned {pod} to {node}", "Binding");
        Observe(profile, SchedulerMetrics.Scheduled, started);
        SchedulerMetrics.PodSchedulingAttempts.Observe(queued.Attempts);
        if (queued.WasFlushed)
            SchedulerMetrics.ScheduledAfterFlush.Inc();
        SchedulerMetrics
            .PodSchedulingSli.WithLabels(queued.Attempts >= 15 ? "15+" : queued.Attempts.ToString(CultureInfo.InvariantCulture))
            .Observe(Math.Max(0, (time.GetUtcNow() - queued.FirstAttempt!.Value).TotalSeconds));
    }

    /// <summary>False if no extender binds this pod.</summary>
    private async Task<bool> IsBoundByExtenderAsync(PodInfo pod, string node, CancellationToken cancel)
    {
        foreach (var extender in extenders.Where(e => e.Binds && e.IsInterested(pod)))
        {
            try
            {
                await extender.BindAsync(pod, node, cancel);
                return true;
            }
            catch (ExtenderException e) when (extender.IsIgnorable)
            {
                log.LogInformation("Skipping extender {Extender} in bind as it returned error: {Message}", extender.Name, e.Message);
            }
        }
        return false;
    }

    /// <summary>A request whose response was lost may have been applied; only the API knows.</summary>
    private async Task<bool> WasBoundAfterAllAsync(PodInfo pod, string node, Exception error, CancellationToken cancel)
    {
        if (!FailedWrites.MayBeApplied(error))
            return false;
        try
        {
            return await api.FindAsync(pod.Namespace, pod.Key.Name, cancel) is { } now
                && now.Metadata.Uid == pod.Uid
                && now.Spec.NodeName == node;
        }
        catch (Exception e) when (e.IsApiFailure || e is OperationCanceledException)
        {
            log.LogWarning("Could not find out whether pod {Pod} was bound: {Message}", pod, e.ApiMessage);
            return false;
        }
    }

    private async Task BindFailedAsync(SchedulingProfile profile, QueuedPod queued, string node, Exception error, CancellationToken cancel)
    {
        if (error is HttpOperationException { IsNotFound: true } || !NeedsNode(queued.Info))
        {
            log.LogInformation("Pod {Pod} was deleted or bound meanwhile", queued);
            queue.Done(queued);
            return;
        }
        log.LogWarning(
            "Error binding pod {Pod} to {Node} with profile {Profile}: {Message}",
            queued,
            node,
            profile.SchedulerName,
            error.ApiMessage
        );
        _bindings.Failed(error.ApiMessage);
        await RetryLaterAsync(queued, error.ApiMessage, cancel);
    }

    private Task RetryLaterAsync(QueuedPod queued, string message, CancellationToken cancel)
    {
        queued.UnschedulablePlugins.Clear();
        return RequeueAsync(queued, "SchedulerError", message, cancel);
    }

    /// <summary>The chosen node turned out to be unsuitable.</summary>
    private Task UnreserveAndRequeueAsync(QueuedPod queued, string node, Status rejection, CancellationToken cancel)
    {
        var message = new FitError(1, new Dictionary<string, Status> { [node] = rejection }).Message;
        return RequeueAsync(queued, "Unschedulable", message, cancel);
    }

    /// <summary>Ends a failed attempt, and the pod's nomination with it.</summary>
    private Task RequeueAsync(QueuedPod queued, string reason, string message, CancellationToken cancel)
    {
        nominator.Withdraw(queued.Info.Uid);
        return ReportAndRequeueAsync(queued, reason, message, "", cancel);
    }

    /// <summary>In this order, or a slow write would undo the next attempt's nomination, or call a bound pod unschedulable.</summary>
    private async Task ReportAndRequeueAsync(
        QueuedPod queued,
        string reason,
        string message,
        string? nominatedNode,
        CancellationToken cancel
    )
    {
        try
        {
            Emit(queued.Info, message);
            await statuses.WriteNotScheduledAsync(queued.Info, reason, message, nominatedNode, cancel);
        }
        finally
        {
            queue.AddUnschedulable(queued);
        }
    }

    // What it held is free again, which may help others.
    private void Release(SchedulingProfile profile, CycleState state, PodInfo pod, string node)
    {
        profile.RunUnreserve(state, pod, node);
        cache.Forget(pod);
        queue.Move(new(ClusterEvents.AssignedPodDeleted, OldPod: pod));
    }

    private void Emit(PodInfo pod, string message) =>
        events.Event(
            pod.Pod,
            EventType.Warning,
            "FailedScheduling",
            message.Length <= MaxEventMessage ? message : message[..(MaxEventMessage - 4)] + " ...",
            "Scheduling"
        );

    private void Observe(SchedulingProfile profile, string result, long started)
    {
        SchedulerMetrics.ScheduleAttempts.WithLabels(profile.SchedulerName, result).Inc();
        SchedulerMetrics.AttemptDuration.WithLabels(profile.SchedulerName, result).Observe(time.GetElapsedTime(started).TotalSeconds);
    }
}
