using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Api;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Kubelet.Volumes.PodCertificates;

/// <summary>A key and its certificates, in PEM.</summary>
internal sealed record PodCredentials(string Key, string Chain, DateTime RefreshAt, DateTime NotAfter);

/// <summary>
/// One <c>podCertificate</c> projection (KEP-4317): asks the signer through a PodCertificateRequest, and again when that says so. The key
/// is only in memory, so the next kubelet asks anew. Used by the pod's worker only.
/// </summary>
internal sealed class PodCertificate(PodEnvironment environment)
{
    /// <summary>Signers mostly answer at once. Otherwise the volume's next attempt looks again.</summary>
    private static readonly TimeSpan SignerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Upstream's time, both until a request that cannot be found is made again and until a refresh is overdue.</summary>
    private static readonly TimeSpan Overdue = TimeSpan.FromMinutes(10);

    private PodCredentials? _current;
    private (string Name, string Key, long MadeAt)? _request;
    private string? _refusal;

    private DateTime Now => environment.Time.GetUtcNow().UtcDateTime;

    /// <summary>While a refresh fails, the old credentials are returned, so that the volume's other files still change.</summary>
    /// <exception cref="RuntimeException">There are none yet.</exception>
    public async Task<PodCredentials> GetAsync(V1Pod pod, V1PodCertificateProjection source, CancellationToken cancel)
    {
        if (_current is not null && Now < _current.RefreshAt)
            return _current;
        try
        {
            return _current = await IssueAsync(pod, source, cancel);
        }
        catch (Exception e) when (_current is not null && (e.IsHttpFailure || e is RuntimeException))
        {
            if (Now > _current.NotAfter)
                environment.Events.Record(pod, null, EventType.Warning, "CertificateExpired", $"PodCertificate expired: {e.ApiMessage}");
            else if (Now > _current.RefreshAt + Overdue)
                environment.Events.Record(
                    pod,
                    null,
                    EventType.Warning,
                    "CertificateOverdueForRefresh",
                    $"PodCertificate refresh overdue: {e.ApiMessage}"
                );
            return _current;
        }
    }

    private async Task<PodCredentials> IssueAsync(V1Pod pod, V1PodCertificateProjection source, CancellationToken cancel)
    {
        // As upstream, a signer that has refused is not asked again.
        if (_refusal is not null)
            throw new RuntimeException(_refusal);
        if (pod.IsStatic || environment is not { Api: { } api, Node: { } node })
            throw new RuntimeException("static pods cannot have pod certificates");
        var (name, key, madeAt) = _request ??= await RequestAsync(api, node, pod, source, cancel);
        var poll = new Poll(TimeSpan.FromMilliseconds(250), SignerTimeout, environment.Time);
        V1PodCertificateRequest? found;
        do
        {
            found = await FindAsync(api, pod, name, cancel);
            if (Outcome(pod, found, key) is { } issued)
            {
                _request = null;
                return issued;
            }
        } while (await poll.NextAsync(cancel));
        if (found is null && environment.Time.GetElapsedTime(madeAt) > Overdue)
            _request = null;
        throw new RuntimeException($"credential bundle is not issued yet: PodCertificateRequest {name} waits for {source.SignerName}");
    }

    private async Task<(string Name, string Key, long MadeAt)> RequestAsync(
        ApiClient api,
        OwnNode node,
        V1Pod pod,
        V1PodCertificateProjection source,
        CancellationToken cancel
    )
    {
        var accountName = pod.Spec.ServiceAccountName is { Length: > 0 } named ? named : "default";
        var account = await environment.Objects.FindServiceAccountAsync(pod.Namespace(), accountName, cancel)
            ?? throw new RuntimeException($"service account \"{accountName}\" not found");
        var own = node.Current ?? await node.ReadAsync(cancel) ?? throw new RuntimeException($"the node {node.Name} is not registered yet");
        var key = PodKey.Generate(source.KeyType);
        var request = new V1PodCertificateRequest
        {
            Metadata = new()
            {
                NamespaceProperty = pod.Namespace(),
                GenerateName = "req-",
                OwnerReferences =
                [
                    new()
                    {
                        ApiVersion = "v1",
                        Kind = "Pod",
                        Name = pod.Name(),
                        Uid = pod.Uid(),
                    },
                ],
            },
            Spec = new()
            {
                SignerName = source.SignerName,
                PodName = pod.Name(),
                PodUID = pod.Uid(),
                ServiceAccountName = accountName,
                ServiceAccountUID = account.Uid(),
                NodeName = node.Name,
                NodeUID = own.Uid(),
                MaxExpirationSeconds = source.MaxExpirationSeconds,
                StubPKCS10Request = key.StubRequest,
                UnverifiedUserAnnotations = source.UserAnnotations,
            },
        };
        var made = await BetaFallback.CallAsync(
            () => api.Resources<V1PodCertificateRequest>().CreateAsync(request, cancel),
            () =>
                api.Resources<V1beta1PodCertificateRequest>()
                    .CreateAsync(
                        BetaFallback.Convert<V1PodCertificateRequest, V1beta1PodCertificateRequest>(request with { ApiVersion = null }),
                        cancel
                    )
        );
        return (made.Name(), key.Pem, environment.Time.GetTimestamp());
    }

    /// <summary>Null if it is not there. A node is then not allowed to read it either.</summary>
    private static async Task<V1PodCertificateRequest?> FindAsync(ApiClient api, V1Pod pod, string name, CancellationToken cancel)
    {
        try
        {
            return await BetaFallback.CallAsync(
                () => api.Resources<V1PodCertificateRequest>().GetAsync(pod.Namespace(), name, cancel),
                () => api.Resources<V1beta1PodCertificateRequest>().GetAsync(pod.Namespace(), name, cancel)
            );
        }
        catch (HttpOperationException e) when (e.IsNotFound || e.Response.StatusCode == System.Net.HttpStatusCode.Forbidden)
        {
            return null;
        }
    }

    /// <summary>Null while the signer has not answered.</summary>
    /// <exception cref="RuntimeException">It has refused.</exception>
    private PodCredentials? Outcome(V1Pod pod, V1PodCertificateRequest? request, string key)
    {
        if (request?.Status?.Conditions?.FirstOrDefault(c => c.Type is "Issued" or "Denied" or "Failed") is not { } answer)
            return null;
        if (answer.Type == "Issued" && request.Status is { CertificateChain: { } chain, BeginRefreshAt: { } refresh, NotAfter: { } end })
            return new(key, string.Concat(TrustBundles.Certificates(chain)), refresh.ToUniversalTime(), end.ToUniversalTime());
        var verb = answer.Type == "Denied" ? "was denied" : "failed";
        _refusal =
            $"PodCertificateRequest {pod.Namespace()}/{request.Name()} {verb}, reason=\"{answer.Reason}\", message=\"{answer.Message}\"";
        environment.Events.Record(pod, null, EventType.Warning, answer.Type, _refusal);
        throw new RuntimeException(_refusal);
    }
}
