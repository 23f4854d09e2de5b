using System.Globalization;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Supervision;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Stats;
using Ballast.Kubelet.Volumes.Csi;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>
/// The node's side of storage: sets up claims and CSI volumes for pod workers, and releases the volumes of pods that have ended. Releasing
/// works from what is on disk, so it also covers pods that were deleted while the kubelet was down.
/// </summary>
internal sealed class VolumeManager
{
    private readonly ApiClient _api;
    private readonly RuntimeSet _runtimes;
    private readonly PodStatuses _statuses;
    private readonly PodFolders _folders;
    private readonly HostPaths _paths;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly OwnNode _node;
    private readonly LocalVolumes _local;
    private readonly NfsVolumes _nfs;
    private readonly CsiDrivers _drivers = new();
    private readonly CsiRecords _records;
    private readonly AttachLimits _limits;
    private readonly CsiVolumes _csi;
    private readonly SinglePodVolumes _singlePod;

    public VolumeManager(ApiClient api, OwnNode node, RuntimeSet runtimes, PodStatuses statuses, PodEnvironment environment)
    {
        _api = api;
        _runtimes = runtimes;
        _statuses = statuses;
        _folders = environment.Folders;
        _time = environment.Time;
        _logger = environment.Logs.CreateLogger<VolumeManager>();
        _node = node;
        _paths = environment.HostPaths;
        _nfs = environment.Nfs;
        _local = new(api, _node, environment, _logger) { IsInUse = IsInUse };
        _records = new(_folders, _logger);
        _limits = new(api, _drivers, _time, _logger);
        _csi = new(api, _node, _drivers, _records, _limits, environment);
        _singlePod = new(_folders);
    }

    public IPluginHandler Drivers => _drivers;

    /// <summary>Raised with a pod's uid after an attempt to release its volumes.</summary>
    public event Action<string>? Released;

    /// <summary>Whether a CSI driver still has to unpublish a volume of this pod.</summary>
    public bool IsPublished(string podUid) => _folders.Volumes(podUid, PodFolders.Csi).Any(_csi.HoldsPod);

    public bool HasNetworkVolumes(string podUid) =>
        _folders.Volumes(podUid, PodFolders.Csi).Length + _folders.Volumes(podUid, NfsVolumes.Kind).Length > 0;

    /// <summary>Until then, the controller does not detach what was unmounted.</summary>
    public bool HasReportedUnmounts =>
        !(_node.Current?.Status?.VolumesInUse ?? []).Except(_records.All.Select(record => record.UniqueName)).Any();

    /// <summary>Sets up a <c>persistentVolumeClaim</c>, <c>ephemeral</c> or <c>csi</c> volume. Safe to repeat.</summary>
    public async Task<MountedVolume> SetUpAsync(V1Pod pod, V1Volume volume, CancellationToken cancel)
    {
        if (volume.Csi is not null)
            return await _csi.SetUpAsync(CsiVolume.Inline(pod, volume), Runs(pod), cancel);
        var claim = await ClaimAsync(pod, volume, cancel);
        var bound = await BoundVolumeAsync(claim, cancel);
        var kind =
            bound.Spec.Csi is not null ? PodFolders.Csi
            : bound.Spec.Local is not null ? LocalVolumes.Kind
            : bound.Spec.Nfs is not null ? NfsVolumes.Kind
            : "host-path";
        if (bound.Spec.AccessModes is ["ReadWriteOncePod"])
            _singlePod.Take(pod.Uid(), kind, bound.Name(), Runs(pod));
        // A pod's volumes of one claim share one mount.
        var readOnly = PodVolumes.UsedBy(pod).Where(v => ClaimNameOf(pod, v) == claim.Name()).All(IsReadOnly);
        var mounted = bound.Spec switch
        {
            { Local: not null } => await _local.SetUpAsync(pod, bound, readOnly, cancel),
            { HostPath: { } host } => _paths.SetUp(host) with { ReadOnly = readOnly },
            { Nfs: { } nfs } => await _nfs.SetUpAsync(
                _folders.Volume(pod.Uid(), NfsVolumes.Kind, bound.Name()),
                nfs,
                bound.Spec.MountOptions ?? [],
                readOnly,
                cancel
            ),
            { Csi: not null } => await _csi.SetUpAsync(new(pod, bound.Name(), bound.Spec, claim, readOnly), Runs(pod), cancel),
            _ => throw new RuntimeException($"PersistentVolume {bound.Name()} must be of type local, hostPath, nfs or csi"),
        };
        return mounted with
        {
            ReadOnly = mounted.ReadOnly || IsReadOnly(volume),
            Claim = (claim.Name(), kind),
            Group = uint.TryParse(bound.GetAnnotation("pv.beta.kubernetes.io/gid"), CultureInfo.InvariantCulture, out var gid) ? gid : null,
            Measure = mounted.Measure ?? (mounted.IsDevice ? null : VolumeUsage.OfFileSystem(mounted.Path)),
        };
    }

    /// <param name="podsKnown">Completes once every pod of the API has been given to <paramref name="workers"/>.</param>
    public async Task RunAsync(PodWorkers workers, Task podsKnown, CancellationToken cancel)
    {
        var csiNode = new CsiNodeReporter(_api, _node, _drivers, _records);
        using var reports = new ControllerLoop<string>("volume_reports", (_, token) => csiNode.ReportAsync(token), _time, _logger);
        using var deletions = new ControllerLoop<string>("volume_deletions", _local.DeleteAsync, _time, _logger);
        using var records = new ControllerLoop<string>("volume_records", (_, token) => _local.RecordAllAsync(token), _time, _logger);
        using var releases = new ControllerLoop<string>(
            "volume_releases",
            (uid, token) => ReleaseAsync(uid, workers, token),
            _time,
            _logger
        );
        _drivers.Changed += Report;
        _records.Changed += Report;
        _node.Informer.AddHandler(changed: _ => Report());
        _node.Informer.AddHandler(changed: _ =>
        {
            foreach (var request in _local.DeletionRequests)
                deletions.Queue.Add(request);
        });
        _node.Informer.AddHandler(added: _ => records.Queue.Add(_node.Name));
        _statuses.Changed += uid => releases.Queue.Add(uid);
        foreach (var uid in _folders.Uids)
            releases.Queue.Add(uid);
        await Supervisor.RunAsync(
            [
                ("node watch", _node.Informer.RunAsync),
                ("volume reports", token => reports.RunAsync(1, token)),
                ("volume deletions", token => deletions.RunAsync(1, token)),
                ("volume records", token => records.RunAsync(1, token)),
                ("volume limits", _limits.RunAsync),
                ("volume releases", RunReleasesAsync),
            ],
            _logger,
            cancel
        );

        void Report() => reports.Queue.Add(_node.Name);

        async Task RunReleasesAsync(CancellationToken token)
        {
            await podsKnown.WaitAsync(token);
            await releases.RunAsync(4, token);
        }
    }

    private static bool IsReadOnly(V1Volume volume) => volume.PersistentVolumeClaim?.ReadOnlyProperty == true;

    private static string? ClaimNameOf(V1Pod pod, V1Volume volume) =>
        volume.Ephemeral is null ? volume.PersistentVolumeClaim?.ClaimName : $"{pod.Name()}-{volume.Name}";

    private bool Runs(V1Pod pod) => _runtimes.For(pod).FindPodSandbox(pod.Uid()) is { Ready: true };

    /// <summary>By another pod that has it mounted, or by this one: one that 0.8.0 has started shows only by its sandbox.</summary>
    private bool IsInUse(V1Pod pod, V1PersistentVolume volume) =>
        Runs(pod)
        || _folders.Uids.Any(uid =>
            uid != pod.Uid()
            && _statuses.Find(uid) is not { Terminated: true }
            && MountTable.Contains(_folders.Volume(uid, LocalVolumes.Kind, volume.Name()))
        );

    private async Task<V1PersistentVolumeClaim> ClaimAsync(V1Pod pod, V1Volume volume, CancellationToken cancel)
    {
        var name = ClaimNameOf(pod, volume)!;
        var claim = await _api.Resources<V1PersistentVolumeClaim>().GetAsync(pod.Namespace(), name, cancel);
        var described = $"PVC {pod.Namespace()}/{name}";
        if (volume.Ephemeral is not null && claim.GetController()?.Uid != pod.Uid())
            throw new RuntimeException($"{described} was not created for pod {pod.FullName} (pod is not owner)");
        if (claim.DeletionTimestamp() is not null && _runtimes.For(pod).FindPodSandbox(pod.Uid()) is null)
            throw new RuntimeException($"{described} is being deleted");
        return claim is { Status.Phase: "Bound", Spec.VolumeName.Length: > 0 }
            ? claim
            : throw new RuntimeException($"{described} is not bound");
    }

    /// <summary>A claim can name any volume, and a pod any node. Only the volume says whose it is and where.</summary>
    private async Task<V1PersistentVolume> BoundVolumeAsync(V1PersistentVolumeClaim claim, CancellationToken cancel)
    {
        var volume = await _api.Resources<V1PersistentVolume>().GetAsync(null, claim.Spec.VolumeName, cancel);
        if (volume.Spec.ClaimRef?.Uid != claim.Uid())
            throw new RuntimeException($"PersistentVolume {volume.Name()} is bound to another claim");
        await _node.Informer.WaitForSyncAsync(cancel);
        var labels = _node.Current?.Labels() ?? new Dictionary<string, string>();
        if (
            volume.Spec.NodeAffinity?.Required is { } required
            && !required.NodeSelectorTerms.Any(t => NodeSelector.Matches(t, _node.Name, labels))
        )
            throw new RuntimeException($"NodeAffinity check failed for volume \"{volume.Name()}\": no matching NodeSelectorTerms");
        return volume;
    }

    private async Task ReleaseAsync(string uid, PodWorkers workers, CancellationToken cancel)
    {
        var status = _statuses.Find(uid);
        if (await workers.MayRunAsync(uid, cancel))
            return;
        PodFolders.Delete(_folders.SubPaths(uid));
        PodFolders.Delete(_folders.Devices(uid));
        try
        {
            await Task.WhenAll(_folders.Volumes(uid, PodFolders.Csi).Select(folder => _csi.TearDownAsync(folder, cancel)));
            foreach (var folder in _folders.Volumes(uid, PodFolders.Image))
                await _runtimes.Containers!.ImageMounts!.UnmountAsync(folder, cancel);
            // A pod that has ended keeps its termination messages, but not its volumes.
            PodFolders.Delete(status is null ? _folders.Of(uid) : Path.Combine(_folders.Of(uid), "volumes"));
        }
        finally
        {
            Released?.Invoke(uid);
        }
    }
}
