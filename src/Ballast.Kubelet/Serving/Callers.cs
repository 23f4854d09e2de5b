using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;

namespace Ballast.Kubelet.Serving;

/// <summary>
/// Who may ask the kubelet: the API servers, and administrators, by a client certificate of the cluster's CA. Nobody else.
/// </summary>
internal sealed class Callers(string? clientCAFile, ComponentContext context)
{
    private const string ApiServer = "kube-apiserver-kubelet-client";

    private static readonly string[] Groups = ["system:masters", "kubeadm:cluster-admins"];

    private readonly CertificateAuthorities? _authority = clientCAFile is null
        ? null
        : CertificateAuthorities.FromFlag("client-ca-file", clientCAFile, context);

    /// <summary>True if the request was answered with a refusal.</summary>
    public async Task<bool> RefuseAsync(HttpContext http)
    {
        if (_authority is null || !_authority.Trusts(http))
        {
            await KubeletServer.AnswerAsync(http, StatusCodes.Status401Unauthorized, "Unauthorized");
            return true;
        }
        var caller = CertificateIdentity.Of(http.Connection.ClientCertificate!);
        if (caller.CommonName == ApiServer || caller.Organizations.Any(Groups.Contains))
            return false;
        await KubeletServer.AnswerAsync(
            http,
            StatusCodes.Status403Forbidden,
            $"Forbidden (user={caller.CommonName}, verb={http.Request.Method.ToLowerInvariant()}, resource=nodes, subresource(s)=[proxy])"
        );
        return true;
    }
}
