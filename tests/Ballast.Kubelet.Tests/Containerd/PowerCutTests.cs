using Ballast.Kubelet.Containerd;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Tests.Api;
using Ballast.Testing;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Containerd;

/// <summary>A whole kubelet and the real containerd lose power, and find one kind of file damaged afterwards.</summary>
[Collection(OneContainerd.Name)]
public sealed class PowerCutTests(ContainerdHost host) : WholeKubelet, IAsyncLifetime
{
    private const string Cri = "root/io.containerd.grpc.v1.cri";
    private const string Snapshotter = "root/io.containerd.snapshotter.v1.overlayfs";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly List<string> _sandboxes = [];
    private CriRuntime? _runtime;

    public static MatrixTheoryData<string, string> Damages =>
        new(
            [
                "CNI results",
                "CNI configuration",
                "leases",
                "last_reserved_ip",
                "config.toml",
                "container status",
                "sandbox files",
                "meta.db",
                "metadata.db",
                "blobs",
                "pause",
                "the kubelet's",
            ],
            ["empty", "cut", "missing"]
        );

    ValueTask IAsyncLifetime.InitializeAsync()
    {
        Assert.SkipWhen(host.Obstacle is not null, $"This machine cannot run containers: {host.Obstacle}");
        Start();
        return ValueTask.CompletedTask;
    }

    async ValueTask IAsyncDisposable.DisposeAsync()
    {
        await StopAsync();
        if (_runtime is not null)
        {
            foreach (var sandbox in _runtime.ListPodSandboxes())
                await _runtime.RemovePodSandboxAsync(sandbox.Id, CancellationToken.None);
            foreach (var pod in (await Pods.ListAsync(new(), CancellationToken.None)).Items)
                _runtime.ForgetPod(pod.Uid(), Folder[pod.Uid()]);
            await _runtime.DisposeAsync();
            FilesOf("CNI results").ForEach(File.Delete); // Those of sandboxes that containerd has forgotten.
        }
        ComponentBase.Linux.MountTable.UnmountBelow(Folder.Path);
        await base.DisposeAsync();
    }

    [Fact]
    public Task A_pod_whose_CNI_result_is_empty_comes_back() => Pods_come_back_and_none_runs_twice("CNI results", "empty");

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Damages))]
    [InlineData("container folders", "missing")]
    [InlineData("sandbox folders", "missing")]
    public async Task Pods_come_back_and_none_runs_twice(string files, string damage)
    {
        var before = await RunAsync("web", "Always", "cat /etc/hosts");
        await RunAsync("job", "Never", "true");

        await CutPowerAsync(() =>
        {
            Assert.NotEmpty(FilesOf(files));
            FilesOf(files).ForEach(file => Damage(file, damage));
        });
        if (files is "meta.db" or "metadata.db" or "blobs")
            await host.LoadBusyboxAsync(); // In the place of a pull.
        Start();

        var after = await ReplacedAsync(before);
        await UntilAsync("job", pod => pod.Status.Phase == "Failed");
        Assert.Single(await File.ReadAllLinesAsync(Folder["data/job"], Cancel));
        await Eventually.TrueAsync(() => FilesOf("leases").Select(Path.GetFileName).SequenceEqual([after.Status.PodIP]), "one lease");
    }

    [Fact]
    public async Task A_layer_of_an_interrupted_pull_is_unpacked_again()
    {
        const string Image = "localhost/young:1";
        // Held as a pull holds it, or the kubelet that is just starting would clear it away.
        await using (new PullJournal(host["root"]).Begin(TimeProvider.System.GetUtcNow()))
        {
            await host.LoadBusyboxAsync(Image, note: "young");
            await CutPowerAsync(() => Damage(Below($"{Snapshotter}/snapshots", "note").Single(), "empty"));
        }

        Start();

        await RunAsync("web", "Always", "test -s /note", Image);
        Assert.Empty(new PullJournal(host["root"]).Interrupted());
    }

    [Fact]
    public async Task An_image_that_has_lost_a_layer_and_its_blob_is_removed_so_that_it_is_pulled_again()
    {
        const string Image = "localhost/discarded:1";
        await RunAsync("web", "Always", "true");
        await new PullJournal(host["root"]).Begin(TimeProvider.System.GetUtcNow()).DisposeAsync();
        await host.LoadBusyboxAsync(Image, note: "discarded");
        using var connection = new CriConnection(host.Socket);
        var (client, images) = (new ContainerdClient(connection), new CriImageService(connection));
        // As discard_unpacked_layers does.
        foreach (var layer in await new ContentStore(client).LayersOfAsync((await images.FindAsync(Image, Cancel))!.Id, Cancel))
            await client.Content.DeleteAsync(new() { Digest = layer.Blob.Digest }, cancellationToken: Cancel);

        await new ImageRepair(connection, NullLogger.Instance).PrepareAsync(Cancel);

        Assert.Null(await images.FindAsync(Image, Cancel));
        Assert.NotNull(await images.FindAsync(ContainerdHost.Image, Cancel));
    }

    [Fact]
    public async Task The_address_of_a_pod_that_runs_is_not_released()
    {
        var pod = await RunAsync("web", "Always", "true");

        // Without its database, containerd's lock on that does not decide it.
        var (database, away) = (FilesOf("meta.db").Single(), Folder["meta.db"]);
        File.Move(database, away);
        new ColdStart(host.Settings, NullLogger.Instance).Repair();
        File.Move(away, database);

        Assert.Equal([pod.Status.PodIP], FilesOf("leases").Select(Path.GetFileName));
    }

    private static void Damage(string file, string damage)
    {
        if (Directory.Exists(file))
        {
            Directory.Delete(file, recursive: true);
            return;
        }
        if (damage == "missing")
        {
            File.Delete(file);
            return;
        }
        using var stream = File.OpenWrite(file);
        // Most of a database is room to grow.
        stream.SetLength(damage == "empty" ? 0 : Math.Min(stream.Length / 2, 10_000));
    }

    private List<string> Below(string folder, string pattern) =>
        [.. Directory.GetFiles(host[folder], pattern, SearchOption.AllDirectories)];

    private List<string> FilesOf(string kind) =>
        kind switch
        {
            "CNI results" => [.. _sandboxes.SelectMany(id => Directory.GetFiles("/var/lib/cni/results", $"*-{id}-*"))],
            "CNI configuration" => Below("cni", "*.conflist"),
            "leases" => Below("root/addresses", "10.*"),
            "last_reserved_ip" => Below("root/addresses", "last_reserved_ip*"),
            "config.toml" => [host["root/config.toml"], host["root/cni.conflist.template"]],
            "container status" => Below($"{Cri}/containers", "status"),
            "sandbox files" => Below($"{Cri}/sandboxes", "*"),
            "container folders" => [.. Directory.GetDirectories(host[$"{Cri}/containers"])],
            "sandbox folders" => [.. Directory.GetDirectories(host[$"{Cri}/sandboxes"])],
            "meta.db" => Below("root/io.containerd.metadata.v1.bolt", "meta.db"),
            "metadata.db" => [host[$"{Snapshotter}/metadata.db"]],
            "blobs" => Below("root/io.containerd.content.v1.content/blobs", "*"),
            "pause" => Below($"{Snapshotter}/snapshots", "pause"),
            _ =>
            [
                .. new DirectoryInfo(Folder.Path)
                    .GetFiles("*", SearchOption.AllDirectories)
                    .Where(file => file is { LinkTarget: null, Length: > 0 } && file.DirectoryName != Folder["data"])
                    .Select(file => file.FullName),
            ],
        };

    private void Start()
    {
        _runtime = host.Connect(Folder["logs"]);
        Run(_runtime);
    }

    private async Task CutPowerAsync(Action damage)
    {
        await StopAsync();
        _sandboxes.AddRange(_runtime!.ListPodSandboxes().Select(sandbox => sandbox.Id));
        await _runtime.DisposeAsync();
        await host.CutPowerAsync(damage);
    }

    /// <summary>Each time that its command has succeeded, it adds a line to a file of its name.</summary>
    private async Task<V1Pod> RunAsync(string name, string restartPolicy, string command, string image = ContainerdHost.Image)
    {
        Directory.CreateDirectory(Folder["data"]);
        var yaml = $$"""
            metadata: {name: {{name}}, namespace: default, labels: {a: b} }
            spec:
              nodeName: node-1
              restartPolicy: {{restartPolicy}}
              volumes:
              - {name: data, hostPath: {path: {{Folder["data"]}} } }
              - {name: own, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels} }] } }
              containers:
              - name: app
                image: {{image}}
                command: [sh, -ec, "{{command}}; test -s /own/labels; echo ran >>/data/{{name}}; exec sleep 1000"]
                volumeMounts: [{name: data, mountPath: /data}, {name: own, mountPath: /own}]
            """;
        await Pods.CreateAsync(KubernetesYaml.Deserialize<V1Pod>(yaml), Cancel);
        return await UntilAsync(name, pod => IsReady(pod) && File.Exists(Folder[$"data/{name}"]));
    }

    private Task<V1Pod> ReplacedAsync(V1Pod before) =>
        UntilAsync(before.Name(), pod =>
            IsReady(pod)
            && pod.Status.ContainerStatuses[0].ContainerID != before.Status.ContainerStatuses[0].ContainerID
            && File.ReadAllLines(Folder[$"data/{before.Name()}"]).Length == 2
        );

    /// <summary>Fails with what the kubelet says of the pod.</summary>
    private async Task<V1Pod> UntilAsync(string name, Func<V1Pod, bool> holds)
    {
        try
        {
            return (await Until("default", name, pod => pod?.Status is not null && holds(pod), name, Timeout))!;
        }
        catch (Xunit.Sdk.XunitException)
        {
            var events = (await Client.Resources<Corev1Event>().ListAsync(new(), Cancel)).Items.Select(e => $"{e.Reason}: {e.Message}");
            var status = KubernetesJson.Serialize((await Pods.GetAsync("default", name, Cancel)).Status);
            Assert.Fail($"{_runtime!.Error}\n{status}\n{string.Join('\n', events)}");
            throw;
        }
    }
}
