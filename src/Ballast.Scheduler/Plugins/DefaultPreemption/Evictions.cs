using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Scheduler.Plugins.DefaultPreemption;

/// <summary>Deletes the victims of preemption while the next pods are scheduled. Thread-safe.</summary>
internal sealed class Evictions(
    ResourceClient<V1Pod> api,
    Store<V1Pod> pods,
    Nominator nominator,
    PodStatusWriter statuses,
    IEventRecorder events,
    BackgroundWork background,
    Preparations preparations,
    Action<string> activate,
    TimeProvider time,
    ILogger<Evictions> log
)
{
    // By the uid of the pod that room is made for: the last victim, once the others are dealt with.
    private readonly ConcurrentDictionary<string, ObjectKey?> _underWay = [];

    /// <summary>Whether room is still being made for the pod: until then it need not be tried.</summary>
    /// <remarks>
    /// The last victim's delete event may arrive before the delete response. The pod must not be gated then, since
    /// nothing would requeue it.
    /// </remarks>
    public bool AreUnderWayFor(string uid) =>
        _underWay.TryGetValue(uid, out var last) && (last is not { } key || pods.Get(key) is { Metadata.DeletionTimestamp: null });

    public async Task StartAsync(PodInfo pod, Candidate candidate, CancellationToken cancel)
    {
        // Victims that are already terminating need no delete.
        var victims = candidate.Victims.Where(v => !v.IsTerminating).ToArray();
        if (victims.Length == 0)
            return;
        SchedulerMetrics.PreemptionVictims.Observe(candidate.Victims.Count);
        _underWay[pod.Uid] = null;
        await background.StartAsync(() => MakeRoomAsync(pod, candidate.Node, victims, cancel), cancel);
    }

    private async Task MakeRoomAsync(PodInfo pod, string node, PodInfo[] victims, CancellationToken cancel)
    {
        var started = time.GetTimestamp();
        var outcome = Outcome.Failed;
        try
        {
            // Less important pods that were promised this room may find another place sooner.
            foreach (var other in nominator.On(node).Where(n => n.Priority < pod.Priority))
            {
                nominator.Withdraw(other.Uid);
                await statuses.ClearNominationAsync(other, cancel);
            }
            var evicted = await Task.WhenAll(victims[..^1].Select(v => EvictAsync(pod, v, node, cancel)));
            if (evicted.Contains(Outcome.Failed))
                return;
            _underWay[pod.Uid] = victims[^1].Key;
            outcome = await EvictAsync(pod, victims[^1], node, cancel);
        }
        finally
        {
            _underWay.TryRemove(pod.Uid, out _);
            // There may be no victim deletion left to requeue the pod.
            if (outcome != Outcome.Deleted && !cancel.IsCancellationRequested)
                activate(pod.Uid);
            var result = outcome == Outcome.Failed ? "error" : "success";
            SchedulerMetrics.PreemptionExecutions.WithLabels(result).Inc();
            SchedulerMetrics.PreemptionDuration.WithLabels(result).Observe(time.GetElapsedTime(started).TotalSeconds);
        }
    }

    private async Task<Outcome> EvictAsync(PodInfo pod, PodInfo victim, string node, CancellationToken cancel)
    {
        var outcome = await preparations.TryPreemptAsync(victim.Uid) ? Outcome.Requeued : await DeleteAsync(pod, victim, cancel);
        if (outcome is Outcome.Failed or Outcome.Gone)
            return outcome;
        var how = outcome == Outcome.Requeued ? " (in kube-scheduler memory)." : "";
        events.Event(victim.Pod, EventType.Normal, "Preempted", $"Preempted by pod {pod.Uid} on node {node}{how}", "Preempting");
        log.LogInformation("Preempted pod {Victim} on node {Node} for {Pod}", victim, node, pod);
        return outcome;
    }

    private async Task<Outcome> DeleteAsync(PodInfo pod, PodInfo victim, CancellationToken cancel)
    {
        // Without the condition, a Job's failure policy would take the preemption for a failure of the pod.
        var why = $"{pod.Pod.Spec.SchedulerName}: preempting to accommodate a higher priority pod";
        if (!await statuses.WriteDisruptionTargetAsync(victim, why, cancel))
            return Outcome.Failed;
        try
        {
            return await api.TryDeleteAsync(victim.Namespace, victim.Key.Name, victim.Uid, cancel) ? Outcome.Deleted : Outcome.Gone;
        }
        catch (Exception e) when (e.IsApiFailure)
        {
            log.LogWarning("Error preempting pod {Victim} for {Pod}: {Message}", victim, pod, e.ApiMessage);
            return Outcome.Failed;
        }
    }

    private enum Outcome
    {
        Failed,
        Deleted,

        /// <summary>Somebody else had deleted it.</summary>
        Gone,

        /// <summary>It was not bound yet, and looks for another node.</summary>
        Requeued,
    }
}
