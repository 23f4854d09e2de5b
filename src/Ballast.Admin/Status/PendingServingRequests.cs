using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>A kubelet asks for its next serving certificate weeks ahead. Without one, <c>logs</c> and <c>exec</c> may fail.</summary>
internal static class PendingServingRequests
{
    private const string NodePrefix = "system:node:";
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(2);

    /// <summary>A kubelet that still needs one has asked again by then.</summary>
    private static readonly TimeSpan Abandoned = TimeSpan.FromMinutes(30);

    public static async Task<IEnumerable<Problem>> FindAsync(ApiClient api, DateTime now, CancellationToken cancel) =>
        Of(
            (
                await api.Resources<V1CertificateSigningRequest>()
                    .ListAsync(new(FieldSelector: "spec.signerName=kubernetes.io/kubelet-serving"), cancel)
            ).Items,
            now
        );

    public static IEnumerable<Problem> Of(IEnumerable<V1CertificateSigningRequest> requests, DateTime now)
    {
        var waiting =
            from request in requests
            where request.Spec.Username?.StartsWith(NodePrefix, StringComparison.Ordinal) == true
            orderby request.CreationTimestamp() descending
            group request by request.Spec.Username[NodePrefix.Length..] into node
            let ages = node.TakeWhile(request => request.Status?.Certificate is null or [])
                .Select(request => now - request.CreationTimestamp())
            where ages.Min() < Abandoned && ages.Max() > Grace
            select NodeProblems.Line(node.Key);
        return waiting.Order(StringComparer.Ordinal).ToList() is [_, ..] nodes
            ? [new(HealthChecks.Certificates, "kubelets wait for serving certificates", NodeProblems.Some(nodes), "kubectl describe csr")]
            : [];
    }
}
