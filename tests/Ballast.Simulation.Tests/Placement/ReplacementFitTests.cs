using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.TaintEviction;
using Ballast.Scheduler;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins;
using Ballast.Scheduler.Queue;
using Ballast.Testing.Api;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Simulation.Tests.Placement;

/// <summary>
/// The controller manager may not reference the scheduler, so <see cref="ReplacementFit"/> repeats its filters. A wrong "no" only makes a
/// pod wait as upstream's does. A wrong "yes" evicts a pod that may still serve, and leaves its replacement pending.
/// </summary>
public sealed class ReplacementFitTests : IDisposable
{
    private const int Seeds = 20_000;

    private readonly InMemoryApiServer _server = new();
    private readonly ApiClient _client;
    private readonly SchedulingProfile _profile;

    public ReplacementFitTests()
    {
        _client = _server.CreateClient();
        var (time, nominator) = (TimeProvider.System, new Nominator());
        var statuses = new PodStatusWriter(_client, time, NullLogger<PodStatusWriter>.Instance);
        var context = new PluginContext(_client, NewInformers(), nominator, statuses, null!, new(1), time, NullLoggerFactory.Instance);
        _profile = new("default-scheduler", PluginRegistry.Create(new() { SchedulerName = "default-scheduler" }, context), nominator);
    }

    [Fact]
    public void Where_it_finds_a_node_so_does_the_scheduler()
    {
        var (wrong, agreed, cautious) = (new List<(int Seed, string Why)>(), 0, 0);
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var cluster = new RandomCluster(seed);
            if (ReplacementFit.Unevaluated(cluster.Pods[0], cluster.Template.Spec) is not null)
                continue;
            var (fits, refusal) = (Fits(cluster), RefusalOfScheduler(cluster));
            if (fits && refusal is not null)
                wrong.Add((seed, refusal));
            agreed += fits && refusal is null ? 1 : 0;
            cautious += !fits && refusal is null ? 1 : 0;
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{agreed} fit for both, {cautious} only for the scheduler");
        if (wrong is [var (first, _), ..])
        {
            var cluster = new RandomCluster(first);
            Assert.Fail(
                $"{wrong.Count} seeds fit only for ReplacementFit:\n{string.Join('\n', wrong.Take(10))}\n"
                    + $"The first has {KubernetesJson.Serialize(new { cluster.Nodes, cluster.Pods })}"
            );
        }
        // Always saying no would pass the above.
        Assert.InRange(agreed, Seeds / 4, Seeds);
        Assert.InRange(cautious, 0, agreed / 5);
    }

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
    }

    /// <summary>Never started: their stores are filled by hand.</summary>
    private SharedInformerFactory NewInformers() => new(_client, TimeProvider.System, NullLoggerFactory.Instance);

    private bool Fits(RandomCluster cluster)
    {
        var informers = NewInformers();
        var fit = new ReplacementFit(new(_client, informers, null!, TimeProvider.System, NullLoggerFactory.Instance, new()));
        foreach (var node in cluster.Nodes)
            informers.For<V1Node>().Store.Set(node);
        foreach (var pod in cluster.Pods)
            informers.For<V1Pod>().Store.Set(pod);
        return fit.HasNodeFor(cluster.Pods[0]);
    }

    /// <summary>Null if a ready node passes all filters after the eviction.</summary>
    private string? RefusalOfScheduler(RandomCluster cluster)
    {
        var (cache, snapshot, state) = (new SchedulerCache(), new Snapshot(), new CycleState());
        foreach (var node in cluster.Nodes)
            cache.SetNode(node);
        foreach (var pod in cluster.Pods.Where(pod => pod.Status.Phase != "Succeeded"))
        {
            // The replicas on dead nodes go together. Any other pod of a node that is not ready may go too, or stay.
            var node = cluster.Nodes.Single(node => node.Name() == pod.Spec.NodeName);
            var isEvicted = (node.IsDead && pod.GetController().Name == "web") || (!node.IsReady && cluster.OneIn(2));
            cache.SetPod(new(isEvicted ? pod with { Metadata = pod.Metadata with { DeletionTimestamp = DateTime.UnixEpoch } } : pod));
        }
        cache.Update(snapshot);
        var replacement = new PodInfo(cluster.Template);
        if (_profile.RunPreFilter(state, replacement, snapshot) is { } early)
            return early.Plugin;
        var refusals = snapshot
            .Nodes.Where(node => node.Node!.IsReady)
            .Select(node => _profile.RunFilter(state, replacement, node))
            .ToList();
        return refusals.Contains(null) ? null : string.Join(", ", refusals.Select(refusal => refusal!.Plugin));
    }
}
