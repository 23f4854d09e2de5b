using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Revocations;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes;
using k8s.Models;

namespace Ballast.Kubelet.Api;

/// <summary>
/// Fetches the objects that pods reference. ConfigMaps and Secrets are read when they are needed and not kept; Services are watched,
/// because every container gets the addresses of all.
/// </summary>
internal sealed class ClusterObjects(ApiClient api, TimeProvider time, ILoggerFactory logs) : IClusterObjects
{
    private readonly Informer<V1Service> _services = new(
        api.Resources<V1Service>(),
        new ListScope(),
        time,
        logs.CreateLogger<Informer<V1Service>>()
    );

    public int OwnRevocations { get; private set; }

    /// <returns>Whether the pods need new tokens.</returns>
    public bool Follow(RevocationSet revoked, string node)
    {
        var before = OwnRevocations;
        OwnRevocations = revoked.Entries.Count(entry => entry.User == $"system:node:{node}");
        return OwnRevocations != before;
    }

    public Task RunAsync(CancellationToken cancel) => _services.RunAsync(cancel);

    public Task<V1ConfigMap?> FindConfigMapAsync(string ns, string name, CancellationToken cancel) =>
        AskAsync($"configmap \"{name}\"", api.Resources<V1ConfigMap>().FindAsync(ns, name, cancel), cancel);

    public Task<V1Secret?> FindSecretAsync(string ns, string name, CancellationToken cancel) =>
        AskAsync($"secret \"{name}\"", api.Resources<V1Secret>().FindAsync(ns, name, cancel), cancel);

    public Task<V1ServiceAccount?> FindServiceAccountAsync(string ns, string name, CancellationToken cancel) =>
        AskAsync($"service account \"{name}\"", api.Resources<V1ServiceAccount>().FindAsync(ns, name, cancel), cancel);

    public async Task<V1TokenRequestStatus> CreateTokenAsync(
        V1Pod pod,
        V1ServiceAccountTokenProjection projection,
        CancellationToken cancel
    )
    {
        var account = pod.Spec.ServiceAccountName is { Length: > 0 } name ? name : "default";
        var request = new Authenticationv1TokenRequest
        {
            ApiVersion = "authentication.k8s.io/v1",
            Kind = "TokenRequest",
            Spec = new V1TokenRequestSpec
            {
                Audiences = projection.Audience is { Length: > 0 } audience ? [audience] : [],
                ExpirationSeconds = projection.ExpirationSeconds ?? 3600,
                BoundObjectRef = new V1BoundObjectReference
                {
                    ApiVersion = "v1",
                    Kind = "Pod",
                    Name = pod.Metadata.Name,
                    Uid = pod.Metadata.Uid,
                },
            },
        };
        var answer = await AskAsync(
            $"token of service account \"{account}\"",
            api.Resources<V1ServiceAccount>().RequestAsync(pod.Metadata.NamespaceProperty, account, "token", request, cancel),
            cancel
        );
        return answer.Status;
    }

    public async Task<string> RuntimeHandlerAsync(string runtimeClass, CancellationToken cancel)
    {
        var what = $"RuntimeClass \"{runtimeClass}\"";
        var found = await AskAsync(what, api.Resources<V1RuntimeClass>().FindAsync(null, runtimeClass, cancel), cancel);
        return found?.Handler ?? throw new RuntimeException($"{what} not found");
    }

    public async Task<IReadOnlyList<V1ClusterTrustBundle>> TrustBundlesAsync(ListScope scope, CancellationToken cancel)
    {
        var list = BetaFallback.CallAsync(
            async () => (await api.Resources<V1ClusterTrustBundle>().ListAsync(scope, cancel)).Items,
            async () => (await api.Resources<V1beta1ClusterTrustBundle>().ListAsync(scope, cancel)).Items
        );
        return [.. await AskAsync("clustertrustbundles", list, cancel)];
    }

    public async Task<IReadOnlyList<V1Service>> ServicesAsync(string ns, CancellationToken cancel)
    {
        await _services.WaitForSyncAsync(cancel);
        var own = _services.Store.InNamespace(ns);
        var api = _services.Store.Get("default", "kubernetes");
        return api is null || ns == "default" ? own : [api, .. own];
    }

    private static async Task<T> AskAsync<T>(string what, Task<T> question, CancellationToken cancel)
    {
        try
        {
            return await question;
        }
        catch (Exception e) when (!cancel.IsCancellationRequested && e.IsApiFailure)
        {
            throw new RuntimeException($"{what} cannot be read: {e.ApiMessage}", e);
        }
    }
}
