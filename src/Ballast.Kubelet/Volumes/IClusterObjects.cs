using Ballast.Client;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>The current API objects that containers and volumes consume.</summary>
/// <remarks>Every call throws a <see cref="RuntimeException"/> where the API does not answer.</remarks>
internal interface IClusterObjects
{
    /// <summary>Null if there is none.</summary>
    Task<V1ConfigMap?> FindConfigMapAsync(string ns, string name, CancellationToken cancel);

    /// <summary>Null if there is none.</summary>
    Task<V1Secret?> FindSecretAsync(string ns, string name, CancellationToken cancel);

    /// <summary>Null if there is none.</summary>
    Task<V1ServiceAccount?> FindServiceAccountAsync(string ns, string name, CancellationToken cancel);

    /// <summary>A token of the pod's service account, which is bound to the pod.</summary>
    Task<V1TokenRequestStatus> CreateTokenAsync(V1Pod pod, V1ServiceAccountTokenProjection projection, CancellationToken cancel);

    /// <summary>How many revocations name this node. Each may have ended the tokens that it was given.</summary>
    int OwnRevocations => 0;

    /// <summary>The handler of a RuntimeClass, which must exist.</summary>
    Task<string> RuntimeHandlerAsync(string runtimeClass, CancellationToken cancel);

    Task<IReadOnlyList<V1ClusterTrustBundle>> TrustBundlesAsync(ListScope scope, CancellationToken cancel);

    /// <summary>The Services that a pod of the namespace can name, and <c>kubernetes</c>.</summary>
    Task<IReadOnlyList<V1Service>> ServicesAsync(string ns, CancellationToken cancel);
}

/// <summary>For a kubelet without an API server.</summary>
internal sealed class NoClusterObjects : IClusterObjects
{
    public Task<V1ConfigMap?> FindConfigMapAsync(string ns, string name, CancellationToken cancel) =>
        throw new RuntimeException($"configmap \"{name}\" is not known: this kubelet has no API server");

    public Task<V1Secret?> FindSecretAsync(string ns, string name, CancellationToken cancel) =>
        throw new RuntimeException($"secret \"{name}\" is not known: this kubelet has no API server");

    public Task<V1ServiceAccount?> FindServiceAccountAsync(string ns, string name, CancellationToken cancel) =>
        throw new RuntimeException($"service account \"{name}\" is not known: this kubelet has no API server");

    public Task<V1TokenRequestStatus> CreateTokenAsync(V1Pod pod, V1ServiceAccountTokenProjection projection, CancellationToken cancel) =>
        throw new RuntimeException("there is no token: this kubelet has no API server");

    public Task<string> RuntimeHandlerAsync(string runtimeClass, CancellationToken cancel) =>
        throw new RuntimeException($"RuntimeClass \"{runtimeClass}\" is not known: this kubelet has no API server");

    public Task<IReadOnlyList<V1ClusterTrustBundle>> TrustBundlesAsync(ListScope scope, CancellationToken cancel) =>
        throw new RuntimeException("there are no trust bundles: this kubelet has no API server");

    public Task<IReadOnlyList<V1Service>> ServicesAsync(string ns, CancellationToken cancel) =>
        Task.FromResult<IReadOnlyList<V1Service>>([]);
}
