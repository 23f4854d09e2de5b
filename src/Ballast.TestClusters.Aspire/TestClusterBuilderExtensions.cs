using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Ballast.TestClusters.Aspire;

/// <summary>Adds test clusters to an app host.</summary>
public static class TestClusterBuilderExtensions
{
    /// <summary>Adds a cluster that starts with the app host and ends with it. It is for development, and is not published.</summary>
    /// <param name="builder">The app host's.</param>
    /// <param name="name">The resource's, and the connection string's.</param>
    /// <param name="options">Null for the defaults. Without a <see cref="TestClusterOptions.Log"/>, the dashboard gets the log.</param>
    /// <example>
    /// <code>
    /// var cluster = builder.AddTestCluster("cluster", new() { CrdPaths = ["config/crd"] });
    /// builder.AddProject&lt;Projects.MyOperator&gt;("operator").WithEnvironment("KUBECONFIG", cluster).WaitFor(cluster);
    /// </code>
    /// </example>
    public static IResourceBuilder<TestClusterResource> AddTestCluster(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        TestClusterOptions? options = null
    )
    {
        var resource = new TestClusterResource(name);
        // The container disposes of what its factories make.
        builder.Services.AddKeyedSingleton(resource, (_, _) => new ClusterLifetime(resource, options ?? new()));
        return builder
            .AddResource(resource)
            .ExcludeFromManifest()
            .WithInitialState(
                new()
                {
                    ResourceType = nameof(TestCluster),
                    State = KnownResourceStates.NotStarted,
                    Properties = [],
                }
            )
            .OnInitializeResource(
                (_, start, cancel) => start.Services.GetRequiredKeyedService<ClusterLifetime>(resource).StartAsync(start, cancel)
            );
    }
}
