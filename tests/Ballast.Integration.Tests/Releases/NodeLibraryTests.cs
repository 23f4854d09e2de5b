using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Releases;

/// <summary>What a node does through libraries and plugins that no other cluster test reaches. See decision 80.</summary>
[Trait("Category", "Long")]
public sealed class NodeLibraryTests(LibraryCluster fixture) : IClassFixture<LibraryCluster>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private TestCluster Cluster => fixture.Cluster;

    [Fact]
    public async Task A_credential_provider_gives_the_password_of_a_registry()
    {
        await Cluster.KubectlAsync("run", "private", "--restart=Never", $"--image={fixture.PrivateImage}", "--command", "echo");

        await Cluster.KubectlAsync("wait", "pod/private", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=60s");
    }

    [Fact]
    public async Task A_pod_asks_for_a_certificate_with_an_Ed25519_key()
    {
        await Cluster.KubectlWithAsync(
            $$"""
            ---
            {apiVersion: v1, kind: Pod, metadata: {name: signed}, spec: {
              containers: [{name: app, image: "{{fixture.PrivateImage}}", volumeMounts: [{name: v, mountPath: /v}]}],
              volumes: [{name: v, projected: {sources: [
                {podCertificate: {signerName: example.com/a, keyType: ED25519, credentialBundlePath: bundle} }]} }]} }
            """,
            "create",
            "--filename=-"
        );

        await TestCluster.EventuallyAsync(
            async () => await Cluster.KubectlAsync("get", "podcertificaterequests", "-o", "jsonpath={..podName}") == "signed",
            Timeout,
            "the API accepts the kubelet's request"
        );
    }

    [Fact]
    public async Task A_drop_in_is_merged_into_the_configuration_of_containerd()
    {
        var host = Cluster.HostFolder("control-plane-1");
        Directory.CreateDirectory($"{host}/etc/containerd/conf.d");
        await File.WriteAllTextAsync(
            $"{host}/etc/containerd/conf.d/mine.toml",
            """
            [plugins."io.containerd.grpc.v1.cri"]
            max_concurrent_downloads = 7
            containerd.runtimes.mine = {runtime_type = "io.containerd.runc.v2", pod_annotations = ["example.com/*"]}
            """,
            TestContext.Current.CancellationToken
        );

        (await Cluster.BallastAsync("node", "stop", "control-plane-1")).MustSucceed();
        (await Cluster.BallastAsync("node", "start", "control-plane-1")).MustSucceed();

        await TestCluster.EventuallyAsync(async () => (await Cluster.BallastAsync("status")).Code == 0, Timeout, "the host is back");
        var merged = await File.ReadAllTextAsync($"{host}/var/lib/ballast-containerd/config.toml", TestContext.Current.CancellationToken);
        Assert.Contains("max_concurrent_downloads = 7", merged, StringComparison.Ordinal);
        Assert.Contains("example.com/*", merged, StringComparison.Ordinal);
    }
}
