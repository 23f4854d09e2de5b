using Ballast.Admin.Configuration;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>What was wrong before a host's turn. None of it counts against the change, which may be what mends it.</summary>
/// <param name="Conditions">The types of its Node's conditions that were bad.</param>
/// <param name="Pods">The uids of those that ran, if the turn restarts the kubelet. No other restart makes a kubelet reject a pod.</param>
/// <param name="FailingChecks">The <see cref="ObjectCheck.Key"/> of each health check that did not hold.</param>
public sealed record TurnBaseline(IReadOnlyList<string> Conditions, IReadOnlyList<string> Pods, IReadOnlyList<string> FailingChecks)
{
    public static TurnBaseline Healthy { get; } = new([], [], []);

    /// <summary>
    /// For a turn that brings another build, the types that the Node had at all; else null. A new build may have a condition for an old
    /// fault that the last one could not name.
    /// </summary>
    public IReadOnlyList<string>? Reported { get; init; }

    internal bool IsNew(string condition) => !Conditions.Contains(condition) && Reported?.Contains(condition) != false;

    /// <summary>Those of these conditions that are new, and make a kubelet evict pods.</summary>
    public IEnumerable<string> NewPressures(IEnumerable<string> conditions) => conditions.Where(IsNew).Where(TurnWatch.IsPressure);
}

/// <summary>
/// Tells whether a turn has hurt a host: its Node gains a condition, its kubelet evicts or rejects a pod, a static pod keeps crashing, or a
/// health check stops holding.
/// </summary>
/// <param name="api">May read the whole cluster.</param>
/// <param name="node">For a host without a Node, only the health checks count.</param>
public sealed class TurnWatch(ApiClient api, string node, TurnOptions options, ISteps steps, TimeProvider time)
{
    /// <summary>How long the first host of a change is watched. It is three failures of a probe with the default period.</summary>
    public static readonly TimeSpan CanaryPeriod = TimeSpan.FromSeconds(30);

    /// <summary>How long a condition may take to clear, a check to recover, or a restarted API server to answer.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);

    /// <summary>One restart proves nothing: a leader exits when it loses its lease.</summary>
    private const int RestartsOfABrokenOne = 2;

    /// <summary>By the uid of a mirror pod, at the first look.</summary>
    private readonly Dictionary<string, int> _restarts = [];

    public static IReadOnlyList<string> BadConditionsOf(V1Node? node) =>
        [.. from condition in node?.Status?.Conditions ?? [] where IsBad(condition) select condition.Type];

    /// <summary>Waits until the turn may begin. Only a drain is held up by a health check: a restart takes no replica away.</summary>
    /// <param name="isCanary">The checks get time to recover from an earlier attempt, or they could not judge this one.</param>
    /// <exception cref="ClusterException">The turn drains, and a health check does not hold in time.</exception>
    public async Task<TurnBaseline> BeginAsync(bool isCanary, bool restartsKubelet, CancellationToken cancel)
    {
        if (options.Drains)
            await new HostTurn(api, node, options, steps, time).CheckAsync(cancel);
        var failing = await FailingChecksAsync(isCanary ? Grace : TimeSpan.Zero, cancel);
        var found = await api.Resources<V1Node>().FindAsync(null, node, cancel);
        var running = (restartsKubelet ? await PodsAsync(cancel) : []).Where(pod => pod.Status?.Phase == "Running");
        return new(BadConditionsOf(found), [.. running.Select(pod => pod.Uid())], failing)
        {
            Reported = options.Drains ? [.. (found?.Status?.Conditions ?? []).Select(condition => condition.Type)] : null,
        };
    }

    /// <param name="period">How long to watch a host that looks well. With zero it gets one look.</param>
    /// <returns>How the host was hurt, as a clause; null if it was not.</returns>
    public async Task<string?> FindHarmAsync(TurnBaseline before, TimeSpan period, CancellationToken cancel)
    {
        var watching = new Poll(PollEvery, period, time);
        var patience = new Poll(PollEvery, period + Grace, time);
        while (true)
        {
            var harm = await LookAsync(before, cancel);
            if (harm is null && watching.IsOver)
                return await FailedCheckAsync(before, cancel);
            if (harm is not null && (!harm.MayPass || patience.IsOver))
                return harm.Clause;
            await Task.Delay(PollEvery, time, cancel);
        }
    }

    internal static bool IsPressure(string condition) => condition is "DiskPressure" or "MemoryPressure" or "PIDPressure";

    private static bool IsBad(V1NodeCondition condition) =>
        condition.Type == "Ready" ? condition.Status != "True" : condition.Status == "True";

    /// <summary>
    /// A pod whose containers have failed has no reason. One that is evicted for its own limits is no <c>DisruptionTarget</c>.
    /// </summary>
    private static bool IsFailedByKubelet(V1Pod pod) =>
        pod.Status switch
        {
            not { Phase: "Failed" } or { Reason: null or "" or "DeadlineExceeded" } => false,
            { Reason: "Evicted" } => pod.Status.Conditions?.Any(condition => condition.Type == "DisruptionTarget") == true,
            _ => true,
        };

    private async Task<Harm?> LookAsync(TurnBaseline before, CancellationToken cancel)
    {
        try
        {
            var found = await api.Resources<V1Node>().FindAsync(null, node, cancel);
            var pods = await PodsAsync(cancel);
            var gained = (found?.Status?.Conditions ?? []).Where(c => IsBad(c) && before.IsNew(c.Type)).ToList();
            if (gained.Find(condition => IsPressure(condition.Type)) is { } pressure)
                return new($"its node has gained the condition {pressure.Type}", MayPass: false);
            var failed = pods.FirstOrDefault(pod => IsFailedByKubelet(pod) && before.Pods.Contains(pod.Uid()));
            if (failed is not null && !before.Conditions.Any(IsPressure))
                return new($"its kubelet has stopped the pod {NodeDrain.NameOf(failed)}: {failed.Status.Reason}", MayPass: false);
            if (pods.Where(NodeDrain.IsMirror).FirstOrDefault(KeepsCrashing) is { } crashing)
                return new($"{NodeDrain.NameOf(crashing)} keeps crashing", MayPass: false);
            if (gained is [var other, ..])
                return new($"its node has gained the condition {other.Type}={other.Status}", MayPass: true);
            return null;
        }
        catch (Exception unavailable) when (unavailable.IsApiFailureOrDeadline(cancel))
        {
            return new($"the API does not answer: {unavailable.ApiMessage}", MayPass: true);
        }
    }

    /// <summary>Only Ballast's own count: somebody else's static pod may have been crashing for months.</summary>
    private bool KeepsCrashing(V1Pod pod)
    {
        if (pod.Status?.ContainerStatuses is not [var status] || status.Image?.StartsWith("ballast/", StringComparison.Ordinal) != true)
            return false;
        _restarts.TryAdd(pod.Uid(), status.RestartCount);
        return status.RestartCount - _restarts[pod.Uid()] >= RestartsOfABrokenOne;
    }

    private async Task<IList<V1Pod>> PodsAsync(CancellationToken cancel) =>
        (await api.Resources<V1Pod>().ListAsync(new(FieldSelector: $"spec.nodeName={node}"), cancel)).Items;

    private async Task<IReadOnlyList<string>> FailingChecksAsync(TimeSpan patience, CancellationToken cancel)
    {
        var gate = new HealthGate(api, options.Checks, time);
        var poll = new Poll(PollEvery, patience, time);
        var failures = await poll.ReadUntilAsync(() => gate.FailuresAsync(cancel), found => found.All(failure => failure is null), cancel);
        foreach (var failure in failures.OfType<string>())
            steps.Warn($"a health check fails already, so it cannot judge this change: {failure}");
        return [.. options.Checks.Where((_, i) => failures[i] is not null).Select(check => check.Key)];
    }

    private async Task<string?> FailedCheckAsync(TurnBaseline before, CancellationToken cancel)
    {
        try
        {
            var held = options.Checks.Where(check => !before.FailingChecks.Contains(check.Key));
            await new HealthGate(api, [.. held], time).WaitAsync(cancel);
            return null;
        }
        catch (ClusterException failed)
        {
            return failed.Message;
        }
    }

    /// <param name="MayPass">A restart may cause it for a moment, and it evicts nothing.</param>
    private sealed record Harm(string Clause, bool MayPass);
}
