using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Integration.Tests.Clusters;
using k8s.Models;

namespace Ballast.Integration.Tests.Applications;

/// <summary>The test is the signer.</summary>
public sealed class PodCertificateTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Worker = "worker-1";

    [Fact]
    public async Task A_pod_gets_the_certificate_that_its_signer_issues_and_the_signers_bundle()
    {
        var (now, signer) = (DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()), $"example.com/{Namespace}");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var authority = new CertificateRequest("CN=signer", key, HashAlgorithmName.SHA256);
        authority.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var ca = authority.CreateSelfSigned(now.AddHours(-1), now.AddDays(1));
        await Api.Resources<V1ClusterTrustBundle>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = $"example.com:{Namespace}:ca" },
                    Spec = new() { SignerName = signer, TrustBundle = ca.ExportCertificatePem() },
                },
                Cancel
            );
        await CreatePodAsync(
            "app",
            Worker,
            "sleep 1000",
            "volumeMounts: [{name: v, mountPath: /v}]",
            $$"""
            volumes: [{name: v, projected: {sources: [
                {podCertificate: {signerName: {{signer}}, keyType: ECDSAP256, credentialBundlePath: bundle} },
                {clusterTrustBundle: {signerName: {{signer}}, labelSelector: {}, path: ca} }]} }]
            """
        );

        var requests = Api.Resources<V1PodCertificateRequest>();
        V1PodCertificateRequest? request = null;
        await TestCluster.EventuallyAsync(
            async () => (request = (await requests.ListAsync(new(Namespace), Cancel)).Items.FirstOrDefault()) is not null,
            Timeout,
            "the kubelet asks"
        );
        var stub = CertificateRequest.LoadSigningRequest(request!.Spec.StubPKCS10Request, HashAlgorithmName.SHA256);
        using var issued = new CertificateRequest(new("CN=app"), stub.PublicKey, HashAlgorithmName.SHA256).Create(
            ca,
            now,
            now.AddHours(2),
            [1]
        );
        request.Status = new()
        {
            Conditions =
            [
                new()
                {
                    Type = "Issued",
                    Status = "True",
                    Reason = "Test",
                    Message = "",
                    LastTransitionTime = now.UtcDateTime,
                },
            ],
            CertificateChain = issued.ExportCertificatePem(),
            NotBefore = now.UtcDateTime,
            BeginRefreshAt = now.UtcDateTime.AddHours(1),
            NotAfter = now.UtcDateTime.AddHours(2),
        };
        await requests.UpdateStatusAsync(request, Cancel);
        await ReadyAsync("app");

        var bundle = await KubectlAsync("exec", "app", "--", "cat", "/v/bundle");
        using var withKey = X509Certificate2.CreateFromPem(bundle, bundle);
        Assert.Equal(issued.Thumbprint, withKey.Thumbprint);
        Assert.Equal(ca.ExportCertificatePem(), (await KubectlAsync("exec", "app", "--", "cat", "/v/ca")).Trim());
    }
}
