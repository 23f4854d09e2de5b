using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Supervision;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Extenders;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins;
using Ballast.Scheduler.Queue;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.Scheduler;

/// <summary>The scheduler put together: informers feed cache and queue from the start, <see cref="LeadAsync"/> schedules.</summary>
/// <remarks>A standby stays informed, so that it can bind the first pod the moment it leads.</remarks>
internal sealed class KubeScheduler : IDisposable
{
    // Enough to keep the API busy, few enough to leave room for others' requests.
    private const int MaxInFlight = 100;

    private readonly SharedInformerFactory _informers;
    private readonly BackgroundWork _background;
    private readonly HttpExtender[] _extenders;
    private readonly SchedulingQueue _queue;
    private readonly SchedulingLoop _loop;
    private readonly ILogger _logger;

    public KubeScheduler(
        SchedulerConfiguration configuration,
        ApiClient client,
        IEventRecorder events,
        Random random,
        TimeProvider time,
        ILoggerFactory logs,
        FeatureGates? gates = null,
        bool isScraped = true
    )
    {
        _logger = logs.CreateLogger<KubeScheduler>();
        gates ??= FeatureGates.DefaultsOf(KubernetesVersion.Latest);
        _informers = new(client, time, logs) { Version = gates.Version };
        _background = new(MaxInFlight, logs.CreateLogger<BackgroundWork>());
        _extenders = [.. configuration.Extenders.Select(e => new HttpExtender(e))];
        var nominator = new Nominator();
        var statuses = new PodStatusWriter(client, time, logs.CreateLogger<PodStatusWriter>());
        var context = new PluginContext(client, _informers, nominator, statuses, events, random, time, logs)
        {
            Extenders = _extenders,
            Gates = gates,
            Background = _background,
            Activate = uid => _queue!.Activate(uid),
        };
        var profiles = configuration.Profiles.ToDictionary(
            p => p.SchedulerName,
            p => new SchedulingProfile(
                p.SchedulerName,
                PluginRegistry.Create(WithoutManaged(p, configuration.Extenders), context),
                nominator
            )
            {
                PercentageOfNodesToScore = p.PercentageOfNodesToScore,
            }
        );
        // One queue for all profiles, so they share its order.
        _queue = new(
            profiles.Values.First().QueueSort,
            profiles.ToDictionary(p => p.Key, p => p.Value.Queueing),
            QueueOptions.Default with
            {
                InitialBackoff = TimeSpan.FromSeconds(configuration.PodInitialBackoffSeconds),
                MaxBackoff = TimeSpan.FromSeconds(configuration.PodMaxBackoffSeconds),
            },
            time
        );

        var cache = new SchedulerCache();
        var pods = _informers.For<V1Pod>();
        var namespaces = _informers.For<V1Namespace>();
        var snapshot = new Snapshot { NamespaceLabels = name => namespaces.Store.Get("", name)?.Metadata.Labels };
        var handlers = new ClusterEventHandlers(cache, _queue, nominator, pod =>
            profiles.ContainsKey(pod.Spec.SchedulerName ?? SchedulerConfiguration.DefaultSchedulerName)
        );
        handlers.Register(_informers.For<V1Node>(), pods, namespaces);
        handlers.Register(
            _informers,
            profiles.Values.SelectMany(p => p.Enqueue).SelectMany(e => e.Events).Aggregate(ClusterEvents.None, (all, e) => all | e.Kinds)
        );
        _loop = new(
            profiles,
            _queue,
            cache,
            snapshot,
            nominator,
            new NodeSelection(configuration.PercentageOfNodesToScore, random, _extenders),
            pods.Store,
            client.Resources<V1Pod>(),
            statuses,
            events,
            _background,
            context.Preparations,
            _extenders,
            time,
            logs.CreateLogger<SchedulingLoop>()
        );
        // The registry keeps the scheduler alive for as long as the process lives.
        if (isScraped)
            Metrics.DefaultRegistry.AddBeforeCollectCallback(() => Report(_queue, cache));
    }

    /// <summary>Whether bindings or other writes are under way.</summary>
    public bool IsBusy => _background.IsBusy;

    /// <summary>Watches the cluster until cancelled. Completes when everything has been listed once.</summary>
    public Task StartAsync(CancellationToken cancel)
    {
        _informers.Start(cancel);
        return _informers.WaitForSyncAsync(cancel);
    }

    /// <summary>Binds pods until cancelled.</summary>
    public async Task LeadAsync(CancellationToken cancel)
    {
        // A watch that lags could hide a port or a device that the previous leader has just given away.
        await _informers.CatchUpAsync(cancel);
        await Supervisor.RunAsync([("scheduling queue", _queue.RunAsync), ("scheduling loop", _loop.RunAsync)], _logger, cancel);
    }

    private static void Report(SchedulingQueue queue, SchedulerCache cache)
    {
        var (active, backoff, unschedulable, gated) = queue.Pending;
        SchedulerMetrics.PendingPods.WithLabels("active").Set(active);
        SchedulerMetrics.PendingPods.WithLabels("backoff").Set(backoff);
        SchedulerMetrics.PendingPods.WithLabels("unschedulable").Set(unschedulable);
        SchedulerMetrics.PendingPods.WithLabels("gated").Set(gated);
        foreach (var labels in SchedulerMetrics.UnschedulablePods.GetAllLabelValues())
            SchedulerMetrics.UnschedulablePods.RemoveLabelled(labels);
        foreach (var ((plugin, profile), count) in queue.Unschedulable)
            SchedulerMetrics.UnschedulablePods.WithLabels(plugin, profile).Set(count);
        SchedulerMetrics.CacheSize.WithLabels("nodes").Set(cache.NodeCount);
        SchedulerMetrics.CacheSize.WithLabels("pods").Set(cache.PodCount);
        SchedulerMetrics.CacheSize.WithLabels("assumed_pods").Set(cache.AssumedCount);
    }

    public void Dispose()
    {
        _background.Dispose();
        _queue.Dispose();
        foreach (var extender in _extenders)
            extender.Dispose();
    }

    /// <summary>NodeResourcesFit ignores resources that only an extender manages.</summary>
    private static ProfileConfiguration WithoutManaged(ProfileConfiguration profile, IReadOnlyList<ExtenderConfiguration> extenders)
    {
        var arguments = profile.Arguments;
        var fit = profile.Arguments.NodeResourcesFit;
        string[] managed = [.. extenders.SelectMany(e => e.ManagedResources).Where(r => r.IgnoredByScheduler).Select(r => r.Name)];
        return profile with
        {
            Arguments = arguments with { NodeResourcesFit = fit with { IgnoredResources = [.. fit.IgnoredResources, .. managed] } },
        };
    }
}
