using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Attacks;

/// <summary>Somebody has a worker's certificate, and wants what that worker's pods have no use for.</summary>
public sealed class StolenKubeletCertificateTests(ApiServerFixture fixture) : IAsyncLifetime
{
    private readonly string _node = $"n-{Guid.NewGuid():N}";
    private TestApiServer _server = null!;
    private HttpClient _thief = null!;
    private string _namespace = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await TestApiServer.StartAsync(fixture.Etcd, o => o with { EnableAdmissionPlugins = ["NodeRestriction"] });
        _thief = _server.ClientFor($"system:node:{_node}", "system:nodes");
        _namespace = "/api/v1/namespaces/" + await _server.NamespaceAsync();
        await MakeAsync($"{_namespace}/serviceaccounts", """{"metadata":{"name":"default"}}""");
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task A_pods_status_names_a_resource_claim_and_the_node_may_read_it()
    {
        var claim = _namespace.Replace("/api/v1", "/apis/resource.k8s.io/v1", StringComparison.Ordinal) + "/resourceclaims";
        await MakeAsync(
            claim,
            """{"metadata":{"name":"theirs"},"spec":{"devices":{"requests":[{"name":"r","exactly":{"deviceClassName":"c"}}]}}}"""
        );
        await MakePodAsync(""","resourceClaims":[{"name":"x","resourceClaimTemplateName":"own"}]""");
        Assert.Contains(
            "cannot update status.resourceClaimStatuses",
            await RefusedAsync(
                HttpMethod.Patch,
                $"{_namespace}/pods/p/status",
                """{"status":{"resourceClaimStatuses":[{"name":"x","resourceClaimName":"theirs"}]}}"""
            ),
            StringComparison.Ordinal
        );
        _ = await RefusedAsync(HttpMethod.Get, $"{claim}/theirs");
        await AllowedAsync(HttpMethod.Patch, $"{_namespace}/pods/p/status", """{"status":{"phase":"Running"}}""");
    }

    [Fact]
    public async Task It_may_list_all_pods_for_network_policies_and_looks_for_passwords()
    {
        await MakeAsync(
            _namespace.Replace("/api/v1", "/apis/rbac.authorization.k8s.io/v1", StringComparison.Ordinal) + "/rolebindings",
            """
            {"metadata":{"name":"b"},"subjects":[{"kind":"Group","name":"system:nodes"}],
             "roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"system:kube-controller-manager"}}
            """
        );
        await MakeAsync(
            $"{_namespace}/pods",
            """
            {"metadata":{"name":"a","labels":{"app":"bank"},"annotations":{"a":"hunter2"}},
             "spec":{"nodeName":"other","containers":[{"name":"c","image":"i","args":["hunter2"],"ports":[{"containerPort":80}]}]}}
            """
        );
        await MakePodAsync(""","hostname":"mine" """);
        await AllowedAsync(HttpMethod.Get, $"{_namespace}/pods", "");

        Assert.Contains(
            "mine",
            await _thief.GetStringAsync($"{_namespace}/pods?fieldSelector=spec.nodeName={_node}", Cancel),
            StringComparison.Ordinal
        );
        foreach (var query in (string[])["", "?watch=1", "?fieldSelector=metadata.name=a", $"?fieldSelector=spec.nodeName!={_node}"])
        {
            using var answer = new StreamReader(await _thief.GetStreamAsync($"{_namespace}/pods{query}", Cancel));
            var first = await answer.ReadLineAsync(Cancel);
            Assert.Matches("bank.*containerPort", first);
            Assert.DoesNotContain("hunter2", first, StringComparison.Ordinal);
        }
        _thief.DefaultRequestHeaders.Accept.ParseAdd("application/vnd.kubernetes.protobuf");
        Assert.DoesNotContain("hunter2", await _thief.GetStringAsync($"{_namespace}/pods", Cancel), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tokens_of_its_pods_are_for_everybody_who_trusts_the_cluster()
    {
        await MakeAsync(
            "/apis/storage.k8s.io/v1/csidrivers",
            $$$"""{"metadata":{"name":"{{{_node}}}"},"spec":{"tokenRequests":[{"audience":"store"}]}}"""
        );
        var uid = await MakePodAsync(
            $$$""","volumes":[{"name":"a","projected":{"sources":[{"serviceAccountToken":{"path":"t","audience":"vault"}}]}},{"name":"b","csi":{"driver":"{{{_node}}}"}}]"""
        );
        Assert.Contains(
            "is not authorized to request tokens for audience \"bank\"",
            await RefusedAsync(HttpMethod.Post, $"{_namespace}/serviceaccounts/default/token", Token("bank")),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "0 or 1 audiences",
            await RefusedAsync(HttpMethod.Post, $"{_namespace}/serviceaccounts/default/token", Token("vault", "bank")),
            StringComparison.Ordinal
        );
        foreach (var used in new[] { Token(), Token("vault"), Token("store") })
            await AllowedAsync(HttpMethod.Post, $"{_namespace}/serviceaccounts/default/token", used);

        string Token(params string[] audiences) =>
            $$$"""{"spec":{"audiences":[{{{string.Join(',', audiences.Select(a => $"\"{a}\""))}}}],"boundObjectRef":{"apiVersion":"v1","kind":"Pod","name":"p","uid":"{{{uid}}}"} } }""";
    }

    [Fact]
    public async Task It_asks_for_the_certificate_of_another_node()
    {
        const string Path = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
        Assert.Contains(
            $"can only create a node CSR with CN=system:node:{_node}",
            await RefusedAsync(HttpMethod.Post, Path, Request("control-plane-1")),
            StringComparison.Ordinal
        );
        await AllowedAsync(HttpMethod.Post, Path, Request(_node));

        static string Request(string node)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var pem = new CertificateRequest(
                $"O=system:nodes,CN=system:node:{node}",
                key,
                HashAlgorithmName.SHA256
            ).CreateSigningRequestPem();
            return $$$"""
                {"metadata":{"generateName":"csr-"},"spec":{"signerName":"kubernetes.io/kube-apiserver-client-kubelet","usages":["digital signature","client auth"],
                 "request":"{{{Convert.ToBase64String(Encoding.ASCII.GetBytes(pem))}}}"}}
                """;
        }
    }

    [Fact]
    public async Task It_reads_the_secrets_of_a_storage_controller()
    {
        var ns = _namespace.Split('/')[^1];
        await MakeAsync($"{_namespace}/secrets", """{"metadata":{"name":"stage"}}""");
        await MakeAsync(
            "/api/v1/persistentvolumes",
            $$"""
            {"metadata":{"name":"{{_node}}"},"spec":{"capacity":{"storage":"1"},"accessModes":["ReadWriteOnce"],"claimRef":{{Named("c")}},
             "csi":{"driver":"d","volumeHandle":"h","nodeStageSecretRef":{{Named("stage")}},
                    "controllerPublishSecretRef":{{Named("admin")}},"controllerExpandSecretRef":{{Named("admin")}} } } }
            """
        );
        await MakePodAsync(""","volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"c"}}]""");

        await AllowedAsync(HttpMethod.Get, $"{_namespace}/secrets/stage", "");
        _ = await RefusedAsync(HttpMethod.Get, $"{_namespace}/secrets/admin");

        string Named(string name) => $$"""{"namespace":"{{ns}}","name":"{{name}}"}""";
    }

    /// <returns>Its uid.</returns>
    private async Task<string> MakePodAsync(string spec = "") =>
        await MakeAsync(
            $"{_namespace}/pods",
            $$$"""{"metadata":{"name":"p"},"spec":{"nodeName":"{{{_node}}}","containers":[{"name":"c","image":"i"}]{{{spec}}}}}"""
        );

    private async Task<string> MakeAsync(string path, string body)
    {
        var (code, made) = await _server.SendAsync(HttpMethod.Post, path, body);
        Assert.True(code == HttpStatusCode.Created, made.ToJsonString());
        return made["metadata"]!["uid"]!.GetValue<string>();
    }

    /// <summary>The server's refusal.</summary>
    private async Task<string> RefusedAsync(HttpMethod method, string path, string body = "")
    {
        var (code, text) = await SendAsync(method, path, body);
        Assert.True(code == HttpStatusCode.Forbidden, $"{code}: {text}");
        return text.Replace("\\\"", "\"", StringComparison.Ordinal);
    }

    /// <summary>What a kubelet needs goes on; at first the server may not have heard of its pod yet.</summary>
    private Task AllowedAsync(HttpMethod method, string path, string body) =>
        Eventually.TrueAsync(async () => (int)(await SendAsync(method, path, body)).Code / 100 == 2, $"{method} {path} {body}");

    private async Task<(HttpStatusCode Code, string Text)> SendAsync(HttpMethod method, string path, string body)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body.Length > 0)
            request.Content = new StringContent(
                body,
                new MediaTypeHeaderValue(method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json")
            );
        using var answer = await _thief.SendAsync(request, Cancel);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancel));
    }
}
