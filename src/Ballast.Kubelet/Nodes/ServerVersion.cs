using Ballast.Client;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Metrics;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>
/// A kubelet must not be newer than its API server, and upstream's has no flag for its version. So this one is the version of its server,
/// and follows an upgrade without a restart.
/// </summary>
internal sealed class ServerVersion(ApiClient api, TimeProvider time)
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private KubernetesVersion _known = KubernetesVersion.Unstated;
    private long? _asked;
    private long? _firstRefused;

    /// <summary>A server that is starting may take a Node before it has the roles that allow <c>/version</c>.</summary>
    public bool IsPending => _asked is null;

    /// <exception cref="HttpRequestException">The server cannot be reached.</exception>
    public async Task<KubernetesVersion> GetAsync(CancellationToken cancel)
    {
        if (_asked is { } asked && time.GetElapsedTime(asked) < Period)
            return _known;
        try
        {
            var info = await api.GetAsync<VersionInfo>("version", cancel);
            if (KubernetesVersion.MinorOf(info.GitVersion) is { } minor)
                BuildInfoMetric.Version = _known = KubernetesVersion.Nearest(minor);
        }
        catch (HttpOperationException refusal)
            when (IsPending && !refusal.IsNotFound && time.GetElapsedTime(_firstRefused ??= time.GetTimestamp()) < Period)
        {
            return _known;
        }
        catch (HttpOperationException)
        {
            // The node's status matters more than its version, which stays as it was until the next time.
        }
        _asked = time.GetTimestamp();
        return _known;
    }
}
