using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using k8s.Models;
using Microsoft.AspNetCore.Http;

namespace Ballast.Kubelet.Serving;

/// <summary>
/// Decides who may use the kubelet's API. The certificates of API servers and administrators are enough, so logs can still be read while
/// the control plane is down. Everyone else needs permission on a subresource of the Node.
/// </summary>
/// <param name="reviews">Null if the kubelet has no API server.</param>
internal sealed class Callers(string? clientCAFile, AccessReviews? reviews, ComponentContext context)
{
    private const string ApiServer = "kube-apiserver-kubelet-client";

    private static readonly string[] Administrators = ["system:masters", "kubeadm:cluster-admins"];

    private readonly CertificateAuthorities? _authority = clientCAFile is null
        ? null
        : CertificateAuthorities.FromFlag("client-ca-file", clientCAFile, context);

    /// <param name="subresources">Permission on any one of them is enough (KEP-2862).</param>
    /// <exception cref="RequestRefusedException">The caller is unknown or lacks permission.</exception>
    public async Task AuthorizeAsync(HttpContext http, string verb, params string[] subresources)
    {
        var user = ByCertificate(http);
        if (user is not null && (user.Username == ApiServer || user.Groups.Any(Administrators.Contains)))
            return;
        user ??= await ByTokenAsync(http) ?? throw new RequestRefusedException(StatusCodes.Status401Unauthorized, "Unauthorized");
        foreach (var subresource in subresources)
            if (reviews is not null && await reviews.AllowsAsync(user, verb, subresource))
                return;
        throw new RequestRefusedException(
            StatusCodes.Status403Forbidden,
            $"Forbidden (user={user.Username}, verb={verb}, resource=nodes, subresource(s)=[{string.Join(' ', subresources)}])"
        );
    }

    private V1UserInfo? ByCertificate(HttpContext http)
    {
        if (_authority?.Trusts(http) != true)
            return null;
        var subject = CertificateIdentity.Of(http.Connection.ClientCertificate!);
        return new() { Username = subject.CommonName, Groups = [.. subject.Organizations, "system:authenticated"] };
    }

    private async Task<V1UserInfo?> ByTokenAsync(HttpContext http) =>
        reviews is not null
        && http.Request.Headers.Authorization.ToString().Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var scheme, var token]
        && scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)
            ? await reviews.AuthenticateAsync(token)
            : null;
}
