using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary>From Kubernetes 1.36 to 1.37 and back, with servers of both in between, while clients write and read.</summary>
[Trait("Category", "Correctness")]
public sealed class KubernetesUpgradeTests
{
    private const string Scaler = """
        apiVersion: autoscaling/v2
        kind: HorizontalPodAutoscaler
        metadata: {name: idle}
        spec:
          scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: absent}
          minReplicas: 0
          maxReplicas: 2
          metrics: [{type: External, external: {metric: {name: queue}, target: {type: Value, value: "1"}}}]
        """;

    private const string Pods =
        "jsonpath={range .items[*]}{.metadata.uid} {.status.containerStatuses[0].containerID} {.status.containerStatuses[0].restartCount}{'\\n'}{end}";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    [Fact]
    [Trait("Category", "Long")]
    public async Task No_request_fails_no_field_is_lost_and_no_container_restarts()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "3", "--workers", "1", "--kubernetes-version", "1.36");
        await cluster.KubectlAsync("create", "deployment", "web", "--image=x", "--replicas=2");
        await cluster.KubectlAsync("rollout", "status", "deployment/web", "--timeout=60s");
        var (pods, manifests) = (await cluster.KubectlAsync("get", "pods", "-o", Pods), Manifests(cluster));
        Assert.Contains("nothing was changed", (await ApplyAsync(cluster)).MustSucceed().Output, StringComparison.Ordinal);
        await IsAsync(cluster, "v1.36.2");
        await using var load = SteadyLoad.Start(cluster.Kubeconfig);
        await using var history = RegisterHistory.Start(cluster.Kubeconfig);

        var forward = (await ApplyAsync(cluster, "--kubernetes-version", "1.37")).MustSucceed();
        Assert.True(
            forward.Error.LastIndexOf("kube-apiserver", StringComparison.Ordinal)
                < forward.Error.IndexOf("kube-scheduler", StringComparison.Ordinal),
            forward.Error
        );
        await IsAsync(cluster, "v1.37.0");
        await TestCluster.EventuallyAsync(
            async () =>
                (await cluster.KubectlAsync("get", "clustertrustbundles")).Contains("kube-apiserver-serving", StringComparison.Ordinal),
            Limit,
            "the published trust bundle"
        );
        await cluster.KubectlWithAsync(Scaler, "create", "-f", "-");

        var refused = await ApplyAsync(cluster, "--kubernetes-version", "1.36");
        Assert.Equal(2, refused.Code);
        Assert.Contains("default/idle uses spec.minReplicas", refused.Error, StringComparison.Ordinal);
        Assert.Contains("1 object uses", refused.Error, StringComparison.Ordinal);
        await IsAsync(cluster, "v1.37.0");

        var back = (await ApplyAsync(cluster, "--kubernetes-version", "1.36", "--force")).MustSucceed();
        Assert.True(
            back.Error.LastIndexOf("kube-scheduler", StringComparison.Ordinal)
                < back.Error.IndexOf("kube-apiserver", StringComparison.Ordinal),
            back.Error
        );
        await IsAsync(cluster, "v1.36.2");
        Assert.Equal(manifests, Manifests(cluster)); // so an earlier build can run them
        Assert.Equal("0", await cluster.KubectlAsync("label", "hpa", "idle", "a=b", "-o", "jsonpath={.spec.minReplicas}"));
        Assert.Equal(pods, await cluster.KubectlAsync("get", "pods", "-o", Pods));

        var unserved = load.UnservedSince(TimeSpan.Zero).ToList();
        Assert.True(unserved.Count == 0, string.Join("\n", unserved));
        await history.CheckAsync();
        await load.StopAsync();
        Assert.True(load.Acknowledged.Count > 100, $"{load.Acknowledged.Count} writes were acknowledged");
        var there = (await cluster.KubectlAsync("get", "configmaps", "-o", "jsonpath={.items[*].metadata.name}")).Split(' ').ToHashSet();
        Assert.DoesNotContain(load.Acknowledged, name => !there.Contains(name));
    }

    private static Task<ShellResult> ApplyAsync(TestCluster cluster, params string[] options) =>
        cluster.BallastAsync(Limit, ["upgrade", "apply", "--yes", .. options]);

    private static async Task IsAsync(TestCluster cluster, string version)
    {
        Assert.Equal(version, (string?)JsonNode.Parse(await cluster.KubectlAsync("get", "--raw", "/version"))!["gitVersion"]);
        await TestCluster.EventuallyAsync(
            async () =>
                (await cluster.KubectlAsync("get", "nodes", "-o", "jsonpath={.items[*].status.nodeInfo.kubeletVersion}"))
                    .Split(' ')
                    .All(v => v == version),
            TimeSpan.FromMinutes(1),
            $"kubelets of {version}"
        );
    }

    private static Dictionary<string, string> Manifests(TestCluster cluster) =>
        Enumerable
            .Range(1, 3)
            .SelectMany(i => Directory.EnumerateFiles(Path.Combine(cluster.HostFolder($"control-plane-{i}"), "etc/kubernetes/manifests")))
            .ToDictionary(file => file, File.ReadAllText);
}
