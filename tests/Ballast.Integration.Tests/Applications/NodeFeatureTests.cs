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

    private async Task<JsonNode> ProxyAsync(string path) =>
        JsonNode.Parse(await KubectlAsync("get", "--raw", $"/api/v1/nodes/{Worker}/proxy/{path}"))!;
}
