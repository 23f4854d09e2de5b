using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary>Hosts of <c>up</c> that are network namespaces: what can happen to machines' network can be done to theirs.</summary>
public sealed class NetworkTests
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task The_host_of_etcds_leader_is_cut_off_and_heard_again_and_the_network_comes_and_goes_with_the_cluster()
    {
        await using var cluster = await TestCluster.UpAsync("--network", "namespaces", "--workers", "1");
        var status = await cluster.StatusAsync();
        Assert.Empty(status["problems"]!.AsArray());
        var endpoint = new Uri((string)status["endpoint"]!);
        Assert.DoesNotContain("127.", endpoint.Host, StringComparison.Ordinal);

        var leader = (string)status["etcd"]!.AsArray().Single(m => (bool)m!["leader"]!)!["name"]!;
        (await cluster.BallastAsync("node", "partition", leader)).MustSucceed();
        await WritesGoOnAsync(cluster, "cut-off");
        Assert.Contains($"{leader} is cut off", await ProblemsAsync(cluster), StringComparison.Ordinal);
        // It goes on by itself, and believes nothing that the others have not seen.
        Assert.Equal("cut off", (string)Host(await cluster.StatusAsync(), leader)["state"]!);
        Assert.Contains("healthy again", (await cluster.BallastAsync("node", "heal")).MustSucceed().Output, StringComparison.Ordinal);
        await WholeAsync(cluster);

        // One link between two hosts; who leads may change, and the API goes on.
        (await cluster.BallastAsync("node", "partition", "control-plane-1", "--from", "control-plane-2")).MustSucceed();
        (await cluster.BallastAsync("node", "slow", "worker-1", "--loss", "1%")).MustSucceed();
        await WritesGoOnAsync(cluster, "one-link");
        var late = await cluster.BallastAsync("node", "slow", "worker-1", "--delay", "20ms");
        var subnet = endpoint.Host.Split('.')[2];
        if (late.Code == 0)
        {
            Assert.Contains("worker-1 gets packets 20 ms late", await ProblemsAsync(cluster), StringComparison.Ordinal);
            var queue = await Shell.RunAsync("tc", ["-n", $"ballast-{subnet}", "qdisc", "show", "dev", "worker-1"]);
            Assert.Matches(@"netem .*delay 20(\.0)?ms", queue.MustSucceed().Output);
        }
        else
        {
            Assert.Contains("kernel cannot delay packets", late.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("ms late", await ProblemsAsync(cluster), StringComparison.Ordinal);
        }
        var disk = await cluster.BallastAsync("node", "slow", "control-plane-2", "--disk", "20ms");
        if (disk.Code == 0)
            Assert.Contains(
                "control-plane-2 waits 20 ms for each write to its disk",
                await ProblemsAsync(cluster),
                StringComparison.Ordinal
            );
        else
            Assert.Contains("this machine cannot slow down a host's disk", disk.Error, StringComparison.Ordinal);
        (await cluster.BallastAsync("node", "heal")).MustSucceed();

        // A restart of the machine takes all namespaces away, and every process.
        foreach (var name in await NamespacesAsync(subnet))
            (await Shell.RunAsync("ip", ["netns", "del", name])).MustSucceed();
        await cluster.UpAgainAsync();
        await WholeAsync(cluster);
        await cluster.KubectlAsync("get", "configmap", "cut-off", "one-link");

        (await cluster.BallastAsync("down")).MustSucceed();
        Assert.Empty(await NamespacesAsync(subnet));
        Assert.DoesNotContain($"ballast-{subnet}", (await Shell.RunAsync("ip", ["link"])).Output, StringComparison.Ordinal);
        // Whoever still looks for it is told so, and does not look elsewhere.
        Assert.Contains(
            "unreachable",
            (await Shell.RunAsync("ip", ["route", "show", "match", endpoint.Host])).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Two_load_balancers_share_the_endpoint_and_either_may_be_lost()
    {
        await using var cluster = await TestCluster.UpAsync("--network", "namespaces", "--control-planes", "1", "--workers", "0");
        var part = Part(await cluster.StatusAsync());
        Assert.Equal((2, 1), ((int)part["healthy"]!, (int)part["mayFail"]!));
        foreach (var (host, verb, back) in new[] { ("load-balancer-1", "kill", "start"), ("load-balancer-2", "pause", "resume") })
        {
            (await cluster.BallastAsync("node", verb, host)).MustSucceed();
            await WritesGoOnAsync(cluster, $"without-{host}");
            Assert.Equal(0, (int)Part(await cluster.StatusAsync())["mayFail"]!);
            if (verb == "pause")
            {
                // The kernel still accepts its connections.
                var up = await cluster.BallastAsync("up", "--wait", "5s");
                Assert.Matches($"not ready after 5 s: .*{host}", up.Error);
            }
            (await cluster.BallastAsync("node", back, host)).MustSucceed();
            await WholeAsync(cluster);
        }

        // HAProxy takes their place, one after the other, at the same address.
        await cluster.UpAgainAsync("--load-balancer", "haproxy");
        await WritesGoOnAsync(cluster, "behind-haproxy");
        await WholeAsync(cluster);

        static JsonNode Part(JsonObject status) =>
            status["budget"]!["parts"]!.AsArray().Single(p => (string)p!["name"]! == "load balancer")!;
    }

    private static async Task<string[]> NamespacesAsync(string subnet) =>
        [
            .. (await Shell.RunAsync("ip", ["netns", "list"]))
                .MustSucceed()
                .Lines.Select(l => l.Split(' ')[0])
                .Where(n => n == $"ballast-{subnet}" || n.StartsWith($"ballast-{subnet}-", StringComparison.Ordinal)),
        ];

    private static JsonNode Host(JsonObject status, string name) => status["hosts"]!.AsArray().Single(h => (string)h!["name"]! == name)!;

    private static async Task<string> ProblemsAsync(TestCluster cluster) => (await cluster.StatusAsync())["problems"]!.ToJsonString();

    private static Task WritesGoOnAsync(TestCluster cluster, string name) =>
        TestCluster.EventuallyAsync(
            async () =>
                await cluster.TryKubectlAsync("create", "configmap", name, "--request-timeout=5s") is var create
                && (create.Code == 0 || create.Error.Contains("AlreadyExists", StringComparison.Ordinal)),
            TimeSpan.FromSeconds(30),
            $"{name} is written"
        );

    private static Task WholeAsync(TestCluster cluster) =>
        TestCluster.EventuallyAsync(
            async () => (await cluster.StatusAsync())["problems"]!.AsArray().Count == 0,
            TimeSpan.FromSeconds(60),
            "nothing is wrong"
        );
}
