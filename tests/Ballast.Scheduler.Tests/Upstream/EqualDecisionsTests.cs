using System.Text.Json.Nodes;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins;
using k8s;
using k8s.Models;

namespace Ballast.Scheduler.Tests.Upstream;

/// <summary>
/// Replays what upstream's kube-scheduler decided for a random cluster (see <c>eng/record-decisions</c>). Each pod must have the same
/// feasible nodes and the same score from each plugin, or be refused in the same words.
/// </summary>
public sealed class EqualDecisionsTests
{
    private static readonly string[] Scorers =
    [
        "TaintToleration",
        "NodeAffinity",
        "NodeResourcesFit",
        "PodTopologySpread",
        "InterPodAffinity",
        "ImageLocality",
    ];

    [Fact]
    public async Task Every_decision_is_upstreams()
    {
        var (cache, snapshot, differences, decisions) = (new SchedulerCache(), new Snapshot(), new List<string>(), 0);
        var plugins = PluginRegistry.Create(new() { SchedulerName = "default-scheduler" }, Make.Context(new()));
        var profile = new SchedulingProfile("default-scheduler", plugins, new());
        using var lines = Environment.GetEnvironmentVariable("BALLAST_DECISIONS") is { } other
            ? new StreamReader(other)
            : new StreamReader(GetType().Assembly.GetManifestResourceStream(GetType(), "decisions.jsonl")!);
        while (await lines.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
        {
            var record = JsonNode.Parse(line)!;
            if (record["node"] is { } node)
            {
                cache.SetNode(KubernetesJson.Deserialize<V1Node>(node.ToJsonString()));
                continue;
            }
            cache.Update(snapshot);
            var pod = KubernetesJson.Deserialize<V1Pod>(record["pod"]!.ToJsonString());
            var ours = await DecideAsync(profile, plugins, new(pod), snapshot);
            if (ours != (string?)record["decision"])
                differences.Add($"{pod.Name()}\nupstream: {record["decision"]}\nours:     {ours}");
            if ((string?)record["chosen"] is { } chosen)
                cache.SetPod(new(pod with { Spec = pod.Spec with { NodeName = chosen } }));
            decisions++;
        }
        Assert.True(
            decisions > 0 && differences.Count == 0,
            $"{differences.Count} of {decisions} differ:\n{string.Join('\n', differences.Take(10))}"
        );
    }

    private static async Task<string> DecideAsync(SchedulingProfile profile, EnabledPlugins plugins, PodInfo pod, Snapshot snapshot)
    {
        if (
            (
                await new NodeSelection(100, new(1)).SelectAsync(profile, new(), pod, snapshot, TestContext.Current.CancellationToken)
            ).Error is
            { } refusal
        )
            return refusal.Message;
        var state = new CycleState();
        profile.RunPreFilter(state, pod, snapshot);
        var feasible = snapshot
            .Nodes.Where(n => profile.RunFilter(state, pod, n) is null)
            .OrderBy(n => n.Name, StringComparer.Ordinal)
            .ToList();
        if (feasible is [var only])
            return only.Name;
        var scores = Scorers.Select(name => ScoresOf(plugins.At<IScorePlugin>().Single(p => p.Name == name))).ToList();
        return string.Join(' ', feasible.Select((node, i) => $"{node.Name}={string.Join('+', scores.Select(s => s[i]))}"));

        long[] ScoresOf(IScorePlugin plugin)
        {
            if ((plugin as IPreScorePlugin)?.PreScore(state, pod, snapshot, feasible) is { Code: StatusCode.Skip })
                return new long[feasible.Count];
            var raw = feasible.Select(n => plugin.Score(state, pod, n)).ToArray();
            (plugin as INormalizeScorePlugin)?.NormalizeScore(state, pod, feasible, raw);
            return [.. raw.Select(score => score * plugins.WeightOf(plugin))];
        }
    }
}
