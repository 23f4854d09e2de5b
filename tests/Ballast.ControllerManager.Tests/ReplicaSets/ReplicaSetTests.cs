using Ballast.ApiMachinery.Selectors;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.ReplicaSets;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.ReplicaSets;

public sealed class ReplicaSetTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task Makes_as_many_pods_as_asked_for_and_no_more()
    {
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new ReplicaSetController(c));
        await CreateAsync(Make.ReplicaSet("web", 100));
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1ReplicaSet>("web")).Status?.AvailableReplicas == 100,
            "a hundred available"
        );
        var pods = await _cluster.ListAsync<V1Pod>();
        Assert.Equal(100, pods.Count);
        Assert.All(pods, p =>
            Assert.True(
                p.Metadata.OwnerReferences.Single() is { Kind: "ReplicaSet", Name: "web", Controller: true, BlockOwnerDeletion: true }
            )
        );
        Assert.All(pods, p => Assert.StartsWith("web-", p.Metadata.Name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Adopts_orphans_that_match_and_releases_pods_that_no_longer_do()
    {
        await _cluster.RunPodsAsync();
        await _cluster.Client.Resources<V1Pod>().CreateAsync(Make.Pod("stray", "web"), Cluster.Cancel);
        await _cluster.RunAsync(c => new ReplicaSetController(c));
        await CreateAsync(Make.ReplicaSet("web", 2));
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1ReplicaSet>("web")).Status?.AvailableReplicas == 2,
            "two available"
        );
        Assert.Equal("web", (await _cluster.GetAsync<V1Pod>("stray")).Metadata.OwnerReferences.Single().Name);
        Assert.Equal(2, (await _cluster.ListAsync<V1Pod>()).Count);
        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", "stray", new { metadata = new { labels = new { app = "other" } } }, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1Pod>("stray")).Metadata.OwnerReferences is null or { Count: 0 },
            "the release"
        );
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()).Count == 3, "its replacement");
    }

    [Fact]
    public async Task Scales_down_by_the_pods_that_are_missed_least()
    {
        _cluster.BecomesReady = p => p.Metadata.Name is "a" or "b";
        foreach (var name in (string[])["a", "b", "c", "d"])
            await _cluster.Client.Resources<V1Pod>().CreateAsync(Make.Pod(name, "web"), Cluster.Cancel);
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new ReplicaSetController(c));
        await CreateAsync(Make.ReplicaSet("web", 4));
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1ReplicaSet>("web")).Status is { Replicas: 4, ReadyReplicas: 2 },
            "four, two of them ready"
        );
        await _cluster
            .Client.Resources<V1ReplicaSet>()
            .MergePatchAsync("default", "web", new { spec = new { replicas = 2 } }, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1Pod>()).Select(p => p.Metadata.Name).SequenceEqual(["a", "b"]),
            "the ready ones to stay"
        );
    }

    [Fact]
    public void The_pod_with_the_container_that_restarts_most_goes_first()
    {
        V1Pod[] pods = [Restarted("a", 0, 2, 2), Restarted("b", 0, 3, 0), Restarted("c", 9, 2, 0)];
        Assert.Equal(["b", "c", "a"], DeletionRanking.FirstToGo(pods, [], DateTime.UtcNow).Select(p => p.Name()));

        static V1Pod Restarted(string name, int sidecar, params int[] containers)
        {
            var pod = Make.Pod(name, "web");
            pod.Spec.InitContainers = [new() { Name = "proxy", RestartPolicy = "Always" }];
            pod.Status = new()
            {
                InitContainerStatuses = [new() { Name = "proxy", RestartCount = sidecar }],
                ContainerStatuses = [.. containers.Select(count => new V1ContainerStatus { RestartCount = count })],
            };
            return pod;
        }
    }

    [Fact]
    public async Task An_owner_that_has_just_been_deleted_does_not_go_on_without_its_orphans()
    {
        var (set, pods) = (Make.ReplicaSet("web", 1), _cluster.Client.Resources<V1Pod>());
        var claims = new Claims<V1Pod>(pods, _ => Task.FromResult<k8s.IKubernetesObject<V1ObjectMeta>?>(null));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            claims.ClaimAsync(set, LabelSelector.Parse("app=web"), [Make.Pod("orphan", "web")], Cluster.Cancel)
        );
    }

    [Fact]
    public async Task A_refused_pod_is_reported_and_tried_again()
    {
        var refuse = true;
        _cluster.Refuse = _ => refuse ? "exceeded quota" : null;
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new ReplicaSetController(c));
        await CreateAsync(Make.ReplicaSet("web", 5));
        await _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1ReplicaSet>("web")).Status?.Conditions
                    is [{ Type: "ReplicaFailure", Reason: "FailedCreate", Message: "exceeded quota" }],
            "the failure"
        );
        await _cluster.Events.UntilAsync("Warning FailedCreate Error creating: exceeded quota");
        refuse = false;
        await _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1ReplicaSet>("web")).Status is { AvailableReplicas: 5 } s && s.Conditions is null or { Count: 0 },
            "all to run"
        );
    }

    [Fact]
    public async Task A_pod_that_came_and_went_unseen_is_replaced()
    {
        var watches = new TaskCompletionSource();
        await _cluster.RunAsync(c => new ReplicaSetController(c));
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.AbsolutePath == "/api/v1/pods")
                await watches.Task.WaitAsync(cancel);
            return null;
        };
        _cluster.Server.EndWatches();
        await CreateAsync(Make.ReplicaSet("web", 1));
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()).Count == 1, "the pod");
        await _cluster
            .Client.Resources<V1Pod>()
            .DeleteAsync("default", (await _cluster.ListAsync<V1Pod>())[0].Metadata.Name, null, Cluster.Cancel);
        _cluster.Server.Compact(); // no watch can tell of it now
        watches.SetResult();
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()).Count == 1, "another");
    }

    [Fact]
    public async Task An_invalid_selector_keeps_nobody_else_from_adopting()
    {
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new ReplicaSetController(c));
        var bad = Make.ReplicaSet("bad", 1);
        bad.Spec.Selector = new() { MatchExpressions = [new() { Key = "a b", OperatorProperty = "Maybe" }] };
        await CreateAsync(bad);
        await CreateAsync(Make.ReplicaSet("web", 1));
        await _cluster.UntilAsync(async () => (await _cluster.GetAsync<V1ReplicaSet>("web")).Status?.AvailableReplicas == 1, "the pod");
        await _cluster.Client.Resources<V1Pod>().CreateAsync(Make.Pod("stray", "web"), Cluster.Cancel);
        // Adopted, it is one too many.
        await _cluster.Events.UntilAsync("*SuccessfulDelete*");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task CreateAsync(V1ReplicaSet set) => _cluster.Client.Resources<V1ReplicaSet>().CreateAsync(set, Cluster.Cancel);
}
