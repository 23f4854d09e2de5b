using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.Client.Nodes;
using Ballast.ControllerManager.Certificates;
using k8s.Models;

namespace Ballast.ControllerManager.CertificateApproval;

/// <summary>Clients trust the cluster's CA for the API too, so a node must get no certificate for a name that is not its own.</summary>
internal static class ServingRequests
{
    /// <summary>Why a kubelet's request for a serving certificate is not approved; null if it is.</summary>
    public static string? Objection(V1CertificateSigningRequest csr, RequestedCertificate asked, V1ConfigMap? addresses)
    {
        if (SignerRules.KubeletServing(csr, asked) is { } malformed)
            return malformed;
        if (csr.Spec.Username != asked.Subject.CommonName || csr.Spec.Groups?.Contains(SignerRules.NodesGroup) != true)
            return "the node itself did not ask";
        var node = csr.Spec.Username[SignerRules.NodeUserPrefix.Length..];
        var known = NodeAddresses.Of(node, addresses);
        var ips = known.Select(name => IPAddress.TryParse(name, out var ip) ? ip : null).ToList();
        var names = new X509SubjectAlternativeNameExtension(asked.AlternativeNames!.RawData);
        string[] unknown =
        [
            .. names.EnumerateDnsNames().Where(name => IsOfApi(name) || !known.Contains(name, StringComparer.OrdinalIgnoreCase)),
            .. names.EnumerateIPAddresses().Except(ips).Select(ip => $"{ip}"),
        ];
        return unknown is [] ? null : $"not known to be {node}'s: {string.Join(", ", unknown)}";
    }

    /// <summary>A machine may well have such a host name.</summary>
    private static bool IsOfApi(string name) => name.ToLowerInvariant().Split('.') is ["kubernetes"] or ["kubernetes", "default", ..];
}
