using System.Diagnostics;
using Ballast.Client;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Queue;

namespace Ballast.Scheduler.Framework;

/// <summary>The plugins that decide for one scheduler name, in their order, and how each extension point runs over them.</summary>
internal sealed class SchedulingProfile
{
    private readonly Nominator _nominator;
    private readonly IReadOnlyList<IPreFilterPlugin> _preFilter;
    private readonly IPreFilterExtensions[] _preFilterExtensions;
    private readonly IFilterPlugin[] _filter;
    private readonly IReadOnlyList<IPostFilterPlugin> _postFilter;
    private readonly IReadOnlyList<IPreScorePlugin> _preScore;
    private readonly IReadOnlyList<(IScorePlugin Plugin, int Weight, PodBatch.Results<long>? Known)> _score;
    private readonly IReadOnlyList<IReservePlugin> _reserve;
    private readonly IReadOnlyList<IPreBindPlugin> _preBind;
    private readonly IBindPlugin _bind;
    private readonly PodBatch _batch = new();
    private readonly PodBatch.Results<Status?> _filtered;

    /// <param name="schedulerName">The <c>schedulerName</c> of the pods it decides for.</param>
    /// <param name="plugins">The enabled ones.</param>
    /// <param name="nominator">Tracks pods that are waiting for preemption.</param>
    public SchedulingProfile(string schedulerName, EnabledPlugins plugins, Nominator nominator)
    {
        SchedulerName = schedulerName;
        _nominator = nominator;
        QueueSort = plugins.At<IQueueSortPlugin>().Single();
        Enqueue = [.. plugins.All.OfType<IEnqueueExtensions>()];
        Queueing = new(plugins.At<IPreEnqueuePlugin>(), Enqueue);
        _preFilter = plugins.At<IPreFilterPlugin>();
        _filter = [.. plugins.At<IFilterPlugin>()];
        _preFilterExtensions = [.. _preFilter.OfType<IPreFilterExtensions>()];
        _postFilter = plugins.At<IPostFilterPlugin>();
        _preScore = plugins.At<IPreScorePlugin>();
        _filtered = new(_batch);
        _score =
        [
            .. plugins
                .At<IScorePlugin>()
                .Select(p => (p, plugins.WeightOf(p), p is INodeLocalPlugin ? new PodBatch.Results<long>(_batch) : null)),
        ];
        _reserve = plugins.At<IReservePlugin>();
        _preBind = plugins.At<IPreBindPlugin>();
        _bind = plugins.At<IBindPlugin>()[0];
        foreach (var plugin in _postFilter)
            plugin.Attach(this);
    }

    public string SchedulerName { get; }

    public IQueueSortPlugin QueueSort { get; }

    public IReadOnlyList<IEnqueueExtensions> Enqueue { get; }

    public QueueingRules Queueing { get; }

    /// <summary>Null to use the global setting.</summary>
    public int? PercentageOfNodesToScore { get; init; }

    /// <summary>Without any scores, one node is as good as another.</summary>
    public bool HasScores => _score.Count > 0;

    public bool HasPostFilter => _postFilter.Count > 0;

    /// <summary>Null if filtering should proceed.</summary>
    public Status? RunPreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        var started = Stopwatch.GetTimestamp();
        Status? rejection = null;
        foreach (var plugin in _preFilter)
        {
            SchedulerMetrics.Evaluated(plugin.Name, "PreFilter", SchedulerName);
            var status = plugin.PreFilter(state, pod, snapshot);
            if (status is null && state.Candidates is { Count: 0 })
                status = Status.Unresolvable(
                    plugin.Name,
                    state.RestrictedBy is [var one]
                        ? $"node(s) didn't satisfy plugin {one}"
                        : $"node(s) didn't satisfy plugin(s) [{string.Join(' ', state.RestrictedBy)}] simultaneously"
                );
            if (status is { Code: StatusCode.Skip })
                state.SkipFilter.Add(plugin.Name);
            else if (status is not null)
                rejection = status;
            // Preemption may help against a milder one, and needs what the other plugins work out.
            if (rejection is { Code: not StatusCode.Unschedulable })
                break;
        }
        state.Filters = state.SkipFilter.Count == 0 ? _filter : Array.FindAll(_filter, f => !state.SkipFilter.Contains(f.Name));
        state.FilterCalls = new long[state.Filters.Length];
        state.SharesFilterResults = Array.TrueForAll(state.Filters, f => f is INodeLocalPlugin);
        _batch.Next(pod);
        Observe("PreFilter", started, rejection);
        return rejection;
    }

    /// <summary>The first refusal, or null if the pod can run there beside the pods that are nominated to it.</summary>
    /// <remarks>A nominated pod may come or not, so the pod must fit both with those of its priority and above, and without them.</remarks>
    public Status? RunFilterWithNominated(CycleState state, PodInfo pod, NodeInfo node)
    {
        if (
            !_nominator.IsEmpty
            && WithNominated(state, pod, node) is var (stateWith, nodeWith)
            && RunFilter(stateWith, pod, nodeWith) is { } refusal
        )
            return refusal;
        if (!state.SharesFilterResults)
            return RunFilter(state, pod, node);
        return _filtered.TryGet(node, out var known) ? known : _filtered.Set(node, RunFilter(state, pod, node));
    }

    private (CycleState State, NodeInfo Node)? WithNominated(CycleState state, PodInfo pod, NodeInfo node)
    {
        (CycleState State, NodeInfo Node)? with = null;
        foreach (var other in _nominator.On(node.Name))
        {
            if (other.Priority < pod.Priority || other.Uid == pod.Uid)
                continue;
            with ??= (state.Clone(), node.Clone());
            with.Value.Node.AddPod(other);
            RunAddPod(with.Value.State, pod, other, with.Value.Node);
        }
        return with;
    }

    public void RunAddPod(CycleState state, PodInfo pod, PodInfo added, NodeInfo node)
    {
        foreach (var plugin in _preFilterExtensions)
            if (!state.SkipFilter.Contains(plugin.Name))
                plugin.AddPod(state, pod, added, node);
    }

    public void RunRemovePod(CycleState state, PodInfo pod, PodInfo removed, NodeInfo node)
    {
        foreach (var plugin in _preFilterExtensions)
            if (!state.SkipFilter.Contains(plugin.Name))
                plugin.RemovePod(state, pod, removed, node);
    }

    public async ValueTask<PostFilterResult> RunPostFilterAsync(
        CycleState state,
        PodInfo pod,
        Snapshot snapshot,
        IReadOnlyDictionary<string, Status> nodeStatuses,
        CancellationToken cancel
    )
    {
        var started = Stopwatch.GetTimestamp();
        var messages = new List<string>();
        string? nominated = null;
        foreach (var plugin in _postFilter)
        {
            var result = await plugin.PostFilterAsync(state, pod, snapshot, nodeStatuses, cancel);
            if (result.Message.Length > 0)
                messages.Add(result.Message);
            nominated = result.NominatedNode ?? nominated;
            if (nominated is not { Length: > 0 })
                continue;
            messages = [result.Message];
            break;
        }
        Observe("PostFilter", started, null);
        return new(nominated, string.Join(", ", messages));
    }

    /// <summary>Each node's weighted sum over the plugins that score.</summary>
    public long[] RunScore(CycleState state, PodInfo pod, Snapshot snapshot, List<NodeInfo> nodes)
    {
        var started = Stopwatch.GetTimestamp();
        foreach (var plugin in _preScore)
        {
            SchedulerMetrics.Evaluated(plugin.Name, "PreScore", SchedulerName);
            if (plugin.PreScore(state, pod, snapshot, nodes) is { Code: StatusCode.Skip })
                state.SkipScore.Add(plugin.Name);
        }
        Observe("PreScore", started, null);

        started = Stopwatch.GetTimestamp();
        var total = new long[nodes.Count];
        var scores = new long[nodes.Count];
        foreach (var (plugin, weight, known) in _score)
        {
            if (state.SkipScore.Contains(plugin.Name))
                continue;
            var calls = 0;
            for (var i = 0; i < scores.Length; i++)
            {
                if (known is not null && known.TryGet(nodes[i], out scores[i]))
                    continue;
                scores[i] = plugin.Score(state, pod, nodes[i]);
                known?.Set(nodes[i], scores[i]);
                calls++;
            }
            SchedulerMetrics.Evaluated(plugin.Name, "Score", SchedulerName, calls);
            (plugin as INormalizeScorePlugin)?.NormalizeScore(state, pod, nodes, scores);
            for (var i = 0; i < scores.Length; i++)
                total[i] += scores[i] * weight;
        }
        Observe("Score", started, null);
        return total;
    }

    /// <summary>Null if every plugin holds what it needs there.</summary>
    public Status? RunReserve(CycleState state, PodInfo pod, string nodeName)
    {
        var started = Stopwatch.GetTimestamp();
        var rejection = _reserve.Select(p => p.Reserve(state, pod, nodeName)).FirstOrDefault(s => s is not null);
        Observe("Reserve", started, rejection);
        return rejection;
    }

    /// <summary>In reverse order, since later plugins may build on earlier ones.</summary>
    public void RunUnreserve(CycleState state, PodInfo pod, string nodeName)
    {
        foreach (var plugin in _reserve.Reverse())
            plugin.Unreserve(state, pod, nodeName);
    }

    public bool NeedsPreBind(CycleState state, PodInfo pod, string nodeName)
    {
        foreach (var plugin in _preBind)
            if (plugin.NeedsPreBind(state, pod, nodeName))
                return true;
        return false;
    }

    /// <summary>Null if the pod can be bound.</summary>
    public async Task<Status?> RunPreBindAsync(CycleState state, PodInfo pod, string nodeName, CancellationToken cancel)
    {
        var started = Stopwatch.GetTimestamp();
        Status? rejection = null;
        foreach (var plugin in _preBind.Where(p => p.NeedsPreBind(state, pod, nodeName)))
        {
            try
            {
                rejection = await plugin.PreBindAsync(state, pod, nodeName, cancel);
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                throw new PluginException($"running PreBind plugin \"{plugin.Name}\": {e.ApiMessage}", e);
            }
            if (rejection is not null)
                break;
        }
        Observe("PreBind", started, rejection);
        return rejection;
    }

    public async Task RunBindAsync(PodInfo pod, string nodeName, CancellationToken cancel)
    {
        var started = Stopwatch.GetTimestamp();
        await _bind.BindAsync(pod, nodeName, cancel);
        Observe("Bind", started, null);
    }

    /// <summary>The filters alone, as a simulation needs them.</summary>
    public Status? RunFilter(CycleState state, PodInfo pod, NodeInfo node)
    {
        var filters = state.Filters ?? _filter;
        var calls = state.FilterCalls;
        for (var i = 0; i < filters.Length; i++)
        {
            if (i < calls.Length)
                calls[i]++;
            if (filters[i].Filter(state, pod, node) is { } refusal)
                return refusal;
        }
        return null;
    }

    /// <summary>Records metrics once the nodes have been filtered.</summary>
    public void ObserveFilter(CycleState state, long started)
    {
        Observe("Filter", started, null);
        for (var i = 0; i < state.FilterCalls.Length; i++)
            SchedulerMetrics.Evaluated(state.Filters![i].Name, "Filter", SchedulerName, state.FilterCalls[i]);
    }

    private void Observe(string point, long started, Status? status) =>
        SchedulerMetrics
            .ExtensionPointDuration.WithLabels(point, status?.Code.ToString() ?? "Success", SchedulerName)
            .Observe(Stopwatch.GetElapsedTime(started).TotalSeconds);
}
