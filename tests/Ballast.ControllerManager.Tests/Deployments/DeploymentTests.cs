using Ballast.ControllerManager.Deployments;
using Ballast.ControllerManager.ReplicaSets;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.Deployments;

public sealed class DeploymentTests : IAsyncDisposable
{
    private const string Revision = "deployment.kubernetes.io/revision";
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task A_new_deployment_gets_a_replica_set_and_becomes_available()
    {
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 3));
        var done = await CompleteAsync("web", 3);
        var set = Assert.Single(await _cluster.ListAsync<V1ReplicaSet>());
        var hash = set.Metadata.Labels["pod-template-hash"];
        Assert.Equal($"web-{hash}", set.Metadata.Name);
        Assert.Equal(hash, set.Spec.Selector.MatchLabels["pod-template-hash"]);
        Assert.Equal(hash, set.Spec.Template.Metadata.Labels["pod-template-hash"]);
        Assert.Equal("1", set.Metadata.Annotations[Revision]);
        Assert.Equal("3", set.Metadata.Annotations["deployment.kubernetes.io/desired-replicas"]);
        Assert.Equal("4", set.Metadata.Annotations["deployment.kubernetes.io/max-replicas"]);
        Assert.Equal("1", done.Metadata.Annotations[Revision]);
        Assert.Equal(("True", "MinimumReplicasAvailable"), Condition(done, "Available"));
        Assert.Equal(("True", "NewReplicaSetAvailable"), Condition(done, "Progressing"));
        await _cluster.Events.UntilAsync($"Normal ScalingReplicaSet Scaled up replica set {set.Metadata.Name} from 0 to 3");
    }

    [Fact]
    public async Task A_rolling_update_replaces_all_pods_and_keeps_within_its_limits()
    {
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 8, maxSurge: "2", maxUnavailable: "1"));
        await CompleteAsync("web", 8);
        var (most, fewestReady) = (0, int.MaxValue);
        using var watching = new CancellationTokenSource();
        var observe = Task.Run(
            async () =>
            {
                while (!watching.IsCancellationRequested)
                {
                    most = Math.Max(most, (await SizesAsync()).Sum());
                    var alive = (await _cluster.ListAsync<V1Pod>()).Where(p => p.Metadata.DeletionTimestamp is null);
                    fewestReady = Math.Min(
                        fewestReady,
                        alive.Count(p => p.Status?.Conditions?.Any(c => c.Type == "Ready" && c.Status == "True") == true)
                    );
                }
            },
            Cluster.Cancel
        );
        await SetImageAsync("web", "app:2");
        await CompleteAsync("web", 8, generation: 2);
        await watching.CancelAsync();
        await observe;
        Assert.All(await PodsAsync(), p => Assert.Equal("app:2", p.Spec.Containers[0].Image));
        Assert.InRange(most, 8, 10);
        Assert.InRange(fewestReady, 7, 8);
        var old = Assert.Single(await _cluster.ListAsync<V1ReplicaSet>(), s => s.Spec.Replicas == 0);
        Assert.Equal("1", old.Metadata.Annotations[Revision]);
    }

    [Fact]
    public async Task A_rollout_of_broken_pods_stops_and_leaves_the_old_ones_serving()
    {
        _cluster.BecomesReady = p => p.Spec.Containers[0].Image != "broken";
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 4, maxSurge: "1", maxUnavailable: "1"));
        await CompleteAsync("web", 4);
        await SetImageAsync("web", "broken");
        await _cluster.UntilAsync(async () => (await SizesAsync()).SequenceEqual([2, 3]), "two broken and three old");
        var status = (await _cluster.GetAsync<V1Deployment>("web")).Status;
        Assert.True(status.AvailableReplicas >= 3);
    }

    [Fact]
    public async Task Scaled_during_a_rollout_old_and_new_grow_in_proportion()
    {
        _cluster.BecomesReady = p => p.Spec.Containers[0].Image != "broken";
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 10, maxSurge: "3", maxUnavailable: "2"));
        await CompleteAsync("web", 10);
        await SetImageAsync("web", "broken");
        await _cluster.UntilAsync(async () => (await SizesAsync()).SequenceEqual([5, 8]), "five broken and eight old");

        await PatchAsync("web", new { spec = new { replicas = 30 } });

        await _cluster.UntilAsync(async () => (await SizesAsync()).SequenceEqual([13, 20]), "thirteen broken and twenty old");
    }

    [Fact]
    public async Task The_proportion_is_of_the_real_sizes_while_the_cache_is_behind()
    {
        _cluster.BecomesReady = p => p.Spec.Containers[0].Image != "broken";
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 10, maxSurge: "3", maxUnavailable: "2"));
        await CompleteAsync("web", 10);
        RefuseToScaleReplicaSetsTo(5);
        await SetImageAsync("web", "broken");
        await _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1ReplicaSet>()).Any(HasSettledAtEight) && (await SizesAsync()).SequenceEqual([3, 8]),
            "three broken and eight old"
        );
        var release = _cluster.Server.HoldWatches("replicasets");
        // The new set grows to 5 while the controller's cache still shows 3. The test scales it, because the controller may never do so:
        // once the set's status changes, each write from that cache has a conflict.
        var broken = Assert.Single(await _cluster.ListAsync<V1ReplicaSet>(), s => s.Spec.Replicas == 3);
        await _cluster
            .Client.Resources<V1ReplicaSet>()
            .MergePatchAsync("default", broken.Name(), new { spec = new { replicas = 5 } }, Cluster.Cancel);

        await PatchAsync("web", new { spec = new { replicas = 30 } });
        await _cluster.UntilAsync(async () => (await SizesAsync()).Max() > 8, "the old ones to grow");
        release();

        await _cluster.UntilAsync(async () => (await SizesAsync()).Sum() == 33, "both to grow");
        Assert.Equal([13, 20], await SizesAsync());

        // A later write of its status could conflict with scaling it, and the controller's retry may then be a minute away.
        static bool HasSettledAtEight(V1ReplicaSet set) =>
            set.Status is { Replicas: 8, AvailableReplicas: 8, TerminatingReplicas: null or 0 };
    }

    [Fact]
    public async Task A_change_during_a_rollout_is_rolled_out_at_once()
    {
        _cluster.BecomesReady = p => p.Spec.Containers[0].Image != "broken";
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 4, maxSurge: "1", maxUnavailable: "0"));
        await CompleteAsync("web", 4);
        await SetImageAsync("web", "broken");
        await _cluster.UntilAsync(async () => (await SizesAsync()).SequenceEqual([1, 4]), "a rollout that has begun");

        await SetImageAsync("web", "app:3");

        await CompleteAsync("web", 4, generation: 3);
        Assert.Equal([0, 0, 4], await SizesAsync());
    }

    [Fact]
    public async Task Going_back_uses_the_old_replica_set_under_a_new_revision()
    {
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 2));
        await CompleteAsync("web", 2);
        var first = Assert.Single(await _cluster.ListAsync<V1ReplicaSet>()).Metadata.Name;
        await SetImageAsync("web", "app:2");
        await CompleteAsync("web", 2, generation: 2);
        await SetImageAsync("web", "app:1");
        var back = await CompleteAsync("web", 2, generation: 3);
        Assert.Equal("3", back.Metadata.Annotations[Revision]);
        var set = await _cluster.GetAsync<V1ReplicaSet>(first);
        Assert.Equal(2, set.Spec.Replicas);
        Assert.Equal("3", set.Metadata.Annotations[Revision]);
        Assert.Equal("1", set.Metadata.Annotations["deployment.kubernetes.io/revision-history"]);
        Assert.Equal(2, (await _cluster.ListAsync<V1ReplicaSet>()).Count);
    }

    [Fact]
    public async Task A_paused_deployment_scales_but_does_not_roll()
    {
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 2));
        await CompleteAsync("web", 2);
        await PatchAsync(
            "web",
            new
            {
                spec = new
                {
                    paused = true,
                    replicas = 5,
                    template = Make.Template("web", "app:2"),
                },
            }
        );
        await _cluster.UntilAsync(async () => (await SizesAsync()).SequenceEqual([5]), "one replica set of five");
        await _cluster.UntilAsync(
            async () => Condition(await _cluster.GetAsync<V1Deployment>("web"), "Progressing") == ("Unknown", "DeploymentPaused"),
            "the pause to be noted"
        );
        Assert.All(await PodsAsync(), p => Assert.Equal("app:1", p.Spec.Containers[0].Image));
        await PatchAsync("web", new { spec = new { paused = false } });
        await CompleteAsync("web", 5, generation: 3);
        Assert.All(await PodsAsync(), p => Assert.Equal("app:2", p.Spec.Containers[0].Image));
    }

    [Fact]
    public async Task Recreate_ends_all_old_pods_before_it_starts_new_ones()
    {
        var mixed = false;
        await StartAsync();
        var deployment = Make.Deployment("web", 3);
        deployment.Spec.Strategy = new() { Type = "Recreate" };
        await CreateAsync(deployment);
        await CompleteAsync("web", 3);
        using var watching = new CancellationTokenSource();
        var observe = Task.Run(
            async () =>
            {
                while (!watching.IsCancellationRequested)
                    mixed |= (await _cluster.ListAsync<V1Pod>()).Select(p => p.Spec.Containers[0].Image).Distinct().Count() > 1;
            },
            Cluster.Cancel
        );
        await SetImageAsync("web", "app:2");
        await CompleteAsync("web", 3, generation: 2);
        await watching.CancelAsync();
        await observe;
        Assert.False(mixed);
    }

    [Fact]
    public async Task Only_so_many_old_replica_sets_are_kept()
    {
        await StartAsync();
        var deployment = Make.Deployment("web", 1);
        deployment.Spec.RevisionHistoryLimit = 2;
        await CreateAsync(deployment);
        for (var version = 1; version <= 5; version++)
        {
            if (version > 1)
                await SetImageAsync("web", $"app:{version}");
            await CompleteAsync("web", 1, generation: version);
        }
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1ReplicaSet>()).Count == 3, "three replica sets");
        Assert.Equal(["3", "4", "5"], (await _cluster.ListAsync<V1ReplicaSet>()).Select(s => s.Metadata.Annotations[Revision]).Order());
    }

    [Fact]
    public async Task The_longest_name_leaves_room_for_the_hash()
    {
        await StartAsync();
        var deployment = Make.Deployment("web", 0);
        deployment.Metadata.Name = new string('a', 253);
        await CreateAsync(deployment);
        await _cluster.UntilAsync(async () => (await SizesAsync()).Any(), "a replica set");
        Assert.Equal(253, (await _cluster.ListAsync<V1ReplicaSet>())[0].Name().Length);
    }

    [Fact]
    public async Task A_policy_that_lets_only_users_update_deployments_stops_no_rollout()
    {
        _cluster.Server.Intercept = (request, _) =>
            Task.FromResult<HttpResponseMessage?>(
                request.Method != HttpMethod.Get && request.RequestUri!.AbsolutePath.EndsWith("/deployments/web", StringComparison.Ordinal)
                    ? new(System.Net.HttpStatusCode.Forbidden)
                    : null
            );
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 1));
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1Deployment>("web")).GetAnnotation("deployment.kubernetes.io/revision") == "1",
            "its revision"
        );
    }

    [Fact]
    public async Task A_refused_replica_set_is_an_event()
    {
        _cluster.Server.Intercept = (request, _) =>
            Task.FromResult<HttpResponseMessage?>(
                request.Method == HttpMethod.Post && request.RequestUri!.Segments[^1] == "replicasets"
                    ? new(System.Net.HttpStatusCode.Forbidden) { Content = new StringContent("""{"kind": "Status", "message": "quota"}""") }
                    : null
            );
        await StartAsync();
        await CreateAsync(Make.Deployment("web", 1));
        await _cluster.Events.UntilAsync("Warning ReplicaSetCreateError Failed*");
    }

    [Fact]
    public void The_failure_of_an_old_replica_set_shows_too()
    {
        var (old, newest) = (Make.ReplicaSet("old", 1), Make.ReplicaSet("new", 1));
        old.Status = new()
        {
            Conditions =
            [
                new()
                {
                    Type = "ReplicaFailure",
                    Status = "True",
                    Reason = "FailedDelete",
                },
            ],
        };
        var status = Progress.RolloutStatus(Make.Deployment("web", 1), newest, [old, newest], DateTime.UtcNow);
        Assert.Contains(status.Conditions, c => c.Reason == "FailedDelete");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task StartAsync()
    {
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new DeploymentController(c), c => new ReplicaSetController(c));
    }

    private Task CreateAsync(V1Deployment deployment) => _cluster.Client.Resources<V1Deployment>().CreateAsync(deployment, Cluster.Cancel);

    private void RefuseToScaleReplicaSetsTo(int size) =>
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (request.Method != HttpMethod.Put || !request.RequestUri!.AbsolutePath.Contains("/replicasets/", StringComparison.Ordinal))
                return null;
            var set = k8s.KubernetesJson.Deserialize<V1ReplicaSet>(await request.Content!.ReadAsStringAsync(cancel));
            if (set.Spec.Replicas == size)
                throw new HttpRequestException("connection refused");
            return null;
        };

    private Task SetImageAsync(string name, string image) => PatchAsync(name, new { spec = new { template = Make.Template(name, image) } });

    private Task PatchAsync(string name, object patch) =>
        _cluster.Client.Resources<V1Deployment>().MergePatchAsync("default", name, patch, Cluster.Cancel);

    private async Task<V1Deployment> CompleteAsync(string name, int replicas, long generation = 1)
    {
        V1Deployment found = null!;
        await _cluster.UntilAsync(
            async () =>
            {
                found = await _cluster.GetAsync<V1Deployment>(name);
                return found.Status is { } s
                    && s.ObservedGeneration >= generation
                    && s.UpdatedReplicas == replicas
                    && s.Replicas == replicas
                    && s.AvailableReplicas == replicas
                    && Condition(found, "Progressing").Reason == "NewReplicaSetAvailable";
            },
            $"{name} to be complete"
        );
        return found;
    }

    private async Task<IEnumerable<V1Pod>> PodsAsync() =>
        (await _cluster.ListAsync<V1Pod>()).Where(p => p.Metadata.DeletionTimestamp is null);

    private async Task<IEnumerable<int>> SizesAsync() =>
        (await _cluster.ListAsync<V1ReplicaSet>()).Select(s => s.Spec.Replicas ?? 0).Order();

    private static (string? Status, string? Reason) Condition(V1Deployment deployment, string type) =>
        deployment.Status?.Conditions?.FirstOrDefault(c => c.Type == type) is { } found ? (found.Status, found.Reason) : (null, null);
}
