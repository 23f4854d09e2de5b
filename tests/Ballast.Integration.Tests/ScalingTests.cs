using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary>Control planes come and go while clients write and read, and nothing is lost.</summary>
public sealed class ScalingTests
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_removed_host_takes_its_injected_faults_along()
    {
        await using var cluster = await TestCluster.UpAsync("--network", "namespaces", "--control-planes", "1", "--workers", "1");
        (await cluster.BallastAsync("node", "partition", "worker-1", "--from", "load-balancer-2")).MustSucceed();

        await cluster.UpAgainAsync("--workers", "0");

        Assert.DoesNotContain("is cut off", (await cluster.BallastAsync("status")).Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_cluster_grows_to_three_control_planes_and_back_under_load_although_the_command_is_killed()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "1");
        var key = Path.Combine(cluster.DataDirectory, "backup.key");
        await File.WriteAllTextAsync(key, "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", TestContext.Current.CancellationToken);
        File.SetUnixFileMode(key, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        (
            await cluster.BallastAsync(
                "etcd",
                "snapshot",
                "schedule",
                "30 2 1 1 *",
                "--target",
                Path.Combine(cluster.DataDirectory, "backups"),
                "--key",
                key
            )
        ).MustSucceed();
        await using var load = SteadyLoad.Start(cluster.Kubeconfig);
        await using var history = RegisterHistory.Start(cluster.Kubeconfig);

        await cluster.BallastKilledAtWriteAsync(
            ["control-plane-2", "control-plane-3"],
            ["pki/ca.crt", "manifests/etcd.yaml"],
            "up",
            "--control-planes",
            "3",
            "--workers",
            "2"
        );
        await cluster.UpAgainAsync("--control-planes", "3", "--workers", "2");
        Assert.Equal(["control-plane-1", "control-plane-2", "control-plane-3"], await VotersAsync(cluster));
        var grown = await cluster.StatusAsync();
        Assert.Empty(grown["problems"]!.AsArray());
        // What is scheduled on the first is so on those that come later.
        Assert.All(["control-plane-2", "control-plane-3"], host =>
            Assert.True(File.Exists(Path.Combine(cluster.HostFolder(host), "etc/kubernetes/manifests/backup-controller.yaml")))
        );
        Assert.Contains(grown["leaders"]!.AsArray(), l =>
            (string)l!["lease"]! == "backup-controller" && (string)l["holder"]! is { Length: > 0 }
        );
        Assert.Equal(3, grown["backends"]!.AsArray().Count(b => (string)b!["state"]! == "Ready"));

        // Other settings stay as they are, and a mistake changes nothing.
        var refused = await cluster.BallastAsync("up", "--topology", "external");
        Assert.Equal(2, refused.Code);
        Assert.Contains("up can only change the number of hosts, and switch the load balancer", refused.Error, StringComparison.Ordinal);

        await cluster.UpAgainAsync("--control-planes", "1", "--workers", "1");
        Assert.Equal(["control-plane-1"], await VotersAsync(cluster));
        Assert.Equal(
            ["node/control-plane-1", "node/worker-1"],
            (await cluster.KubectlAsync("get", "nodes", "-o", "name")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
        Assert.False(Directory.Exists(cluster.HostFolder("control-plane-3")));
        var unserved = load.UnservedSince(TimeSpan.Zero).ToList();
        Assert.True(unserved.Count == 0, string.Join("\n", unserved));

        await history.CheckAsync();
        await load.StopAsync();
        Assert.True(load.Acknowledged.Count > 100, $"{load.Acknowledged.Count} writes were acknowledged");
        var there = (await cluster.KubectlAsync("get", "configmaps", "-o", "jsonpath={.items[*].metadata.name}")).Split(' ').ToHashSet();
        Assert.DoesNotContain(load.Acknowledged, name => !there.Contains(name));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_worker_that_cannot_be_drained_is_not_left_cordoned()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "1");
        await TestCluster.EventuallyAsync(
            async () =>
                (
                    await cluster.TryKubectlAsync(
                        "run",
                        "bare",
                        "--image=localhost/none",
                        """--overrides={"spec":{"nodeName":"worker-1"}}"""
                    )
                ).Code == 0,
            TimeSpan.FromMinutes(1),
            "a pod without a controller"
        );

        var refused = await cluster.BallastAsync("up", "--workers", "0");

        Assert.Contains("default/bare on worker-1 has no controller", refused.Error, StringComparison.Ordinal);
        Assert.Equal("", await cluster.KubectlAsync("get", "node", "worker-1", "-o", "jsonpath={.spec.unschedulable}"));
    }

    private static async Task<string[]> VotersAsync(TestCluster cluster) =>
        [
            .. (await cluster.EtcdctlAsync("member", "list"))
                .MustSucceed()
                .Lines.Select(l => l.Split(", "))
                .Where(m => m[^1] == "false")
                .Select(m => m[2])
                .Order(StringComparer.Ordinal),
        ];
}
