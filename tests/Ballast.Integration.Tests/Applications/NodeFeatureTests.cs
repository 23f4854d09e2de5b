using System.Text.Json.Nodes;

namespace Ballast.Integration.Tests.Applications;

public sealed class NodeFeatureTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Worker = "worker-2";

    [Fact]
    public async Task The_node_tells_its_settings_its_images_and_how_full_a_claim_is()
    {
        await CreatePodAsync(
            "app",
            "''",
            "sleep 1000",
            "volumeMounts: [{name: v, mountPath: /v}]",
            $$"""
            nodeSelector: {kubernetes.io/hostname: {{Worker}} },
              volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } } } } }]
            """
        );
        await ReadyAsync("app");

        var settings = (await ProxyAsync("configz"))["kubeletconfig"]!;
        Assert.Equal("4096 Webhook", $"{settings["podPidsLimit"]} {settings["authorization"]!["mode"]}");
        var pod = (await ProxyAsync("stats/summary"))["pods"]!.AsArray().Single(p => $"{p!["podRef"]!["namespace"]}" == Namespace)!;
        var volume = pod["volume"]!.AsArray().Single()!;
        Assert.Equal("v app-v", $"{volume["name"]} {volume["pvcRef"]!["name"]}");
        Assert.InRange((long)volume["usedBytes"]!, 1, (long)volume["capacityBytes"]!);
        await Clusters.TestCluster.EventuallyAsync(
            async () =>
                (await FieldAsync($"node/{Worker}", "{.status.images[*].names}")).Contains(
                    ContainerCluster.Image,
                    StringComparison.Ordinal
                ),
            Timeout,
            "the node lists the image"
        );
    }

    [Fact]
    public async Task Root_of_a_pod_with_a_user_namespace_is_somebody_else_on_the_node()
    {
        var handlers = await FieldAsync($"node/{Worker}", "{.status.runtimeHandlers[*].features.userNamespaces}");
        Assert.SkipUnless(handlers.Contains("true", StringComparison.Ordinal), "it takes containerd 2 (set CONTAINERD) and runc 1.2");

        await CreatePodAsync(
            "app",
            Worker,
            "sleep 1000",
            "volumeMounts: [{name: v, mountPath: /v}]",
            "hostUsers: false, volumes: [{name: v, emptyDir: {}}]"
        );
        await ReadyAsync("app");

        const string Script = "touch /v/file; echo -n $(id -u; cat /proc/self/uid_map; stat -Lc %u /v/file /var/run/secrets/*/*/token)";
        Assert.Equal("0 0 65536 65536 0 0", await KubectlAsync("exec", "app", "--", "sh", "-c", Script));
    }

    private async Task<JsonNode> ProxyAsync(string path) =>
        JsonNode.Parse(await KubectlAsync("get", "--raw", $"/api/v1/nodes/{Worker}/proxy/{path}"))!;
}
