using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Client;
using Ballast.Client.Certificates;

namespace Ballast.Kubelet.Certificates;

/// <summary><c>serverTLSBootstrap</c>. Keeps a serving certificate that the cluster has signed.</summary>
/// <param name="names">The node's names and addresses, which a cloud may add to.</param>
internal sealed class ServingCertificateRotation(
    ApiClient api,
    ServingCertificateStore store,
    string node,
    Func<IEnumerable<string>> names,
    TimeProvider time,
    ILogger logger
) : CertificateRotation(Signer.KubeletServing, api, time, Random.Shared, logger)
{
    protected override bool IsNeeded => true;

    protected override string LastRotationFile => store.LastRotationFile;

    protected override X509Certificate2? Current() =>
        store.Load() is { } active && names().All(name => active.MatchesHostname(name)) ? new(active) : null;

    protected override CertificateRequest Request(X509Certificate2? current, ECDsa key)
    {
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names().Distinct())
        {
            if (IPAddress.TryParse(name, out var address))
                alternatives.AddIpAddress(address);
            else
                alternatives.AddDnsName(name);
        }
        return new(SigningRequests.SubjectOf(node), key, HashAlgorithmName.SHA256) { CertificateExtensions = { alternatives.Build() } };
    }

    protected override void Save(string certificatePem, string keyPem) => store.Save(certificatePem, keyPem);
}
