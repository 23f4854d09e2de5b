using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Events;
using Ballast.Client.Fencing;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Pods;
using Ballast.ControllerManager.VolumeBinding;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.AttachDetach;

/// <summary>Attaches to each node the volumes of its pods, and detaches them when no pod there has them any more.</summary>
public sealed class AttachDetachController : IController
{
    private const string ManagedNode = "volumes.kubernetes.io/controller-managed-attach-detach";

    /// <summary>A lost node cannot report that it has unmounted a volume. After this long the volume is force-detached.</summary>
    private static readonly TimeSpan ForceAfter = TimeSpan.FromMinutes(6);

    /// <summary>When to look again at a volume that went to another node and that the cache does not show there yet.</summary>
    private static readonly TimeSpan CacheLag = TimeSpan.FromSeconds(1);

    private readonly Counter _forced;
    private readonly ControllerContext _context;
    private readonly ResourceClient<V1VolumeAttachment> _client;
    private readonly ResourceClient<V1Node> _nodeClient;
    private readonly Store<V1Node> _nodes;
    private readonly Store<V1PersistentVolumeClaim> _claims;
    private readonly Store<V1PersistentVolume> _volumes;
    private readonly Store<V1CSIDriver> _drivers;
    private readonly IIndex<V1Pod> _podsByNode;
    private readonly IIndex<V1Pod> _podsByClaim;
    private readonly IIndex<V1VolumeAttachment> _byNode;
    private readonly IIndex<V1VolumeAttachment> _byVolume;
    private readonly IIndex<V1PersistentVolume> _volumesByDisk;

    /// <summary>By node, and then by the attachment's uid or the SAN volume. Only a node's sync touches its entry.</summary>
    private readonly ConcurrentDictionary<string, Dictionary<string, long>> _unwantedSince = [];
    private readonly SanVolumes _san = new();
    private readonly VolumeAttacher _attacher;
    private readonly ControllerLoop<string> _loop;

    public AttachDetachController(ControllerContext context)
    {
        _context = context;
        _client = context.Client.Resources<V1VolumeAttachment>();
        _nodeClient = context.Client.Resources<V1Node>();
        _attacher = new(_client);
        _loop = context.Loop<string>("attachdetach", SyncAsync);
        var nodes = context.Informers.For<V1Node>();
        var pods = context.Informers.For<V1Pod>();
        var claims = context.Informers.For<V1PersistentVolumeClaim>();
        var attachments = context.Informers.For<V1VolumeAttachment>();
        _nodes = nodes.Store;
        _claims = claims.Store;
        _podsByNode = pods.ByNode;
        _podsByClaim = pods.ByClaim;
        var volumes = context.Informers.For<V1PersistentVolume>();
        _volumes = volumes.Store;
        _volumesByDisk = _volumes.AddIndex("spec.csi", v => v.Spec?.Csi is null ? [] : [new AttachableVolume(v).UniqueName]);
        _drivers = context.Informers.For<V1CSIDriver>().Store;
        _byNode = attachments.Store.AddIndex("spec.nodeName", a => [a.Spec.NodeName]);
        _byVolume = attachments.Store.AddIndex("spec.source", a => [a.Spec.Source?.PersistentVolumeName ?? ""]);
        nodes.AddHandler(n => _loop.Queue.Add(n.Metadata.Name), OnNode, n => _loop.Queue.Add(n.Metadata.Name));
        pods.AddHandler(OnPod, (old, now) => OnPod(old, now), OnPod);
        // A pod may be seen before its claim and its volume are.
        claims.AddHandler(c => WakeUsers(c.Metadata.NamespaceProperty, c.Metadata.Name));
        volumes.AddHandler(WakeUsers, deleted: OnVolumeDeleted);
        context.Informers.For<V1CSIDriver>().AddHandler(OnDriver, deleted: OnDriver);
        attachments.AddHandler(a => _loop.Queue.Add(a.Spec.NodeName), OnAnswer, OnDetached);
        _forced = context.Metrics.Counter(
            "attach_detach_controller_attachdetach_controller_forced_detaches",
            "Number of volumes that were detached while a node still used them.",
            "reason"
        );
        var durations = new AttachmentMetrics(context);
        attachments.AddHandler(durations.Added, durations.Changed, durations.Deleted);
        Measure(attachments.Store);
    }

    private void Measure(Store<V1VolumeAttachment> attachments)
    {
        _context.Metrics.Gauge(
            "storage_count_attachable_volumes_in_use",
            "Number of volumes that pods use.",
            ["node", "volume_plugin"],
            () => Wanted().Select(w => new Sample(1, w.Node, w.Plugin))
        );
        _context.Metrics.Gauge(
            "attachdetach_controller_total_volumes",
            "Number of volumes that should be attached, and that are.",
            ["plugin_name", "state"],
            () =>
                [
                    .. Wanted().Select(w => new Sample(1, w.Plugin, "desired_state_of_world")),
                    .. attachments
                        .List()
                        .Where(a => a.Status?.Attached == true)
                        .Select(a => new Sample(1, "kubernetes.io/csi:" + a.Spec.Attacher, "actual_state_of_world")),
                ]
        );

        IEnumerable<(string Node, string Plugin)> Wanted() =>
            from node in _nodes.List()
            from wanted in WantedOn(node.Name()).DistinctBy(w => w.Volume.UniqueName)
            select (node.Name(), VolumeMetrics.PluginOf(wanted.Volume.Volume));
    }

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken cancel)
    {
        _san.Adopt(_nodes.List());
        return _loop.RunAsync(workers: 10, cancel);
    }

    private void OnNode(V1Node old, V1Node now)
    {
        if (
            (old.IsReady, old.IsUnheard) != (now.IsReady, now.IsUnheard)
            || !Json.Same(old.Status?.VolumesInUse, now.Status?.VolumesInUse)
            || !Json.Same(old.Status?.VolumesAttached, now.Status?.VolumesAttached)
            || !Json.Same(old.Spec?.Taints, now.Spec?.Taints)
        )
            _loop.Queue.Add(now.Metadata.Name);
    }

    private void OnPod(V1Pod old, V1Pod now)
    {
        if (old.Spec.NodeName != now.Spec.NodeName || HasEnded(old) != HasEnded(now))
            OnPod(now);
    }

    private void OnPod(V1Pod pod)
    {
        if (pod.Spec.NodeName is { Length: > 0 } node && (pod.ClaimNames.Any() || SanVolumesOf(pod).Any()))
            _loop.Queue.Add(node);
    }

    /// <summary>Handles the driver's success or error report.</summary>
    private void OnAnswer(V1VolumeAttachment old, V1VolumeAttachment now)
    {
        _loop.Queue.Add(now.Spec.NodeName);
        var volume = now.Spec.Source?.PersistentVolumeName ?? "";
        if (old.Status?.Attached != true && now.Status?.Attached == true)
            RecordOnPods(now, EventType.Normal, "SuccessfulAttachVolume", $"AttachVolume.Attach succeeded for volume \"{volume}\" ");
        else if (now.Status?.AttachError?.Message is { } error && error != old.Status?.AttachError?.Message)
            RecordOnPods(now, EventType.Warning, "FailedAttachVolume", $"AttachVolume.Attach failed for volume \"{volume}\" : {error}");
    }

    private void RecordOnPods(V1VolumeAttachment attachment, string type, string reason, string message)
    {
        if (_volumes.Get("", attachment.Spec.Source?.PersistentVolumeName ?? "")?.Spec.ClaimRef is not { } claim)
            return;
        foreach (var pod in _podsByClaim[$"{claim.NamespaceProperty}/{claim.Name}"].Where(p => p.Spec.NodeName == attachment.Spec.NodeName))
            _context.Events.Event(pod, type, reason, message);
    }

    /// <summary>Another node may have waited for it.</summary>
    private void OnDetached(V1VolumeAttachment attachment)
    {
        _loop.Queue.Add(attachment.Spec.NodeName);
        if (_volumes.Get("", attachment.Spec.Source?.PersistentVolumeName ?? "") is { } volume)
            WakeUsersOfDisk(volume);
    }

    /// <summary>It says whether its volumes need attaching at all.</summary>
    private void OnDriver(V1CSIDriver driver)
    {
        foreach (var volume in _volumes.List().Where(v => v.Spec.Csi?.Driver == driver.Name()))
            WakeUsers(volume);
    }

    private void OnVolumeDeleted(V1PersistentVolume volume)
    {
        if (volume.Spec.Csi is not null && WithDiskOf(volume) is [])
            _attacher.Forget(new(volume));
        WakeUsersOfDisk(volume);
    }

    /// <summary>Several PersistentVolumes can name one disk, as after it was imported again.</summary>
    private IReadOnlyList<V1PersistentVolume> WithDiskOf(V1PersistentVolume volume) =>
        volume.Spec.Csi is null ? [volume] : _volumesByDisk[new AttachableVolume(volume).UniqueName];

    private void WakeUsersOfDisk(V1PersistentVolume volume)
    {
        foreach (var same in WithDiskOf(volume))
            WakeUsers(same);
    }

    private void WakeUsers(V1PersistentVolume volume)
    {
        if (volume.Spec.ClaimRef is { } claim)
            WakeUsers(claim.NamespaceProperty, claim.Name);
    }

    private void WakeUsers(string ns, string claim)
    {
        foreach (var pod in _podsByClaim[$"{ns}/{claim}"])
            OnPod(pod);
    }

    private async Task SyncAsync(string name, CancellationToken cancel)
    {
        var node = _nodes.Get("", name);
        if (node is not null && node.Metadata.Annotations?.ContainsKey(ManagedNode) != true)
            return; // its kubelet does all that by itself
        var wanted = WantedOn(name).DistinctBy(w => w.Volume.UniqueName).ToDictionary(w => w.Volume.On(name).Metadata.Name);
        var attachments = _byNode[name].Where(a => a.Spec.Source?.PersistentVolumeName is not null).ToList();

        var unwanted = attachments.Where(a => !wanted.ContainsKey(a.Metadata.Name)).ToList();
        var unwantedSan = AttachSanVolumes(name, node);
        KeepTimers(name, [.. unwanted.Select(a => a.Metadata.Uid), .. unwantedSan]);
        if (unwanted.Count + unwantedSan.Count > 0)
            node = await _nodeClient.FindAsync(null, name, cancel); // the cache may not show yet what is mounted there
        var leaving = unwanted.Select(a => (Attachment: a, Volume: UniqueName(a, node))).Where(l => MayDetach(node, l)).ToList();
        var leavingSan = unwantedSan.FindAll(v => MayDetach(node, name, v, v));
        if (node is not null)
            node = await ReportAsync(node, attachments.Except(leaving.Select(l => l.Attachment)), _san.On(name).Except(leavingSan), cancel);
        // The kubelet mounts nothing that is not reported. What it began before the report shows in the answer to it, and stays.
        foreach (var (attachment, volume) in leaving.Where(l => MayDetach(node, l)))
        {
            var isDeleted = await _client.TryDeleteAsync(null, attachment.Metadata.Name, attachment.Metadata.Uid, cancel);
            if (isDeleted && attachment.Metadata.DeletionTimestamp is null)
                CountIfForced(node, volume);
        }
        foreach (var volume in leavingSan.Where(v => MayDetach(node, name, v, v)))
        {
            _san.Detach(volume, name);
            _loop.Queue.Add(name); // to drop its timer

            CountIfForced(node, volume);
        }
        foreach (var (key, (volume, pod)) in wanted.Where(w => node is not null && !attachments.Exists(a => a.Metadata.Name == w.Key)))
            await AttachAsync(volume, pod, name, cancel);
    }

    /// <summary>The volumes of the node's pods, each with a pod that has it.</summary>
    private IEnumerable<(AttachableVolume Volume, V1Pod Pod)> WantedOn(string node) =>
        from pod in _podsByNode[node]
        where NeedsVolumes(pod)
        from volume in BoundVolumesOf(pod)
        where volume.Spec.Csi is { } source && _drivers.Get("", source.Driver)?.Spec.AttachRequired != false
        select (new AttachableVolume(volume), pod);

    private IEnumerable<V1PersistentVolume> BoundVolumesOf(V1Pod pod) =>
        pod
            .ClaimNames.Select(name => _claims.Get(pod.Namespace(), name))
            .Select(claim => claim is { Status.Phase: "Bound", Spec.VolumeName: { } bound } ? _volumes.Get("", bound) : null)
            .OfType<V1PersistentVolume>();

    /// <summary>Each with its PersistentVolume, unless the pod names it directly.</summary>
    private IEnumerable<(string Name, V1PersistentVolume? Volume)> SanVolumesOf(V1Pod pod)
    {
        foreach (var volume in BoundVolumesOf(pod))
            if (SanVolumes.NameOf(volume) is { } name)
                yield return (name, volume);
        foreach (var volume in pod.Spec.Volumes ?? [])
            if (SanVolumes.NameOf(volume) is { } name)
                yield return (name, null);
    }

    /// <returns>Those that the node has and no pod there needs.</returns>
    private List<string> AttachSanVolumes(string name, V1Node? node)
    {
        var unwanted = _san.On(name).ToList();
        foreach (var pod in _podsByNode[name].Where(NeedsVolumes))
        foreach (var (volume, source) in SanVolumesOf(pod))
        {
            unwanted.Remove(volume);

            if (node is null || _san.TryAttach(volume, name, source is not null && new AttachableVolume(source).IsExclusive))
                continue;
            RecordTaken(pod, source!);
            _loop.Queue.AddAfter(name, CacheLag);
        }
        return unwanted;
    }

    private void KeepTimers(string node, HashSet<string> unwanted)
    {
        if (_unwantedSince.TryRemove(node, out var timers) && unwanted.Count > 0)
            _unwantedSince[node] = timers.Where(timer => unwanted.Contains(timer.Key)).ToDictionary();
    }

    private void RecordTaken(V1Pod pod, V1PersistentVolume volume) =>
        _context.Events.Event(
            pod,
            EventType.Warning,
            "FailedAttachVolume",
            $"Multi-Attach error for volume \"{volume.Name()}\" Volume is already exclusively attached to one node and "
                + "can't be attached to another"
        );

    private void CountIfForced(V1Node? node, string? volume)
    {
        if (node?.Status?.VolumesInUse?.Contains(volume) == true)
            _forced.WithLabels(IsOutOfService(node) ? "out-of-service" : "timeout").Inc();
    }

    private async Task AttachAsync(AttachableVolume volume, V1Pod pod, string node, CancellationToken cancel)
    {
        if (volume.IsExclusive && WithDiskOf(volume.Volume).SelectMany(same => _byVolume[same.Name()]).Any(a => a.Spec.NodeName != node))
            RecordTaken(pod, volume.Volume); // its detachment brings the next sync
        else if (!await _attacher.TryAttachAsync(volume, node, cancel))
            _loop.Queue.AddAfter(node, CacheLag);
    }

    /// <summary>
    /// What kubelets call the volume. If its PersistentVolume is gone only the node's status can tell; null if that does not.
    /// </summary>
    private string? UniqueName(V1VolumeAttachment attachment, V1Node? node) =>
        _volumes.Get("", attachment.Spec.Source.PersistentVolumeName) is { Spec.Csi: not null } volume
            ? new AttachableVolume(volume).UniqueName
            : node?.Status?.VolumesAttached?.FirstOrDefault(v => v.DevicePath == attachment.Metadata.Name)?.Name;

    /// <param name="node">As the API has it now, not the cache; null if it is gone.</param>
    /// <param name="unwanted">With the volume's unique name. One that nobody can name counts as in use.</param>
    private bool MayDetach(V1Node? node, (V1VolumeAttachment Attachment, string? Volume) unwanted) =>
        unwanted.Attachment.Metadata.DeletionTimestamp is not null
        || MayDetach(node, unwanted.Attachment.Spec.NodeName, unwanted.Volume, unwanted.Attachment.Metadata.Uid);

    private bool MayDetach(V1Node? node, string nodeName, string? volume, string key)
    {
        var isInUse = volume is null || node?.Status?.VolumesInUse?.Contains(volume) == true;
        if ((node is not null && !isInUse) || IsOutOfService(node))
            return true;
        if (_context.Options.DisableForceDetachOnTimeout)
            return false;
        var timers = _unwantedSince.GetOrAdd(nodeName, _ => []);
        timers.TryAdd(key, _context.Time.GetTimestamp());
        var waited = _context.Time.GetElapsedTime(timers[key]);
        if (waited >= ForceAfter)
            return node is null || !(node.IsReady || node.IsUnheard);
        _loop.Queue.AddAfter(nodeName, ForceAfter - waited);
        return false;
    }

    /// <returns>The node as it is then.</returns>
    private async Task<V1Node> ReportAsync(
        V1Node node,
        IEnumerable<V1VolumeAttachment> attachments,
        IEnumerable<string> san,
        CancellationToken cancel
    )
    {
        var attached = attachments
            .Where(a => a.Status?.Attached == true && a.Metadata.DeletionTimestamp is null)
            .Select(a => new V1AttachedVolume { Name = UniqueName(a, node), DevicePath = a.Metadata.Name })
            .Where(v => v.Name is not null)
            .Concat(san.Select(volume => new V1AttachedVolume { Name = volume, DevicePath = "" }))
            .OrderBy(v => v.Name, StringComparer.Ordinal)
            .ToList();
        if (Json.Same(node.Status?.VolumesAttached ?? [], attached))
            return node;
        return await _nodeClient.MergePatchAsync(
            null,
            node.Metadata.Name,
            new V1Node
            {
                Metadata = new() { Uid = node.Metadata.Uid },
                Status = new() { VolumesAttached = attached },
            },
            cancel,
            "status"
        );
    }

    private static bool IsOutOfService(V1Node? node) => node?.Spec?.Taints?.Any(FencingMarks.IsOutOfService) == true;

    /// <summary>A node that has fenced itself has stopped only some pods. Its others may run, whatever their last status says.</summary>
    private bool NeedsVolumes(V1Pod pod) =>
        !HasEnded(pod)
        || (
            !pod.IsTerminal
            && _nodes.Get("", pod.Spec.NodeName) is { } node
            && FencingMarks.FenceOf(node) == FencingMarks.SelfFenced
            && !node.HasFenced(pod)
        );

    /// <summary>Whether the pod has permanently stopped running.</summary>
    private static bool HasEnded(V1Pod pod) =>
        pod.IsTerminal || (pod.IsTerminating && (pod.Status?.ContainerStatuses ?? []).All(c => c.State?.Running is null));
}
