using System.Diagnostics;
using System.Globalization;
using System.Text;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Revocations;
using Ballast.Kubelet.Api;
using Ballast.Kubelet.Eviction;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Stats;
using Ballast.Kubelet.Volumes;
using Ballast.Testing;
using Ballast.Testing.Api;
using Ballast.Testing.Commands;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Kubelet.Tests.Volumes;

public sealed class VolumeFileTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("/dev/null", "CharDevice", true)]
    [InlineData("/dev/null", "BlockDevice", false)]
    [InlineData("/dev/null", "File", false)]
    [InlineData("/etc/passwd", "File", true)]
    [InlineData("/etc/passwd", "FileOrCreate", true)]
    [InlineData("/etc/passwd", "Socket", false)]
    [InlineData("/etc/passwd", "DirectoryOrCreate", false)]
    [InlineData("/etc", "FileOrCreate", false)]
    [InlineData("/proc/self", "Directory", true)]
    [InlineData("/nowhere", "Directory", false)]
    [InlineData("/nowhere", "", true)]
    public void A_host_path_must_be_of_its_type(string path, string type, bool fits)
    {
        var refusal = Record.Exception(() => HostPaths.OfMachine.SetUp(new() { Path = path, Type = type }));

        if (fits)
            Assert.Null(refusal);
        else
            Assert.StartsWith($"hostPath type check failed: {path} is not a ", refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hostile_volume_is_owned_measured_and_deleted_without_reaching_outside()
    {
        const string Script = """
            umask 077; mkdir outside volume volume/sub; head -c 5000000 /dev/urandom >outside/key; touch volume/sub/.file
            cd volume; ln -s ../outside folder; ln -s ../outside/key file; truncate -s 1G sparse
            head -c 1000000 /dev/urandom >"$(printf '\377')"; mkdir -p $(printf '%0200d/' $(seq 25)); id -g
            """;
        var group = await new ProcessStartInfo("sh", ["-ec", Script]) { WorkingDirectory = _folder.Path }.SucceedAsync(cancel: Cancel);

        VolumeOwner.Give(_folder["volume"], long.Parse(group, CultureInfo.InvariantCulture), writable: true, Cancel);
        Assert.Equal((UnixFileMode)0b110_110_000, File.GetUnixFileMode(_folder["volume/sub/.file"]));
        Assert.InRange(FolderTree.Measure(_folder["volume"], Cancel).Bytes, 1_000_000, 2_000_000);
        PodFolders.Delete(_folder["volume"]);

        Assert.False(Directory.Exists(_folder["volume"]));
        Assert.Equal((UnixFileMode)0b110_000_000, File.GetUnixFileMode(_folder["outside/key"]));
    }

    [Fact]
    public async Task A_volume_that_is_thousands_of_folders_deep_is_measured_and_deleted_and_so_is_its_neighbour()
    {
        const string Script = """
            mkdir deep plain; head -c 1000000 /dev/urandom >plain/file; ln plain/file plain/link
            cd deep; hundred=$(printf 'd/%.0s' $(seq 100))
            for step in $(seq 40); do mkdir -p $hundred side; head -c 1000000 /dev/urandom >side/file; cd -P $hundred; done
            """;
        await new ProcessStartInfo("bash", ["-ec", Script]) { WorkingDirectory = _folder.Path }.SucceedAsync(cancel: Cancel);

        var sizes = await new FolderUsage(TimeProvider.System, NullLogger.Instance).OfAsync(
            [_folder["deep"], _folder["plain"], _folder["none"]],
            Cancel
        );
        PodFolders.Delete(_folder["deep"]);

        Assert.True(sizes[_folder["deep"]] is { Bytes: > 40_000_000 and < 60_000_000, Inodes: 1 + 4000 + 40 + 40 });
        Assert.True(sizes[_folder["plain"]] is { Bytes: > 1_000_000 and < 2_000_000, Inodes: 2 });
        Assert.Equal(new FolderSize(0, 0), sizes[_folder["none"]]);
        Assert.False(Directory.Exists(_folder["deep"]));
    }

    [Fact]
    public void What_is_bound_into_a_volume_from_the_same_disk_is_neither_counted_nor_deleted()
    {
        Directory.CreateDirectory(_folder["outside"]);
        File.WriteAllBytes(_folder["outside/data"], new byte[1_000_000]);
        Mounts.BindPrivate(_folder["outside"], Directory.CreateDirectory(_folder["volume/bound"]).FullName);
        try
        {
            Assert.Equal(1, FolderTree.Measure(_folder["volume"], Cancel).Inodes);
            Assert.Throws<IOException>(() => FolderTree.Delete(_folder["volume"]));
            Assert.True(File.Exists(_folder["outside/data"]));
        }
        finally
        {
            MountTable.UnmountBelow(_folder.Path);
        }
    }

    [Fact]
    public async Task Folders_that_take_too_long_are_unknown_and_leave_time_for_the_others()
    {
        var time = new FakeTimeProvider();
        var (start, huge) = (time.GetTimestamp(), Enumerable.Range(0, 5).Select(n => $"huge-{n}").ToList());
        var usage = new FolderUsage(time, NullLogger.Instance) { Walk = Walk };

        var sizes = await usage.OfAsync([.. huge, "small"], Cancel);

        Assert.All(huge, folder => Assert.Null(sizes[folder]));
        Assert.Equal(new FolderSize(1, 1), sizes["small"]);
        Assert.InRange(time.GetElapsedTime(start).TotalSeconds, 25, 55);

        FolderSize Walk(string folder, CancellationToken cancel)
        {
            for (var step = 0; step < (folder == "small" ? 1 : 1000); step++)
            {
                time.Advance(TimeSpan.FromMilliseconds(100));
                cancel.ThrowIfCancellationRequested();
            }
            return new(1, 1);
        }
    }

    [Fact]
    public async Task A_folder_that_cannot_be_measured_is_unknown_and_its_pod_goes_first_among_those_of_its_priority()
    {
        var unreadable = _folder[new string('x', 300)];
        var shortage = new Shortage(new(Threshold.NodeFs), 100, 0);
        var (ordinary, important) = (
            new V1Pod { Spec = new() { Containers = [] } },
            new V1Pod
            {
                Spec = new() { Containers = [], Priority = 1 },
            }
        );
        var (large, unknown) = (new PodUsage(1 << 30, []), new PodUsage(0, []) { IsIncomplete = true });

        var sizes = await new FolderUsage(TimeProvider.System, NullLogger.Instance).OfAsync([unreadable, _folder.Path], Cancel);

        Assert.Null(sizes[unreadable]);
        Assert.NotNull(sizes[_folder.Path]);
        Assert.True(shortage.Rank(ordinary, unknown).CompareTo(shortage.Rank(ordinary, large)) < 0);
        Assert.True(shortage.Rank(important, unknown).CompareTo(shortage.Rank(ordinary, large)) > 0);
    }

    [Theory]
    [InlineData(2048, 1024, null)]
    [InlineData(3073, 0, "Usage of EmptyDir volume \"v\" exceeds the limit \"3Ki\". ")]
    [InlineData(3072, 1025, "Pod ephemeral local storage usage exceeds the total limit of containers 4Ki. ")]
    [InlineData(0, 2049, "Container a exceeded its local ephemeral storage limit \"2Ki\". ")]
    public void Storage_limits_have_upstreams_messages(long volume, long layer, string? message)
    {
        var pod = KubernetesYaml.Deserialize<V1Pod>(
            """
            spec:
              volumes: [{name: v, emptyDir: {sizeLimit: 3Ki}}]
              containers:
              - {name: a, resources: {limits: {ephemeral-storage: 2Ki}}}
              - {name: b, resources: {limits: {ephemeral-storage: 2Ki}}}
            """
        );
        static FsStats Used(long bytes) => new(default, bytes, 0, 0, 0, 0);
        var container = new ContainerStats("a", default, new(default, 0), new(default, 0, 0, 0)) { Rootfs = Used(layer), Logs = Used(0) };
        var stats = new PodStats(new("", "", ""), default, [container])
        {
            Volume = [new("v", Used(volume))],
            EphemeralStorage = Used(volume + layer),
        };
        Assert.Equal(message, StorageLimits.Exceeded(pod, stats)?.Message);
    }

    [Fact]
    public void A_sidecar_is_held_to_its_own_limit_on_storage()
    {
        var pod = KubernetesYaml.Deserialize<V1Pod>(
            """
            spec:
              initContainers: [{name: side, restartPolicy: Always, resources: {limits: {ephemeral-storage: 1Ki}}}]
              containers: [{name: app, resources: {limits: {ephemeral-storage: 1Gi}}}]
            """
        );
        var used = new FsStats(default, 1000, 0, 0, 0, 0);
        var container = new ContainerStats("side", default, new(default, 0), new(default, 0, 0, 0)) { Rootfs = used, Logs = used };

        Assert.Equal(
            ("ephemeralcontainerfs.limit", "Container side exceeded its local ephemeral storage limit \"1Ki\". "),
            StorageLimits.Exceeded(pod, new(new("", "", ""), default, [container]))
        );
    }

    [Theory]
    [InlineData("/", "/var/lib/kubelet", "/var/lib/kubelet")]
    [InlineData("/host/", "/var/lib", "/host/var/lib")]
    [InlineData("/var/lib/host", "/var/lib/kubelet/", "/var/lib/host/var/lib/kubelet/")]
    [InlineData("/host", "/var/library", "/var/library")]
    [InlineData("/host", "/dev", "/dev")]
    public void A_node_has_its_own_var_lib(string root, string onNode, string onMachine) =>
        Assert.Equal((onMachine, onNode), (new HostPaths(root).ToMachine(onNode), new HostPaths(root).ToNode(onMachine)));

    [Theory]
    [InlineData(60, 48)]
    [InlineData(100_000, 24 * 60)]
    public async Task A_token_is_renewed_in_time_and_its_reader_never_sees_half_of_one(int validMinutes, int renewedAfter)
    {
        var (time, issued, pod) = (new FakeTimeProvider(), 0, Build.Pod());
        using var server = new InMemoryApiServer();
        server.Intercept = (_, _) =>
        {
            var status = new { token = $"token-{++issued}", expirationTimestamp = time.GetUtcNow().UtcDateTime.AddMinutes(validMinutes) };
            return Task.FromResult<HttpResponseMessage?>(new() { Content = JsonContent.Create(new { status }) });
        };
        using var api = server.CreateClient();
        var objects = new ClusterObjects(api, time, NullLoggerFactory.Instance);
        var clock = new WrongClock(time);
        var content = new VolumeContent(objects, clock);
        var volume = KubernetesYaml.Deserialize<V1Volume>("{name: v, projected: {sources: [{serviceAccountToken: {path: token}}]}}");

        Assert.Equal("token-1", await AfterAsync(0));
        using var reader = File.OpenText(_folder["token"]);
        Assert.Equal("token-1", await AfterAsync(renewedAfter - 1));
        Assert.Equal("token-2", await AfterAsync(2));
        Assert.Equal("token-1", await reader.ReadToEndAsync(Cancel));

        pod.SetAnnotation("ballast.dev/token-key", "new");
        Assert.Equal("token-3", await AfterAsync(1));
        Assert.Equal("token-3", await AfterAsync(1));

        var revoked = RevocationSet.Empty.With([Revocation.OfOlder("system:node:own", time.GetUtcNow())]);
        objects.Follow(revoked, "another");
        Assert.Equal("token-3", await AfterAsync(1));
        objects.Follow(revoked, "own");
        Assert.Equal("token-4", await AfterAsync(1));

        clock.Ahead = TimeSpan.FromDays(-250);
        Assert.Equal("token-5", await AfterAsync(1));

        async Task<string> AfterAsync(int minutes)
        {
            time.Advance(TimeSpan.FromMinutes(minutes));
            new AtomicFolder(_folder.Path, time).Write(await content.ReadAsync(pod, volume, Cancel));
            return await File.ReadAllTextAsync(_folder["token"], Cancel);
        }
    }

    [Theory]
    [InlineData("{}", "{}", "644 0 0")]
    [InlineData("{runAsUser: 1000}", "{}", "600 1000 0")]
    [InlineData("{runAsUser: 1000, fsGroup: 7}", "{}", "640 1000 7")]
    [InlineData("{fsGroup: 7}", "{}", "640 0 7")]
    [InlineData("{runAsUser: 1000}", "{runAsUser: 2000}", "644 0 0")]
    public async Task A_token_is_private_if_it_is_known_who_reads_it(string ofPod, string ofInitContainer, string modeAndOwners)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root can give a file away");
        using var server = new InMemoryApiServer();
        var status = new { token = "t", expirationTimestamp = DateTime.UtcNow.AddHours(1) };
        server.Intercept = (_, _) => Task.FromResult<HttpResponseMessage?>(new() { Content = JsonContent.Create(new { status }) });
        using var api = server.CreateClient();
        var time = TimeProvider.System;
        var pod = Build.Pod(containers: Build.App("app", "true"));
        pod.Spec.SecurityContext = KubernetesYaml.Deserialize<V1PodSecurityContext>(ofPod);
        pod.Spec.InitContainers = [KubernetesYaml.Deserialize<V1Container>($"{{name: init, securityContext: {ofInitContainer}}}")];
        var volume = KubernetesYaml.Deserialize<V1Volume>("{name: v, projected: {sources: [{serviceAccountToken: {path: token}}]}}");

        var files = await new VolumeContent(new ClusterObjects(api, time, NullLoggerFactory.Instance), time).ReadAsync(pod, volume, Cancel);
        new AtomicFolder(_folder.Path, time).Write(files, pod.Spec.SecurityContext.FsGroup);

        var stat = await new ProcessSpec("stat", "-Lc", "%a %u %g", _folder["token"]).RunAsync(Cancel);
        Assert.Equal(modeAndOwners, stat.Output.Trim());
    }

    [Theory]
    [InlineData("a/b")]
    [InlineData("b\0")]
    public void A_write_that_fails_leaves_no_copy(string last)
    {
        var file = new VolumeFile([1], UnixFileMode.UserRead);
        var files = new Dictionary<string, VolumeFile> { ["a"] = file, [last] = file };
        Assert.NotNull(Record.Exception(() => new AtomicFolder(_folder.Path, TimeProvider.System).Write(files)));
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task Trust_bundles_are_selected_and_merged()
    {
        using var server = new InMemoryApiServer();
        server.Serve(new("certificates.k8s.io", "v1beta1", "clustertrustbundles"), "ClusterTrustBundle", isNamespaced: false);
        using var api = server.CreateClient();
        static string Pem(string content) => $"-----BEGIN CERTIFICATE-----\n{content}\n-----END CERTIFICATE-----\n";
        foreach (
            var (name, signer, pem) in new[]
            {
                ("a", "x/y", "note\n" + Pem("BBBB") + Pem("AAAA")),
                ("b", "x/y", Pem("AAAA")),
                ("c", "x/z", Pem("CCCC")),
            }
        )
            await api.Resources<V1beta1ClusterTrustBundle>()
                .CreateAsync(
                    new()
                    {
                        Metadata = new() { Name = name },
                        Spec = new() { SignerName = signer, TrustBundle = pem },
                    },
                    Cancel
                );
        var objects = new ClusterObjects(api, TimeProvider.System, NullLoggerFactory.Instance);
        async Task<string> Read(V1ClusterTrustBundleProjection source) =>
            Encoding.ASCII.GetString(await TrustBundles.ReadAsync(objects, source, Cancel));

        Assert.Equal(Pem("AAAA") + Pem("BBBB"), await Read(new() { SignerName = "x/y", LabelSelector = new() }));
        Assert.Equal(Pem("CCCC"), await Read(new() { Name = "c" }));
        Assert.Equal("", await Read(new() { SignerName = "x/y", Optional = true }));
        await Assert.ThrowsAsync<RuntimeException>(() => Read(new() { Name = "none" }));
    }
}
