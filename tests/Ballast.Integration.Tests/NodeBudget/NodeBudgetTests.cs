using Ballast.ComponentBase.Waiting;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;

namespace Ballast.Integration.Tests.NodeBudget;

/// <summary>
/// Holds a real worker to the budget in <c>docs/internals/node-budget.md</c>. Whoever raises a figure here also changes that page, and the
/// simulated node of the benchmark.
/// </summary>
[Trait("Category", "Long")]
public sealed class NodeBudgetTests(ITestOutputHelper output) : IDisposable
{
    private const string Worker = "worker-1";

    /// <summary>Longer than the shortest watch.</summary>
    private const int Minutes = 6;

    private const string DenyAll = """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: deny-all}
        spec: {podSelector: {}}
        """;

    private static readonly string[] Streams =
    [
        "ballast-load-balancer: get /readyz",
        "ballast-load-balancer: get /readyz",
        "ballast-load-balancer: get /readyz",
        "ballast-load-balancer: watch endpointslices",
        "kube-proxy: watch configmaps",
        "kube-proxy: watch endpointslices",
        "kube-proxy: watch networkpolicies",
        "kube-proxy: watch nodes",
        "kube-proxy: watch nodes",
        "kube-proxy: watch pods",
        "kube-proxy: watch servicecidrs",
        "kube-proxy: watch services",
        "kubelet: get /revocations",
        "kubelet: watch nodes",
        "kubelet: watch pods",
        "kubelet: watch services",
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_worker_with_six_pods_stays_within_its_budget()
    {
        await using var cluster = await TestCluster.UpOnDiskAsync(
            "-f",
            ClusterFile(),
            "--network",
            "namespaces",
            "--runtime",
            "containerd"
        );
        await ContainerCluster.LoadBusyboxAsync(cluster);
        await cluster.KubectlAsync(
            "create",
            "deployment",
            "idle",
            $"--image={ContainerCluster.Image}",
            "--replicas=6",
            "--",
            "sleep",
            "1d"
        );
        await cluster.KubectlAsync("rollout", "status", "deployment/idle", "--timeout=60s");
        var traffic = new NodeTraffic(cluster, Worker);
        // For the requests of the pods' start to end.
        await Task.Delay(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);

        var rates = await traffic.CountAsync(Minutes);
        var connections = await traffic.ConnectionsAsync();

        output.WriteLine($"{connections} connections");
        output.WriteLine($"a minute: {rates.Handshakes:0.0} handshakes, {rates.Messages:0} messages, {rates.Bytes:0} bytes, and requests:");
        foreach (var (request, count) in rates.Requests)
            output.WriteLine($"  {request}: {count:0.0}");
        Assert.Equal(5, connections);
        Assert.Equal(0, rates.Handshakes);
        Assert.InRange(rates.Requests["kubelet: update leases"], 5.5, 6.5);
        Assert.InRange(rates.Requests["kubelet: get configmaps"], 0.5, 1.5);
        // A busy machine makes heartbeats late, and each of those causes a check.
        Assert.InRange(rates.Requests.Values.Sum() - rates.Requests.GetValueOrDefault("ballast-load-balancer: get /readyz"), 7, 12);
        Assert.InRange(rates.Messages, 100, 170);
        Assert.InRange(rates.Bytes, 1, 60_000);
        await AssertStreamsAsync(traffic, Streams);

        await cluster.KubectlWithAsync(DenyAll, "apply", "-f", "-");

        await AssertStreamsAsync(traffic, [.. Streams, "kube-proxy: watch namespaces", "kube-proxy: watch pods"]);
    }

    /// <summary>A watch that has just timed out is missing for a moment.</summary>
    private static async Task AssertStreamsAsync(NodeTraffic traffic, string[] streams)
    {
        var expected = streams.Order(StringComparer.Ordinal).ToList();
        var poll = new Poll(TimeSpan.FromSeconds(1), Patience.Seconds(20), TimeProvider.System);
        await poll.UntilAsync(() => traffic.OpenStreams().SequenceEqual(expected), TestContext.Current.CancellationToken);
        Assert.Equal(expected, traffic.OpenStreams());
    }

    private string ClusterFile()
    {
        var policy = Path.Combine(_folder.FullName, "audit.json");
        File.WriteAllText(policy, NodeTraffic.AuditPolicy(Worker));
        var file = Path.Combine(_folder.FullName, "cluster.yaml");
        File.WriteAllText(
            file,
            $$"""
            controlPlanes: 3
            workers: 1
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            apiServer: {extraArgs: [{name: audit-policy-file, value: {{policy}} }, {name: audit-log-path, value: "-"}]}
            """
        );
        return file;
    }
}
