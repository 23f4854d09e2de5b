using System.Diagnostics;
using Ballast.ComponentBase.Waiting;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

[Trait("Category", "Long")]
public sealed class ApplicationFailoverTests(ITestOutputHelper output)
{
    [Fact]
    public async Task An_application_outlives_a_worker_and_then_all_control_planes()
    {
        await using var cluster = await TestCluster.UpAsync("--network", "namespaces", "--runtime", "containerd");
        var archive = Path.Combine(cluster.DataDirectory, "busybox.tar");
        await ContainerCluster.WriteBusyboxAsync(archive, ContainerCluster.Image);
        (await cluster.BallastAsync("image", "load", archive)).MustSucceed();
        using var resolver = new FakeResolver(cluster);
        using var web = new WebApplication(cluster, "default");
        await web.RollOutAsync(4, "one");
        Assert.Equal(2, await ReadyOnAsync(cluster, "worker-1"));

        // While worker-2 is paused, the machine has to take worker-1 as its gateway. It then stays with that.
        (await cluster.BallastAsync("node", "pause", "worker-2")).MustSucceed();
        var watch = Stopwatch.StartNew();
        await TestCluster.EventuallyAsync(() => AlwaysAnswersAsync(web), TimeSpan.FromSeconds(30), "worker-1 avoids the pods that hang");
        output.WriteLine($"worker-2 paused: avoided within {watch.Elapsed.TotalSeconds:0} s");
        (await cluster.BallastAsync("node", "resume", "worker-2")).MustSucceed();
        Assert.Equal("one", await web.FromMachineAsync());

        var answers = await LoadDuringAsync(web, LoseWorkerAsync(cluster));
        var failed = answers.Where(answer => answer != "one").ToList();
        output.WriteLine($"worker-1 killed: {failed.Count} of {answers.Length} requests failed. {string.Join("; ", failed.Distinct())}");
        // Only what was in flight may fail.
        Assert.InRange(failed.Count, 0, 4);

        answers = await LoadDuringAsync(web, LoseControlPlanesAsync(cluster, web));
        output.WriteLine($"control planes killed: {answers.Count(answer => answer != "one")} of {answers.Length} requests failed");
        Assert.Equal(["one"], answers.Distinct());
    }

    private static async Task<bool> AlwaysAnswersAsync(WebApplication web)
    {
        var answers = Task.WhenAll(Enumerable.Range(0, 12).Select(_ => web.GetAsync(web.ClusterUrl)));
        return await answers.EndsWithinAsync(TimeSpan.FromSeconds(2), TimeProvider.System) && (await answers).All(a => a == "one");
    }

    /// <summary>At the node port and at the cluster IP.</summary>
    private static async Task<string[]> LoadDuringAsync(WebApplication web, Task work) =>
        [.. (await Task.WhenAll(web.LoadDuringAsync(work), web.LoadDuringAsync(work, web.ClusterUrl))).SelectMany(a => a)];

    private static async Task LoseWorkerAsync(TestCluster cluster)
    {
        (await cluster.BallastAsync("node", "kill", "worker-1")).MustSucceed();
        await TestCluster.EventuallyAsync(
            async () => await ReadyOnAsync(cluster, "worker-2") == 4,
            TimeSpan.FromMinutes(5),
            "4 replicas are back"
        );
    }

    private static async Task LoseControlPlanesAsync(TestCluster cluster, WebApplication web)
    {
        for (var i = 1; i <= 3; i++)
            (await cluster.BallastAsync("node", "kill", $"control-plane-{i}")).MustSucceed();
        (await cluster.BallastAsync("component", "kill", "kube-proxy@worker-2")).MustSucceed();
        await TestCluster.EventuallyAsync(
            async () => await web.FromMachineAsync() == "one",
            TimeSpan.FromMinutes(1),
            "the next kube-proxy knows the names"
        );
        // Longer than any lease, TTL or liveness probe.
        for (var second = 0; second < 100; second++)
        {
            Assert.Equal("one", await web.ByNameAsync());
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private static async Task<int> ReadyOnAsync(TestCluster cluster, string node) =>
        (
            await cluster.KubectlAsync(
                "get",
                "pods",
                $"--field-selector=spec.nodeName={node}",
                "-o",
                "jsonpath={.items[*].status.containerStatuses[0].ready}"
            )
        )
            .Split(' ')
            .Count(ready => ready == "true");
}
