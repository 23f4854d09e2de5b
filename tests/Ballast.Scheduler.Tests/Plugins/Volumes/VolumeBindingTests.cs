using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.VolumeBinding;
using Ballast.Scheduler.Queue;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;
using static Ballast.Scheduler.Tests.Plugins.Volumes.Storage;

namespace Ballast.Scheduler.Tests.Plugins.Volumes;

public sealed class VolumeBindingTests : IAsyncDisposable
{
    private const string NoVolume = "node(s) didn't find available persistent volumes to bind !",
        NotReachable = "node(s) didn't match PersistentVolume's node affinity !";

    private readonly FakeTimeProvider _time = new();
    private readonly Cluster _cluster = new();
    private readonly VolumeBindingPlugin _plugin;

    public VolumeBindingTests() =>
        _plugin = new(_cluster.Client, _cluster.Informers, TimeSpan.FromMinutes(10), _time) { Scoring = new(null) };

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Pods_without_claims_pay_nothing()
    {
        await _cluster.StartAsync();
        Assert.Equal("skipped", Filter(Make.Pod("p")));
    }

    [Fact]
    public async Task A_bound_volume_keeps_its_pod_where_it_can_be_reached()
    {
        await _cluster.CreateAsync(Volume("v", node: "b"));
        await _cluster.CreateAsync(Claim("c", boundTo: "v"));
        await _cluster.CreateAsync(Claim("lost", boundTo: "gone"));
        await _cluster.StartAsync();
        Assert.Equal($"{NotReachable} |  | {NotReachable}", Filter(Pod("p", "c")));
        const string Gone = "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s) !";
        Assert.Equal($"{Gone} | {Gone} | {Gone}", Filter(Pod("p", "lost")));
    }

    [Fact]
    public async Task Claims_that_do_not_wait_for_a_pod_must_be_bound_before()
    {
        await _cluster.CreateAsync(Class("now", isImmediate: true));
        await _cluster.CreateAsync(Class("local"));
        await _cluster.CreateAsync(Claim("immediate", storageClass: "now"));
        await _cluster.CreateAsync(Claim("classless", storageClass: ""));
        await _cluster.CreateAsync(Claim("named", with: c => c.Spec.VolumeName = "v"));
        await _cluster.StartAsync();
        foreach (var claim in (string[])["immediate", "classless", "named"])
            Assert.Equal("pod has unbound immediate PersistentVolumeClaims", Filter(Pod("p", claim)));
    }

    [Fact]
    public async Task Says_what_is_wrong_with_a_claim()
    {
        await _cluster.CreateAsync(Claim("lost", with: c =>
            {
                c.Status.Phase = "Lost";
                c.Spec.VolumeName = "v";
            }));
        await _cluster.CreateAsync(Claim("leaving", with: c => c.Metadata.DeletionTimestamp = DateTime.UtcNow));
        await _cluster.CreateAsync(Claim("p-scratch"));
        await _cluster.StartAsync();
        Assert.Equal("persistentvolumeclaim \"none\" not found", Filter(Pod("p", "none")));
        Assert.Equal("persistentvolumeclaim \"lost\" bound to non-existent persistentvolume \"v\"", Filter(Pod("p", "lost")));
        Assert.Equal("persistentvolumeclaim \"leaving\" is being deleted", Filter(Pod("p", "leaving")));
        Assert.Equal("PVC default/p-scratch was not created for pod default/p (pod is not owner)", Filter(Ephemeral("p")));
        Assert.Equal("waiting for ephemeral volume controller to create the persistentvolumeclaim \"q-scratch\"", Filter(Ephemeral("q")));
    }

    [Fact]
    public async Task A_waiting_claim_needs_a_volume_that_suits_it_on_the_node()
    {
        await _cluster.CreateAsync(Class("local"));
        await _cluster.CreateAsync(Claim("c", "2Gi"));
        await _cluster.CreateAsync(Volume("small", "1Gi", node: "a"));
        await _cluster.CreateAsync(Volume("fine", "2Gi", node: "b"));
        await _cluster.CreateAsync(Volume("other-class", "2Gi", "other", node: "c"));
        await _cluster.CreateAsync(Volume("many-readers", "2Gi", node: "c", with: v => v.Spec.AccessModes = ["ReadOnlyMany"]));
        await _cluster.CreateAsync(Volume("block", "2Gi", node: "c", with: v => v.Spec.VolumeMode = "Block"));
        await _cluster.CreateAsync(Volume("released", "2Gi", node: "c", with: v => v.Status.Phase = "Released"));
        await _cluster.CreateAsync(
            Volume("taken", "2Gi", node: "c", with: v => v.Spec.ClaimRef = new() { Name = "other", NamespaceProperty = "default" })
        );
        await _cluster.StartAsync();
        Assert.Equal($"{NoVolume} |  | {NoVolume}", Filter(Pod("p", "c")));
    }

    [Fact]
    public async Task A_claims_selector_chooses_among_volumes()
    {
        await _cluster.CreateAsync(Class("local"));
        await _cluster.CreateAsync(
            Claim("c", with: c => c.Spec.Selector = new() { MatchLabels = new Dictionary<string, string> { ["kind"] = "ssd" } })
        );
        await _cluster.CreateAsync(Volume("disk", node: "a"));
        await _cluster.CreateAsync(Volume("ssd", node: "b", with: v => v.Metadata.Labels["kind"] = "ssd"));
        await _cluster.StartAsync();
        Assert.Equal($"{NoVolume} |  | {NoVolume}", Filter(Pod("p", "c")));
    }

    [Fact]
    public async Task Two_claims_need_two_volumes_and_a_volume_that_is_reserved_is_the_only_one()
    {
        await _cluster.CreateAsync(Class("local"));
        await _cluster.CreateAsync(Claim("one"));
        await _cluster.CreateAsync(Claim("two", "2Gi"));
        await _cluster.CreateAsync(Claim("three"));
        await _cluster.CreateAsync(Volume("a1", "3Gi", node: "a"));
        await _cluster.CreateAsync(Volume("b1", "1Gi", node: "b"));
        await _cluster.CreateAsync(Volume("b2", "3Gi", node: "b"));
        await _cluster.CreateAsync(
            Volume("c1", node: "c", with: v => v.Spec.ClaimRef = new() { Name = "three", NamespaceProperty = "default" })
        );
        await _cluster.StartAsync();
        Assert.Equal($"{NoVolume} |  | {NoVolume}", Filter(Pod("p", "one", "two")));
        Assert.Equal($"{NoVolume} | {NoVolume} | ", Filter(Pod("p", "three")));
    }

    [Fact]
    public async Task A_new_volume_is_made_where_the_class_allows_it_and_there_is_room()
    {
        var zoned = Class("zoned", "csi.example.com");
        zoned.AllowedTopologies = [new() { MatchLabelExpressions = [new() { Key = Hostname, Values = ["b", "c"] }] }];
        await _cluster.CreateAsync(zoned);
        await _cluster.CreateAsync(Class("counted", "counted.example.com"));
        await _cluster.CreateAsync(
            new V1CSIDriver
            {
                Metadata = new() { Name = "counted.example.com" },
                Spec = new() { StorageCapacity = true },
            }
        );
        await _cluster.CreateAsync(Capacity("a", "a", "10Gi"));
        await _cluster.CreateAsync(Capacity("b", "b", "10Gi", largest: "1Gi"));
        await _cluster.CreateAsync(Claim("c", storageClass: "zoned"));
        await _cluster.CreateAsync(Claim("d", "5Gi", "counted"));
        await _cluster.CreateAsync(
            Claim("begun", storageClass: "zoned", with: c => c.Metadata.Annotations["volume.kubernetes.io/selected-node"] = "c")
        );
        await _cluster.StartAsync();
        Assert.Equal($"{NoVolume} |  | ", Filter(Pod("p", "c")));
        const string NoRoom = "node(s) did not have enough free storage !";
        Assert.Equal($" | {NoRoom} | {NoRoom}", Filter(Pod("p", "d")));
        Assert.Equal($"{NoVolume} | {NoVolume} | ", Filter(Pod("p", "begun")));
    }

    [Fact]
    public async Task The_node_that_has_most_storage_left_is_best_unless_the_shape_says_otherwise()
    {
        await _cluster.CreateAsync(Class("local"));
        await _cluster.CreateAsync(Class("counted", "counted.example.com"));
        await _cluster.CreateAsync(
            new V1CSIDriver
            {
                Metadata = new() { Name = "counted.example.com" },
                Spec = new() { StorageCapacity = true },
            }
        );
        foreach (var (node, size) in new[] { ("a", "4Gi"), ("b", "10Gi"), ("c", "4Ei") })
        {
            await _cluster.CreateAsync(Capacity(node, node, size));
            await _cluster.CreateAsync(Volume(node, size, node: node));
        }
        await _cluster.CreateAsync(Claim("new-1", "2Gi", "counted"));
        await _cluster.CreateAsync(Claim("new-2", "2Gi", "counted"));
        await _cluster.CreateAsync(Claim("existing"));
        await _cluster.StartAsync();

        Assert.Equal("0 60 100", Score(Pod("p", "new-1", "new-2"), new(null)));
        Assert.Equal("100 40 0", Score(Pod("p", "new-1", "new-2"), new([new(0, 0), new(100, 10)])));
        Assert.Equal("75 90 100", Score(Pod("p", "new-1", "existing"), new(null)));

        string Score(V1Pod pod, CapacityScore scoring)
        {
            var (state, info, snapshot) = (
                new CycleState(),
                new PodInfo(pod),
                Make.Snapshot([Make.Node("a"), Make.Node("b"), Make.Node("c")])
            );
            var nodes = snapshot.Nodes.OrderBy(node => node.Name, StringComparer.Ordinal).ToList();
            Assert.Null(_plugin.PreFilter(state, info, snapshot) ?? _plugin.PreScore(state, info, snapshot, nodes));
            Assert.All(nodes, node => Assert.Equal(_plugin.Scoring!.Of(state.Read<PodVolumes>(), node), _plugin.Score(state, info, node)));
            return string.Join(' ', nodes.Select(node => scoring.Of(state.Read<PodVolumes>(), node)));
        }
    }

    [Fact]
    public async Task What_is_held_for_one_pod_is_not_there_for_the_next_until_it_is_let_go()
    {
        await _cluster.CreateAsync(Class("local"));
        await _cluster.CreateAsync(Claim("c"));
        await _cluster.CreateAsync(Claim("d"));
        await _cluster.CreateAsync(Volume("v", node: "a"));
        await CreateNodesAsync();
        await _cluster.StartAsync();
        var state = Reserve(Pod("p", "c"), "a");
        Assert.StartsWith(NoVolume, Filter(Pod("q", "d")), StringComparison.Ordinal);
        // Another pod with the same claim goes where its volume is.
        Assert.Equal($" | {NoVolume} | {NoVolume}", Filter(Pod("q", "c")));
        _plugin.Unreserve(state, new(Pod("p", "c")), "a");
        Assert.StartsWith(" | ", Filter(Pod("q", "d")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reserves_the_smallest_volume_and_waits_for_the_binder()
    {
        await _cluster.CreateAsync(Class("local"));
        var claim = await _cluster.CreateAsync(Claim("c"));
        await _cluster.CreateAsync(Volume("large", "9Gi", node: "a"));
        await _cluster.CreateAsync(Volume("small", "2Gi", node: "a"));
        var pod = await _cluster.CreateAsync(Pod("p", "c"));
        await CreateNodesAsync();
        await _cluster.StartAsync();
        var state = Reserve(pod, "a");
        var binding = _plugin.PreBindAsync(state, new(pod), "a", TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(async () => (await VolumeAsync("small")).Spec.ClaimRef is not null, "the volume is reserved");
        var volume = await VolumeAsync("small");
        Assert.Equal((claim.Metadata.Uid, "c"), (volume.Spec.ClaimRef.Uid, volume.Spec.ClaimRef.Name));
        Assert.Equal("yes", volume.Metadata.Annotations["pv.kubernetes.io/bound-by-controller"]);
        Assert.False(binding.IsCompleted);

        await CompleteAsync("c", "small");
        await Eventually.TrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return binding.IsCompleted;
            },
            "the pod can be bound"
        );
        Assert.Null(await binding);
    }

    [Fact]
    public async Task Asks_for_a_new_volume_on_the_node_and_gives_up_when_none_can_be_made_there()
    {
        await _cluster.CreateAsync(Class("made", "csi.example.com"));
        await _cluster.CreateAsync(Claim("c", storageClass: "made"));
        var pod = await _cluster.CreateAsync(Pod("p", "c"));
        await CreateNodesAsync();
        await _cluster.StartAsync();
        var binding = _plugin.PreBindAsync(Reserve(pod, "b"), new(pod), "b", TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(async () => SelectedNode(await ClaimAsync("c")) == "b", "the node is written on the claim");
        // What a provisioner does where it cannot make the volume.
        await ChangeAsync("c", c => c.Metadata.Annotations.Remove("volume.kubernetes.io/selected-node"));
        await FailsAsync(binding, "binding volumes: provisioning failed for PVC \"c\"");
    }

    [Fact]
    public async Task Does_not_wait_for_volumes_forever()
    {
        await _cluster.CreateAsync(Class("made", "csi.example.com"));
        await _cluster.CreateAsync(Claim("c", storageClass: "made"));
        var pod = await _cluster.CreateAsync(Pod("p", "c"));
        await CreateNodesAsync();
        await _cluster.StartAsync();
        var binding = _plugin.PreBindAsync(Reserve(pod, "b"), new(pod), "b", TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(async () => SelectedNode(await ClaimAsync("c")) == "b", "the node is written on the claim");
        await FailsAsync(binding, "binding volumes: context deadline exceeded");
    }

    [Fact]
    public void Waits_for_what_can_help()
    {
        var pod = new PodInfo(Pod("p", "c"));
        Assert.True(_plugin.Awaits(pod, new(ClusterEvents.PersistentVolumeClaim, Object: Claim("c"))));
        Assert.False(_plugin.Awaits(pod, new(ClusterEvents.PersistentVolumeClaim, Object: Claim("d"))));
        Assert.True(_plugin.Awaits(pod, new(ClusterEvents.PersistentVolume, Object: Volume("v"))));
        Assert.True(_plugin.Awaits(pod, new(ClusterEvents.StorageClass, Object: Class("s"))));
        Assert.False(_plugin.Awaits(pod, new(ClusterEvents.StorageClass, OldObject: Class("s"), Object: Class("s"))));
        Assert.True(_plugin.Awaits(pod, new(ClusterEvents.CsiStorageCapacity, Object: Capacity("a", "a", "1Gi"))));
        Assert.True(
            _plugin.Awaits(
                pod,
                new(ClusterEvents.CsiStorageCapacity, OldObject: Capacity("a", "a", "1Gi"), Object: Capacity("a", "a", "2Gi"))
            )
        );
        Assert.False(
            _plugin.Awaits(
                pod,
                new(ClusterEvents.CsiStorageCapacity, OldObject: Capacity("a", "a", "2Gi"), Object: Capacity("a", "a", "1Gi"))
            )
        );
    }

    private string Filter(V1Pod pod) => Make.Filter(_plugin, pod, Make.Snapshot([Make.Node("a"), Make.Node("b"), Make.Node("c")]));

    private CycleState Reserve(V1Pod pod, string node)
    {
        var (state, info) = (new CycleState(), new PodInfo(pod));
        Assert.Null(_plugin.PreFilter(state, info, Make.Snapshot([])));
        Assert.Null(_plugin.Reserve(state, info, node));
        Assert.True(_plugin.NeedsPreBind(state, info, node));
        return state;
    }

    private async Task FailsAsync(Task binding, string message)
    {
        await Eventually.TrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                return binding.IsCompleted;
            },
            "it gives up"
        );
        Assert.Equal(message, (await Assert.ThrowsAsync<PluginException>(() => binding)).Message);
    }

    private async Task CreateNodesAsync()
    {
        foreach (var name in (string[])["a", "b", "c"])
            await _cluster.CreateAsync(Make.Node(name));
    }

    /// <summary>Plays the controller manager.</summary>
    private Task CompleteAsync(string claim, string volume) => ChangeAsync(claim, c =>
        {
            c.Spec.VolumeName = volume;
            c.Metadata.Annotations["pv.kubernetes.io/bind-completed"] = "yes";
        });

    private async Task ChangeAsync(string name, Action<V1PersistentVolumeClaim> change)
    {
        var claim = await ClaimAsync(name);
        claim.Metadata.Annotations ??= new Dictionary<string, string>();
        change(claim);
        await _cluster.Client.Resources<V1PersistentVolumeClaim>().UpdateAsync(claim, TestContext.Current.CancellationToken);
    }

    private Task<V1PersistentVolumeClaim> ClaimAsync(string name) =>
        _cluster.Client.Resources<V1PersistentVolumeClaim>().GetAsync("default", name, TestContext.Current.CancellationToken);

    private Task<V1PersistentVolume> VolumeAsync(string name) =>
        _cluster.Client.Resources<V1PersistentVolume>().GetAsync(null, name, TestContext.Current.CancellationToken);

    private static string? SelectedNode(V1PersistentVolumeClaim claim) =>
        claim.Metadata.Annotations?.TryGetValue("volume.kubernetes.io/selected-node", out var node) == true ? node : null;

    private static V1CSIStorageCapacity Capacity(string name, string node, string free, string? largest = null) =>
        new()
        {
            Metadata = new() { Name = name, NamespaceProperty = "default" },
            StorageClassName = "counted",
            NodeTopology = new() { MatchLabels = new Dictionary<string, string> { [Hostname] = node } },
            Capacity = new(free),
            MaximumVolumeSize = largest is null ? null : new(largest),
        };

    private static V1Pod Ephemeral(string name) =>
        Make.Pod(name, with: p => p.Spec.Volumes = [new() { Name = "scratch", Ephemeral = new() }]);
}
