using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Processes;
using Ballast.Kubelet.Stats;
using Ballast.Kubelet.Volumes;

namespace Ballast.Kubelet.Eviction;

/// <summary>Reads the eviction signals from the kernel, which is cheap and works while the runtime does not.</summary>
internal sealed class NodeSignals(KubeletOptions options, IRuntime runtime)
{
    private readonly long _podMemory = new NodeResources(options).AllPods.Memory ?? long.MaxValue;
    private string? _imageFolder;

    /// <summary>Asks the runtime where it keeps images, unless that is known.</summary>
    public async Task LocateImagesAsync(CancellationToken cancel)
    {
        if (_imageFolder is null && runtime is { Error: null, Stats: { } stats } && await stats.ImageFsAsync(cancel) is var (path, _))
            _imageFolder = path;
    }

    /// <summary>What is on the file system of a disk's signal.</summary>
    public DiskParts PartsOn(string signal) =>
        _imageFolder is null || FileStatus.Of(_imageFolder)?.Device == FileStatus.Of(options.RootFolder)?.Device
            ? DiskParts.Layers | DiskParts.LogsAndVolumes
        : signal is Threshold.ImageFs or Threshold.ImageInodes ? DiskParts.Layers
        : DiskParts.LogsAndVolumes;

    /// <summary>A capacity of 0 means that it is not known, or is unlimited.</summary>
    public (long Available, long Capacity) Read(string signal)
    {
        if (signal == Threshold.Pids)
            return Machine.Pids;
        if (signal == Threshold.Memory)
        {
            var forPods = runtime.Cgroups is { } cgroups ? _podMemory - cgroups.All.WorkingSet() : long.MaxValue;
            return (
                Math.Min(Math.Max(0, MachineMemory.Read("MemAvailable") - ProcessScopes.ProtectedCache()), forPods),
                Machine.TotalMemory
            );
        }
        if ((signal is Threshold.NodeFs or Threshold.NodeInodes ? options.RootFolder : _imageFolder) is not { } folder)
            return default;
        var disk = MachineUsage.FileSystem(folder, default);
        return signal is Threshold.NodeFs or Threshold.ImageFs ? (disk.AvailableBytes, disk.CapacityBytes) : (disk.InodesFree, disk.Inodes);
    }
}
