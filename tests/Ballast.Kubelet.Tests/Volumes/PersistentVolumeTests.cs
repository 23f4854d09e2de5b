using System.Collections.Concurrent;
using System.Security.Cryptography;
using Ballast.Client;
using Ballast.Kubelet.Eviction;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Tests.Api;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;
using Ballast.Testing.Events;
using Google.Protobuf;
using Grpc.Core;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Wire = global::Csi.V1;

namespace Ballast.Kubelet.Tests.Volumes;

/// <summary>A whole kubelet with a CSI driver and a container runtime that the test plays.</summary>
public sealed class PersistentVolumeTests : WholeKubelet, IAsyncLifetime
{
    private const string UniqueName = "kubernetes.io/csi/disks^disk-1";
    private const string Claim = "persistentVolumeClaim: {claimName: data}";

    private readonly ConcurrentQueue<(string Method, byte[] Request)> _calls = new();
    private FakeCri _cri = null!;
    private CriRuntime _runtime = null!;
    private IAsyncDisposable _driver = null!;
    private volatile bool _isStuck;
    private volatile bool _canExpand = true;
    private volatile string? _failing;
    private volatile StatusCode _expansion;

    async ValueTask IAsyncLifetime.InitializeAsync()
    {
        Directory.CreateDirectory(Folder["plugins_registry"]);
        var driver = GrpcSocket.Serve(Folder["plugins_registry/disks.sock"], Answer);
        await driver.StartAsync(Cancel);
        _driver = driver;
        // Too long for a socket address, as on the hosts of `up`.
        File.Move(Folder["plugins_registry/disks.sock"], Folder[$"plugins_registry/{new string('d', 100)}.sock"]);
        _cri = await FakeCri.StartAsync(Folder["cri.sock"]);
        _cri.Images["image:1"] = new() { Id = "sha256:image" };
        var settings = new CriSettings("127.0.0.1", Folder["logs"], Folder["seccomp"], new PodDns([], ""));
        _runtime = new(
            new CriConnection(_cri.Socket),
            settings,
            _ => Task.CompletedTask,
            TimeProvider.System,
            NullLogger<CriRuntime>.Instance
        );
        Run(_runtime);
        await Eventually.TrueAsync(
            async () => await Client.Resources<V1CSINode>().FindAsync(null, "node-1", Cancel) is not null,
            "the registration"
        );
    }

    async ValueTask IAsyncDisposable.DisposeAsync()
    {
        await StopAsync();
        await _runtime.DisposeAsync();
        await _cri.DisposeAsync();
        await _driver.DisposeAsync();
        await base.DisposeAsync();
    }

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
        Assert.Contains(_cri.Containers.Values.Single().Config.Mounts, m => m.HostPath == Published.TargetPath && m.ContainerPath == "/v");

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
        _isStuck = true;
        await Pods.MergePatchAsync("default", "b", """{"metadata": {"finalizers": ["example.com/keep"]}}""", Cancel);
        await Pods.DeleteAsync("default", "b", null, Cancel);
        await Until("default", "b", p => p!.Status.Phase == "Failed" && Calls("NodeUnpublishVolume").Count > 4, "retries");
        Assert.Equal(30, (await Pods.GetAsync("default", "b", Cancel)).Metadata.DeletionGracePeriodSeconds);
        _isStuck = false;
        await Until("default", "b", p => p!.Metadata.DeletionGracePeriodSeconds == 0, "the confirmation");
        await Pods.MergePatchAsync("default", "b", """{"metadata": {"finalizers": null}}""", Cancel);
        await Eventually.TrueAsync(() => !Directory.Exists(Folder["pods/" + second.Uid()]), "its release");
        Assert.Empty(Calls("NodeUnstageVolume"));
        var unpublished = Calls("NodeUnpublishVolume").Count;

        // The last pod is deleted while the kubelet is down, and the driver cannot unmount at first.
        await StopAsync();
        var data = Directory.CreateDirectory(Path.Combine(Published.TargetPath, "data")).FullName;
        await Pods.DeleteAsync("default", "a", new() { GracePeriodSeconds = 0 }, Cancel);
        _isStuck = true;
        Run(_runtime);
        await Eventually.TrueAsync(() => Calls("NodeUnpublishVolume").Count > unpublished + 2 && _cri.Sandboxes.IsEmpty, "retries");
        Assert.True(Directory.Exists(data));
        await InUseAsync(true);
        _isStuck = false;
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
        var mounts = _cri.Containers.Values.Single().Config.Mounts.Where(m => m.HostPath == Published.TargetPath);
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
        _canExpand = canExpand; // From the next registration on.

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
            _cri.End(_cri.Containers.Values.MaxBy(c => c.Config.Metadata.Attempt).Status.Id, 1, "Error");
            Run(_runtime);
            await Until("default", "a", p => p!.Status.ContainerStatuses[0] is { Ready: true } app && app.RestartCount == restarts, "it");
            await StopAsync();
            Assert.Equal(expansions, Calls("NodeExpandVolume").Count);
        }
    }

    [Theory]
    [InlineData(StatusCode.OutOfRange, true, "NodeResizeInfeasible")]
    [InlineData(StatusCode.Internal, true, "NodeResizePending")]
    [InlineData(StatusCode.Aborted, false, "NodeResizePending")]
    public async Task A_claim_says_that_its_expansion_failed_until_one_succeeds(StatusCode answer, bool hasError, string state)
    {
        _expansion = answer;
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {attachRequired: false}}");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await StatusAsync<V1PersistentVolumeClaim>(
            "default",
            "data",
            """{"conditions":[{"type":"FileSystemResizePending"}],"allocatedResourceStatuses":{"storage":"NodeResizePending"}}"""
        );

        Assert.Equal((hasError, state), await AfterMountAsync("a"));
        _expansion = StatusCode.OK;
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
        Run(_runtime, o => o with { Port = port, ClientCAFile = Folder["ca.crt"] });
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
        Run(_runtime, o => o with { MounterPath = mounter });
        await BindAsync("nfs: {server: '2001:db8::1', path: /export}, mountOptions: [nfsvers=4.1]");

        var pod = await PodAsync("a", "persistentVolumeClaim: {claimName: data, readOnly: true}");
        await PodAsync("b", "nfs: {server: files.example, path: /missing}");
        await Until("default", "a", IsReady, "the pod");
        await RefusedAsync("mount.nfs: access denied");
        await StopAsync();
        Run(_runtime, o => o with { MounterPath = mounter });
        _cri.End(_cri.Containers.Keys.Single(), 1, "Error");
        await Until("default", "a", p => p!.Status.ContainerStatuses[0].RestartCount == 1, "its restart");

        var folder = Folder[$"pods/{pod.Uid()}/volumes/kubernetes.io~nfs/pv"];
        Assert.Equal(
            [$"mount -t nfs -o nfsvers=4.1,ro -- [2001:db8::1]:/export {folder}"],
            await File.ReadAllLinesAsync(Folder["commands"], Cancel)
        );
        Assert.Contains(_cri.Containers.Values.First().Config.Mounts, m => m.HostPath == folder && m.Readonly);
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
        var device = _cri.Containers.Values.Single().Config.Devices.Single();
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
        Assert.Empty(_cri.Containers);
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
        Run(_runtime, o => o with { Resources = o.Resources with { EvictionSoft = [full] } });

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

        _failing = "NodePublishVolume";
        if (restarts)
        {
            await StopAsync();
            Run(_runtime);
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
        _cri.End(_cri.Containers.Keys.Single(), 1, "Error");

        Run(_runtime);

        await Until("default", "a", p => p!.Status.ContainerStatuses is [{ Ready: true, RestartCount: 1 }], "its restart");
        Assert.Empty(Calls("NodeUnpublishVolume"));
    }

    [Theory]
    [InlineData("NodeStageVolume")]
    [InlineData("NodePublishVolume")]
    public async Task A_volume_whose_setup_broke_off_is_unstaged_when_its_pod_goes(string method)
    {
        _failing = method;
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {attachRequired: false}}");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await PodAsync("a", Claim);
        await RefusedAsync("out of order");

        await Pods.DeleteAsync("default", "a", new() { GracePeriodSeconds = 0 }, Cancel);

        await Eventually.TrueAsync(() => Calls("NodeUnstageVolume").Count > 0, "its release");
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

        _isStuck = true;
        Threshold full = new(Threshold.Pids, 1L << 55) { GracePeriod = TimeSpan.FromSeconds(1) };
        Run(_runtime, o => o with { Resources = o.Resources with { EvictionSoft = [full] } });

        // That many attempts take longer than two rounds of eviction.
        await Eventually.TrueAsync(() => Calls("NodeUnpublishVolume").Count > 10, "the attempts to release it");
        Assert.True(IsReady(await Pods.GetAsync("default", "second", Cancel)));
        _isStuck = false;
        await Until("default", "second", p => p!.Status.Reason == "Evicted", "the next eviction", TimeSpan.FromMinutes(1));
    }

    private Wire.NodePublishVolumeRequest Published => Wire.NodePublishVolumeRequest.Parser.ParseFrom(Calls("NodePublishVolume")[0]);

    private List<byte[]> Calls(string method) => [.. _calls.Where(c => c.Method == method).Select(c => c.Request)];

    private IMessage Answer(string method, byte[] request)
    {
        _calls.Enqueue((method, request));
        Wire.Capability[] capabilities = [Wire.Capability.StageUnstageVolume, Wire.Capability.ExpandVolume, Wire.Capability.GetVolumeStats];
        return method switch
        {
            "GetInfo" => new PluginRegistration.V1.PluginInfo
            {
                Type = "CSIPlugin",
                Name = "disks",
                SupportedVersions = { "1.0.0" },
            },
            "NodeGetInfo" => new Wire.NodeGetInfoResponse
            {
                NodeId = "i-1",
                AccessibleTopology = new() { Segments = { ["disks/zone"] = "a" } },
            },
            "NodeGetCapabilities" => new Wire.NodeGetCapabilitiesResponse
            {
                Capabilities =
                {
                    capabilities
                        .Where(c => _canExpand || c != Wire.Capability.ExpandVolume)
                        .Select(c => new Wire.NodeServiceCapability { Rpc = new() { Type = c } }),
                },
            },
            "NodeGetVolumeStats" => new Wire.NodeGetVolumeStatsResponse
            {
                Usage =
                {
                    new Wire.VolumeUsage
                    {
                        Unit = Wire.VolumeUsage.Types.Unit.Bytes,
                        Total = 10,
                        Used = 3,
                        Available = 7,
                    },
                },
            },
            "NodeUnpublishVolume" when _isStuck => throw new RpcException(new(StatusCode.Internal, "target is busy")),
            "NodeExpandVolume" when _expansion != StatusCode.OK => throw new RpcException(new(_expansion, "no room")),
            _ when method == _failing => throw new RpcException(new(StatusCode.Internal, "out of order")),
            _ => new Wire.Nothing(),
        };
    }

    private Task<V1Node> NodeAsync() => Client.Resources<V1Node>().GetAsync(null, "node-1", Cancel);

    private Task InUseAsync(bool wanted) =>
        Eventually.TrueAsync(
            async () => ((await NodeAsync()).Status.VolumesInUse ?? []).Contains(UniqueName) == wanted,
            $"in use: {wanted}"
        );

    private async Task RefusedAsync(string reason) => await ExpectedEvents.In(Client).UntilAsync($"Warning FailedMount *{reason}*");

    private async Task AttachAsync()
    {
        var name = "csi-" + Convert.ToHexStringLower(SHA256.HashData("disk-1disksnode-1"u8));
        await CreateAsync<V1VolumeAttachment>($$"""{metadata: {name: {{name}} } }""");
        await StatusAsync<V1VolumeAttachment>(null, name, """{"attached":true,"attachmentMetadata":{"lun":"7"}}""");
        await StatusAsync<V1Node>(null, "node-1", $$"""{"volumesAttached":[{"name":"{{UniqueName}}"}]}""");
    }

    private async Task BindAsync(string source) =>
        await CreateAsync<V1PersistentVolume>(
            $$"""{metadata: {name: pv}, spec: {capacity: {storage: 2Gi}, claimRef: {uid: {{(await ClaimAsync("data")).Uid()}} }, {{source}} } }"""
        );

    private async Task<V1PersistentVolumeClaim> ClaimAsync(string name)
    {
        await CreateAsync<V1PersistentVolumeClaim>($$"""{metadata: {name: {{name}}, namespace: default}, spec: {volumeName: pv} }""");
        return await StatusAsync<V1PersistentVolumeClaim>("default", name, """{"phase":"Bound","capacity":{"storage":"1Gi"}}""");
    }

    private Task<V1Pod> PodAsync(string name, string volume, string use = "volumeMounts: [{name: v, mountPath: /v}]") =>
        CreateAsync<V1Pod>(
            $$"""
            metadata: {name: {{name}}, namespace: default}
            spec: {nodeName: node-1, volumes: [{name: v, {{volume}} }], containers: [{name: c, image: "image:1", {{use}} }]}
            """
        );

    private Task<T> StatusAsync<T>(string? ns, string name, string status)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        Client.Resources<T>().MergePatchAsync(ns, name, $$"""{"status":{{status}} }""", Cancel, "status");

    private Task<T> CreateAsync<T>(string yaml, Action<T>? change = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var item = KubernetesYaml.Deserialize<T>(yaml);
        change?.Invoke(item);
        return Client.Resources<T>().CreateAsync(item, Cancel);
    }

    private async Task RunWithVolumeAsync(string settings = "")
    {
        await CreateAsync<V1CSIDriver>($$"""{metadata: {name: disks}, spec: {attachRequired: false, {{settings}} } }""");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await PodAsync("a", Claim);
        await Until("default", "a", IsReady, "the pod");
    }
}
