using System.Net;
using k8s;
using k8s.Models;

namespace Ballast.TestClusters.Tests;

/// <summary>What envtest's users miss.</summary>
public sealed class WorkloadTests : ClusterTest
{
    [Fact]
    public async Task Pods_become_ready_and_go_with_their_owner()
    {
        await StartAsync();
        await Cluster.ApplyAsync(Web, Cancel);
        Assert.All(await ReadyPodsAsync(2), pod => Assert.Equal("node-1", pod.Spec.NodeName));

        await Client.AppsV1.DeleteNamespacedDeploymentAsync("web", Default, cancellationToken: Cancel);
        await UntilAsync("the pods are gone", async () => (await PodsAsync()).Count == 0);
    }

    [Fact]
    public async Task A_namespace_goes_away()
    {
        await StartAsync(ApiOnly with { Controllers = ["namespace"] });
        await Cluster.ApplyAsync(
            """
            {apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: shop}}
            ---
            {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
            """,
            Cancel
        );
        await Client.CoreV1.DeleteNamespaceAsync("shop", cancellationToken: Cancel);
        await UntilAsync("shop is gone", async () =>
            (await Client.CoreV1.ListNamespaceAsync(cancellationToken: Cancel)).Items.All(ns => ns.Name() != "shop")
        );
    }

    [Fact]
    public async Task A_stateful_set_gets_its_volume()
    {
        await StartAsync();
        await Cluster.ApplyAsync(
            Web.Replace("Deployment", "StatefulSet", StringComparison.Ordinal)
                + "\n  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]",
            Cancel
        );
        await ReadyPodsAsync(2);
        var claim = await Client.CoreV1.ReadNamespacedPersistentVolumeClaimAsync("data-web-1", Default, cancellationToken: Cancel);
        Assert.Equal("Bound", claim.Status.Phase);
    }

    [Fact]
    public async Task What_is_left_out_does_not_act_and_holds_nothing_up()
    {
        await StartAsync(new() { Controllers = ["*", "-deployment", "-serviceaccount", "-nodelifecycle"] });
        await Cluster.ApplyAsync(Web, Cancel);
        await Cluster.ApplyAsync(Web.Replace("Deployment", "ReplicaSet", StringComparison.Ordinal), Cancel);
        await ReadyPodsAsync(2);
        Assert.Single((await Client.AppsV1.ListNamespacedReplicaSetAsync(Default, cancellationToken: Cancel)).Items);
        Assert.Null(
            (await Client.AppsV1.ReadNamespacedDeploymentAsync("web", Default, cancellationToken: Cancel)).Status.ObservedGeneration
        );
    }

    [Fact]
    public async Task Nothing_connects_to_a_node_that_does_not_exist()
    {
        await StartAsync(ApiOnly);
        var refusal = await RefusedAsync(HttpStatusCode.NotImplemented, () =>
            Client.CoreV1.ReadNamespacedPodLogAsync("web", Default, cancellationToken: Cancel)
        );
        Assert.Contains("there is no pods/log", refusal.Content, StringComparison.Ordinal);
    }
}
