using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Stats;

/// <summary>The kubelet's source of usage figures. It measures only when asked. Safe for concurrent use.</summary>
internal sealed class StatsProvider(RuntimeSet runtimes, PodStatuses statuses, PodEnvironment environment)
{
    private const string NodeId = "/";

    private readonly CpuRates _rates = new();

    /// <param name="withStorage">Also measure the disk usage of pods and images, which walks their folders.</param>
    /// <exception cref="RuntimeException">A runtime does not answer.</exception>
    public async Task<Summary> SummaryAsync(bool withStorage, CancellationToken cancel)
    {
        var answers = await Task.WhenAll(runtimes.All.Select(r => r.Stats).OfType<IRuntimeStats>().Select(r => r.ContainersAsync(cancel)));
        var usage = answers.SelectMany(a => a).ToDictionary();
        _rates.KeepOnly([NodeId, .. usage.Keys]);
        var node = MeasureNode();
        var pods = statuses.All.Select(e => (e.Pod, Stats: Measure(e, usage))).Where(p => p.Stats.Containers.Count > 0).ToList();
        if (!withStorage)
            return new(node, [.. pods.Select(p => p.Stats)]);

        if (runtimes.Ordinary.Stats is { } runtime && await runtime.ImageFsAsync(cancel) is var (path, used))
            node = node with { Runtime = new(MachineUsage.FileSystem(path, node.Fs.Time) with { UsedBytes = used }) };
        var sizes = await MachineUsage.FoldersAsync(
            pods.SelectMany(p =>
                EmptyDirs(p.Pod).Select(v => v.Folder).Concat(p.Stats.Containers.Select(c => LogFolder(p.Pod, c))).Concat(OwnFiles(p.Pod))
            ),
            cancel
        );
        return new(node, [.. pods.Select(p => WithStorage(p.Pod, p.Stats))]);

        FsStats SizeOf(string folder) => node.Fs with { UsedBytes = sizes.GetValueOrDefault(folder) };

        PodStats WithStorage(V1Pod pod, PodStats stats)
        {
            var layers = node.Runtime?.ImageFs ?? node.Fs;
            var volumes = EmptyDirs(pod).Select(v => new VolumeStats(v.Name, SizeOf(v.Folder))).ToList();
            var containers = stats
                .Containers.Select(c =>
                    c with
                    {
                        Rootfs = layers with { UsedBytes = usage[c.Id].WritableLayerBytes },
                        Logs = SizeOf(LogFolder(pod, c)),
                    }
                )
                .ToList();
            var total = volumes.Sum(v => v.UsedBytes ?? 0) + containers.Sum(c => c.Rootfs!.UsedBytes + c.Logs!.UsedBytes);
            total += OwnFiles(pod).Sum(sizes.GetValueOrDefault);
            return stats with { Containers = containers, Volume = volumes, EphemeralStorage = node.Fs with { UsedBytes = total } };
        }
    }

    /// <summary>Adds the traffic of pods, which takes one call to the runtime for each.</summary>
    public async Task<Summary> WithNetworkAsync(Summary summary, CancellationToken cancel)
    {
        if (runtimes.Ordinary.Stats is not { } runtime)
            return summary;
        List<PodStats> pods = [];
        foreach (var pod in summary.Pods)
        {
            var sandbox = runtimes.Ordinary.FindPodSandbox(pod.PodRef.Uid);
            pods.Add(sandbox is { Ready: true } ? pod with { Network = await runtime.NetworkAsync(sandbox.Id, cancel) } : pod);
        }
        return summary with { Pods = pods };
    }

    /// <summary>The inodes in the writable layers and <c>emptyDir</c> volumes of these pods, by uid.</summary>
    public async Task<Dictionary<string, long>> InodesAsync(IReadOnlyList<V1Pod> pods, CancellationToken cancel)
    {
        var layers = await runtimes.Ordinary.Stats!.ContainersAsync(cancel);
        var folders = await MachineUsage.InodesAsync(pods.SelectMany(EmptyDirs).Select(v => v.Folder), cancel);
        return pods.ToDictionary(
            pod => pod.Uid(),
            pod =>
                EmptyDirs(pod).Sum(v => folders.GetValueOrDefault(v.Folder))
                + runtimes.Ordinary.ListContainers(pod.Uid()).Sum(c => layers.GetValueOrDefault(c.Id)?.WritableLayerInodes ?? 0)
        );
    }

    private NodeStats MeasureNode()
    {
        var now = environment.Time.GetUtcNow().UtcDateTime;
        var cpu = _rates.Add(NodeId, MachineUsage.BootTime, MachineUsage.Cpu(now));
        return new(
            environment.NodeName,
            MachineUsage.BootTime,
            cpu,
            MachineUsage.Memory(now),
            MachineUsage.FileSystem(environment.Folders.Root, now)
        );
    }

    private PodStats Measure(PodStatusEntry entry, Dictionary<string, ContainerUsage> usage)
    {
        var pod = entry.Pod.Metadata;
        var containers =
            from container in runtimes.For(entry.Pod).ListContainers(pod.Uid)
            where container.State == ContainerState.Running && usage.ContainsKey(container.Id)
            orderby container.CreatedAt
            let started = (container.StartedAt ?? container.CreatedAt).UtcDateTime
            let used = usage[container.Id]
            select new ContainerStats(container.Config.Name, started, _rates.Add(container.Id, started, used.Cpu), used.Memory)
            {
                Id = container.Id,
                Image = container.Config.Image,
                Cgroup = runtimes.For(entry.Pod).Stats?.CgroupOf(entry.Pod, container.Id),
            };
        return new(
            new(pod.Name, pod.NamespaceProperty, pod.Uid),
            (entry.Status.StartTime ?? DateTime.UnixEpoch).ToUniversalTime(),
            [.. containers]
        );
    }

    private string[] OwnFiles(V1Pod pod) => new ContainerFiles(environment.Folders.Of(pod.Uid()), environment.ClusterDomain).Paths;

    private string LogFolder(V1Pod pod, ContainerStats container) => Path.Combine(environment.LogDirectory(pod), container.Name);

    private IEnumerable<(string Name, string Folder)> EmptyDirs(V1Pod pod) =>
        from volume in pod.Spec.Volumes ?? []
        where volume.EmptyDir is { Medium: null or "" }
        select (volume.Name, environment.Folders.Volume(pod.Metadata.Uid, "empty-dir", volume.Name));
}
