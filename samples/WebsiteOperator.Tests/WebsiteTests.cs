using System.Net;
using Ballast.TestClusters;
using k8s;

namespace WebsiteOperator.Tests;

/// <summary>Each test has a cluster of its own, in which the operator runs with the permissions that it has in production.</summary>
public sealed class WebsiteTests : IAsyncLifetime
{
    private readonly CancellationTokenSource _stop = new();
    private TestCluster _cluster = null!;
    private Kubernetes _admin = null!;
    private Task _operator = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Action<string> log = TestContext.Current.TestOutputHelper!.WriteLine;
        _cluster = await TestCluster.StartAsync(
            new()
            {
                CrdPaths = ["config/crd"],
                ManifestPaths = ["config/rbac"],
                Log = log,
            },
            Cancel
        );
        _admin = new(_cluster.ClientConfiguration);
        _operator = RunOperatorAsync(await _cluster.ConfigurationForServiceAccountAsync("default", "website-operator", Cancel), log);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _operator.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        _admin.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_website_becomes_ready_and_takes_its_pods_with_it()
    {
        await ScaleAndWaitAsync(2);

        await _admin.CustomObjects.DeleteNamespacedCustomObjectAsync(
            Website.Group,
            Website.Version,
            "default",
            Website.Plural,
            "shop",
            cancellationToken: Cancel
        );
        await UntilAsync(async () => (await _admin.CoreV1.ListNamespacedPodAsync("default", cancellationToken: Cancel)).Items.Count == 0);
    }

    [Fact]
    public async Task A_lost_answer_and_a_conflict_do_no_harm()
    {
        var lost = _cluster.Faults.LoseAnswer(new() { Resource = "deployments" });
        var conflict = _cluster.Faults.Refuse(HttpStatusCode.Conflict, new() { Resource = "websites/status" }, times: 2);

        await ScaleAndWaitAsync(1);

        Assert.Equal((1, 2), (lost.Count, conflict.Count));
    }

    [Fact]
    public async Task The_operator_outlasts_a_restart_of_the_API_server()
    {
        await ScaleAndWaitAsync(1);
        await _cluster.Faults.RestartApiServerAsync(cancel: Cancel);
        await ScaleAndWaitAsync(3);
    }

    private async Task RunOperatorAsync(KubernetesClientConfiguration configuration, Action<string> log)
    {
        using var client = new Kubernetes(configuration);
        await new WebsiteController(client, log).RunAsync(_stop.Token);
    }

    private async Task ScaleAndWaitAsync(int replicas)
    {
        await _cluster.ApplyAsync(
            $"""
            apiVersion: example.com/v1
            kind: Website
            metadata:
              name: shop
            spec:
              image: nginx
              replicas: {replicas}
            """,
            Cancel
        );
        await UntilAsync(async () => (await ReadAsync()).Status?.ReadyReplicas == replicas);

        Task<Website> ReadAsync() =>
            _admin.CustomObjects.GetNamespacedCustomObjectAsync<Website>(
                Website.Group,
                Website.Version,
                "default",
                Website.Plural,
                "shop",
                Cancel
            );
    }

    private async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!await holds())
        {
            Assert.False(_operator.IsCompleted, $"the operator has ended: {_operator.Exception}");
            await Task.Delay(20, timeout.Token);
        }
    }
}
