using Ballast.ControllerManager.ReplicationControllers;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.ReplicationControllers;

/// <summary>What is particular to them; the rest they share with ReplicaSets.</summary>
public sealed class ReplicationControllerTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task Keeps_as_many_pods_as_asked_for_and_reports_them()
    {
        await StartAsync("web", 3);
        await AvailableAsync(3);
        Assert.All(await _cluster.ListAsync<V1Pod>(), p =>
            Assert.True(
                p.Metadata.OwnerReferences.Single() is { ApiVersion: "v1", Kind: "ReplicationController", Name: "web", Controller: true }
            )
        );
        await _cluster
            .Client.Resources<V1ReplicationController>()
            .MergePatchAsync("default", "web", new { spec = new { replicas = 1 } }, Cluster.Cancel);
        await AvailableAsync(1);
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()).Count == 1, "the others to be gone");
    }

    [Fact]
    public async Task Adopts_orphans_that_match_and_releases_pods_that_no_longer_do()
    {
        await _cluster.Client.Resources<V1Pod>().CreateAsync(Make.Pod("stray", "web"), Cluster.Cancel);
        await StartAsync("web", 1);
        await AvailableAsync(1);
        Assert.Equal("web", Assert.Single(await _cluster.ListAsync<V1Pod>()).Metadata.OwnerReferences.Single().Name);

        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", "stray", new { metadata = new { labels = new { app = "other" } } }, Cluster.Cancel);

        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1Pod>("stray")).Metadata.OwnerReferences is null or { Count: 0 },
            "the release"
        );
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()).Count == 2, "its replacement");
    }

    [Fact]
    public async Task Without_a_selector_it_adopts_nobody()
    {
        await _cluster.Client.Resources<V1Pod>().CreateAsync(Make.Pod("stray", "other"), Cluster.Cancel);
        await StartAsync("web", 0, selector: null);
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1ReplicationController>("web")).Status?.ObservedGeneration == 1,
            "the sync"
        );
        Assert.Null((await _cluster.GetAsync<V1Pod>("stray")).Metadata.OwnerReferences);
    }

    [Fact]
    public async Task A_refused_pod_is_reported()
    {
        _cluster.Refuse = pod => pod.Metadata.GenerateName == "web-" ? "exceeded quota" : null;
        await StartAsync("web", 1);
        await _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1ReplicationController>("web")).Status?.Conditions
                    is [{ Type: "ReplicaFailure", Status: "True", Reason: "FailedCreate", Message: "exceeded quota" }],
            "the failure"
        );
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task StartAsync(string name, int replicas, string? selector = "web")
    {
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new ReplicationManager(c));
        await _cluster
            .Client.Resources<V1ReplicationController>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = name, NamespaceProperty = "default" },
                    Spec = new()
                    {
                        Replicas = replicas,
                        Selector = selector is null ? null : Make.Labels(selector),
                        Template = Make.Template(name, "app:1"),
                    },
                },
                Cluster.Cancel
            );
    }

    private Task AvailableAsync(int count) =>
        _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1ReplicationController>("web")).Status is { } s
                && s.AvailableReplicas == count
                && s.Replicas == count,
            $"{count} available"
        );
}
