using Ballast.Admin.Hosts;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Drills;

/// <summary>Nodes that are alive and do not serve. With four workers and one control plane, three silent ones are many.</summary>
[Trait("Category", "Long")]
public sealed class BrokenNodeTests(ITestOutputHelper output)
{
    internal static readonly string[] Scenarios = ["holder-without-api", "kubelets-not-started"];

    private static readonly string[] Workers = ["worker-1", "worker-2", "worker-3", "worker-4"];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task Their_drills_pass()
    {
        await using var cluster = await UpAsync();

        var played = await cluster.BallastAsync(TimeSpan.FromMinutes(8), ["drill", .. Scenarios]);

        output.WriteLine(played.Output);
        Assert.Contains("2 passed", played.MustSucceed().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Revoked_workers_give_up_the_address_and_are_spared_only_while_their_pods_run()
    {
        await using var cluster = await UpAsync();
        var address = await DeployAsync(cluster);
        var holder = await TestCluster.EventuallyAsync(() => HolderAsync(cluster, address), Timeout, "a worker holds the address");
        string[] revoked = [holder, .. Workers.Except([holder]).Take(2)];

        foreach (var node in revoked)
            (await cluster.BallastAsync("certs", "revoke", "--node", node, "--yes")).MustSucceed();

        var healthy = Workers.Except(revoked).Single();
        await TestCluster.EventuallyAsync(async () => await HolderAsync(cluster, address) == healthy, Timeout, "the address has moved");
        Assert.Contains("has lost the API", (await cluster.BallastAsync("status")).Output, StringComparison.Ordinal);
        foreach (var node in revoked)
            await UntilAsync(node, "NodeNotHeard True");

        // Its kubelet answers again, but cannot learn which pods to start.
        (await cluster.BallastAsync("node", "kill", holder)).MustSucceed();
        (await cluster.BallastAsync("node", "start", holder)).MustSucceed();
        await UntilAsync(holder, "NodeStatusUnknown False");
        Assert.Equal("NodeNotHeard True", await StateAsync(cluster, revoked[1]));

        Task UntilAsync(string node, string state) =>
            TestCluster.EventuallyAsync(async () => await StateAsync(cluster, node) == state, Timeout, $"{node} and its pod are {state}");
    }

    private static Task<TestCluster> UpAsync() =>
        TestCluster.UpOnDiskAsync("--network", "namespaces", "--runtime", "containerd", "--control-planes", "1", "--workers", "4");

    /// <returns>The address of a Service with a pod on each worker, named after that.</returns>
    private static async Task<string> DeployAsync(TestCluster cluster)
    {
        await ContainerCluster.LoadBusyboxAsync(cluster);
        foreach (var node in Workers)
        {
            string[] options =
            [
                $"--image={ContainerCluster.Image}",
                "--labels=app=web",
                $$"""--overrides={"spec": {"nodeName": "{{node}}"} }""",
            ];
            await cluster.KubectlAsync(["run", node, .. options, "--", "httpd", "-f"]);
        }
        await cluster.KubectlAsync("create", "service", "loadbalancer", "web", "--tcp=80");
        await cluster.KubectlAsync("wait", "pods", "--all", "--for=condition=Ready", "--timeout=60s");
        return await TestCluster.EventuallyAsync(
            async () =>
                await cluster.KubectlAsync("get", "service/web", "-o", "jsonpath={..ingress[0].ip}") is { Length: > 0 } ip ? ip : null,
            Timeout,
            "the Service has an address"
        );
    }

    private static async Task<string?> HolderAsync(TestCluster cluster, string address)
    {
        var listed = await Task.WhenAll(
            Workers.Select(node =>
                Shell.RunAsync(
                    "nsenter",
                    [$"--net={new HostPaths(cluster.HostFolder(node)).NetworkNamespace}", "ip", "address", "show", "to", address]
                )
            )
        );
        return Workers.Where((_, i) => listed[i].MustSucceed().Output.Length > 0).ToList() is [var only] ? only : null;
    }

    /// <summary>The reason of the node's condition Ready, and the status of its pod's.</summary>
    private static async Task<string> StateAsync(TestCluster cluster, string node)
    {
        const string Ready = """status.conditions[?(@.type=="Ready")]""";
        return await cluster.KubectlAsync(
            "get",
            $"node/{node}",
            $"pod/{node}",
            "-o",
            $"jsonpath={{.items[0].{Ready}.reason}} {{.items[1].{Ready}.status}}"
        );
    }
}
