using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.ComponentBase.Supervision;
using Ballast.Kubelet.CpuManager;
using Ballast.Kubelet.DevicePlugins;
using Ballast.Kubelet.DynamicResources;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.PodResourcesApi;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.PodsApi;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using k8s.Models;

namespace Ballast.Kubelet.Allocations;

/// <summary>
/// All of a node's <see cref="IResourceManager"/>s. Releasing works from their checkpoints, so it also covers pods that were deleted while
/// the kubelet was down.
/// </summary>
/// <remarks>
/// The checkpoints are upstream's, with its checksums, so that one kubelet can replace the other under running pods. One that cannot be
/// read is skipped: if the kubelet stopped instead, the control plane's static pods would have none.
/// </remarks>
internal sealed class ResourceManagers
{
    private readonly PodEnvironment _environment;
    private readonly IResourceManager[] _all;

    /// <param name="api">Null without an API server.</param>
    public ResourceManagers(ApiClient? api, CriRuntime runtime, PodEnvironment environment)
    {
        _environment = environment;
        Devices = new(environment);
        Claims = new(api, environment);
        Cpus = environment.Containers.StaticCpus is { } policy ? new(policy, runtime, environment) : null;
        _all = Cpus is null ? [Devices, Claims] : [Cpus, Devices, Claims];
    }

    public DeviceManager Devices { get; }

    public DraManager Claims { get; }

    /// <summary>Null if all containers share all CPUs.</summary>
    public CpuAssignments? Cpus { get; }

    /// <summary>Raised with a pod's uid after what it held was released.</summary>
    public event Action<string>? Released;

    /// <inheritdoc cref="IResourceManager.AllocateAsync"/>
    public async Task<PodFailure?> AllocateAsync(V1Pod pod, CancellationToken cancel)
    {
        foreach (var manager in _all)
        {
            if (await manager.AllocateAsync(pod, cancel) is { } failure)
                return failure.AsRejection();
        }
        return null;
    }

    /// <inheritdoc cref="IResourceManager.EditAsync"/>
    public async Task<ContainerEdits> EditsAsync(V1Pod pod, V1Container container, CancellationToken cancel)
    {
        var edits = ContainerEdits.None;
        foreach (var manager in _all)
            edits = await manager.EditAsync(pod, container, edits, cancel);
        return edits;
    }

    /// <param name="podsKnown">Completes once every pod of the API has been given to <paramref name="workers"/>.</param>
    public async Task RunAsync(PodWorkers workers, PodStatuses statuses, Task podsKnown, CancellationToken cancel)
    {
        var logger = _environment.Logs.CreateLogger<ResourceManagers>();
        IPluginHandler[] handlers =
        [
            Devices.Plugins,
            Claims.Drivers,
            .. _environment.Volumes is { } volumes ? [volumes.Drivers] : Array.Empty<IPluginHandler>(),
        ];
        var watcher = new PluginWatcher(_environment.Folders.Root, _environment.HostPaths, handlers, _environment.Time, logger);
        using var releases = new ControllerLoop<string>("resource_releases", ReleaseAsync, _environment.Time, logger);
        statuses.Changed += uid =>
        {
            if (_all.Any(manager => manager.Pods.Contains(uid)))
                releases.Queue.Add(uid);
        };
        foreach (var uid in _all.SelectMany(manager => manager.Pods))
            releases.Queue.Add(uid);
        Devices.Plugins.Changed += () =>
        {
            foreach (var uid in Devices.Pods)
                workers.Wake(uid); // Its status has the health of its devices.
        };

        await Supervisor.RunAsync(
            [
                ("plugin watcher", watcher.RunAsync),
                ("device plugins", Devices.Plugins.RunAsync),
                ("DRA drivers", Claims.Drivers.RunAsync),
                ("CPU manager", token => Cpus?.RunAsync(token) ?? Task.CompletedTask),
                ("pod resources API", new PodResourcesServer(this, statuses, _environment).RunAsync),
                ("pods API", new PodsServer(workers, statuses, podsKnown, _environment).RunAsync),
                ("resource releases", RunReleasesAsync),
            ],
            logger,
            cancel
        );

        async Task RunReleasesAsync(CancellationToken token)
        {
            await podsKnown.WaitAsync(token);
            await releases.RunAsync(4, token);
        }

        async Task ReleaseAsync(string uid, CancellationToken token)
        {
            if (await workers.MayRunAsync(uid, token))
                return;
            foreach (var manager in _all)
                await manager.ReleaseAsync(uid, token);
            Released?.Invoke(uid);
        }
    }
}
