using System.Security.Cryptography;
using Ballast.Client;
using Ballast.Kubelet.Eviction;
using Ballast.Testing;
using Ballast.Testing.Events;
using Grpc.Core;
using k8s.Models;
using Wire = global::Csi.V1;

namespace Ballast.Kubelet.Tests.Volumes;

public sealed class PersistentVolumeTests : KubeletWithVolumes
{
    [Fact]
    public async Task A_CSI_volume_is_in_use_from_before_it_is_staged_until_its_last_pod_has_released_it()
    {
        var entry = (await Client.Resources<V1CSINode>().GetAsync(null, "node-1", Cancel)).Spec.Drivers.Single();
        Assert.Equal(
            ("disks", "i-1", "disks/zone", "a"),
            (entry.Name, entry.NodeID, entry.TopologyKeys.Single(), (await NodeAsync()).GetLabel("disks/zone"))
        );
        await CreateAsync<V1Secret>("{metadata: {name: key, namespace: default}}", s =>
            s.Data = new Dictionary<string, byte[]> { ["k"] = [65] }
        );
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1, fsType: xfs, nodeStageSecretRef: {name: key, namespace: default}}");
        await PodAsync("a", Claim);
        await InUseAsync(true);
        Assert.Empty(Calls("NodeStageVolume"));

        await AttachAsync();
        await Until("default", "a", IsReady, "the first pod");
        var stage = Wire.NodeStageVolumeRequest.Parser.ParseFrom(Calls("NodeStageVolume").Single());
        Assert.Equal(
            ("disk-1", "7", "A", "xfs"),
            (stage.VolumeId, stage.PublishContext["lun"], stage.Secrets["k"], stage.VolumeCapability.Mount.FsType)
        );
        Assert.EndsWith("/volumes/kubernetes.io~csi/pv/mount", Published.TargetPath, StringComparison.Ordinal);
        Assert.Equal(stage.StagingTargetPath, Published.StagingTargetPath);
        Assert.Contains(Cri.Containers.Values.Single().Config.Mounts, m => m.HostPath == Published.TargetPath && m.ContainerPath == "/v");

        await StatusAsync<V1PersistentVolumeClaim>(
            "default",
            "data",
            """{"conditions":[{"type":"FileSystemResizePending","status":"True"}]}"""
        );
        var second = await PodAsync("b", Claim);
        await Until("default", "b", IsReady, "the second pod");
        Assert.Equal(2L << 30, Wire.NodeExpandVolumeRequest.Parser.ParseFrom(Calls("NodeExpandVolume")[0]).CapacityRange.RequiredBytes);
        var status = (await Client.Resources<V1PersistentVolumeClaim>().GetAsync("default", "data", Cancel)).Status;
        Assert.Equal(("2Gi", 0), (status.Capacity["storage"].ToString(), status.Conditions?.Count ?? 0));
        // The kubelet confirms a deletion by setting its grace period to 0, but not while the volume is published.
        IsStuck = true;
        await Pods.MergePatchAsync("default", "b", """{"metadata": {"finalizers": ["example.com/keep"]}}""", Cancel);
        await Pods.DeleteAsync("default", "b", null, Cancel);
        await Until("default", "b", p => p!.Status.Phase == "Failed" && Calls("NodeUnpublishVolume").Count > 4, "retries");
        Assert.Equal(30, (await Pods.GetAsync("default", "b", Cancel)).Metadata.DeletionGracePeriodSeconds);
        IsStuck = false;
        await Until("default", "b", p => p!.Metadata.DeletionGracePeriodSeconds == 0, "the confirmation");
        await Pods.MergePatchAsync("default", "b", """{"metadata": {"finalizers": null}}""", Cancel);
        await Eventually.TrueAsync(() => !Directory.Exists(Folder["pods/" + second.Uid()]), "its release");
        Assert.Empty(Calls("NodeUnstageVolume"));
        var unpublished = Calls("NodeUnpublishVolume").Count;

        // The last pod is deleted while the kubelet is down, and the driver cannot unmount at first.
        await StopAsync();
        var data = Directory.CreateDirectory(Path.Combine(Published.TargetPath, "data")).FullName;
        await Pods.DeleteAsync("default", "a", new() { GracePeriodSeconds = 0 }, Cancel);
        IsStuck = true;
        Run(Runtime);
        await Eventually.TrueAsync(() => Calls("NodeUnpublishVolume").Count > unpublished + 2 && Cri.Sandboxes.IsEmpty, "retries");
        Assert.True(Directory.Exists(data));
        await InUseAsync(true);
        IsStuck = false;
        await InUseAsync(false);
        Assert.Equal(stage.StagingTargetPath, Wire.VolumeAtPath.Parser.ParseFrom(Calls("NodeUnstageVolume").Single()).Path);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task A_claim_in_two_volumes_of_a_pod_is_writable_where_the_pod_says(bool firstReadOnly, bool secondReadOnly)
    {
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {attachRequired: false}}");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");

        await PodAsync(
            "a",
            Use(firstReadOnly) + "}, {name: w, " + Use(secondReadOnly),
            "volumeMounts: [{name: v, mountPath: /v}, {name: w, mountPath: /w}]"
        );

        await Until("default", "a", IsReady, "the pod");
        var mounts = Cri.Containers.Values.Single().Config.Mounts.Where(m => m.HostPath == Published.TargetPath);
        Assert.Equal([firstReadOnly, secondReadOnly], mounts.Select(m => m.Readonly));
        Assert.Equal(firstReadOnly && secondReadOnly, Published.Readonly);

        static string Use(bool readOnly) => $"persistentVolumeClaim: {{claimName: data, readOnly: {readOnly}}}";
    }

    [Fact]
    public async Task An_inline_volume_needs_the_drivers_consent_and_cannot_forge_its_pod()
    {
        const string Inline = "csi: {driver: disks, volumeAttributes: {csi.storage.k8s.io/pod.namespace: kube-system}}";
        await PodAsync("a", Inline);
        await RefusedAsync("volume mode \"Ephemeral\" not supported by driver disks");
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {podInfoOnMount: true, volumeLifecycleModes: [Ephemeral]}}");
        await PodAsync("b", Inline);
        await Until("default", "b", IsReady, "the pod");
        Assert.Equal(("default", ""), (Published.VolumeContext["csi.storage.k8s.io/pod.namespace"], Published.StagingTargetPath));
    }

    [Theory]
    [InlineData("ReadWriteMany", 1)]
    [InlineData("ReadWriteOnce", 0)]
    [InlineData("ReadWriteMany", 0, false)]
    [InlineData("ReadWriteMany", 0, true, "volume.kubernetes.io/node-expansion-not-required")]
    public async Task A_shared_volume_that_another_node_has_expanded_is_expanded_here_once(
        string mode,
        int expansions,
        bool canExpand = true,
        string annotation = "other"
    )
    {
        CanExpand = canExpand; // From the next registration on.

        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {attachRequired: false}}");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        var claims = Client.Resources<V1PersistentVolumeClaim>();
        await claims.MergePatchAsync(
            "default",
            "data",
            new
            {
                metadata = new { annotations = new Dictionary<string, string> { [annotation] = "true" } },
                spec = new { accessModes = new[] { mode } },
            },
            Cancel
        );
        await PodAsync("a", Claim);
        await Until("default", "a", IsReady, "the pod");
        Assert.Empty(Calls("NodeExpandVolume"));
        await ExpectedEvents.In(Client).NoneAsync("Warning VolumeResizeFailed *", before: "Normal Started *");

        await StopAsync();
        await StatusAsync<V1PersistentVolumeClaim>("default", "data", """{"capacity":{"storage":"2Gi"}}""");
        foreach (var restarts in new[] { 1, 2 })
        {
            // Volumes are set up before a container starts.
            Cri.End(Cri.Containers.Values.MaxBy(c => c.Config.Metadata.Attempt).Status.Id, 1, "Error");
            Run(Runtime);
            await Until("default", "a", p => p!.Status.ContainerStatuses[0] is { Ready: true } app && app.RestartCount == restarts, "it");
            await StopAsync();
            Assert.Equal(expansions, Calls("NodeExpandVolume").Count);
        }
    }

    [Theory]
    [InlineData(StatusCode.OutOfRange, true, "NodeResizeInfeasible")]
    [InlineData(StatusCode.Internal, true, "NodeResizeInProgress")]
    [InlineData(StatusCode.Aborted, false, "NodeResizeInProgress")]
    public async Task A_claim_says_that_its_expansion_failed_until_one_succeeds(StatusCode answer, bool hasError, string state)
    {
        Expansion = answer;
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {attachRequired: false}}");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await StatusAsync<V1PersistentVolumeClaim>(
            "default",
            "data",
            """{"conditions":[{"type":"FileSystemResizePending"}],"allocatedResourceStatuses":{"storage":"NodeResizePending"}}"""
        );

        Assert.Equal((hasError, state), await AfterMountAsync("a"));
        Assert.Equal((hasError, state), await AfterMountAsync("same-size"));
        await Client
            .Resources<V1PersistentVolumeClaim>()
            .MergePatchAsync("default", "data", """{"spec":{"resources":{"requests":{"storage":"1500Mi"}}}}""", Cancel);
        Assert.Equal((hasError, hasError ? "NodeResizeInfeasible" : state), await AfterMountAsync("other-size"));
        Expansion = StatusCode.OK;
        Assert.Equal((false, null), await AfterMountAsync("b"));

        async Task<(bool, string?)> AfterMountAsync(string pod)
        {
            await PodAsync(pod, Claim);
            await Until("default", pod, IsReady, "the pod");
            var status = (await Client.Resources<V1PersistentVolumeClaim>().GetAsync("default", "data", Cancel)).Status;
            return (
                status.Conditions?.Any(c => c.Type == "NodeResizeError") == true,
                status.AllocatedResourceStatuses?.Values.SingleOrDefault()
            );
        }
    }

    [Fact]
    public async Task The_driver_says_how_full_its_volume_is()
    {
        await StopAsync();
        var port = TestPort.Reserve();
        using var client = new KubeletClient(Folder["ca.crt"]);
        Run(Runtime, o => o with { Port = port, ClientCAFile = Folder["ca.crt"] });
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {attachRequired: false}}");
        await BindAsync("volumeMode: Block, csi: {driver: disks, volumeHandle: disk-1}");
        await PodAsync("a", Claim, "volumeDevices: [{name: v, devicePath: /dev/disk}]");
        await Until("default", "a", IsReady, "the pod");

        var metrics = (await client.GetAsync(port, "/metrics")).Split('\n');
        Assert.Contains(metrics, line => line.Split(' ') is ["kubelet_pod_start_total_duration_seconds_count", not "0"]);
        Assert.Contains(
            "# TYPE prober_probe_total counter",
            metrics.Intersect((await client.GetAsync(port, "/metrics/probes")).Split('\n'))
        );

        var link = Directory
            .GetFiles(Folder["pods"], "*", SearchOption.AllDirectories)
            .Single(f => f.Contains("/volumeDevices/", StringComparison.Ordinal));
        Assert.Equal(Published.TargetPath, new FileInfo(link).LinkTarget);
        const string Labels = """{namespace="default",persistentvolumeclaim="data"}""";
        Assert.Equal(
            [$"capacity_bytes{Labels} 10", $"available_bytes{Labels} 7", $"used_bytes{Labels} 3"],
            metrics.Where(line => line.StartsWith("kubelet_volume_stats_", StringComparison.Ordinal)).Select(line => line[21..])
        );
        Assert.Equal(
            Published.TargetPath,
            Wire.NodeGetVolumeStatsRequest.Parser.ParseFrom(Calls("NodeGetVolumeStats").Single()).VolumePath
        );
    }

    [Theory]
    [InlineData(Claim)]
    [InlineData("csi: {driver: disks}")]
    public async Task The_metrics_of_a_CSI_volume_name_its_driver(string volume)
    {
        await StopAsync();
        var port = TestPort.Reserve();
        using var client = new KubeletClient(Folder["ca.crt"]);
        Run(Runtime, o => o with { Port = port, ClientCAFile = Folder["ca.crt"] });
        await CreateAsync<V1CSIDriver>(
            "{metadata: {name: disks}, spec: {attachRequired: false, volumeLifecycleModes: [Persistent, Ephemeral]}}"
        );
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await PodAsync("a", volume);
        await Until("default", "a", IsReady, "the pod");

        var metrics = (await client.GetAsync(port, "/metrics")).Split('\n');

        const string Plugin = "\"kubernetes.io/csi:disks\"";
        Assert.Contains($$"""volume_manager_total_volumes{plugin_name={{Plugin}},state="desired_state_of_world"} 1""", metrics);
        Assert.Contains($$"""volume_manager_total_volumes{plugin_name={{Plugin}},state="actual_state_of_world"} 1""", metrics);
        Assert.Contains(metrics, line =>
            line.StartsWith($"storage_operation_duration_seconds_count{{volume_plugin={Plugin}", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task An_nfs_volume_is_mounted_with_its_options_and_its_files_outlast_the_pod()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting takes root");
        // It stands in for mount.nfs, and serves a folder.
        var (mounter, export) = (Folder["mounter"], Directory.CreateDirectory(Folder["export/data"]));
        await File.WriteAllTextAsync(
            mounter,
            $"""
            #!/bin/sh
            case "$*" in *:/missing*) echo "mount.nfs: access denied" >&2; exit 32 ;; esac
            echo "$*" >>{Folder["commands"]}
            for target; do :; done
            exec mount --bind {Folder["export"]} "$target"
            """,
            Cancel
        );
        File.SetUnixFileMode(mounter, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await StopAsync();
        Run(Runtime, o => o with { MounterPath = mounter });
        await BindAsync("nfs: {server: '2001:db8::1', path: /export}, mountOptions: [nfsvers=4.1]");

        var pod = await PodAsync("a", "persistentVolumeClaim: {claimName: data, readOnly: true}");
        await PodAsync("b", "nfs: {server: files.example, path: /missing}");
        await Until("default", "a", IsReady, "the pod");
        await RefusedAsync("mount.nfs: access denied");
        await StopAsync();
        Run(Runtime, o => o with { MounterPath = mounter });
        Cri.End(Cri.Containers.Keys.Single(), 1, "Error");
        await Until("default", "a", p => p!.Status.ContainerStatuses[0].RestartCount == 1, "its restart");

        var folder = Folder[$"pods/{pod.Uid()}/volumes/kubernetes.io~nfs/pv"];
        Assert.Equal(
            [$"mount -t nfs -o nfsvers=4.1,ro -- [2001:db8::1]:/export {folder}"],
            await File.ReadAllLinesAsync(Folder["commands"], Cancel)
        );
        Assert.Contains(Cri.Containers.Values.First().Config.Mounts, m => m.HostPath == folder && m.Readonly);
        await Pods.DeleteAsync("default", "a", new() { GracePeriodSeconds = 0 }, Cancel);
        await Eventually.TrueAsync(() => !Directory.Exists(folder), "its release");
        Assert.True(Directory.Exists(export.FullName));
    }

    [Fact]
    public async Task A_block_volume_becomes_a_device()
    {
        await BindAsync("volumeMode: Block, local: {path: /dev/null}");
        await PodAsync("a", Claim, "volumeDevices: [{name: v, devicePath: /dev/disk}]");
        await Until("default", "a", IsReady, "the pod");
        var device = Cri.Containers.Values.Single().Config.Devices.Single();
        Assert.Equal(("/dev/null", "/dev/disk"), (device.HostPath, device.ContainerPath));
    }

    [Fact]
    public async Task A_pod_gets_no_volume_of_another_node_pod_or_claim()
    {
        await BindAsync(
            "local: {path: /tmp}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: elsewhere, operator: Exists}]}]}}"
        );
        await ClaimAsync("b-v");
        await PodAsync("a", Claim);
        await PodAsync("b", "ephemeral: {}");
        await PodAsync("c", "persistentVolumeClaim: {claimName: b-v}");
        await RefusedAsync("NodeAffinity check failed");
        await RefusedAsync("pod is not owner");
        await RefusedAsync("is bound to another claim");
        Assert.Empty(Cri.Containers);
    }

    [Fact]
    public async Task A_volume_that_cannot_be_deleted_does_not_hold_up_the_others()
    {
        var (stuck, other) = (Directory.CreateDirectory(Folder["local-path/a"]), Directory.CreateDirectory(Folder["local-path/b"]));
        Assert.SkipUnless(await ChangeAttributeAsync("+i"), "it takes root, and a file system with immutable files");
        try
        {
            var annotations = new Dictionary<string, string>
            {
                [LocalPath.DeleteAnnotation + "a"] = "true",
                [LocalPath.DeleteAnnotation + "b"] = "true",
            };
            await Client.Resources<V1Node>().MergePatchAsync(null, "node-1", new { metadata = new { annotations } }, Cancel);
            await Eventually.TrueAsync(
                async () => (await NodeAsync()).GetAnnotation(LocalPath.DeleteAnnotation + "b") is null,
                "the second deletion"
            );
            Assert.False(Directory.Exists(other.FullName));
            Assert.NotNull((await NodeAsync()).GetAnnotation(LocalPath.DeleteAnnotation + "a"));
        }
        finally
        {
            await ChangeAttributeAsync("-i");
        }

        async Task<bool> ChangeAttributeAsync(string change)
        {
            using var chattr = System.Diagnostics.Process.Start("chattr", [change, stuck.FullName]);
            await chattr.WaitForExitAsync(CancellationToken.None);
            return chattr.ExitCode == 0;
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_pod_that_outgrows_its_local_path_claim_is_evicted_first()
    {
        await BindAsync("local: {path: /unused}");
        var ours = $$"""
            {"metadata": {"annotations": {"pv.kubernetes.io/provisioned-by": "{{LocalPath.Provisioner}}"} }, "spec": {"capacity": {"storage": "1"} } }
            """;
        await Client.Resources<V1PersistentVolume>().MergePatchAsync(null, "pv", ours, Cancel);
        await PodAsync("hog", Claim);
        await Pods.MergePatchAsync("default", "hog", """{"spec": {"priority": 100}}""", Cancel);
        await PodAsync("modest", "emptyDir: {}", "resources: {requests: {ephemeral-storage: 1Mi}}");
        await Until("default", "hog", IsReady, "one pod");
        await Until("default", "modest", IsReady, "the other");
        await File.WriteAllBytesAsync(Folder["local-path/pv/file"], RandomNumberGenerator.GetBytes(100_000), Cancel);
        await StopAsync();

        Threshold full = new(Threshold.NodeFs, 1L << 55) { GracePeriod = TimeSpan.FromSeconds(5) };
        Run(Runtime, o => o with { Resources = o.Resources with { EvictionSoft = [full] } });

        var hog = await Until("default", "hog", p => p!.Status.Reason == "Evicted", "its eviction", TimeSpan.FromMinutes(1));
        var modest = await Until("default", "modest", p => p!.Status.Reason == "Evicted", "the next one");
        Assert.True(Evicted(hog!) < Evicted(modest!));

        static DateTime? Evicted(V1Pod pod) => pod.Status.Conditions.Single(c => c.Type == "DisruptionTarget").LastTransitionTime;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_volume_in_use_keeps_its_files_and_its_record_when_publishing_it_again_fails(bool restarts)
    {
        await RunWithVolumeAsync("requiresRepublish: true");
        var data = Directory.CreateDirectory(Path.Combine(Published.TargetPath, "data")).FullName;

        Failing = "NodePublishVolume";
        if (restarts)
        {
            await StopAsync();
            Run(Runtime);
        }
        await Pods.MergePatchAsync("default", "a", """{"metadata": {"labels": {"try": "now"}}}""", Cancel);

        await RefusedAsync("out of order");
        Assert.True(Directory.Exists(data));
        Assert.True(File.Exists(Path.Combine(Published.TargetPath, "../vol_data.json")));
        Assert.Empty(Calls("NodeUnpublishVolume"));
    }

    [Fact]
    public async Task The_next_kubelet_keeps_the_volume_of_a_claim_that_is_being_deleted()
    {
        await RunWithVolumeAsync();
        await StopAsync();
        var claims = Client.Resources<V1PersistentVolumeClaim>();
        await claims.MergePatchAsync("default", "data", """{"metadata": {"finalizers": ["kubernetes.io/pvc-protection"]}}""", Cancel);
        await claims.DeleteAsync("default", "data", null, Cancel);
        Cri.End(Cri.Containers.Keys.Single(), 1, "Error");

        Run(Runtime);

        await Until("default", "a", p => p!.Status.ContainerStatuses is [{ Ready: true, RestartCount: 1 }], "its restart");
        Assert.Empty(Calls("NodeUnpublishVolume"));
    }

    [Theory]
    [InlineData("NodeStageVolume", StatusCode.InvalidArgument, false)]
    [InlineData("NodeStageVolume", StatusCode.DeadlineExceeded, true)]
    [InlineData("NodePublishVolume", StatusCode.Internal, true)]
    public async Task A_volume_whose_setup_broke_off_is_unstaged_unless_staging_was_refused(string method, StatusCode code, bool isUndone)
    {
        (Failing, Failure) = (method, code);
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {attachRequired: false}}");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await PodAsync("a", Claim);
        await RefusedAsync("out of order");
        // This ends the retries: one that the deletion cancels would leave the outcome unknown.
        await StatusAsync<V1PersistentVolumeClaim>("default", "data", """{"phase":"Lost"}""");
        await RefusedAsync("is not bound");

        await ReleaseAsync("a");

        Assert.Equal((isUndone, isUndone), (Calls("NodeUnpublishVolume").Count > 0, Calls("NodeUnstageVolume").Count > 0));
    }

    [Fact]
    public async Task A_volume_that_cannot_be_unstaged_stays_in_use_but_lets_its_pod_go()
    {
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await AttachAsync();
        await PodAsync("a", Claim);
        await Until("default", "a", IsReady, "the pod");
        Failing = "NodeUnstageVolume";

        await Pods.MergePatchAsync("default", "a", """{"metadata": {"finalizers": ["example.com/keep"]}}""", Cancel);
        await Pods.DeleteAsync("default", "a", null, Cancel);

        await Until("default", "a", p => p!.Metadata.DeletionGracePeriodSeconds == 0, "the confirmation");
        await Pods.MergePatchAsync("default", "a", """{"metadata": {"finalizers": null}}""", Cancel);
        var attempts = Calls("NodeUnstageVolume").Count;
        await Eventually.TrueAsync(() => Calls("NodeUnstageVolume").Count > attempts, "another attempt");
        await InUseAsync(true);
        Failing = null;
        await InUseAsync(false);
    }

    [Fact]
    public async Task A_staged_volume_is_unstaged_although_staging_was_refused_for_its_last_pod()
    {
        await RunWithVolumeAsync();
        Failing = "NodeStageVolume";
        await PodAsync("b", Claim);
        await RefusedAsync("out of order");

        await ReleaseAsync("a");
        await ReleaseAsync("b");

        Assert.Single(Calls("NodeUnstageVolume"));
    }

    [Theory]
    [InlineData("csi: {driver: disks, volumeHandle: disk-1}")]
    [InlineData("local: {path: DISK}")]
    [InlineData("hostPath: {path: DISK}")]
    public async Task A_ReadWriteOncePod_volume_stays_with_one_pod_until_that_has_released_it(string source)
    {
        var disk = Directory.CreateDirectory(Folder["disk"]).FullName;
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {attachRequired: false}}");
        await BindAsync("accessModes: [ReadWriteOncePod], " + source.Replace("DISK", disk, StringComparison.Ordinal));
        await PodAsync("first", Claim);
        await Until("default", "first", IsReady, "the first pod");

        await StopAsync();
        Cri.End(Cri.Containers.Keys.Single(), 1, "Error");
        await PodAsync("another", Claim);
        Run(Runtime);

        await RefusedAsync("volume uses the ReadWriteOncePod access mode and is already in use by another pod");
        await Until("default", "first", p => p!.Status.ContainerStatuses is [{ Ready: true, RestartCount: 1 }], "its restart");
        Assert.False(IsReady(await Pods.GetAsync("default", "another", Cancel)));
        await ReleaseAsync("first");
        await Until("default", "another", IsReady, "the other pod");
        await ReleaseAsync("another");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task No_second_pod_is_evicted_while_the_first_still_has_its_volumes()
    {
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await AttachAsync();
        await PodAsync("first", Claim);
        await Pods.MergePatchAsync("default", "first", """{"spec": {"priority": -1}}""", Cancel);
        await PodAsync("second", "emptyDir: {}");
        await Until("default", "first", IsReady, "one pod");
        await Until("default", "second", IsReady, "the other");
        await StopAsync();

        IsStuck = true;
        Threshold full = new(Threshold.Pids, 1L << 55) { GracePeriod = TimeSpan.FromSeconds(1) };
        Run(Runtime, o => o with { Resources = o.Resources with { EvictionSoft = [full] } });

        // That many attempts take longer than two rounds of eviction.
        await Eventually.TrueAsync(() => Calls("NodeUnpublishVolume").Count > 10, "the attempts to release it");
        Assert.True(IsReady(await Pods.GetAsync("default", "second", Cancel)));
        IsStuck = false;
        await Until("default", "second", p => p!.Status.Reason == "Evicted", "the next eviction", TimeSpan.FromMinutes(1));
    }

    private async Task ReleaseAsync(string name)
    {
        var pod = await Pods.GetAsync("default", name, Cancel);
        await Pods.DeleteAsync("default", name, new() { GracePeriodSeconds = 0 }, Cancel);
        await Eventually.TrueAsync(() => !Directory.Exists(Folder["pods/" + pod.Uid()]), $"the release of {name}");
    }
}
