using System.Collections.Immutable;
using Ballast.Client.Events;
using Ballast.Kubelet.Allocations;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Serving;
using Google.Protobuf;
using Grpc.Core;
using k8s.Models;
using Prometheus;

namespace Ballast.Kubelet.DevicePlugins;

/// <summary>Gives containers the devices of device plugins, which they ask for as extended resources.</summary>
internal sealed class DeviceManager : IResourceManager
{
    private readonly string _folder;
    private readonly PodEnvironment _environment;
    private readonly KeyedLock _allocating = new(); // By resource.
    private readonly Lock _lock = new(); // Guards the checkpoint, and changes of the field below.
    private volatile ImmutableList<DeviceAllocation> _allocations;

    public DeviceManager(PodEnvironment environment)
    {
        _environment = environment;
        _folder = Path.Combine(environment.Folders.Root, "device-plugins");
        var logger = environment.Logs.CreateLogger<DeviceManager>();
        var checkpoint = DeviceCheckpoint.Read(_folder, logger);
        _allocations = [.. checkpoint?.PodDeviceEntries ?? []];
        Plugins = new(_folder, _allocations.Select(a => a.ResourceName).Concat(checkpoint?.RegisteredDevices?.Keys ?? []), environment);
        Plugins.Changed += () =>
        {
            try
            {
                Change(same => same);
            }
            catch (IOException e)
            {
                logger.LogWarning("Cannot write the checkpoint of devices: {Error}", e.Message);
            }
        };
    }

    public DevicePluginRegistry Plugins { get; }

    public IReadOnlyCollection<string> Pods => _allocations.IsEmpty ? [] : [.. _allocations.Select(a => a.PodUID).Distinct()];

    /// <summary>What the Node reports. A resource that is gone stays there, with 0.</summary>
    public IEnumerable<(string Resource, int Capacity, int Allocatable)> Counts =>
        Plugins.Resources.Select(r => (r.Key, Plugins.IsGone(r.Value) ? 0 : r.Value.Devices.Count, r.Value.Healthy.Count()));

    public IEnumerable<DeviceAllocation> Of(V1Pod pod, string container) =>
        _allocations.Where(a => a.PodUID == pod.Uid() && a.ContainerName == container).OrderBy(a => a.ResourceName, StringComparer.Ordinal);

    public async Task<PodFailure?> AllocateAsync(V1Pod pod, CancellationToken cancel)
    {
        try
        {
            foreach (var resource in pod.PermanentContainers.SelectMany(c => ResourcesOf(pod, c)).Distinct())
                await AllocateAsync(pod, resource, cancel);
            return null;
        }
        catch (AllocationException e)
        {
            return e.Failure;
        }
        catch (RuntimeException e)
        {
            _environment.Events.Record(pod, null, EventType.Warning, "FailedAllocateDevices", e.Message);
            throw;
        }
    }

    public async Task<ContainerEdits> EditAsync(V1Pod pod, V1Container container, ContainerEdits edits, CancellationToken cancel)
    {
        // Its plugin may have registered only after the sandbox was made.
        if (ResourcesOf(pod, container).Any(r => Find(pod, container, r) is null) && await AllocateAsync(pod, cancel) is { } failure)
            throw new RuntimeException(failure.Message);
        foreach (var allocation in Of(pod, container.Name))
        {
            if (Plugins.Resources[allocation.ResourceName].Plugin is { } plugin)
                await plugin.PreStartAsync(allocation.Ids, cancel);
            edits = With(edits, allocation);
        }
        return edits;
    }

    public Task ReleaseAsync(string podUid, CancellationToken cancel)
    {
        if (Pods.Contains(podUid))
            Change(all => all.RemoveAll(a => a.PodUID == podUid));
        return Task.CompletedTask;
    }

    /// <summary>A container's <c>allocatedResourcesStatus</c>; null if it has no devices.</summary>
    public List<V1ResourceStatus>? HealthOf(V1Pod pod, string container)
    {
        List<V1ResourceStatus> all =
        [
            .. from allocation in Of(pod, container)
            let resource = Plugins.Resources[allocation.ResourceName]
            select new V1ResourceStatus
            {
                Name = allocation.ResourceName,
                Resources = [.. allocation.Ids.Select(id => new V1ResourceHealth { ResourceID = id, Health = Health(resource, id) })],
            },
        ];
        return all.Count > 0 ? all : null;

        static string Health(DeviceResource resource, string id) =>
            resource.StoppedAt is not null ? "Unknown"
            : resource.Healthy.Any(d => d.Id == id) ? "Healthy"
            : "Unhealthy";
    }

    /// <summary>Those of device plugins. The scheduler may have served one with a ResourceClaim instead.</summary>
    private IEnumerable<string> ResourcesOf(V1Pod pod, V1Container container) =>
        from name in container.Resources?.Limits?.Keys ?? []
        where Plugins.Resources.ContainsKey(name) && PodResources.Limit(container.Resources, name) is not null
        let mappings = pod.Status?.ExtendedResourceClaimStatus?.RequestMappings ?? []
        where !mappings.Any(m => m.ContainerName == container.Name && m.ResourceName == name)
        select name;

    private DeviceAllocation? Find(V1Pod pod, V1Container container, string resource) =>
        Of(pod, container.Name).FirstOrDefault(a => a.ResourceName == resource);

    private async Task AllocateAsync(V1Pod pod, string name, CancellationToken cancel)
    {
        using var locked = await _allocating.EnterAsync(name, cancel);
        var resource = Plugins.Resources[name];
        // After a reboot the plugin's own pod starts along with this one.
        if (resource.StoppedAt is not null && !Plugins.IsGone(resource))
            throw new RuntimeException($"the device plugin of {name} is not running");
        HashSet<string> reusable = []; // Init containers are done with them when the next container starts.
        foreach (var container in pod.PermanentContainers.Where(c => ResourcesOf(pod, c).Contains(name)))
        {
            var ids = (Find(pod, container, name) ?? await AllocateAsync(pod, container, name, resource, reusable, cancel)).Ids.ToList();
            if (ids.Except(resource.Healthy.Select(d => d.Id)).Any())
                throw new AllocationException(
                    $"previously allocated devices are no longer healthy; cannot allocate unhealthy devices {name}"
                );
            if (pod.IsInit(container) && !container.IsSidecar)
                reusable.UnionWith(ids);
            else
                reusable.ExceptWith(ids);
        }
    }

    private async Task<DeviceAllocation> AllocateAsync(
        V1Pod pod,
        V1Container container,
        string name,
        DeviceResource resource,
        HashSet<string> reusable,
        CancellationToken cancel
    )
    {
        var count = int.CreateSaturating(PodResources.Limit(container.Resources, name)!.Value);
        var ids = reusable.Order(StringComparer.Ordinal).Take(count).ToList();
        var free = Free(name, resource, count - ids.Count);
        try
        {
            if (ids.Count < count)
            {
                var preferred = await resource.Plugin!.PreferAsync(free, ids, count, cancel);
                ids = [.. ids.Union(preferred.Intersect(free)).Union(free).Take(count)];
            }
            using var timer = KubeletMetrics.DeviceAllocations.WithLabels(name).NewTimer();
            var answer = await resource.Plugin!.AllocateAsync(ids, cancel);
            var devices = DeviceAllocation.ByNumaNode(resource.Devices.Where(d => ids.Contains(d.Id)));
            var allocation = new DeviceAllocation(pod.Uid(), container.Name, name, devices, answer.ToByteArray());
            Change(all => all.Add(allocation));
            return allocation;
        }
        catch (RuntimeException e)
            when (e.InnerException is RpcException { StatusCode: not (StatusCode.Unavailable or StatusCode.DeadlineExceeded) })
        {
            throw new AllocationException(e.Message);
        }
    }

    /// <summary>The healthy devices that no pod has; at least <paramref name="needed"/>.</summary>
    private List<string> Free(string name, DeviceResource resource, int needed)
    {
        var healthy = resource.Healthy.Select(d => d.Id).ToList();
        var held = _allocations.Where(a => a.ResourceName == name).ToList();
        List<string> free = [.. healthy.Except(held.SelectMany(a => a.Ids))];
        if (free.Count >= needed)
            return free;
        // The scheduler gives a pod's devices away as soon as it has ended, or was deleted by force.
        var soon = healthy.Except(held.Where(a => _environment.Admission?.Has(a.PodUID) != false).SelectMany(a => a.Ids)).Count();
        throw soon >= needed
            ? new RuntimeException($"pods that are ending still have the devices of {name}")
            : new AllocationException($"requested number of devices unavailable for {name}. Requested: {needed}, Available: {soon}");
    }

    private ContainerEdits With(ContainerEdits edits, DeviceAllocation allocation)
    {
        var answer = allocation.Response;
        var paths = _environment.HostPaths;
        var mounts = answer.Mounts.Select(m => new VolumeMount(paths.ToMachine(m.HostPath), m.ContainerPath, m.ReadOnly));
        var devices = answer.Devices.Select(d => new VolumeMount(d.HostPath, d.ContainerPath, IsDevice: true)
        {
            Permissions = d.Permissions,
        });
        return edits with
        {
            Environment = [.. edits.Environment.UnionBy(answer.Envs, e => e.Key)],
            Mounts = [.. edits.Mounts.UnionBy(mounts.Concat(devices), m => (m.ContainerPath, m.IsDevice))],
            Annotations = [.. edits.Annotations.UnionBy(answer.Annotations, a => a.Key)],
            CdiDevices = [.. edits.CdiDevices.Union(answer.CdiDevices.Select(d => d.Name))],
        };
    }

    private void Change(Func<ImmutableList<DeviceAllocation>, ImmutableList<DeviceAllocation>> change)
    {
        lock (_lock)
        {
            var changed = change(_allocations);
            var registered = Plugins.Resources.Where(r => !Plugins.IsGone(r.Value));
            new DeviceCheckpoint(changed, registered.ToDictionary(r => r.Key, r => r.Value.Healthy.Select(d => d.Id).ToArray())).Write(
                _folder
            );
            _allocations = changed;
        }
    }
}
