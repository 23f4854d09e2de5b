using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Compatibility;
using Ballast.ApiServer.Tests.Groups;
using Ballast.Testing.ApiServer;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Ballast.ApiServer.Tests.Versions;

/// <summary>What the conformance tests of 1.37 demand of the API server for pod certificates and trust bundles.</summary>
public sealed class PodCertificateTests(TwoVersions servers) : IClassFixture<TwoVersions>
{
    private const string Group = "/apis/certificates.k8s.io/v1";
    private const string Signer = "example.com/signer";
    private const string Mounted = "podCertificate: {signerName: " + Signer + ", keyType: ED25519, credentialBundlePath: p";

    private TestApiServer Server => servers.New;

    [Fact]
    public async Task Trust_bundles_have_every_verb()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var anchor = new CertificateRequest("CN=ca", key, HashAlgorithmName.SHA256);
        anchor.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var ca = anchor.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        await EveryVerbAsync(Group + "/clustertrustbundles", new() { ["trustBundle"] = ca.ExportCertificatePem() });
    }

    [Fact]
    public async Task Requests_have_every_verb()
    {
        var (path, spec, _) = await RequestAsync();
        await EveryVerbAsync(path, spec);
    }

    [Theory]
    [InlineData(null, 86400)]
    [InlineData(3600, 3600)]
    public async Task A_kubelet_asks_and_the_signer_gets_the_lifetime_and_the_annotations(int? asked, int lifetime)
    {
        var (path, spec, kubelet) = await RequestAsync();
        (spec["maxExpirationSeconds"], spec["unverifiedUserAnnotations"]) = (asked, new JsonObject { ["example.com/a"] = "b" });
        Assert.Equal("201", (await CreateAsync(kubelet, path, spec)).Verdict);

        var seen = (await Server.Admin.ReadAsync($"{path}?fieldSelector=spec.signerName={Signer}")).Body.Objects("items").Single();
        Assert.Equal(
            (lifetime, "b"),
            (seen.Long("spec", "maxExpirationSeconds"), seen.Text("spec", "unverifiedUserAnnotations", "example.com/a"))
        );

        var now = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        Assert.Equal(422, (await IssueAsync(path, seen, now, now.AddSeconds(lifetime + 1))).Code);
        Assert.Equal("200", (await IssueAsync(path, seen, now, now.AddSeconds(lifetime))).Verdict);
        Assert.Contains("CERTIFICATE", (await kubelet.ReadAsync(path + "/x")).At("status.certificateChain"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Mounted + ", maxExpirationSeconds: 3599}", ".podCertificate.maxExpirationSeconds")]
    [InlineData(Mounted + ", maxExpirationSeconds: 7862401}", ".podCertificate.maxExpirationSeconds")]
    [InlineData(Mounted + ", userAnnotations: {plain: v}}", ".podCertificate.userAnnotations")]
    [InlineData("podCertificate: {signerName: a.b/c, keyType: RSA1024, keyPath: k}", ".podCertificate.keyType")]
    [InlineData("podCertificate: {signerName: a.b/c, keyType: ED25519, keyPath: ../k}", ".podCertificate.keyPath")]
    [InlineData("podCertificate: {signerName: a.b/c, keyType: ED25519}", ".podCertificate")]
    [InlineData("clusterTrustBundle: {name: b, signerName: a.b/c, path: p}", ".clusterTrustBundle")]
    [InlineData("clusterTrustBundle: {name: b, path: /p}", ".clusterTrustBundle.path")]
    public async Task A_pod_is_refused_for(string source, string field) =>
        Assert.Equal(
            "422 spec.volumes[0].projected.sources[0]" + field,
            (await Server.CreateAsync("pods", PodWith(source, "node"))).Answer.Verdict
        );

    [Theory]
    [InlineData("nodeName", "another")]
    [InlineData("nodeUID", "another")]
    [InlineData("podName", "another")]
    [InlineData("podUID", "another")]
    [InlineData("serviceAccountName", "another")]
    [InlineData("serviceAccountUID", "another")]
    [InlineData("signerName", "example.com/another")]
    public async Task A_kubelet_may_not_ask_with_another(string field, string value)
    {
        var (path, spec, kubelet) = await RequestAsync();
        spec[field] = value;
        Assert.Equal(403, (await CreateAsync(kubelet, path, spec)).Code);
    }

    [Fact]
    public async Task A_kubelet_reads_only_its_own_requests_and_decides_none()
    {
        var (path, spec, kubelet) = await RequestAsync();
        await CreateAsync(kubelet, path, spec);
        var (own, other) = ("?fieldSelector=spec.nodeName=" + spec.Text("nodeName"), Server.ClientFor("system:node:other", "system:nodes"));

        Assert.Equal(HttpStatusCode.OK, await kubelet.CodeOfAsync(path + own));
        Assert.Equal(HttpStatusCode.Forbidden, await kubelet.CodeOfAsync(path));
        Assert.Equal(HttpStatusCode.Forbidden, await other.CodeOfAsync(path + own));
        Assert.Equal(HttpStatusCode.Forbidden, await other.CodeOfAsync(path + "/x"));
        Assert.Equal(403, (await kubelet.WriteAsync(HttpMethod.Patch, path + "/x/status", [])).Code);
        Assert.Equal(HttpStatusCode.OK, await other.CodeOfAsync(Group + "/clustertrustbundles"));
    }

    [Theory]
    [InlineData("P-256", 201)]
    [InlineData("RSA-3072", 201)]
    [InlineData("RSA-2048", 422)]
    [InlineData("damaged", 422)]
    [InlineData("text", 422)]
    public async Task The_key_must_be_strong_and_proven(string kind, int code)
    {
        using var ec = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var rsa = RSA.Create(kind == "RSA-3072" ? 3072 : 2048);
        var der = (
            kind[0] == 'R'
                ? new CertificateRequest("", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
                : new CertificateRequest("", ec, HashAlgorithmName.SHA256)
        ).CreateSigningRequest();
        der[^1] ^= kind == "damaged" ? (byte)1 : (byte)0;
        var (path, spec, _) = await RequestAsync();
        spec["stubPKCS10Request"] = Convert.ToBase64String(kind == "text" ? "text"u8 : der);
        Assert.Equal(code, (await CreateAsync(Server.Admin, path, spec)).Code);
    }

    private static string PodWith(string source, string node) =>
        $"spec: {{nodeName: {node}, volumes: [{{name: v, projected: {{sources: [{{{source}}}]}}}}], containers: [{{name: c, image: i}}]}}";

    private static Task<Written> CreateAsync(HttpClient client, string path, JsonObject spec, string name = "x") =>
        client.WriteAsync(
            HttpMethod.Post,
            path,
            new()
            {
                ["metadata"] = new JsonObject { ["name"] = name },
                ["spec"] = spec.DeepClone(),
            }
        );

    /// <summary>A node with a pod, and the request that its kubelet would make.</summary>
    private async Task<(string Path, JsonObject Spec, HttpClient Kubelet)> RequestAsync()
    {
        var node = (await Server.CreateAsync("nodes", "spec: {}")).Answer.Body;
        var pod = (await Server.CreateAsync("pods", PodWith(Mounted + "}", node.Name))).Answer.Body;
        var account = (await Server.Admin.ReadAsync($"/api/v1/namespaces/{pod.Namespace}/serviceaccounts/default")).Body;
        var key = new Ed25519PrivateKeyParameters(new SecureRandom());
        var stub = new Pkcs10CertificationRequest("Ed25519", new X509Name("CN=x"), key.GeneratePublicKey(), null, key);
        var spec = new JsonObject
        {
            ["signerName"] = Signer,
            ["podName"] = pod.Name,
            ["podUID"] = pod.Uid,
            ["serviceAccountName"] = account.Name,
            ["serviceAccountUID"] = account.Uid,
            ["nodeName"] = node.Name,
            ["nodeUID"] = node.Uid,
            ["stubPKCS10Request"] = Convert.ToBase64String(stub.GetEncoded()),
        };
        return (
            $"{Group}/namespaces/{pod.Namespace}/podcertificaterequests",
            spec,
            Server.ClientFor("system:node:" + node.Name, "system:nodes")
        );
    }

    private Task<Written> IssueAsync(string path, JsonObject request, DateTimeOffset start, DateTimeOffset end)
    {
        var stub = new Pkcs10CertificationRequest(Convert.FromBase64String(request.Text("spec", "stubPKCS10Request")));
        var subject = PublicKey.CreateFromSubjectPublicKeyInfo(stub.GetCertificationRequestInfo().SubjectPublicKeyInfo.GetEncoded(), out _);
        using var ca = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var leaf = new CertificateRequest(new("CN=pod"), subject, HashAlgorithmName.SHA256).Create(
            new("CN=ca"),
            X509SignatureGenerator.CreateForECDsa(ca),
            start,
            end,
            [1]
        );
        var patch = BuiltIns.Yaml(
            $$"""
            status:
              conditions: [{type: Issued, status: 'True', reason: Signed, message: m, lastTransitionTime: '{{KubernetesTime.Format(
                start
            )}}'}]
              notBefore: '{{KubernetesTime.Format(start)}}'
              beginRefreshAt: '{{KubernetesTime.Format(start.AddMinutes(30))}}'
              notAfter: '{{KubernetesTime.Format(end)}}'
            """
        );
        patch["status"]!["certificateChain"] = leaf.ExportCertificatePem();
        return Server.Admin.WriteAsync(HttpMethod.Patch, path + "/x/status", patch);
    }

    private async Task EveryVerbAsync(string path, JsonObject spec)
    {
        var (admin, cancel) = (Server.Admin, TestContext.Current.CancellationToken);
        var first = await CreateAsync(admin, path, spec);
        Assert.Equal("201", first.Verdict);
        await CreateAsync(admin, path, spec, "y");
        await using var changes = await admin.GetStreamAsync($"{path}?watch=true&resourceVersion={first.Body.ResourceVersion}", cancel);
        using var lines = new StreamReader(changes);
        var added = JsonNode.Parse((await lines.ReadLineAsync(cancel))!)!["object"]!.AsObject();
        Assert.Equal(("certificates.k8s.io/v1", "y"), (added.ApiVersion, added.Name));

        var patched = await Server.PatchAsync(path + "/x", "metadata: {annotations: {patched: 'true'}}");
        patched.Body.Metadata["labels"] = new JsonObject { ["updated"] = "true" };
        Assert.Equal("200", (await admin.WriteAsync(HttpMethod.Put, path + "/x", patched.Body)).Verdict);
        Assert.Equal("\"true\"", (await admin.ReadAsync(path + "?labelSelector=updated")).At("items.0.metadata.annotations.patched"));

        await Server.SendAsync(HttpMethod.Delete, path + "/x");
        Assert.Equal(HttpStatusCode.NotFound, await admin.CodeOfAsync(path + "/x"));
        await Server.SendAsync(HttpMethod.Delete, path);
        Assert.Equal("[]", (await admin.ReadAsync(path)).At("items"));
    }
}
