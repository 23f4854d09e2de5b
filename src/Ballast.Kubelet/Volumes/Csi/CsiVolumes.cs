using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Stats;
using k8s.Autorest;
using k8s.Models;
using Wire = global::Csi.V1;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>
/// Takes CSI volumes through their life on a node: attached, staged, published, expanded, and back. Every call to a driver is idempotent,
/// so after a failure or a restart the whole sequence is simply repeated. Safe for concurrent use.
/// </summary>
internal sealed class CsiVolumes(
    ApiClient api,
    OwnNode node,
    CsiDrivers drivers,
    CsiRecords records,
    AttachLimits limits,
    PodEnvironment environment
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly KeyedLock _busy = new(); // CSI allows only one call at a time for a volume.
    private readonly ConcurrentDictionary<string, bool> _published = new();
    private readonly ConcurrentDictionary<string, bool> _unstageFailed = new(); // By folder, as above.

    /// <summary>
    /// The volumes that are certainly not staged, so that there is nothing to undo. A driver that refuses to stage one, as for a wrong
    /// handle, may refuse to unstage it too, and its pod would never go.
    /// </summary>
    private readonly ConcurrentDictionary<string, bool> _neverStaged = new();

    /// <param name="podRuns">Then a volume that an earlier kubelet has published keeps its files' modes.</param>
    public async Task<MountedVolume> SetUpAsync(CsiVolume volume, bool podRuns, CancellationToken cancel)
    {
        var driver = await DriverAsync(volume.Source.Driver, cancel);
        var settings = await SettingsAsync(volume, cancel);
        var folder = environment.Folders.Volume(volume.Pod.Uid(), PodFolders.Csi, volume.Name);
        var isStaged = !volume.IsInline && driver.Capabilities.Contains(Wire.Capability.StageUnstageVolume);
        var record = new CsiRecord(
            driver.Name,
            volume.Source.VolumeHandle,
            isStaged ? volume.StagingPath(environment.Folders.Root) : "",
            Attachable: !volume.IsInline && settings.AttachRequired != false
        )
        {
            Size = records.Find(folder) is { Size: > 0 } known ? known.Size : volume.ReportedSize,
        };
        var calls = new CsiCalls(volume, driver, record.StagingPath, TargetIn(folder), environment.HostPaths, environment.Objects);
        var expands = !volume.IsInline && driver.Capabilities.Contains(Wire.Capability.ExpandVolume);

        using var locked = await _busy.EnterAsync(record.UniqueName, cancel);
        if (!_published.ContainsKey(folder))
        {
            var isInUse = podRuns && records.Find(folder) is not null;
            if (!podRuns && UsersOf(record) == 0)
                _neverStaged[record.UniqueName] = true;
            records.Add(folder, record);
            var mayMove = !podRuns && settings.NodeAllocatableUpdatePeriodSeconds is not null;
            var attachment = await AttachmentAsync(volume, record, checksLimit: mayMove, cancel);
            await StageAsync(record, calls, attachment, cancel);
            await calls.PublishAsync(attachment, settings, cancel);
            if (!isInUse && volume.NeedsOwner(driver, settings.FsGroupPolicy))
                VolumeOwner.Give(TargetIn(folder), volume.Pod, environment, cancel);
            if (volume.IsBlock)
                environment.Folders.LinkDevice(volume.Pod.Uid(), PodFolders.Csi, volume.Name, TargetIn(folder));
            _published[folder] = true;
        }
        else if (settings.RequiresRepublish == true)
            await calls.PublishAsync(await AttachmentAsync(volume, record, checksLimit: false, cancel), settings, cancel);
        if (expands && !volume.ReadOnly && NeedsExpansion(volume, record) && await TryExpandAsync(volume, calls, cancel))
            records.Add(folder, record with { Size = volume.Size });
        return new(TargetIn(folder), volume.ReadOnly)
        {
            CsiDriver = driver.Name,
            IsDevice = volume.IsBlock,
            Relabel = MountTable.HasLabels(TargetIn(folder)),
            Measure = driver.Capabilities.Contains(Wire.Capability.GetVolumeStats) ? () => MeasureAsync(record, folder) : null,
            NeedsRefresh = expands || settings.RequiresRepublish == true,
        };
    }

    /// <summary>As upstream, a volume that cannot be unstaged does not keep its pod. It stays in use, so it is not detached.</summary>
    public bool HoldsPod(string folder) => records.Find(folder) is not null && !_unstageFailed.ContainsKey(folder);

    /// <param name="folder">The volume's folder in that of a pod that has ended.</param>
    public async Task TearDownAsync(string folder, CancellationToken cancel)
    {
        if (records.Find(folder) is not { } record)
            return;
        var driver = await DriverAsync(record.DriverName, cancel);
        using var locked = await _busy.EnterAsync(record.UniqueName, cancel);
        _published.TryRemove(folder, out _);
        var mayBeSetUp = !_neverStaged.ContainsKey(record.UniqueName);
        var isLast = UsersOf(record) == 1;
        if (mayBeSetUp)
            await UndoAsync(driver.CallAsync((plugin, options) => plugin.NodeUnpublishVolumeAsync(At(TargetIn(folder)), options), cancel));
        if (isLast && record.StagingPath is { Length: > 0 } staging)
        {
            if (mayBeSetUp)
                await UnstageAsync(staging);
            PodFolders.Delete(Path.GetDirectoryName(staging)!);
        }
        if (isLast)
            _neverStaged.TryRemove(record.UniqueName, out _);
        records.Remove(folder);
        _unstageFailed.TryRemove(folder, out _);

        async Task UnstageAsync(string path)
        {
            try
            {
                await UndoAsync(driver.CallAsync((plugin, options) => plugin.NodeUnstageVolumeAsync(At(path), options), cancel));
            }
            catch (RuntimeException)
            {
                _unstageFailed[folder] = true;
                throw;
            }
        }

        Wire.VolumeAtPath At(string path) => new() { VolumeId = record.VolumeHandle, Path = environment.HostPaths.ToNode(path) };
    }

    private static string TargetIn(string folder) => Path.Combine(folder, "mount");

    private int UsersOf(CsiRecord record) => records.All.Count(r => r.UniqueName == record.UniqueName);

    private async Task StageAsync(CsiRecord record, CsiCalls calls, IDictionary<string, string> attachment, CancellationToken cancel)
    {
        var isFirst = _neverStaged.TryRemove(record.UniqueName, out _);
        try
        {
            await calls.StageAsync(attachment, cancel);
        }
        catch (RuntimeException refused) when (isFirst && CsiDriver.FinalCodeOf(refused) is not null)
        {
            _neverStaged[record.UniqueName] = true;
            throw;
        }
    }

    private static async Task UndoAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (RuntimeException e) when (e.IsNotFound)
        {
            // The volume no longer exists, or its setup never got this far.
        }
    }

    private async Task<V1CSIDriverSpec> SettingsAsync(CsiVolume volume, CancellationToken cancel)
    {
        var settings = (await api.Resources<V1CSIDriver>().FindAsync(null, volume.Source.Driver, cancel))?.Spec ?? new();
        // A pod's author chooses the attributes of an inline volume, so the driver has to opt in.
        var mode = volume.IsInline ? "Ephemeral" : "Persistent";
        return (settings.VolumeLifecycleModes ?? ["Persistent"]).Contains(mode)
            ? settings
            : throw new RuntimeException($"volume mode \"{mode}\" not supported by driver {volume.Source.Driver}");
    }

    /// <summary>Waits until the volume is attached, and returns what the driver's controller says about the attachment.</summary>
    private async Task<IDictionary<string, string>> AttachmentAsync(
        CsiVolume volume,
        CsiRecord record,
        bool checksLimit,
        CancellationToken cancel
    )
    {
        if (!record.Attachable)
            return new Dictionary<string, string>();
        // The controller does not detach a volume that the Node reports in use, so that has to be true before the mount.
        await WaitAsync(
            () => node.Current?.Status?.VolumesInUse?.FirstOrDefault(v => v == record.UniqueName),
            "the volume is not yet marked as in use in the node's status",
            cancel
        );
        try
        {
            await WaitAsync(
                () => node.Current?.Status?.VolumesAttached?.FirstOrDefault(v => v.Name == record.UniqueName),
                "the volume is not attached according to the node's status",
                cancel
            );
        }
        catch (RuntimeException) when (checksLimit)
        {
            if (await limits.IsExceededAsync(volume, node.Name, cancel))
                throw new RuntimeException("the node has reached its volume attachment limit") { IsAttachLimit = true };
            throw;
        }
        var attachment = await api.Resources<V1VolumeAttachment>().GetAsync(null, volume.AttachmentName(node.Name), cancel);
        return attachment is { Status.Attached: true, Metadata.DeletionTimestamp: null }
            ? attachment.Status.AttachmentMetadata ?? new Dictionary<string, string>()
            : throw new RuntimeException($"VolumeAttachment {attachment.Name()} is not attached, or is being deleted");
    }

    /// <summary>The first node that expands a volume ends the claim's condition. The others can tell only by its size.</summary>
    private static bool NeedsExpansion(CsiVolume volume, CsiRecord record) =>
        ClaimExpansion.IsPending(volume.Claim!)
        || (volume.ExpandsOnEveryNode && record.Size < volume.Size && volume.Size <= volume.ReportedSize);

    /// <summary>Finishes what the driver's resizer began. A failure leaves the volume usable, and the next refresh tries again.</summary>
    private async Task<bool> TryExpandAsync(CsiVolume volume, CsiCalls calls, CancellationToken cancel)
    {
        var claim = volume.Claim!;
        var size = volume.Spec.Capacity["storage"];
        if (!await TryReportAsync(ClaimExpansion.Started(claim)))
            return false;
        try
        {
            await calls.ExpandAsync(size.ToInt64(), cancel);
        }
        catch (Exception e) when (e is RuntimeException or HttpOperationException)
        {
            Warn(e);
            await TryReportAsync(ClaimExpansion.Failed(claim, size.ToInt64(), e, environment.Time.GetUtcNow().UtcDateTime));
            return false;
        }
        if (!await TryReportAsync(ClaimExpansion.Finished(claim, size)))
            return false;
        Emit(EventType.Normal, "FileSystemResizeSuccessful", $"succeeded for volume \"{claim.Spec.VolumeName}\" {node.Name}");
        return true;

        async Task<bool> TryReportAsync(V1PersistentVolumeClaim? patch)
        {
            try
            {
                if (patch is not null)
                    claim = await api.Resources<V1PersistentVolumeClaim>()
                        .MergePatchAsync(claim.Namespace(), claim.Name(), patch, cancel, "status");
                return true;
            }
            catch (HttpOperationException e)
            {
                Warn(e);
                return false;
            }
        }

        void Warn(Exception e) =>
            Emit(EventType.Warning, "VolumeResizeFailed", $"failed for volume \"{claim.Spec.VolumeName}\" : {e.ApiMessage}");

        void Emit(string type, string reason, string outcome) =>
            environment.Events.Record(volume.Pod, null, type, reason, "MountVolume.NodeExpandVolume " + outcome);
    }

    private async Task<VolumeFigures> MeasureAsync(CsiRecord record, string folder)
    {
        var request = new Wire.NodeGetVolumeStatsRequest
        {
            VolumeId = record.VolumeHandle,
            VolumePath = environment.HostPaths.ToNode(TargetIn(folder)),
            StagingTargetPath = environment.HostPaths.ToNode(record.StagingPath),
        };
        var driver = drivers.Find(record.DriverName) ?? throw new RuntimeException($"the driver {record.DriverName} is not registered");
        var usage = (
            await driver.CallAsync((plugin, options) => plugin.NodeGetVolumeStatsAsync(request, options), CancellationToken.None)
        ).Usage;
        var bytes = usage.FirstOrDefault(u => u.Unit == Wire.VolumeUsage.Types.Unit.Bytes);
        var inodes = usage.FirstOrDefault(u => u.Unit == Wire.VolumeUsage.Types.Unit.Inodes);
        return new(bytes?.Total, bytes?.Available, bytes?.Used, inodes?.Total, inodes?.Available, inodes?.Used);
    }

    private Task<CsiDriver> DriverAsync(string name, CancellationToken cancel) =>
        WaitAsync(() => drivers.Find(name), $"driver name {name} not found in the list of registered CSI drivers", cancel);

    private async Task<T> WaitAsync<T>(Func<T?> find, string failure, CancellationToken cancel)
        where T : class
    {
        var poll = new Poll(PollInterval, Timeout, environment.Time);
        while (true)
        {
            if (find() is { } found)
                return found;
            if (!await poll.NextAsync(cancel))
                throw new RuntimeException(failure);
        }
    }
}
