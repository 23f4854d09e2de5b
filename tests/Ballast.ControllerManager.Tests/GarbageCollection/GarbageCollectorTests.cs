using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.ControllerManager.GarbageCollection;
using Ballast.ControllerManager.Ownership;
using Ballast.Testing;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.GarbageCollection;

public sealed class GarbageCollectorTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    private ResourceClient<V1ReplicaSet> Sets => _cluster.Client.Resources<V1ReplicaSet>();

    private ResourceClient<V1ConfigMap> Maps => _cluster.Client.Resources<V1ConfigMap>();

    /// <summary>The graph must know a child before its owner is let go of: one that was made later has gone with its own owner.</summary>
    private async Task GraphKnowsAsync(string map)
    {
        await CreateMapAsync("probe", await Sets.CreateAsync(Make.ReplicaSet("probe", 0), Cluster.Cancel));
        await Sets.DeleteAsync("default", "probe", null, Cluster.Cancel);
        await MapsAreAsync(map);
    }

    [Fact]
    public async Task Dependents_follow_an_owner_that_is_deleted()
    {
        await _cluster.RunAsync(c => new GarbageCollector(c));
        var owner = await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        await CreateMapAsync("child", owner);
        await CreateMapAsync("stranger");
        await Sets.DeleteAsync("default", "owner", new() { PropagationPolicy = PropagationPolicy.Background }, Cluster.Cancel);
        await MapsAreAsync("stranger");
    }

    /// <summary>However long the collector stands still between its look and its deletion.</summary>
    [Fact]
    public async Task A_dependent_that_is_freed_after_it_was_judged_stays()
    {
        var owner = await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        await CreateMapAsync("freed", owner);
        await Sets.DeleteAsync("default", "owner", null, Cluster.Cancel);
        var tried = 0;
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (
                request.Method == HttpMethod.Delete
                && request.RequestUri!.AbsolutePath.EndsWith("/freed", StringComparison.Ordinal)
                && Interlocked.Increment(ref tried) == 1
            )
                await Maps.MergePatchAsync("default", "freed", "{\"metadata\":{\"ownerReferences\":null}}", cancel);
            return null;
        };
        await _cluster.RunAsync(c => new GarbageCollector(c));
        await _cluster.UntilAsync(() => Task.FromResult(tried > 0), "the collector to delete it");
        await GraphKnowsAsync("freed");
    }

    /// <summary>A tenant who knows an owner's uid names it where it is not, and the collector must not believe that it is gone.</summary>
    [Fact]
    public async Task An_owner_that_is_named_in_another_namespace_keeps_its_dependents()
    {
        var owner = await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        var stolen = new V1OwnerReference
        {
            ApiVersion = "apps/v1",
            Kind = "ReplicaSet",
            Name = "nothing",
            Uid = owner.Metadata.Uid,
        };
        await Maps.CreateAsync(
            new()
            {
                Metadata = new()
                {
                    Name = "a-evil",
                    NamespaceProperty = "attacker",
                    OwnerReferences = [stolen],
                },
            },
            Cluster.Cancel
        );
        var second = await Sets.CreateAsync(Make.ReplicaSet("second", 0), Cluster.Cancel);
        await CreateMapAsync("child", owner, second);
        await _cluster.RunAsync(c => new GarbageCollector(c));
        await _cluster.UntilAsync(async () => await Maps.FindAsync("attacker", "a-evil", Cluster.Cancel) is null, "the tenant's own to go");

        // Only now is the child judged: one of its owners is gone, and the other one is not.
        await Sets.DeleteAsync("default", "second", null, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () => (await Maps.FindAsync("default", "child", Cluster.Cancel))?.Metadata.OwnerReferences is not { Count: 2 },
            "the child to be judged"
        );
        Assert.Equal(owner.Metadata.Uid, Assert.Single((await _cluster.GetAsync<V1ConfigMap>("child")).Metadata.OwnerReferences).Uid);

        await Sets.DeleteAsync("default", "owner", null, Cluster.Cancel);
        await MapsAreAsync();
    }

    [Fact]
    public async Task Dependents_of_an_owner_that_went_while_nobody_looked_go_too()
    {
        var owner = await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        await CreateMapAsync("child", owner);
        await Sets.DeleteAsync("default", "owner", null, Cluster.Cancel);
        await _cluster.RunAsync(c => new GarbageCollector(c));
        await MapsAreAsync();
    }

    [Fact]
    public async Task An_owner_of_the_same_name_with_another_uid_is_no_owner()
    {
        var first = await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        await CreateMapAsync("child", first);
        await Sets.DeleteAsync("default", "owner", null, Cluster.Cancel);
        await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        await _cluster.RunAsync(c => new GarbageCollector(c));
        await MapsAreAsync();
        Assert.Single(await _cluster.ListAsync<V1ReplicaSet>());
    }

    [Fact]
    public async Task An_object_with_one_owner_left_stays_and_forgets_the_other()
    {
        await _cluster.RunAsync(c => new GarbageCollector(c));
        var gone = await Sets.CreateAsync(Make.ReplicaSet("gone", 0), Cluster.Cancel);
        var kept = await Sets.CreateAsync(Make.ReplicaSet("kept", 0), Cluster.Cancel);
        await CreateMapAsync("child", gone, kept);
        await Sets.DeleteAsync("default", "gone", null, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1ConfigMap>("child")).Metadata.OwnerReferences is [var only] && only.Uid == kept.Metadata.Uid,
            "one owner"
        );
    }

    [Fact]
    public async Task An_owner_without_a_namespace_is_found_and_its_dependents_stay()
    {
        var node = await _cluster.Client.Resources<V1Node>().CreateAsync(new() { Metadata = new() { Name = "node-1" } }, Cluster.Cancel);
        await CreateMapAsync("mirror", node);
        // The node is not watched yet when the map is: the graph knows it from the reference alone.
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.AbsolutePath == "/api/v1/nodes")
                await Task.Delay(Timeout.Infinite, cancel);
            return null;
        };
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        await using var other = new Cluster(time, server: _cluster.Server);
        await other.RunAsync(c => new GarbageCollector(c));
        await CreateMapAsync("probe", (await Sets.CreateAsync(Make.ReplicaSet("probe", 0), Cluster.Cancel)));
        await Sets.DeleteAsync("default", "probe", null, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () =>
            {
                time.Advance(TimeSpan.FromSeconds(10)); // the collector does not wait for a kind that never answers
                return (await _cluster.ListAsync<V1ConfigMap>()) is [{ Metadata.Name: "mirror" }];
            },
            "the probe to be collected, and the mirror not"
        );
    }

    [Fact]
    public async Task In_the_foreground_the_owner_goes_last()
    {
        await _cluster.RunAsync(c => new GarbageCollector(c));
        var owner = await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        await CreateMapAsync("child", owner);
        await Maps.MergePatchAsync(
            "default",
            "child",
            new { metadata = new { finalizers = new[] { "example.com/wait" } } },
            Cluster.Cancel
        );
        await GraphKnowsAsync("child");
        await Sets.DeleteAsync("default", "owner", new() { PropagationPolicy = PropagationPolicy.Foreground }, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1ConfigMap>("child")).Metadata.DeletionTimestamp is not null,
            "the child to be deleted"
        );
        Assert.Contains("foregroundDeletion", (await _cluster.GetAsync<V1ReplicaSet>("owner")).Metadata.Finalizers);
        await Maps.MergePatchAsync("default", "child", "{\"metadata\":{\"finalizers\":null}}", Cluster.Cancel);
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1ReplicaSet>()).Count == 0, "the owner to go");
    }

    [Fact]
    public async Task Orphaned_dependents_stay_without_their_owner()
    {
        await _cluster.RunAsync(c => new GarbageCollector(c));
        var owner = await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        await CreateMapAsync("child", owner);
        await GraphKnowsAsync("child");
        await Sets.DeleteAsync("default", "owner", new() { PropagationPolicy = PropagationPolicy.Orphan }, Cluster.Cancel);
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1ReplicaSet>()).Count == 0, "the owner to go");
        Assert.Empty((await _cluster.GetAsync<V1ConfigMap>("child")).Metadata.OwnerReferences ?? []);
    }

    [Fact]
    public async Task Custom_resources_are_followed_from_a_few_seconds_after_they_are_served()
    {
        await _cluster.RunAsync(c => new GarbageCollector(c));
        _cluster.Server.Serve(new("example.com", "v1", "widgets"), "Widget", isNamespaced: true);
        var widgets = _cluster.Client.MetadataOf(new("example.com", "v1", "widgets"));
        var owner = await widgets.CreateAsync(
            new()
            {
                Metadata = new() { Name = "w", NamespaceProperty = "default" },
            },
            Cluster.Cancel
        );
        await CreateMapAsync("child", owner with { ApiVersion = "example.com/v1", Kind = "Widget" });
        await widgets.DeleteAsync("default", "w", null, Cluster.Cancel);
        await MapsAreAsync();
    }

    [Fact]
    public async Task An_owner_in_the_foreground_goes_if_somebody_else_deletes_its_dependent_first()
    {
        await CreateMapAsync("taken", await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel));
        await Sets.DeleteAsync("default", "owner", new() { PropagationPolicy = "Foreground" }, Cluster.Cancel);
        var tried = 0;
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (request.Method == HttpMethod.Delete && Interlocked.Increment(ref tried) == 1)
                await Maps.DeleteAsync("default", "taken", null, cancel);
            return null;
        };

        await _cluster.RunAsync(c => new GarbageCollector(c));

        await _cluster.UntilAsync(async () => tried > 1 && await Sets.FindAsync("default", "owner", Cluster.Cancel) is null, "its end");
    }

    [Theory]
    [InlineData("Background")]
    [InlineData("Foreground")]
    public async Task A_circle_of_owners_does_not_block_a_deletion(string policy)
    {
        await CreateMapAsync("a");
        await CreateMapAsync("b", await _cluster.GetAsync<V1ConfigMap>("a"));
        await CreateMapAsync("c", await _cluster.GetAsync<V1ConfigMap>("b"));
        V1OwnerReference[] ownerReferences = [(await _cluster.GetAsync<V1ConfigMap>("c")).NewControllerReference()];
        await Maps.MergePatchAsync("default", "a", new { metadata = new { ownerReferences } }, Cluster.Cancel);
        await Maps.DeleteAsync("default", "a", new() { PropagationPolicy = policy }, Cluster.Cancel);
        await _cluster.RunAsync(c => new GarbageCollector(c));
        await MapsAreAsync();
    }

    [Fact]
    public async Task Pods_and_the_leases_of_nodes_are_collected_without_a_second_watch()
    {
        var watches = new ConcurrentQueue<string>();
        _cluster.Server.Intercept = (request, _) =>
        {
            if (request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal))
                watches.Enqueue(Uri.UnescapeDataString($"{request.RequestUri.PathAndQuery} {request.Headers.Accept}"));
            return Task.FromResult<HttpResponseMessage?>(null);
        };
        var owner = await Sets.CreateAsync(Make.ReplicaSet("owner", 0), Cluster.Cancel);
        var node = await _cluster.Client.Resources<V1Node>().CreateAsync(new() { Metadata = new() { Name = "n" } }, Cluster.Cancel);
        var (pods, leases) = (_cluster.Client.Resources<V1Pod>(), _cluster.Client.Resources<V1Lease>());
        V1ObjectMeta In(string ns) =>
            new()
            {
                Name = "child",
                NamespaceProperty = ns,
                OwnerReferences = [node.NewControllerReference()],
            };
        await pods.CreateAsync(new() { Metadata = In("default"), Spec = owner.Spec.Template.Spec }, Cluster.Cancel);
        foreach (var ns in new[] { "default", "kube-node-lease" })
            await leases.CreateAsync(new() { Metadata = In(ns) }, Cluster.Cancel);
        await _cluster.RunAsync(c => new GarbageCollector(c));

        await _cluster.Client.Resources<V1Node>().DeleteAsync(null, "n", null, Cluster.Cancel);

        await _cluster.UntilAsync(
            async () =>
                await _cluster.ListAsync<V1Pod>() is []
                && (await leases.ListAsync(new(FieldSelector: "metadata.name=child"), Cluster.Cancel)).Items is [],
            "all three to go"
        );
        Assert.Contains(watches, watch => watch.Contains("PartialObjectMetadata", StringComparison.Ordinal));
        Assert.All(watches, watch => Assert.DoesNotMatch(@"/(pods|leases)\?(?!.*!=kube-node-lease).*PartialObjectMetadata", watch));
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task CreateMapAsync(string name, params IKubernetesObject<V1ObjectMeta>[] owners) =>
        Maps.CreateAsync(
            new()
            {
                Metadata = new()
                {
                    Name = name,
                    NamespaceProperty = "default",
                    OwnerReferences =
                        owners.Length == 0 ? null : [.. owners.Select(o => o.NewControllerReference() with { Controller = null })],
                },
            },
            Cluster.Cancel
        );

    private Task MapsAreAsync(params string[] names) =>
        _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1ConfigMap>()).Select(m => m.Metadata.Name).SequenceEqual(names),
            "the config maps to be: " + string.Join(' ', names)
        );
}
