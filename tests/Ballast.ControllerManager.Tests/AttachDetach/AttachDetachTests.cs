using Ballast.Client.Fencing;
using Ballast.ControllerManager.AttachDetach;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.AttachDetach;

[Collection(nameof(Idle))]
public sealed class AttachDetachTests : IAsyncDisposable
{
    private const string Disk = "kubernetes.io/csi/csi.example.com^disk-7";

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly Cluster _cluster;
    private int _marks;

    public AttachDetachTests() => _cluster = new(_time);

    [Fact]
    public async Task A_pods_volume_is_attached_to_its_node_and_detached_when_nothing_there_has_it()
    {
        await AddVolumeAsync();
        await AddNodeAsync("node-1");
        await _cluster.RunAsync(c => new AttachDetachController(c));
        await AddPodAsync("app", "node-1");
        var attachment = await AttachmentAsync("node-1");
        Assert.Equal(("csi.example.com", "disk"), (attachment.Spec.Attacher, attachment.Spec.Source.PersistentVolumeName));
        Assert.Matches("^csi-[0-9a-f]{64}$", attachment.Metadata.Name);

        await AnswerAsync(attachment);
        await _cluster.UntilAsync(
            async () => (await NodeAsync("node-1")).Status.VolumesAttached?.Any(v => v.Name == Disk) == true,
            "the report"
        );
        await SetInUseAsync("node-1", Disk);
        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "app", new() { GracePeriodSeconds = 0 }, Cluster.Cancel);
        await AddPodAsync("bystander", "node-1", claim: null); // its sync comes after the one that could have detached too early
        _time.Advance(TimeSpan.FromMinutes(10));
        await Idle.WaitAsync();
        Assert.Single(await _cluster.ListAsync<V1VolumeAttachment>(null)); // the kubelet still has it mounted

        await SetInUseAsync("node-1");
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1VolumeAttachment>(null)).Count == 0, "the detachment");
        Assert.Empty((await NodeAsync("node-1")).Status.VolumesAttached ?? []);
    }

    [Theory]
    [InlineData(
        """
            "iscsi": {"targetPortal": "192.0.2.1:3260", "iqn": "iqn.a", "lun": 1}
            """,
        "kubernetes.io/iscsi/192.0.2.1:3260:iqn.a:1"
    )]
    [InlineData(
        """
            "fc": {"targetWWNs": ["a", "b"], "lun": 2}
            """,
        "kubernetes.io/fc/[a b]:2"
    )]
    public async Task A_SAN_volume_that_an_earlier_leader_attached_moves_only_when_it_is_unmounted(string source, string name)
    {
        await AddVolumeAsync();
        await _cluster
            .Client.Resources<V1PersistentVolume>()
            .MergePatchAsync(null, "disk", $$"""{"spec": {"csi": null, {{source}} } }""", Cluster.Cancel);
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        var status = new V1NodeStatus { VolumesAttached = [new() { Name = name, DevicePath = "" }], VolumesInUse = [name] };
        await _cluster.Client.Resources<V1Node>().MergePatchAsync(null, "node-1", new { status }, Cluster.Cancel, "status");
        await AddPodAsync("app", "node-2");
        await _cluster.RunAsync(c => new AttachDetachController(c));
        await SyncAsync("node-1");
        await SyncAsync("node-2");
        await _cluster.Events.UntilAsync("*Multi-Attach*");
        Assert.Equal("node-1", await HoldersAsync());

        await SetInUseAsync("node-1");
        await _cluster.UntilAsync(
            async () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return await HoldersAsync() == "node-2";
            },
            "the move"
        );

        async Task<string> HoldersAsync() =>
            string.Join(
                ' ',
                (await _cluster.ListAsync<V1Node>(null))
                    .Where(n => n.Status.VolumesAttached?.Any(v => v.Name == name) == true)
                    .Select(n => n.Name())
            );
    }

    [Fact]
    public async Task A_volume_for_one_node_waits_until_a_lost_node_must_have_let_go()
    {
        await AddVolumeAsync();
        await AddNodeAsync("node-1", ready: "Unknown");
        await AddNodeAsync("node-2");
        await SetInUseAsync("node-1", Disk);
        await AddPodAsync("old", "node-1");
        await _cluster.RunAsync(c => new AttachDetachController(c));
        await AnswerAsync(await AttachmentAsync("node-1"));
        // Until its cache has the attachment, the controller says nothing, and waits for a clock that stands still here.
        await _cluster.Events.UntilAsync("Normal SuccessfulAttachVolume *");

        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "old", new() { GracePeriodSeconds = 0 }, Cluster.Cancel);
        await AddPodAsync("new", "node-2");

        await _cluster.Events.UntilAsync("Warning FailedAttachVolume Multi-Attach error*");
        for (var minute = 0; minute < 5; minute++)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            await Idle.WaitAsync();
        }
        Assert.Equal("node-1", Assert.Single(await _cluster.ListAsync<V1VolumeAttachment>(null)).Spec.NodeName);
        await _cluster.UntilAsync(
            async () =>
            {
                _time.Advance(TimeSpan.FromSeconds(10));
                return (await _cluster.ListAsync<V1VolumeAttachment>(null)) is [{ Spec.NodeName: "node-2" }];
            },
            "the volume on the other node"
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_has_fenced_itself_loses_only_the_volumes_of_the_pods_that_it_promised_to_stop(bool isPromised)
    {
        await AddVolumeAsync();
        await AddNodeAsync("node-1", ready: "Unknown");
        await SetInUseAsync("node-1", Disk);
        await AddPodAsync("app", "node-1");
        await _cluster.RunAsync(c => new AttachDetachController(c));
        await AnswerAsync(await AttachmentAsync("node-1"));
        var pods = _cluster.Client.Resources<V1Pod>();
        var pod = await pods.MergePatchAsync("default", "app", """{"metadata": {"finalizers": ["example.com/stay"]}}""", Cluster.Cancel);
        var node = await NodeAsync("node-1");
        node.SetAnnotation(FencingPromise.Annotation, $"{new FencingPromise("1", [], [isPromised ? pod.Uid() : "another"])}");
        var taints = new[]
        {
            new
            {
                key = FencingMarks.Fenced,
                value = FencingMarks.SelfFenced,
                effect = "NoSchedule",
            },
        };
        var fenced = new { metadata = new { annotations = node.Metadata.Annotations }, spec = new { taints } };

        await _cluster.Client.Resources<V1Node>().MergePatchAsync(null, "node-1", fenced, Cluster.Cancel);
        await SyncAsync("node-1");
        await pods.DeleteAsync("default", "app", new(), Cluster.Cancel);
        await SyncAsync("node-1");

        Assert.Equal(isPromised ? [] : ["node-1"], await NodesWithDiskAsync());
    }

    [Fact]
    public async Task Of_two_nodes_one_gets_a_volume_for_one_node_while_the_cache_shows_no_attachment()
    {
        await AddVolumeAsync();
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (IsWatch(request, "volumeattachments"))
                await Task.Delay(Timeout.Infinite, cancel);
            if (
                request.Method == HttpMethod.Post
                && request.RequestUri!.AbsolutePath.EndsWith("/volumeattachments", StringComparison.Ordinal)
                && (await request.Content!.ReadAsStringAsync(cancel)).Contains("node-1", StringComparison.Ordinal)
            )
            {
                asked.TrySetResult();
                await answer.Task.WaitAsync(cancel);
            }
            return null;
        };
        await _cluster.RunAsync(c => new AttachDetachController(c));
        await AddPodAsync("first", "node-1");
        await asked.Task.WaitAsync(Patience.Seconds(30), Cluster.Cancel);
        await AddPodAsync("second", "node-2");
        await SyncAsync("node-2"); // while the other's request is under way
        answer.SetResult();
        var attachment = await AttachmentAsync("node-1");
        _time.Advance(TimeSpan.FromSeconds(2));
        await SyncAsync("node-2"); // when it has been answered
        Assert.Equal(["node-1"], await NodesWithDiskAsync());

        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "first", new() { GracePeriodSeconds = 0 }, Cluster.Cancel);
        await SyncAsync("node-1");
        await _cluster.Client.Resources<V1VolumeAttachment>().DeleteAsync(null, attachment.Metadata.Name, null, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return await NodesWithDiskAsync() is ["node-2"];
            },
            "the volume on the other node"
        );
    }

    [Fact]
    public async Task A_volume_that_is_mounted_stays_though_the_cache_does_not_show_that_yet()
    {
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (IsWatch(request, "nodes"))
                await Task.Delay(Timeout.Infinite, cancel);
            return null;
        };
        await RunWithMountedDiskAsync();
        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "app", new() { GracePeriodSeconds = 0 }, Cluster.Cancel);
        await SyncAsync("node-1");
        Assert.Equal(["node-1"], await NodesWithDiskAsync());
        Assert.Equal([Disk], (await NodeAsync("node-1")).Status.VolumesAttached.Select(v => v.Name));

        await SetInUseAsync("node-1");
        await SyncAsync("node-1");
        Assert.Empty(await NodesWithDiskAsync());
    }

    [Fact]
    public async Task A_volume_that_is_mounted_while_its_detachment_begins_stays()
    {
        await RunWithMountedDiskAsync();
        await SetInUseAsync("node-1");
        var mounted = 0;
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (
                request.Method == HttpMethod.Patch
                && (await request.Content!.ReadAsStringAsync(cancel)).Contains("\"volumesAttached\":[]", StringComparison.Ordinal)
                && Interlocked.Exchange(ref mounted, 1) == 0
            )
                await SetInUseAsync("node-1", Disk);
            return null;
        };
        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "app", new() { GracePeriodSeconds = 0 }, Cluster.Cancel);
        await _cluster.UntilAsync(() => Task.FromResult(Volatile.Read(ref mounted) == 1), "the report without the volume");
        await SyncAsync("node-1");
        Assert.Equal(["node-1"], await NodesWithDiskAsync());
        await _cluster.UntilAsync(async () => (await NodeAsync("node-1")).Status.VolumesAttached is [{ Name: Disk }], "its report again");
    }

    [Fact]
    public async Task A_volume_that_is_mounted_stays_though_its_PersistentVolume_is_gone()
    {
        await RunWithMountedDiskAsync();
        await _cluster.Client.Resources<V1PersistentVolume>().DeleteAsync(null, "disk", null, Cluster.Cancel);
        await SyncAsync("node-1");
        Assert.Equal(["node-1"], await NodesWithDiskAsync());
        Assert.Equal([Disk], (await NodeAsync("node-1")).Status.VolumesAttached.Select(v => v.Name));

        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "app", new() { GracePeriodSeconds = 0 }, Cluster.Cancel);
        await SetInUseAsync("node-1");
        await _cluster.UntilAsync(async () => (await NodesWithDiskAsync()).Count == 0, "the detachment");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static bool IsWatch(HttpRequestMessage request, string resource) =>
        request.RequestUri!.AbsolutePath.EndsWith("/" + resource, StringComparison.Ordinal)
        && request.RequestUri.Query.Contains("watch=true", StringComparison.Ordinal);

    private async Task RunWithMountedDiskAsync()
    {
        await AddVolumeAsync();
        await AddNodeAsync("node-1");
        await _cluster.RunAsync(c => new AttachDetachController(c));
        await AddPodAsync("app", "node-1");
        await AnswerAsync(await AttachmentAsync("node-1"));
        await _cluster.UntilAsync(async () => (await NodeAsync("node-1")).Status.VolumesAttached is [{ Name: Disk }], "the report");
        await SetInUseAsync("node-1", Disk);
    }

    /// <summary>Ends when the controller has gone over the node with all that was there before. Attaching comes last, so a second new
    /// volume
    /// is attached only when the sync that attached the first is over.</summary>
    private async Task SyncAsync(string node)
    {
        for (var i = 0; i < 2; i++)
        {
            var name = $"mark-{++_marks}";
            await AddVolumeAsync(name, name, name);
            await AddPodAsync(name, node, name);
            await _cluster.UntilAsync(
                async () => (await _cluster.ListAsync<V1VolumeAttachment>(null)).Any(a => a.Spec.Source.PersistentVolumeName == name),
                $"the attachment of {name}"
            );
        }
    }

    private async Task<IReadOnlyList<string>> NodesWithDiskAsync() =>
        [
            .. (await _cluster.ListAsync<V1VolumeAttachment>(null))
                .Where(a => a.Spec.Source.PersistentVolumeName == "disk")
                .Select(a => a.Spec.NodeName),
        ];

    private async Task<V1VolumeAttachment> AttachmentAsync(string node)
    {
        V1VolumeAttachment? found = null;
        await _cluster.UntilAsync(
            async () =>
                (found = (await _cluster.ListAsync<V1VolumeAttachment>(null)).FirstOrDefault(a => a.Spec.NodeName == node)) is not null,
            $"the attachment to {node}"
        );
        return found!;
    }

    private Task AnswerAsync(V1VolumeAttachment attachment) =>
        _cluster
            .Client.Resources<V1VolumeAttachment>()
            .MergePatchAsync(null, attachment.Metadata.Name, new { status = new { attached = true } }, Cluster.Cancel, "status");

    private Task SetInUseAsync(string node, params string[] volumesInUse) =>
        _cluster.Client.Resources<V1Node>().MergePatchAsync(null, node, new { status = new { volumesInUse } }, Cluster.Cancel, "status");

    private Task<V1Node> NodeAsync(string name) => _cluster.GetAsync<V1Node>(name, null);

    private async Task AddVolumeAsync(string name = "disk", string handle = "disk-7", string claimName = "data")
    {
        var volume = Make.Volume(name);
        var source = new V1CSIPersistentVolumeSource { Driver = "csi.example.com", VolumeHandle = handle };
        await CreateAsync(
            volume with
            {
                Spec = volume.Spec with
                {
                    Csi = source,
                    ClaimRef = new() { Name = claimName, NamespaceProperty = "default" },
                },
            }
        );
        var claim = Make.Claim(claimName);
        await CreateAsync(
            claim with
            {
                Spec = claim.Spec with { VolumeName = name },
                Status = new() { Phase = "Bound" },
            }
        );
    }

    private Task AddNodeAsync(string name, string ready = "True")
    {
        var annotations = new Dictionary<string, string> { ["volumes.kubernetes.io/controller-managed-attach-detach"] = "true" };
        return CreateAsync(
            new V1Node
            {
                Metadata = new() { Name = name, Annotations = annotations },
                Spec = new(),
                Status = new() { Conditions = [new() { Type = "Ready", Status = ready }] },
            }
        );
    }

    private Task AddPodAsync(string name, string node, string? claim = "data")
    {
        var pod = Make.Pod(name, "app");
        V1Volume[] volumes = claim is null
            ? []
            :
            [
                new()
                {
                    Name = "data",
                    PersistentVolumeClaim = new() { ClaimName = claim },
                },
            ];
        return CreateAsync(pod with { Spec = pod.Spec with { NodeName = node, Volumes = volumes } });
    }

    private Task CreateAsync<T>(T item)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta> => _cluster.Client.Resources<T>().CreateAsync(item, Cluster.Cancel);
}
