using Aspire.Hosting.ApplicationModel;

namespace Ballast.TestClusters.Aspire;

/// <summary>A <see cref="TestCluster"/> in the app host's process. Its connection string is the path of its kubeconfig.</summary>
public sealed class TestClusterResource : Resource, IResourceWithConnectionString
{
    internal TestClusterResource(string name)
        : base(name) { }

    /// <summary>The kubeconfig's path. Its value waits until the cluster is ready.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"{new KubeconfigPath(this)}");

    internal TaskCompletionSource<TestCluster> Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits until the cluster is ready, for its clients and its faults. The app host disposes of it.</summary>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="TestClusterException">It failed to start.</exception>
    public Task<TestCluster> GetClusterAsync(CancellationToken cancel = default) => Started.Task.WaitAsync(cancel);

    private sealed class KubeconfigPath(TestClusterResource resource) : IValueProvider, IManifestExpressionProvider
    {
        public string ValueExpression => $"{{{resource.Name}.connectionString}}";

        async ValueTask<string?> IValueProvider.GetValueAsync(CancellationToken cancellationToken) =>
            (await resource.GetClusterAsync(cancellationToken).ConfigureAwait(false)).KubeconfigPath;
    }
}
