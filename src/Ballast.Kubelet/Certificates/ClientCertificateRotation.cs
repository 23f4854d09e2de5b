using System.Security.Cryptography.X509Certificates;
using Ballast.Client;
using Ballast.Client.Certificates;
using Ballast.Kubelet.Serving;

namespace Ballast.Kubelet.Certificates;

/// <summary><c>--rotate-certificates</c>. The cluster approves the requests by itself.</summary>
internal sealed class ClientCertificateRotation(
    ApiClient api,
    ClientCertificateStore store,
    TimeProvider time,
    Random random,
    ILogger<ClientCertificateRotation> logger
) : CertificateRotation(Signer.KubeletClient, api, time, random, logger)
{
    /// <summary>Without one, it authenticates by other means.</summary>
    protected override bool IsNeeded => false;

    protected override string LastRotationFile => store.LastRotationFile;

    protected override X509Certificate2? Current() => store.Current();

    protected override void OnFailure() => KubeletMetrics.RenewalErrors.Inc();

    protected override void Save(string certificatePem, string keyPem) => store.Save(certificatePem, keyPem);
}
