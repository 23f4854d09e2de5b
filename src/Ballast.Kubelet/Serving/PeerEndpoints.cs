using System.Net;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client.Fencing;
using Ballast.Client.Nodes;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;

namespace Ballast.Kubelet.Serving;

/// <summary>
/// Answers the questions of <see cref="KubeletClient"/>. They matter most while the API is away, so callers are known by their
/// certificates alone. A node can ask only for itself.
/// </summary>
internal sealed class PeerEndpoints(
    string nodeName,
    CertificateAuthorities? authority,
    Func<CancellationToken, Task<string[]>> servingPods,
    TimeProvider time
)
{
    public const string Path = "/peer";

    private const string ControllerManager = "system:kube-controller-manager";
    private const string NodePrefix = "system:node:";

    /// <summary>Firewalls between workers may let only kube-proxy's port through.</summary>
    private const int ProxyPort = 10256;

    private readonly PermitGrants _grants = new(time);

    /// <exception cref="RequestRefusedException">The caller may not ask this, or the question is meant for another node.</exception>
    public async Task HandleAsync(HttpContext http)
    {
        if (authority?.Trusts(http) != true)
            throw new RequestRefusedException(StatusCodes.Status401Unauthorized, "Unauthorized");
        if (http.Request.Path.Value?.Split('/') is not [_, _, var meant, var question] || meant != nodeName)
            throw new RequestRefusedException(StatusCodes.Status404NotFound, $"this is the node {nodeName}");
        var caller = CertificateIdentity.Of(http.Connection.ClientCertificate!);
        var about = $"{http.Request.Query["node"]}";
        var answer = (question, caller.CommonName) switch
        {
            ("reach", ControllerManager) => JsonCodec.Web.Serialize(await ReachesAsync(about, http.RequestAborted)),
            ("pods", ControllerManager) => JsonCodec.Web.Serialize(await servingPods(http.RequestAborted)),
            ("vouched" or "withdraw", ControllerManager) => JsonCodec.Web.Serialize(
                _grants.SinceGranted(about, withdraw: question == "withdraw")
            ),
            ("vouch", var name)
                when name.StartsWith(NodePrefix, StringComparison.Ordinal) && caller.Organizations.Contains("system:nodes") =>
                JsonCodec.Web.Serialize(_grants.Grant(name[NodePrefix.Length..])),
            _ => throw new RequestRefusedException(StatusCodes.Status403Forbidden, $"Forbidden (user={caller.CommonName})"),
        };
        http.Response.ContentType = "application/json; charset=utf-8";
        await http.Response.WriteAsync(answer, http.RequestAborted);
    }

    private Task<bool> ReachesAsync(string about, CancellationToken cancel) =>
        KubeletAddress.Parse(about) is { Endpoint: var kubelet }
            ? HostProbe.ReachesAsync(
                [kubelet, new IPEndPoint(kubelet.Address, ProxyPort)],
                KubeletClient.IndirectProbeTimeout,
                time,
                cancel
            )
            : throw new RequestRefusedException(StatusCodes.Status400BadRequest, "node should be like worker-1=10.0.0.21:10250");
}
