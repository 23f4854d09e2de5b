using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Eventing;
using Ballast.TestClusters.Tests;
using k8s;
using Microsoft.Extensions.DependencyInjection;

namespace Ballast.TestClusters.Aspire.Tests;

/// <summary>The app host's model and services are real. Its orchestrator, a program of its own, is not started.</summary>
public sealed class ResourceTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_connection_string_is_a_kubeconfig_that_works_until_the_app_host_ends()
    {
        var builder = NewBuilder();
        IResourceWithConnectionString cluster = builder.AddTestCluster("cluster", TestClusterOptions.ApiServerOnly).Resource;
        var asked = cluster.GetConnectionStringAsync(Cancel).AsTask();
        await using (var app = builder.Build())
        {
            Assert.False(asked.IsCompleted);
            Assert.Equal(KnownResourceStates.Running, await InitializeAsync(app, cluster));

            using var client = new Kubernetes(
                await KubernetesClientConfiguration.BuildConfigFromConfigFileAsync(new FileInfo((await asked)!))
            );
            Assert.Equal("Active", (await client.CoreV1.ReadNamespaceAsync("default", cancellationToken: Cancel)).Status.Phase);
        }
        Assert.False(File.Exists(await asked));
    }

    [Fact]
    public async Task A_cluster_that_cannot_start_fails_its_resource_and_those_that_wait()
    {
        var builder = NewBuilder();
        var cluster = builder.AddTestCluster("cluster", new() { CrdPaths = ["no/such/folder"] }).Resource;
        await using var app = builder.Build();

        Assert.Equal(KnownResourceStates.FailedToStart, await InitializeAsync(app, cluster));
        await Assert.ThrowsAsync<TestClusterException>(() => cluster.ConnectionStringExpression.GetValueAsync(Cancel).AsTask());
    }

    [Fact]
    public void The_public_API_is_the_recorded_one() => PublicApi.AssertIsRecorded(typeof(TestClusterResource).Assembly);

    private static IDistributedApplicationBuilder NewBuilder() =>
        DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });

    /// <summary>Does what the orchestrator does at its start, and returns the resource's state.</summary>
    private static async Task<string?> InitializeAsync(DistributedApplication app, IResource resource)
    {
        var (eventing, logs) = (
            app.Services.GetRequiredService<IDistributedApplicationEventing>(),
            app.Services.GetRequiredService<ResourceLoggerService>()
        );
        await eventing.PublishAsync(new InitializeResourceEvent(resource, eventing, logs, app.ResourceNotifications, app.Services), Cancel);
        return app.ResourceNotifications.TryGetCurrentState(resource.Name, out var state) ? state.Snapshot.State?.Text : null;
    }
}
