using Ballast.Client;
using k8s.Models;

namespace Ballast.ControllerManager.PodCertificateCleaning;

/// <summary>Deletes PodCertificateRequests after a while, decided or not: a kubelet that still needs a certificate asks again.</summary>
public sealed class PodCertificateCleaner(ControllerContext context)
    : ObjectController<V1PodCertificateRequest>(context, "podcertificaterequest_cleaner", workers: 1, isOptional: true)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(15);

    private protected override async Task SyncAsync(V1PodCertificateRequest request, CancellationToken cancel)
    {
        var key = ObjectKey.Of(request);
        if (request.Metadata.CreationTimestamp + Lifetime - Context.Now is { Ticks: > 0 } remaining)
            Queue.AddAfter(key, remaining);
        else
            await Client.TryDeleteAsync(key.Namespace, key.Name, request.Metadata.Uid, cancel);
    }
}
