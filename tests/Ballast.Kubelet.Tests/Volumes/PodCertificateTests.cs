using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Kubelet.Volumes.PodCertificates;
using Ballast.Testing;
using k8s.Models;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Ballast.Kubelet.Tests.Volumes;

/// <summary>A whole kubelet, for which the test plays the signer.</summary>
public sealed class PodCertificateTests : KubeletOnFakeCri
{
    private const string Spec = """
        containers: [{name: app, image: image, volumeMounts: [{name: v, mountPath: /v}]}]
        volumes:
        - name: v
          projected:
            sources:
            - podCertificate: {signerName: example.com/pods, keyType: ED25519, maxExpirationSeconds: 3600, userAnnotations: {a.b/c: d},
                               credentialBundlePath: bundle, keyPath: key, certificateChainPath: chain}
        """;

    public override async ValueTask DisposeAsync()
    {
        await StopAsync();
        ComponentBase.Linux.MountTable.UnmountBelow(Folder.Path);
        await base.DisposeAsync();
    }

    [Theory]
    [InlineData("RSA3072")]
    [InlineData("ECDSAP256")]
    [InlineData("ECDSAP384")]
    [InlineData("ECDSAP521")]
    [InlineData("ED25519")]
    public void The_stub_request_is_signed_with_the_pods_key(string type)
    {
        var key = PodKey.Generate(type);

        var request = new Pkcs10CertificationRequest(key.StubRequest);
        var secret = PrivateKeyFactory.CreateKey(Convert.FromBase64String(key.Pem[PemEncoding.Find(key.Pem).Base64Data]));
        var algorithm = secret switch
        {
            RsaKeyParameters => "SHA256withRSA",
            ECPrivateKeyParameters => "SHA256withECDSA",
            _ => "Ed25519",
        };
        var signature = SignerUtilities.InitSigner(algorithm, true, secret, new()).GenerateSignature();
        Assert.True(request.Verify());
        Assert.True(SignerUtilities.InitSigner(algorithm, false, request.GetPublicKey(), null).VerifySignature(signature));
    }

    [Fact]
    public async Task A_pod_starts_once_it_has_its_certificate_and_gets_a_new_one_with_a_new_key()
    {
        var pod = await StartAsync();
        var request = await RequestAsync();
        Assert.Equal(
            ("example.com/pods", pod.Uid(), "default", 3600, "d", pod.Uid()),
            (
                request.Spec.SignerName,
                request.Spec.PodUID,
                request.Spec.ServiceAccountName,
                request.Spec.MaxExpirationSeconds,
                request.Spec.UnverifiedUserAnnotations["a.b/c"],
                request.OwnerReferences().Single().Uid
            )
        );
        Assert.Equal("v1", request.OwnerReferences()[0].ApiVersion);
        Assert.Empty(Fake.Sandboxes);

        await AnswerAsync(request, "Issued", 1, refreshAt: DateTime.UtcNow.AddMinutes(-1));
        await Until("default", "pod", IsReady, "its start");
        var key = Read("key");
        Assert.Equal((Chain(1), key + Chain(1)), (Read("chain"), Read("bundle")));

        // A change of the pod refreshes its volumes at once.
        await Pods.MergePatchAsync("default", "pod", """{"metadata": {"labels": {"a": "b"}}}""", Cancel);
        var next = await RequestAsync();
        Assert.Equal(key + Chain(1), Read("bundle"));
        await AnswerAsync(next, "Issued", 2, refreshAt: DateTime.UtcNow.AddHours(1));
        await Eventually.TrueAsync(() => Read("chain") == Chain(2), "the new certificate");
        Assert.NotEqual(key, Read("key"));

        string Read(string file) => File.ReadAllText(Folder[$"pods/{pod.Uid()}/volumes/kubernetes.io~projected/v/{file}"]);
    }

    [Fact]
    public async Task Two_pods_speak_mutual_TLS_with_what_they_have_mounted()
    {
        using var caKey = ECDsa.Create();
        var (from, until) = (DateTimeOffset.UtcNow.AddMinutes(-5), DateTimeOffset.UtcNow.AddHours(1));
        var caRequest = new CertificateRequest("CN=signer", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var ca = caRequest.CreateSelfSigned(from, until);
        await PrepareAsync();
        using var serverCertificate = await IssuedAsync("server");
        using var clientCertificate = await IssuedAsync("client");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var connection = new TcpClient();
        await connection.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Cancel);
        await using var server = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(Cancel), ownsSocket: true));
        await using var client = new SslStream(connection.GetStream());

        await Task.WhenAll(
            server.AuthenticateAsServerAsync(
                new()
                {
                    ServerCertificate = serverCertificate,
                    ClientCertificateRequired = true,
                    CertificateChainPolicy = Trust(),
                },
                Cancel
            ),
            client.AuthenticateAsClientAsync(
                new()
                {
                    TargetHost = "server",
                    ClientCertificates = [clientCertificate],
                    CertificateChainPolicy = Trust(),
                },
                Cancel
            )
        );

        Assert.Equal(("CN=client", "CN=server"), (server.RemoteCertificate!.Subject, client.RemoteCertificate!.Subject));

        X509ChainPolicy Trust() =>
            new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { ca },
                RevocationMode = X509RevocationMode.NoCheck,
            };

        async Task<X509Certificate2> IssuedAsync(string name)
        {
            var pod = await CreatePodAsync(name, Spec.Replace("ED25519", "ECDSAP256"));
            var request = await RequestAsync();
            var key = CertificateRequest.LoadSigningRequest(request.Spec.StubPKCS10Request, HashAlgorithmName.SHA256).PublicKey;
            using var issued = new CertificateRequest(new($"CN={name}"), key, HashAlgorithmName.SHA256).Create(ca, from, until, [1]);
            await AnswerAsync(request, "Issued", 0, until.UtcDateTime, issued.ExportCertificatePem());
            await Until("default", name, IsReady, "its start");
            return X509Certificate2.CreateFromPemFile(Folder[$"pods/{pod.Uid()}/volumes/kubernetes.io~projected/v/bundle"]);
        }
    }

    [Fact]
    public async Task A_signer_that_denies_keeps_the_pod_from_starting()
    {
        await StartAsync();

        await AnswerAsync(await RequestAsync(), "Denied", 0, DateTime.UtcNow);

        await UntilEventAsync("FailedMount", "was denied, reason=\"Because\"");
        Assert.Empty(Fake.Sandboxes);
    }

    [Fact]
    public async Task A_server_of_1_36_is_asked_for_the_beta()
    {
        var asked = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        Server.Intercept = async (request, cancel) =>
        {
            if (!request.RequestUri!.AbsolutePath.EndsWith("/podcertificaterequests", StringComparison.Ordinal))
                return null;
            if (request.RequestUri.AbsolutePath.Contains("/v1beta1/", StringComparison.Ordinal))
                asked.TrySetResult(await request.Content!.ReadAsStringAsync(cancel));
            return new(HttpStatusCode.NotFound) { Content = new StringContent("404 page not found") };
        };

        await StartAsync();

        Assert.Contains("certificates.k8s.io/v1beta1", await asked.Task.WaitAsync(Patience.Seconds(60), Cancel), StringComparison.Ordinal);
    }

    private static string Chain(byte serial) => PemEncoding.WriteString("CERTIFICATE", [serial]) + "\n";

    private async Task<V1Pod> StartAsync()
    {
        await PrepareAsync();
        return await CreateWithAsync(Spec);
    }

    private async Task PrepareAsync()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a projected volume is mounted, which takes root");
        await Client
            .Resources<V1ServiceAccount>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "default", NamespaceProperty = "default" },
                },
                Cancel
            );
        Run(Runtime);
    }

    private async Task<V1PodCertificateRequest> RequestAsync()
    {
        V1PodCertificateRequest? open = null;
        await Eventually.TrueAsync(
            async () =>
                (
                    open = (await Client.Resources<V1PodCertificateRequest>().ListAsync(new(), Cancel)).Items.SingleOrDefault(r =>
                        r.Status?.Conditions is null
                    )
                )
                    is not null,
            "a request"
        );
        return open!;
    }

    private Task<V1PodCertificateRequest> AnswerAsync(
        V1PodCertificateRequest request,
        string type,
        byte serial,
        DateTime refreshAt,
        string? chain = null
    )
    {
        request.Status = new()
        {
            Conditions =
            [
                new()
                {
                    Type = type,
                    Status = "True",
                    Reason = "Because",
                },
            ],
            CertificateChain = "a comment\n" + (chain ?? Chain(serial)),
            BeginRefreshAt = refreshAt,
            NotAfter = refreshAt.AddHours(1),
        };
        return Client.Resources<V1PodCertificateRequest>().UpdateStatusAsync(request, Cancel);
    }
}
