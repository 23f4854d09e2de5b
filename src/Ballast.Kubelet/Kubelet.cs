using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;
using Ballast.Kubelet.Api;
using Ballast.Kubelet.Certificates;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Eviction;
using Ballast.Kubelet.Fencing;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Probes;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Runtimes.Processes;
using Ballast.Kubelet.Serving;
using Ballast.Kubelet.StaticPods;
using Ballast.Kubelet.Stats;
using Ballast.Kubelet.Volumes;
using Ballast.Kubelet.Volumes.Backups;

namespace Ballast.Kubelet;

/// <summary>
/// A node's agent. Static pods come first and need no API server; the rest follows as soon as an API server answers. When it stops,
/// its pods keep running.
/// </summary>
/// <param name="api">Null if it runs without an API server.</param>
internal sealed class Kubelet(KubeletOptions options, RuntimeSet runtimes, ApiClient? api, ComponentContext context)
{
    private readonly TimeProvider _time = context.Time;
    private readonly ILoggerFactory _logs = context.Logs;
    private readonly NodeState _node = new();
    private readonly ServingCertificateStore? _signed = options.Server.RequestsCertificate
        ? new(options.RootFolder, context.Logs.CreateLogger<ServingCertificateStore>())
        : null;
    private readonly TaskCompletionSource _shutDown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>False if the API's pods take nothing of the node, so that there is nothing to admit or evict.</summary>
    private bool RunsContainers => runtimes.Ordinary is CriRuntime;

    /// <summary>Runs until cancelled, until the node has shut down, or until a part of it fails for good.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        await using var supervisor = new Supervisor(_logs.CreateLogger<Kubelet>(), cancel);
        await using var recorder = api is null
            ? null
            : new EventRecorder(api, "kubelet", options.NodeName, _time, _logs.CreateLogger<EventRecorder>());
        using var prober = new ProbeRunner();
        var statuses = new PodStatuses();
        var objects = api is not null && runtimes.Containers is not null ? new ClusterObjects(api, _time, _logs) : null;
        var environment = CreateEnvironment(recorder, objects, statuses);
        environment.Folders.Protect();
        using var watchdog = Watchdogs.OfThisHost(_time);
        if (objects is not null)
        {
            if (options.KubeconfigPath is not null)
                environment = environment with { Fence = new(watchdog, _time, _logs.CreateLogger<NodeFence>()) };
            var own = new OwnNode(api!, options.NodeName, _time, _logs.CreateLogger<OwnNode>());
            own.OnChange(_node.Announce);
            environment = environment with { Node = own, Volumes = new VolumeManager(api!, own, runtimes, statuses, environment) };
        }
        if (runtimes.Containers is { } containers)
            environment = environment with
            {
                Resources = new(api, containers, environment),
                Users = new(environment.Folders, statuses, options.Containers.IdsPerPod, _logs.CreateLogger<Kubelet>()),
            };
        environment.Resources?.Devices.Plugins.Changed += _node.Announce;
        runtimes.Ordinary.ErrorChanged += _node.Announce;
        var workers = new PodWorkers(runtimes, prober, environment, statuses, supervisor.Stopping);
        if (environment.Volumes is not null)
            environment = environment with { VolumeJobs = CreateVolumeJobs(workers, statuses) };
        KubeletMetrics.Expose(options.NodeName, runtimes, statuses, _node);

        var stats = new StatsProvider(runtimes, statuses, environment);
        var usage = new VolumeUsage(_time, _logs.CreateLogger<VolumeUsage>());
        var server = new KubeletServer(options, workers, statuses, runtimes, stats, usage, _signed, api, context)
        {
            VolumeJobs = environment.VolumeJobs,
        };
        _ = supervisor.Start("server", server.RunAsync);
        _ = supervisor.Start("healthz server", server.ServeHealthzAsync);
        if (api is not null && server.Revocations is { } revocations)
            _ = supervisor.Start(
                "revocations",
                new RevocationFollower(api, revocations, _time, _logs.CreateLogger<RevocationFollower>())
                {
                    Changed = revoked =>
                    {
                        if (objects?.Follow(revoked, options.NodeName) == true)
                            foreach (var worker in workers.Active)
                                worker.Wake();
                    },
                }.RunAsync
            );
        if (options.ManifestPath is { } path)
        {
            var manifests = new ManifestFolder(
                path,
                new ManifestReader(options.NodeName, options.ValidatePod, options.PodLogsFolder),
                options.FileCheckFrequency,
                _time,
                _logs.CreateLogger<ManifestFolder>()
            );
            manifests.Ignored += _node.SetIgnoredManifests;
            manifests.WasRead += environment.Network!.Follow;
            _ = supervisor.Start("static pods", new StaticPodSource(manifests, runtimes, workers).RunAsync);
        }
        if (runtimes.All.OfType<ProcessRuntime>().FirstOrDefault() is { } processes)
            _ = supervisor.Start("leases of dead leaders", new ReapedLeader(processes, _time, _logs.CreateLogger<ReapedLeader>()).RunAsync);
        if (recorder is not null)
        {
            var logger = _logs.CreateLogger<EvictionManager>();
            var eviction = new EvictionManager(options, runtimes.Ordinary, workers, stats, _node, recorder, _time, logger);
            _ = supervisor.Start("eviction", RunsContainers ? eviction.RunAsync : eviction.ReportAsync);
        }
        if (environment.SandboxCheck is { } sandboxes)
            _ = supervisor.Start("sandbox check", sandboxes.RunAsync);
        if (objects is not null)
            _ = supervisor.Start("cluster objects", objects.RunAsync);
        if (api is not null && recorder is not null)
            _ = supervisor.Start("API", stop => FollowApiAsync(api, environment, recorder, workers, statuses, stop));
        else if (environment.Resources is { } resources)
            _ = supervisor.Start("resources", stop => resources.RunAsync(workers, statuses, Task.CompletedTask, stop));

        try
        {
            await await Task.WhenAny(supervisor.Failed, _shutDown.Task.WaitAsync(cancel));
        }
        finally
        {
            await supervisor.StopAsync();
            await workers.WhenStopped().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private PodEnvironment CreateEnvironment(EventRecorder? recorder, IClusterObjects? objects, PodStatuses statuses) =>
        new(
            options.NodeName,
            [.. options.NodeIPs.Select(ip => ip.ToString())],
            options.PodLogsFolder,
            recorder is null ? new NoPodEvents() : new PodEvents(recorder),
            _time,
            _logs
        )
        {
            Objects = objects ?? new NoClusterObjects(),
            Api = api,
            NodeState = _node,
            SyncPatience = options.SyncPatience,
            Folders = new PodFolders(options.RootFolder),
            HostPaths = new HostPaths(options.HostRoot),
            Nfs = new(options.MounterPath),
            Network = options.ManifestPath is null ? null : new(statuses),
            ClusterDomain = options.ClusterDomain,
            Containers = options.Containers,
            SandboxCheck = runtimes.Ordinary is CriRuntime cri
                ? new(cri.TrySandboxAsync, _node, options.SyncPatience, _time, _logs.CreateLogger<SandboxCheck>())
                : null,
            Pulls = runtimes.Containers is null ? null : Pulls.NodePulls.For(options, _time, _logs),
            Admission = RunsContainers ? new(new NodeResources(options).Allocatable, options.Resources.AllowedUnsafeSysctls, _node) : null,
        };

    private VolumeJobs CreateVolumeJobs(PodWorkers workers, PodStatuses statuses)
    {
        var logger = _logs.CreateLogger<VolumeJobs>();
        var hooks = new BackupHooks(
            options.RootFolder,
            () => workers.Active.Select(worker => worker.Pod),
            statuses,
            runtimes.For,
            _time,
            logger
        );
        return new(
            options.RootFolder,
            options.NodeName,
            hooks,
            [.. options.Resources.EvictionHard, .. options.Resources.EvictionSoft],
            logger
        );
    }

    private async Task FollowApiAsync(
        ApiClient client,
        PodEnvironment environment,
        EventRecorder recorder,
        PodWorkers workers,
        PodStatuses statuses,
        CancellationToken cancel
    )
    {
        var volumes = environment.Volumes;
        var resources = environment.Resources;
        var source = new PodSource(client, options.NodeName, workers, runtimes.Ordinary, _time, _logs);
        using var reporter = new PodStatusReporter(
            statuses,
            volumes,
            resources,
            source.Informer,
            client,
            _time,
            _logs.CreateLogger<PodStatusReporter>()
        );
        var node = new NodeReporter(
            client,
            new NodeStatusBuilder(options, runtimes.Ordinary, _node, resources?.Devices, _time),
            runtimes.Ordinary,
            options,
            recorder,
            _time,
            _logs.CreateLogger<NodeReporter>()
        )
        {
            Watch = environment.Node,
        };
        var mirrors = new MirrorPods(workers, statuses, source.Informer, client, () => node.Node, _time, _logs.CreateLogger<MirrorPods>());
        var lease = new NodeLease(
            client,
            options.NodeName,
            options.Node.LeaseDuration,
            () => node.Node,
            _time,
            _logs.CreateLogger<NodeLease>()
        )
        {
            // A node that only stands in for a machine, as in a rehearsal, is meant to take that one's place.
            Claim = options.Node.ClaimedInfo is null
                ? new(options.NodeName, $"{options.NodeIP}", Machine.BootId, options.Node.LeaseDuration, _time)
                : null,
        };
        lease.WasRenewed += sent => environment.Fence?.Update(fence => fence.Renewed(sent));
        var fenced = new FencedPods(workers, runtimes.Ordinary, source.Delivered, environment);
        node.Registered += mirrors.Wake;
        node.PodRangeLost += workers.FailPodsIn;
        var shutdown = new NodeShutdown(options.Resources, workers, _node, _time, _logs.CreateLogger<NodeShutdown>())
        {
            HasMounts = uid => volumes?.HasNetworkVolumes(uid) == true,
        };
        await Supervisor.RunAsync(
            [
                ("node shutdown", options.Node.ClaimedInfo is null ? ShutDownAsync : _ => Task.CompletedTask),
                ("certificate rotation", stop => RotateCertificateAsync(client, stop)),
                ("serving certificate rotation", stop => RotateServingCertificateAsync(client, node, stop)),
                ("node status", stop => AsTheNodeAsync(node.RunAsync, stop)),
                ("node lease", lease.RunAsync),
                ("fencing", stop => KubeletFencing.RunAsync(options.KubeconfigPath, environment, fenced, lease, recorder, stop)),
                ("pod source", stop => AsTheNodeAsync(source.RunAsync, stop)),
                ("volumes", stop => volumes?.RunAsync(workers, source.Delivered, stop) ?? Task.CompletedTask),
                ("volume backups", stop => environment.VolumeJobs?.CleanUpAsync(source.Delivered, stop) ?? Task.CompletedTask),
                ("resources", stop => resources?.RunAsync(workers, statuses, source.Delivered, stop) ?? Task.CompletedTask),
                ("pod status", reporter.RunAsync),
                ("mirror pods", mirrors.RunAsync),
            ],
            _logs.CreateLogger<Kubelet>(),
            cancel
        );

        async Task AsTheNodeAsync(Func<CancellationToken, Task> run, CancellationToken stop)
        {
            await (lease.Claim?.Settled ?? Task.CompletedTask).WaitAsync(stop);
            await run(stop);
        }

        async Task ShutDownAsync(CancellationToken stop)
        {
            await shutdown.RunAsync(
                () => reporter.HasReportedPhases && node.HasReportedShutdown && volumes?.HasReportedUnmounts != false,
                stop
            );
            _shutDown.SetResult();
        }
    }

    /// <summary>Runs only the parts that talk to the API, until cancelled. Nothing of the machine is read, and no port is opened.</summary>
    public async Task RunWithoutMachineAsync(CancellationToken cancel)
    {
        await using var recorder = new EventRecorder(api!, "kubelet", options.NodeName, _time, _logs.CreateLogger<EventRecorder>());
        using var prober = new ProbeRunner();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var statuses = new PodStatuses();
        PodEnvironment environment = new(
            options.NodeName,
            [$"{options.NodeIP}"],
            options.PodLogsFolder,
            new PodEvents(recorder),
            _time,
            _logs
        )
        {
            Folders = new(options.RootFolder),
        };
        var workers = new PodWorkers(runtimes, prober, environment, statuses, stop.Token);
        try
        {
            await FollowApiAsync(api!, environment, recorder, workers, statuses, stop.Token);
        }
        finally
        {
            await stop.CancelAsync();
            await workers.WhenStopped().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task RotateServingCertificateAsync(ApiClient client, NodeReporter node, CancellationToken cancel)
    {
        var logger = _logs.CreateLogger<ServingCertificateRotation>();
        return _signed is null
            ? Task.CompletedTask
            : new ServingCertificateRotation(client, _signed, options.NodeName, Names, _time, logger).RunAsync(cancel);

        IEnumerable<string> Names() =>
            [options.NodeName, .. options.NodeIPs.Select(ip => $"{ip}"), .. node.Node?.Status?.Addresses?.Select(a => a.Address) ?? []];
    }

    private Task RotateCertificateAsync(ApiClient client, CancellationToken cancel) =>
        options is { RotateCertificates: true, KubeconfigPath: { } kubeconfig }
            ? new ClientCertificateRotation(
                client,
                new(kubeconfig, options.RootFolder, _time),
                _time,
                Random.Shared,
                _logs.CreateLogger<ClientCertificateRotation>()
            ).RunAsync(cancel)
            : Task.CompletedTask;
}
