using System.Diagnostics;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Kubelet.Volumes;
using Ballast.Testing.Commands;
using Ballast.Testing.Events;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Volumes;

/// <summary>The modes, owners and file systems that a pod finds.</summary>
public sealed class VolumeModeTests : KubeletOnFakeCri
{
    [Fact]
    public async Task Volumes_have_the_modes_and_owners_that_upstream_gives_them()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting takes root");
        Run(Runtime);
        await RunPodAsync(
            "pod",
            """
            securityContext: {fsGroup: 2000}
            volumes:
            - {name: memory, emptyDir: {medium: Memory}}
            - {name: map, configMap: {name: absent, optional: true}}
            - {name: fields, downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}}
            containers:
            - name: app
              image: image
              resources: {limits: {memory: 64Mi}}
              volumeMounts: [{name: memory, mountPath: /a}, {name: map, mountPath: /b}, {name: fields, mountPath: /c}]
            """
        );

        var volumes = Directory.GetDirectories(Folder["pods"]).Single() + "/volumes/kubernetes.io~";
        Assert.Equal("3777 0 2000", await StatAsync(volumes + "empty-dir/memory"));
        Assert.Equal("2777 0 2000", await StatAsync(volumes + "configmap/map"));
        Assert.Equal("3777 0 2000", await StatAsync(volumes + "downward-api/fields"));
        Assert.Equal("777 0 2000", await StatAsync(volumes + "downward-api/fields/name"));
        Assert.Equal(64 << 20, new DriveInfo(volumes + "empty-dir/memory").TotalSize);
        Assert.False(MountTable.Contains(volumes + "configmap/map"));
    }

    [Fact]
    public async Task A_missing_link_comes_back_with_the_owner_of_its_file_and_gets_the_group()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "giving files away takes root");
        var files = new Dictionary<string, VolumeFile> { ["token"] = new([1], UnixFileMode.UserRead) { Owner = 1000 } };
        var folder = new AtomicFolder(Folder["volume"], TimeProvider.System);
        folder.Write(files);
        File.Delete(Folder["volume/token"]);

        folder.Write(files);
        Assert.Null(VolumeOwner.Give(Folder["volume"], 2000, writable: false, Cancel));

        Assert.Equal("777 1000 2000", await StatAsync(Folder["volume/token"]));
    }

    [Fact]
    public async Task A_slow_change_of_the_group_is_reported()
    {
        var (events, pod) = (new RecordedEvents(), Build.Pod());
        pod.Spec.SecurityContext = new() { FsGroup = 2000 };
        pod.Spec.Volumes = [new() { Name = "v", EmptyDir = new() }];
        pod.Spec.Containers[0].VolumeMounts = [new() { Name = "v" }];
        var environment = new PodEnvironment("node-1", [], "", new PodEvents(events), new HastyClock(), NullLoggerFactory.Instance);

        await new PodVolumes(environment with { Folders = new(Folder.Path) }, Runtime).PrepareAsync(pod, Cancel);

        await events.SingleAsync("Warning VolumePermissionChangeInProgress *OnRootMismatch*");
    }

    [Fact]
    public void Files_that_refuse_the_group_are_reported_and_do_not_fail_the_volume()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting takes root");
        var folder = Directory.CreateDirectory(Folder["export"]).FullName;
        Mounts.ReadOnly("tmpfs", folder, "tmpfs", "size=4096");
        try
        {
            Assert.Contains("cannot be given", VolumeOwner.Give(folder, 2000, writable: true, Cancel), StringComparison.Ordinal);
        }
        finally
        {
            MountTable.Unmount(folder);
        }
    }

    [Theory]
    [InlineData("0", 4096)]
    [InlineData("1Ki", 1024)]
    [InlineData("1Gi", 4096)]
    public void A_tmpfs_is_no_larger_than_the_node(string limit, long expected) =>
        Assert.Equal(
            expected,
            PodVolumes.MemorySize(Build.Pod(), new(limit), new Dictionary<string, ResourceQuantity> { ["memory"] = new("4Ki") })
        );

    private static async Task<string> StatAsync(string path) =>
        (await new ProcessStartInfo("stat", ["-c", "%a %u %g", path]).SucceedAsync(cancel: TestContext.Current.CancellationToken)).Trim();

    /// <summary>Each timer is due as soon as it is made.</summary>
    private sealed class HastyClock : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            callback(state);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
