using Ballast.ControllerManager.ClaimProtection;
using Ballast.ControllerManager.GarbageCollection;
using Ballast.ControllerManager.StatefulSets;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.StatefulSets;

public sealed class StatefulSetTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly Cluster _cluster;

    public StatefulSetTests() => _cluster = new(_time);

    [Fact]
    public async Task Pods_come_one_after_the_other_each_with_its_identity()
    {
        _cluster.BecomesReady = p => p.Metadata.Name != "web-1";
        await StartAsync();
        var set = Make.StatefulSet("web", 3, "OrderedReady", "data");
        set.Spec.Template.Spec.Volumes = [new() { Name = "data", EmptyDir = new() }, new() { Name = "tmp", EmptyDir = new() }];
        await CreateAsync(set);
        await StatusAsync(s => s is { Replicas: 2, ReadyReplicas: 1, AvailableReplicas: 1 });
        Assert.Equal(["web-0", "web-1"], await NamesAsync());
        await MakeReadyAsync("web-1");
        var status = await StatusAsync(s =>
            s is { Replicas: 3, ReadyReplicas: 3, AvailableReplicas: 3, CurrentReplicas: 3, UpdatedReplicas: 3 }
        );
        Assert.Equal((1, 0), (status.ObservedGeneration, status.CollisionCount));

        var revision = Assert.Single(await _cluster.ListAsync<V1ControllerRevision>());
        Assert.Equal((revision.Metadata.Name, revision.Metadata.Name), (status.CurrentRevision, status.UpdateRevision));
        Assert.Equal(1, revision.Revision);
        var pod = await _cluster.GetAsync<V1Pod>("web-1");
        Assert.Equal(("web-1", "peers", "web-"), (pod.Spec.Hostname, pod.Spec.Subdomain, pod.Metadata.GenerateName));
        Assert.Equal("web-1", pod.Metadata.Labels["statefulset.kubernetes.io/pod-name"]);
        Assert.Equal("1", pod.Metadata.Labels["apps.kubernetes.io/pod-index"]);
        Assert.Equal(revision.Metadata.Name, pod.Metadata.Labels["controller-revision-hash"]);
        Assert.Equal(["data data-web-1", "tmp "], pod.Spec.Volumes.Select(v => $"{v.Name} {v.PersistentVolumeClaim?.ClaimName}"));
        Assert.Equal(
            ["data-web-0", "data-web-1", "data-web-2"],
            (await _cluster.ListAsync<V1PersistentVolumeClaim>()).Select(c => c.Metadata.Name)
        );
        await _cluster.Events.UntilAsync("Normal SuccessfulCreate Create Claim data-web-1 Pod web-1 in StatefulSet web success");
        await _cluster.Events.SingleAsync("Normal SuccessfulCreate Create Pod web-1 in StatefulSet web successful");
    }

    [Fact]
    public async Task A_set_with_many_volumes_and_replicas_comes_to_its_first_pod_at_once()
    {
        var claims = _cluster.Client.Resources<V1PersistentVolumeClaim>();
        var metadata = new V1ObjectMeta
        {
            Name = "c0000-web-0",
            NamespaceProperty = "default",
            Finalizers = ["example.com/hold"],
        };
        await claims.CreateAsync(new() { Metadata = metadata, Spec = new() }, Cluster.Cancel);
        await claims.DeleteAsync("default", metadata.Name, new(), Cluster.Cancel);
        var set = Make.StatefulSet("web", 500, "Parallel", [.. Enumerable.Range(0, 1000).Select(i => $"c{i:0000}")]);
        set.Spec.Template.Spec.Volumes = [.. Enumerable.Range(0, 5000).Select(i => new V1Volume { Name = $"v{i:0000}" })];
        await StartAsync();
        await CreateAsync(set);
        const string Refusal = "Warning FailedCreate Create Pod web-0 in StatefulSet web failed error: pvc c0000-web-0 is being deleted";
        await _cluster.Events.UntilAsync(Refusal);
    }

    [Fact]
    public async Task An_update_replaces_from_the_highest_and_undo_takes_the_former_revision()
    {
        await StartAsync();
        await CreateAsync(Make.StatefulSet("web", 3));
        var first = (await StatusAsync(s => s.AvailableReplicas == 3)).UpdateRevision;
        await SetImageAsync("app:2");
        var second = (
            await StatusAsync(s => s.ObservedGeneration == 2 && s.CurrentRevision != first && s.CurrentRevision == s.UpdateRevision)
        ).UpdateRevision;
        Assert.All(await _cluster.ListAsync<V1Pod>(), p => Assert.Equal("app:2", p.Spec.Containers[0].Image));
        Assert.Equal(
            ["web-2", "web-1", "web-0"],
            (await _cluster.Events.UntilAsync("Normal SuccessfulDelete *", 3)).Select(e => e.Split(' ')[4])
        );
        await SetImageAsync("app:1");
        await StatusAsync(s => s.ObservedGeneration == 3 && s.CurrentRevision == first && s.UpdatedReplicas == 3);
        Assert.Equal(
            [(second, 2), (first, 3)],
            (await _cluster.ListAsync<V1ControllerRevision>()).OrderBy(r => r.Revision).Select(r => (r.Metadata.Name, (int)r.Revision!))
        );
    }

    [Fact]
    public async Task With_OnDelete_the_new_revision_is_current_once_every_pod_was_deleted()
    {
        await StartAsync();
        var set = Make.StatefulSet("web", 1);
        set.Spec.UpdateStrategy = new() { Type = "OnDelete" };
        await CreateAsync(set);
        var first = (await StatusAsync(s => s.AvailableReplicas == 1)).UpdateRevision;
        await SetImageAsync("app:2");
        Assert.Equal(first, (await StatusAsync(s => s.ObservedGeneration == 2)).CurrentRevision);

        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "web-0", null, Cluster.Cancel);

        await StatusAsync(s => s.CurrentRevision != first && s.CurrentRevision == s.UpdateRevision);
    }

    [Fact]
    public async Task Below_the_partition_a_lost_pod_comes_back_as_it_was()
    {
        await StartAsync();
        await CreateAsync(Make.StatefulSet("web", 3));
        await StatusAsync(s => s.AvailableReplicas == 3);
        await PatchAsync(
            new { spec = new { updateStrategy = new { rollingUpdate = new { partition = 2 } }, template = Make.Template("web", "app:2") } }
        );
        await StatusAsync(s => s is { ObservedGeneration: 2, UpdatedReplicas: 1, CurrentReplicas: 2, AvailableReplicas: 3 });
        var lost = await _cluster.GetAsync<V1Pod>("web-0");
        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "web-0", null, Cluster.Cancel);
        await UntilAsync(
            async () => (await _cluster.ListAsync<V1Pod>()).Any(p => p.Metadata.Name == "web-0" && p.Metadata.Uid != lost.Metadata.Uid),
            "the new web-0"
        );
        Assert.Equal(["app:1", "app:1", "app:2"], (await _cluster.ListAsync<V1Pod>()).Select(p => p.Spec.Containers[0].Image));
        Assert.Equal(
            lost.Metadata.Labels["controller-revision-hash"],
            (await _cluster.GetAsync<V1Pod>("web-0")).Metadata.Labels["controller-revision-hash"]
        );
    }

    [Theory]
    [InlineData("Failed")]
    [InlineData("Succeeded")]
    public async Task An_ended_pod_is_replaced_under_its_name_when_it_is_gone(string phase)
    {
        await StartAsync();
        await CreateAsync(Make.StatefulSet("web", 2));
        await StatusAsync(s => s.AvailableReplicas == 2);
        var ended = await _cluster.GetAsync<V1Pod>("web-0");
        // Somebody holds it back: until it is gone there is no other.
        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", "web-0", new { metadata = new { finalizers = (string[])["test/held"] } }, Cluster.Cancel);
        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", "web-0", new { status = new { phase } }, Cluster.Cancel, "status");
        await UntilAsync(async () => (await _cluster.GetAsync<V1Pod>("web-0")).Metadata.DeletionTimestamp is not null, "its deletion");
        await PatchAsync(new { spec = new { replicas = 3 } });
        await StatusAsync(s => s.ObservedGeneration == 2);
        Assert.Equal(["web-0", "web-1"], await NamesAsync());
        Assert.Equal(ended.Metadata.Uid, (await _cluster.GetAsync<V1Pod>("web-0")).Metadata.Uid);
        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", "web-0", new { metadata = new { finalizers = (string[])[] } }, Cluster.Cancel);
        await StatusAsync(s => s.AvailableReplicas == 3);
        Assert.NotEqual(ended.Metadata.Uid, (await _cluster.GetAsync<V1Pod>("web-0")).Metadata.Uid);
    }

    [Fact]
    public async Task Claims_go_with_the_pods_that_are_scaled_away_and_a_new_pod_waits_for_that()
    {
        await StartAsync();
        var set = Make.StatefulSet("web", 2, "Parallel", "data");
        set.Spec.PersistentVolumeClaimRetentionPolicy = new() { WhenDeleted = "Delete", WhenScaled = "Delete" };
        await CreateAsync(set);
        await StatusAsync(s => s.AvailableReplicas == 2);
        await UntilAsync(async () => (await OwnersAsync("data-web-1")).SequenceEqual(["StatefulSet web"]), "the set to own its claims");
        await PatchAsync(new { spec = new { replicas = 1 } });
        await StatusAsync(s => s is { Replicas: 1, ObservedGeneration: 2 });
        Assert.Equal(["Pod web-1"], await OwnersAsync("data-web-1"));
        await PatchAsync(new { spec = new { replicas = 2 } });
        await StatusAsync(s => s.ObservedGeneration == 3);
        Assert.Equal(["web-0"], await NamesAsync());
        // As the garbage collector does.
        await _cluster.Client.Resources<V1PersistentVolumeClaim>().DeleteAsync("default", "data-web-1", null, Cluster.Cancel);
        await StatusAsync(s => s.AvailableReplicas == 2);
    }

    [Fact]
    public async Task The_garbage_collector_deletes_the_claims_of_pods_that_are_scaled_away()
    {
        await StartAsync();
        await _cluster.RunAsync(c => new GarbageCollector(c), c => new ClaimProtectionController(c));
        var set = Make.StatefulSet("web", 3, "Parallel", "data");
        set.Spec.PersistentVolumeClaimRetentionPolicy = new() { WhenDeleted = "Retain", WhenScaled = "Delete" };
        await CreateAsync(set);
        await StatusAsync(s => s.AvailableReplicas == 3);

        await PatchAsync(new { spec = new { replicas = 1 } });

        await UntilAsync(
            async () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1)); // for retries
                return (await _cluster.ListAsync<V1PersistentVolumeClaim>()).Select(c => c.Metadata.Name).SequenceEqual(["data-web-0"]);
            },
            "the claims to go with their pods"
        );
    }

    [Fact]
    public async Task A_pod_becomes_available_after_its_time()
    {
        await StartAsync();
        var set = Make.StatefulSet("web", 2);
        set.Spec.MinReadySeconds = 3600;
        await CreateAsync(set);
        await StatusAsync(s => s is { ReadyReplicas: 1, AvailableReplicas: 0 });
        // Again and again, for the controller may just be about to set its timer.
        await UntilAsync(
            async () =>
            {
                _time.Advance(TimeSpan.FromMinutes(61));
                return (await _cluster.GetAsync<V1StatefulSet>("web")).Status.AvailableReplicas == 2;
            },
            "both to be available"
        );
    }

    [Fact]
    public async Task Old_revisions_are_kept_up_to_the_limit()
    {
        await StartAsync();
        var set = Make.StatefulSet("web", 1);
        set.Spec.RevisionHistoryLimit = 1;
        await CreateAsync(set);
        await StatusAsync(s => s.AvailableReplicas == 1);
        for (var version = 2; version <= 4; version++)
        {
            await SetImageAsync($"app:{version}");
            await StatusAsync(s => s.ObservedGeneration == version && s.CurrentRevision == s.UpdateRevision && s.AvailableReplicas == 1);
        }
        await UntilAsync(
            async () => (await _cluster.ListAsync<V1ControllerRevision>()).Select(r => r.Revision).Order().SequenceEqual([3, 4]),
            "two revisions"
        );
    }

    [Fact]
    public async Task A_revision_whose_name_is_taken_gets_the_next_one()
    {
        await StartAsync();
        await CreateAsync(Make.StatefulSet("web", 0)); // no pods: a former set's would be the garbage collector's
        var name = (await StatusAsync(s => s.UpdateRevision is not null)).UpdateRevision;
        await _cluster.Client.Resources<V1StatefulSet>().DeleteAsync("default", "web", null, Cluster.Cancel);
        await CreateAsync(Make.StatefulSet("web", 0)); // the former one's revision still has the name
        var status = await StatusAsync(s => s.UpdateRevision is not null);
        Assert.Equal(1, status.CollisionCount);
        Assert.NotEqual(name, status.UpdateRevision);
    }

    /// <summary>A revision without labels is not adopted, just like one that a stale cache still shows with its old owner.</summary>
    [Theory]
    [InlineData("""{"metadata": {"ownerReferences": null}}""")]
    [InlineData("""{"metadata": {"ownerReferences": null, "labels": null}}""")]
    public async Task Orphans_are_adopted_with_their_history(string ofRevision)
    {
        await StartAsync();
        await CreateAsync(Make.StatefulSet("web", 2));
        var revision = (await StatusAsync(s => s.AvailableReplicas == 2)).UpdateRevision;
        var uids = (await _cluster.ListAsync<V1Pod>()).Select(p => p.Metadata.Uid).ToList();
        await _cluster.Client.Resources<V1StatefulSet>().DeleteAsync("default", "web", null, Cluster.Cancel);
        var orphan = new { metadata = new { ownerReferences = (string[])[] } }; // as the garbage collector does with --cascade=orphan
        foreach (var name in await NamesAsync())
            await _cluster.Client.Resources<V1Pod>().MergePatchAsync("default", name, orphan, Cluster.Cancel);
        await _cluster.Client.Resources<V1ControllerRevision>().MergePatchAsync("default", revision, ofRevision, Cluster.Cancel);
        await CreateAsync(Make.StatefulSet("web", 2));
        Assert.Equal(revision, (await StatusAsync(s => s.AvailableReplicas == 2)).UpdateRevision);
        Assert.Equal(uids, (await _cluster.ListAsync<V1Pod>()).Select(p => p.Metadata.Uid));
    }

    [Fact]
    public async Task A_claim_of_another_controller_is_used_and_left_to_it_with_a_warning()
    {
        var claim = Make.Claim("data-web-0");
        claim.Metadata.OwnerReferences =
        [
            new()
            {
                ApiVersion = "example.com/v1",
                Kind = "Database",
                Name = "db",
                Uid = "db",
                Controller = true,
            },
        ];
        await _cluster.Client.Resources<V1PersistentVolumeClaim>().CreateAsync(claim, Cluster.Cancel);
        await StartAsync();
        var set = Make.StatefulSet("web", 1, "OrderedReady", "data");
        set.Spec.PersistentVolumeClaimRetentionPolicy = new() { WhenDeleted = "Delete", WhenScaled = "Retain" };
        await CreateAsync(set);
        await StatusAsync(s => s.AvailableReplicas == 1);
        await _cluster.Events.UntilAsync("Warning ConflictingController PersistentVolumeClaim data-web-0 *");
        Assert.Equal(["Database db"], await OwnersAsync("data-web-0"));
    }

    [Fact]
    public async Task A_copy_of_its_pod_in_another_namespace_is_not_its_own()
    {
        await StartAsync();
        await CreateAsync(Make.StatefulSet("web", 1, "OrderedReady"));
        await StatusAsync(s => s.ReadyReplicas == 1);
        var (pods, own) = (_cluster.Client.Resources<V1Pod>(), await _cluster.GetAsync<V1Pod>("web-0"));
        await pods.CreateAsync(
            own with
            {
                Metadata = own.Metadata with { NamespaceProperty = "other", Uid = null, ResourceVersion = null, Finalizers = ["a.io/b"] },
            },
            Cluster.Cancel
        );

        await pods.DeleteAsync(own.Namespace(), "web-0", new() { GracePeriodSeconds = 0 }, Cluster.Cancel);

        await _cluster.UntilAsync(
            async () => await pods.FindAsync(own.Namespace(), "web-0", Cluster.Cancel) is { } now && now.Uid() != own.Uid(),
            "its own is replaced"
        );
    }

    [Fact]
    public async Task A_revision_cannot_choose_the_namespace_of_a_pod()
    {
        await StartAsync();
        var set = Make.StatefulSet("web", 1, "OrderedReady");
        set.Spec.Template.Metadata.NamespaceProperty = "kube-system";
        await CreateAsync(set);
        await StatusAsync(s => s.ReadyReplicas == 1);
        var revision = Assert.Single(await _cluster.ListAsync<V1ControllerRevision>());
        await _cluster
            .Client.Resources<V1ControllerRevision>()
            .MergePatchAsync(
                revision.Namespace(),
                revision.Name(),
                """{"data":{"metadata":{"namespace":"kube-system"}}}""",
                Cluster.Cancel
            );

        await _cluster
            .Client.Resources<V1StatefulSet>()
            .MergePatchAsync(revision.Namespace(), "web", """{"spec":{"replicas":2}}""", Cluster.Cancel);

        await StatusAsync(s => s.ReadyReplicas == 2);
        Assert.Empty((await _cluster.Client.Resources<V1Pod>().ListAsync(new("kube-system"), Cluster.Cancel)).Items);
    }

    [Fact]
    public async Task Bad_sets_keep_nobody_else_from_running()
    {
        _cluster.Refuse = pod => pod.Metadata.Name.StartsWith("refused-", StringComparison.Ordinal) ? "exceeded quota" : null;
        await StartAsync();
        var forever = Make.StatefulSet("forever", 2);
        forever.Spec.MinReadySeconds = int.MaxValue;
        var selector = Make.StatefulSet("selector", 1);
        selector.Spec.Selector = new() { MatchExpressions = [new() { Key = "a b", OperatorProperty = "Maybe" }] };
        var share = Make.StatefulSet("share", 1);
        share.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable = "many%";
        foreach (
            var bad in (V1StatefulSet[])
                [forever, selector, share, Make.StatefulSet("billions", int.MaxValue), Make.StatefulSet("refused", 1)]
        )
            await CreateAsync(bad);
        await _cluster.Events.UntilAsync("Warning FailedCreate Create Pod refused-0 in StatefulSet refused failed error: exceeded quota");
        await UntilAsync(async () => (await NamesAsync()).Contains("forever-0"), "the first of forever");
        await CreateAsync(Make.StatefulSet("web", 2));
        await StatusAsync(s => s.AvailableReplicas == 2);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>Time goes on a little: syncs that failed are tried again.</summary>
    private Task UntilAsync(Func<Task<bool>> holds, string what) =>
        _cluster.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(1));
                return holds();
            },
            what
        );

    private async Task StartAsync()
    {
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new StatefulSetController(c));
    }

    private Task CreateAsync(V1StatefulSet set) => _cluster.Client.Resources<V1StatefulSet>().CreateAsync(set, Cluster.Cancel);

    private Task PatchAsync(object patch) =>
        _cluster.Client.Resources<V1StatefulSet>().MergePatchAsync("default", "web", patch, Cluster.Cancel);

    private Task SetImageAsync(string image) => PatchAsync(new { spec = new { template = Make.Template("web", image) } });

    private Task MakeReadyAsync(string pod) =>
        _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync(
                "default",
                pod,
                new
                {
                    status = new
                    {
                        phase = "Running",
                        conditions = new[]
                        {
                            new
                            {
                                type = "Ready",
                                status = "True",
                                lastTransitionTime = _time.GetUtcNow().UtcDateTime,
                            },
                        },
                    },
                },
                Cluster.Cancel,
                "status"
            );

    private async Task<V1StatefulSetStatus> StatusAsync(Func<V1StatefulSetStatus, bool> holds)
    {
        V1StatefulSetStatus? status = null;
        await UntilAsync(
            async () => (status = (await _cluster.GetAsync<V1StatefulSet>("web")).Status) is not null && holds(status),
            "the status"
        );
        return status!;
    }

    private async Task<IEnumerable<string>> NamesAsync() => (await _cluster.ListAsync<V1Pod>()).Select(p => p.Metadata.Name);

    private async Task<IEnumerable<string>> OwnersAsync(string claim) =>
        ((await _cluster.GetAsync<V1PersistentVolumeClaim>(claim)).Metadata.OwnerReferences ?? []).Select(o => $"{o.Kind} {o.Name}");
}
