using Ballast.ComponentBase.Waiting;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Queue;

/// <summary>
/// The pods that wait for a node. Active ones are ready to be tried, in order; backing off ones were tried lately; unschedulable ones
/// wait for an event that may make them fit, or for five minutes. Thread-safe.
/// </summary>
public sealed class SchedulingQueue : IDisposable
{
    private static readonly TimeSpan FlushBackoffEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FlushUnschedulableEvery = TimeSpan.FromSeconds(30);

    // Pods whose backoff ends within the same second go in the queue's own order.
    private static readonly TimeSpan BackoffWindow = TimeSpan.FromSeconds(1);

    private readonly QueueOptions _options;
    private readonly IReadOnlyDictionary<string, QueueingRules> _rules;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new(); // guards everything below but the semaphore
    private readonly SortedSet<QueuedPod> _active;
    private readonly SortedSet<QueuedPod> _backoff;
    private readonly SortedSet<QueuedPod> _errorBackoff;
    private readonly Dictionary<string, QueuedPod> _unschedulable = [];
    private readonly Dictionary<string, QueuedPod> _known = []; // all of the four above
    private readonly Dictionary<string, QueuedPod> _inFlight = [];
    private readonly List<(long Number, ClusterEvent Event)> _missed = []; // events since the oldest pod in flight was popped
    private readonly SemaphoreSlim _available = new(0); // at least as many as pods that can be popped
    private long _eventNumber;
    private int _kept; // events that were left after the last trimming

    /// <param name="sort">The order of the active queue.</param>
    /// <param name="rules">The rules of each profile, by its scheduler name.</param>
    /// <param name="options">The timing settings.</param>
    public SchedulingQueue(IQueueSortPlugin sort, IReadOnlyDictionary<string, QueueingRules> rules, QueueOptions options, TimeProvider time)
    {
        _rules = rules;
        _options = options;
        _time = time;
        int Compare(QueuedPod a, QueuedPod b) =>
            sort.Compare(a, b) is not 0 and var order ? order : string.CompareOrdinal(a.Info.Uid, b.Info.Uid);
        int CompareBackoff(QueuedPod a, QueuedPod b) =>
            a.BackoffUntil.CompareTo(b.BackoffUntil) is not 0 and var order ? order : Compare(a, b);
        _active = new(Comparer<QueuedPod>.Create(Compare));
        _backoff = new(Comparer<QueuedPod>.Create(CompareBackoff));
        _errorBackoff = new(Comparer<QueuedPod>.Create(CompareBackoff));
    }

    /// <summary>How many pods wait, as <c>scheduler_pending_pods</c> counts them.</summary>
    public (int Active, int Backoff, int Unschedulable, int Gated) Pending
    {
        get
        {
            lock (_lock)
            {
                var gated = _unschedulable.Values.Count(p => p.GatedBy is not null);
                return (_active.Count, _backoff.Count + _errorBackoff.Count, _unschedulable.Count - gated, gated);
            }
        }
    }

    /// <summary>By the plugin that rejected them, as <c>scheduler_unschedulable_pods</c> counts them.</summary>
    internal IReadOnlyDictionary<(string Plugin, string Profile), int> Unschedulable
    {
        get
        {
            lock (_lock)
                return _unschedulable
                    .Values.SelectMany(p => p.UnschedulablePlugins.Select(plugin => (plugin, ProfileOf(p.Info))))
                    .CountBy(p => p)
                    .ToDictionary();
        }
    }

    /// <summary>A pod that has no node appeared. Returns why it may not be tried yet; null if it may.</summary>
    public Status? Add(PodInfo info)
    {
        lock (_lock)
        {
            if (_known.ContainsKey(info.Uid) || _inFlight.ContainsKey(info.Uid))
                return null;
            return Activate(new QueuedPod(info, _time.GetUtcNow()), "UnscheduledPodAdd");
        }
    }

    /// <summary>A waiting pod was changed.</summary>
    public Status? Update(PodInfo info)
    {
        lock (_lock)
        {
            if (_inFlight.TryGetValue(info.Uid, out var flying))
            {
                // It is being tried as it was; if that fails, what changed may have been the reason.
                Remember(new(ClusterEvents.PodUpdated, OldPod: flying.Info, Pod: info));
                return null;
            }
            if (!_known.TryGetValue(info.Uid, out var pod))
                return Activate(new QueuedPod(info, _time.GetUtcNow()), "UnscheduledPodAdd");
            var before = pod.Info;
            // Its place in an order may depend on what changed.
            var part = pod.Part;
            Leave(pod);
            pod.Info = info;
            if (
                part == QueuePart.Unschedulable
                && (pod.GatedBy is not null || MayHelp(pod, new(ClusterEvents.PodUpdated, OldPod: before, Pod: info)))
            )
                return pod.Attempts == 0 ? Activate(pod, "UnscheduledPodUpdate") : Requeue(pod, "UnscheduledPodUpdate");
            Enter(pod, part);
            return null;
        }
    }

    /// <summary>The pod is gone or has a node.</summary>
    public void Delete(string uid)
    {
        lock (_lock)
        {
            if (_inFlight.TryGetValue(uid, out var flying))
                Land(flying);
            if (_known.TryGetValue(uid, out var pod))
                Leave(pod);
        }
    }

    /// <summary>The next pod to try; waits for one. It is in flight until <see cref="Done"/> or <see cref="AddUnschedulable"/>.</summary>
    public async ValueTask<QueuedPod> PopAsync(CancellationToken cancel)
    {
        while (true)
        {
            await _available.WaitAsync(cancel);
            lock (_lock)
            {
                // Backing off is there to let others go first: without any, there is nothing to wait for.
                if ((_active.Min ?? _backoff.Min) is not { } pod)
                    continue; // fewer pods than signals: one was deleted meanwhile
                if (pod.Part == QueuePart.Backoff)
                    SchedulerMetrics.Incoming("active", "PopFromBackoffQ");
                Leave(pod);
                pod.PoppedAt = _eventNumber;
                pod.Attempts++;
                pod.FirstAttempt ??= _time.GetUtcNow();
                pod.UnschedulablePlugins.Clear();
                pod.IsActivated = false;
                _inFlight[pod.Info.Uid] = pod;
                return pod;
            }
        }
    }

    /// <summary>The attempt is over: the pod has a node, or is gone.</summary>
    public void Done(QueuedPod pod)
    {
        lock (_lock)
            Land(pod);
    }

    /// <summary>
    /// The pod has a node, and may take minutes to be bound there. If that fails, it is retried whatever happened meanwhile, so that no
    /// events are kept for it.
    /// </summary>
    public void ForgetEvents(QueuedPod pod)
    {
        lock (_lock)
            pod.PoppedAt = long.MaxValue;
    }

    /// <summary>
    /// The attempt failed. The pod waits for an event that helps; if one came during the attempt, or after an error, it only backs off.
    /// </summary>
    public void AddUnschedulable(QueuedPod pod)
    {
        lock (_lock)
        {
            if (!_inFlight.ContainsKey(pod.Info.Uid) || _known.ContainsKey(pod.Info.Uid))
            {
                Land(pod);
                return;
            }
            var missed = _missed.Where(m => m.Number > pod.PoppedAt).Select(m => m.Event).ToArray();
            Land(pod);
            if (missed.LastOrDefault(m => m.Kinds == ClusterEvents.PodUpdated && m.Pod!.Uid == pod.Info.Uid) is { } update)
                pod.Info = update.Pod!;
            pod.Timestamp = _time.GetUtcNow();
            if (pod.UnschedulablePlugins.Count == 0)
                pod.ErrorCount++;
            else
            {
                pod.UnschedulableCount++;
                pod.ErrorCount = 0;
            }
            if (pod.IsActivated)
                Activate(pod, "ForceActivate");
            else if (pod.UnschedulablePlugins.Count == 0 || Array.Exists(missed, m => MayHelp(pod, m)))
                Requeue(pod, "ScheduleAttemptFailure");
            else
                Enter(pod, QueuePart.Unschedulable, "ScheduleAttemptFailure");
        }
    }

    /// <summary>All attempts were interrupted. Their pods back off, as after an error.</summary>
    public void RequeueInFlight()
    {
        lock (_lock)
        {
            foreach (var pod in _inFlight.Values.ToArray())
            {
                pod.UnschedulablePlugins.Clear();
                AddUnschedulable(pod);
            }
        }
    }

    /// <summary>Something changed in the cluster: pods it may help are retried.</summary>
    public void Move(ClusterEvent clusterEvent)
    {
        lock (_lock)
        {
            Remember(clusterEvent);
            if (_unschedulable.Count == 0)
                return;
            foreach (var pod in _unschedulable.Values.Where(p => MayHelp(p, clusterEvent)).ToArray())
            {
                Leave(pod);
                Requeue(pod, SchedulerMetrics.LabelOf(clusterEvent.Kinds));
            }
        }
    }

    /// <summary>Lets a pod that waits try again at once, without its backoff.</summary>
    public void Activate(string uid)
    {
        lock (_lock)
        {
            if (_inFlight.TryGetValue(uid, out var flying))
                flying.IsActivated = true;
            if (!_known.TryGetValue(uid, out var pod) || pod.Part == QueuePart.Active)
                return;
            Leave(pod);
            Activate(pod, "ForceActivate");
        }
    }

    /// <summary>Requeues pods as their delays expire, until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        var flushed = _time.GetTimestamp();
        using var timer = new PeriodicTimer(FlushBackoffEvery, _time);
        try
        {
            while (await timer.WaitForNextTickAsync(cancel))
            {
                FlushBackoff();
                if (_time.GetElapsedTime(flushed) < FlushUnschedulableEvery)
                    continue;
                FlushUnschedulable();
                flushed = _time.GetTimestamp();
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested) { }
    }

    internal void FlushBackoff()
    {
        lock (_lock)
        {
            foreach (var part in new[] { _backoff, _errorBackoff })
                while (part.Min is { } pod && !IsBackingOff(pod))
                {
                    Leave(pod);
                    Activate(pod, "BackoffComplete");
                }
        }
    }

    internal void FlushUnschedulable()
    {
        lock (_lock)
        {
            var now = _time.GetUtcNow();
            // A gate may have opened without an event.
            var due = _unschedulable.Values.Where(p => now - p.Timestamp >= _options.MaxInUnschedulable && Gate(p) is null);
            foreach (var pod in due.ToArray())
            {
                Leave(pod);
                pod.WasFlushed = true;
                Requeue(pod, "UnschedulableTimeout");
            }
        }
    }

    /// <summary>To be tried as soon as its turn comes, unless a plugin keeps it out.</summary>
    private Status? Activate(QueuedPod pod, string why)
    {
        var refusal = Gate(pod);
        Enter(pod, refusal is null ? QueuePart.Active : QueuePart.Unschedulable, why);
        return refusal;
    }

    /// <summary>To be tried when its backoff is over, unless a plugin keeps it out.</summary>
    private Status? Requeue(QueuedPod pod, string why)
    {
        var refusal = Gate(pod);
        var until = pod.Timestamp + BackoffOf(pod);
        pod.BackoffUntil = new(until.Ticks - until.Ticks % BackoffWindow.Ticks, until.Offset);
        Enter(
            pod,
            refusal is not null ? QueuePart.Unschedulable
                : BackoffOf(pod) == TimeSpan.Zero || !IsBackingOff(pod) ? QueuePart.Active
                : pod.ErrorCount > 0 ? QueuePart.ErrorBackoff
                : QueuePart.Backoff,
            why
        );
        return refusal;
    }

    private Status? Gate(QueuedPod pod)
    {
        var refusal = RulesOf(pod)?.PreEnqueue(pod.Info);
        if (pod.GatedBy is not null && pod.GatedBy != refusal?.Plugin)
            pod.UnschedulablePlugins.Remove(pod.GatedBy);
        pod.GatedBy = refusal?.Plugin;
        if (refusal is not null)
            pod.UnschedulablePlugins.Add(refusal.Plugin);
        return refusal;
    }

    private void Enter(QueuedPod pod, QueuePart part, string? why = null)
    {
        pod.Part = part;
        _known[pod.Info.Uid] = pod;
        if (part == QueuePart.Unschedulable)
            _unschedulable[pod.Info.Uid] = pod;
        else
            SetOf(part).Add(pod);
        if (part is QueuePart.Active or QueuePart.Backoff)
            _available.Release();
        if (why is not null)
            SchedulerMetrics.Incoming(
                part switch
                {
                    QueuePart.Active => "active",
                    QueuePart.Unschedulable => "unschedulable",
                    _ => "backoff",
                },
                why
            );
    }

    private void Leave(QueuedPod pod)
    {
        if (pod.Part == QueuePart.Unschedulable)
            _unschedulable.Remove(pod.Info.Uid);
        else
            SetOf(pod.Part).Remove(pod);
        _known.Remove(pod.Info.Uid);
        pod.Part = QueuePart.None;
    }

    private SortedSet<QueuedPod> SetOf(QueuePart part) =>
        part switch
        {
            QueuePart.Active => _active,
            QueuePart.Backoff => _backoff,
            _ => _errorBackoff,
        };

    private bool IsBackingOff(QueuedPod pod)
    {
        var now = _time.GetUtcNow();
        return pod.BackoffUntil.Ticks >= now.Ticks - now.Ticks % BackoffWindow.Ticks;
    }

    /// <summary>1 s, 2 s, 4 s … up to the longest.</summary>
    private TimeSpan BackoffOf(QueuedPod pod)
    {
        var count = pod.ErrorCount > 0 ? pod.ErrorCount : pod.UnschedulableCount;
        return new Backoff(_options.InitialBackoff, _options.MaxBackoff).After(count);
    }

    private bool MayHelp(QueuedPod pod, ClusterEvent clusterEvent)
    {
        if (clusterEvent.Kinds == ClusterEvents.PodUpdated && clusterEvent.Pod!.Uid != pod.Info.Uid)
            return false;
        if (RulesOf(pod) is not { } rules || (pod.GatedBy is null && pod.UnschedulablePlugins.Count == 0))
            return true;
        // Only events that its gating plugin waits for can ungate it.
        if (pod.GatedBy is not null && !rules.Awaits(pod.GatedBy, clusterEvent.Kinds))
            return false;
        foreach (var plugin in pod.UnschedulablePlugins)
            if (rules.MayHelp(plugin, pod.Info, clusterEvent))
                return true;
        return false;
    }

    private QueueingRules? RulesOf(QueuedPod pod) => _rules.GetValueOrDefault(ProfileOf(pod.Info));

    private static string ProfileOf(PodInfo pod) => pod.Pod.Spec.SchedulerName ?? Configuration.SchedulerConfiguration.DefaultSchedulerName;

    private void Remember(ClusterEvent clusterEvent)
    {
        if (_inFlight.Count > 0)
            _missed.Add((++_eventNumber, clusterEvent));
    }

    private void Land(QueuedPod pod)
    {
        if (!_inFlight.Remove(pod.Info.Uid))
            return;
        if (_inFlight.Count == 0)
        {
            _missed.Clear();
            return;
        }
        // Trimming is worth its scan only now and then.
        if (_missed.Count < 1024 || _missed.Count < 2 * _kept)
            return;
        var oldest = _inFlight.Values.Min(p => p.PoppedAt);
        _missed.RemoveAll(m => m.Number <= oldest);
        _kept = _missed.Count;
    }

    public void Dispose() => _available.Dispose();
}

/// <param name="InitialBackoff">After the first failed attempt.</param>
/// <param name="MaxBackoff">The longest, however often it failed.</param>
/// <param name="MaxInUnschedulable">After this long a pod is retried without any event.</param>
public sealed record QueueOptions(TimeSpan InitialBackoff, TimeSpan MaxBackoff, TimeSpan MaxInUnschedulable)
{
    public static QueueOptions Default { get; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(5));
}
