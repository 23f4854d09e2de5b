using Ballast.Admin.Hosts;
using Ballast.Integration.Tests.Clusters;
using Ballast.Kubelet.Runtimes.Cri;

namespace Ballast.Integration.Tests.Applications;

public sealed class ImageTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private string Archive => Path.Combine(Cluster.DataDirectory, Namespace + ".tar");

    [Fact]
    public async Task Nodes_pull_through_the_machines_network()
    {
        await ContainerCluster.WriteBusyboxAsync(Archive, "localhost/pulled:1");
        await using var registry = await LoopbackRegistry.StartAsync(Archive);
        var server = $"localhost:{new Uri(registry.Urls.Single()).Port}";
        await KubectlAsync(
            "create",
            "secret",
            "docker-registry",
            "login",
            $"--docker-server={server}",
            $"--docker-username={LoopbackRegistry.User}",
            $"--docker-password={LoopbackRegistry.Password}"
        );
        foreach (
            var (pod, image, secrets) in new[]
            {
                ("anybody", "public", ""),
                ("member", "private", "{name: login}"),
                ("stranger", "private", ""),
            }
        )
            await ApplyAsync(
                $$"""
                apiVersion: v1
                kind: Pod
                metadata: {name: {{pod}} }
                spec:
                  nodeName: worker-1
                  restartPolicy: Never
                  imagePullSecrets: [{{secrets}}]
                  containers: [{name: app, image: "{{server}}/{{image}}", command: [echo]}]
                """
            );
        await SeenAsync("pods", "{.items[*].status.phase}", "Succeeded Succeeded Pending");
        await TestCluster.EventuallyAsync(
            async () => await FieldAsync("pod/stranger", "{..waiting.reason}") is "ErrImagePull" or "ImagePullBackOff",
            Timeout,
            "the refusal"
        );

        // The garbage collector may take what was pulled, but nothing that was loaded.
        using var cri = new CriConnection(KubeletDaemon.CriSocket(new(Cluster.HostFolder("worker-1")))!);
        var replaceable = await new CriImageService(cri).ListReplaceableAsync(TestContext.Current.CancellationToken);
        Assert.Equal(
            [$"{server}/private:latest", $"{server}/public:latest"],
            replaceable.SelectMany(i => i.Names).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task A_static_pod_is_a_container_whose_image_comes_from_the_hosts_mirror()
    {
        const string Registry = "localhost:1";
        await ContainerCluster.WriteBusyboxAsync(Archive, "localhost/mirrored:1");
        await using var mirror = await LoopbackRegistry.StartAsync(Archive);
        var etc = Path.Combine(Cluster.HostFolder("worker-2"), "etc");
        var hosts = Path.Combine(Directory.CreateDirectory($"{etc}/containerd/certs.d/{Registry}").FullName, "hosts.toml");
        await File.WriteAllTextAsync(hosts, $"[host.'{mirror.Urls.Single()}']", TestContext.Current.CancellationToken);
        var manifest = $"{etc}/kubernetes/manifests/app.yaml";
        await File.WriteAllTextAsync(
            manifest,
            $$$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: app, namespace: {{{Namespace}}} }
            spec:
              terminationGracePeriodSeconds: 0
              containers: [{name: app, image: "{{{Registry}}}/mirrored:1", command: [sleep, "1000"], securityContext: {runAsUser: 1000}}]
            """,
            TestContext.Current.CancellationToken
        );
        try
        {
            await SeenAsync("pods", "{.items[*].status.phase}", "Running");
            Assert.Equal("1000", (await KubectlAsync("exec", "app-worker-2", "--", "id", "-u")).Trim());
        }
        finally
        {
            File.Delete(manifest);
        }
        await SeenAsync("pods", "{.items[*].metadata.name}", "");
    }

    [Fact]
    public async Task An_image_is_loaded_on_all_nodes_and_removed_from_all()
    {
        await ContainerCluster.WriteBusyboxAsync(Archive, "localhost/app:2");
        Assert.Equal("localhost/app:2 is loaded on control-plane-1, worker-1, worker-2.\n", await ImageAsync("load", Archive));
        Assert.Matches("localhost/app:2 +control-plane-1,worker-1,worker-2", await ImageAsync("list"));
        await ImageAsync("remove", "localhost/app:2");
        await RefusedAsync("there is no image localhost/app:2", "remove", "localhost/app:2");
    }

    [Fact]
    public async Task An_image_for_another_machine_is_refused()
    {
        await ContainerCluster.WriteBusyboxAsync(Archive, "localhost/foreign:1", architecture: "s390x");
        await RefusedAsync("it has no image for this machine", "load", Archive);
        Assert.DoesNotContain("foreign", await ImageAsync("list"), StringComparison.Ordinal);
    }

    private async Task<string> ImageAsync(params string[] arguments) =>
        (await Cluster.BallastAsync(["image", .. arguments])).MustSucceed().Output;

    private async Task RefusedAsync(string words, params string[] arguments)
    {
        var refused = await Cluster.BallastAsync(["image", .. arguments]);
        Assert.Contains(words, refused.Error, StringComparison.Ordinal);
        Assert.Equal(1, refused.Code);
    }
}
