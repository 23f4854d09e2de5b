using System.Net;
using System.Text;
using Ballast.Client.Nodes;
using Ballast.ControllerManager.CertificateApproval;
using Ballast.ControllerManager.Certificates;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.CertificateApproval;

public sealed class CertificateApproverTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();
    private readonly List<string> _reviewed = [];
    private string _allowed = "";

    public CertificateApproverTests() => _cluster.Server.Intercept = AnswerReviewAsync;

    [Fact]
    public async Task A_token_holders_request_for_a_kubelet_is_approved_where_the_role_allows_it()
    {
        _allowed = "nodeclient";
        await CreateAsync(Requests.KubeletClient("a", "system:bootstrap:abcdef"));
        await ApprovedAsync("a-client", "Auto approving kubelet client certificate after SubjectAccessReview.");
        Assert.Equal(["system:bootstrap:abcdef nodeclient"], Reviewed());
    }

    [Fact]
    public async Task A_nodes_request_for_itself_is_approved_by_the_other_role()
    {
        _allowed = "selfnodeclient";
        await CreateAsync(Requests.KubeletClient("a", "system:node:a"));
        await ApprovedAsync("a-client", "Auto approving self kubelet client certificate after SubjectAccessReview.");
    }

    [Fact]
    public async Task A_node_does_not_get_another_nodes_certificate_by_the_role_for_itself()
    {
        _allowed = "selfnodeclient";
        await CreateAsync(Requests.KubeletClient("a", "system:node:b"));
        await _cluster.UntilAsync(() => Task.FromResult(Reviewed().Count > 0), "a review");
        Assert.DoesNotContain("system:node:b selfnodeclient", Reviewed());
        Assert.Null((await _cluster.GetAsync<V1CertificateSigningRequest>("a-client", null)).Status?.Conditions);
    }

    [Fact]
    public async Task Nothing_but_a_kubelets_client_certificate_is_approved()
    {
        _allowed = "nodeclient";
        string[] client = ["digital signature", "client auth"];
        const string Signer = "kubernetes.io/kube-apiserver-client-kubelet";
        await CreateAsync(
            Requests.Of("other-signer", "kubernetes.io/kube-apiserver-client", "system:node:a", "system:nodes", "x", client),
            Requests.Of("other-group", Signer, "system:node:a", "system:masters", "x", client),
            Requests.Of("other-name", Signer, "admin", "system:nodes", "x", client),
            Requests.Of("two-names", Signer, "system:node:a, CN=kube-apiserver-kubelet-client", "system:nodes", "x", client),
            Requests.Of("server", Signer, "system:node:a", "system:nodes", "x", [.. client, "server auth"]),
            Requests.Of("names", Signer, "system:node:a", "system:nodes", "x", client, dnsNames: ["a"]),
            Requests.KubeletClient("last", "x")
        );
        await ApprovedAsync("last-client", "Auto approving kubelet client certificate after SubjectAccessReview.");
        Assert.Equal(["x nodeclient"], Reviewed());
    }

    [Fact]
    public async Task A_serving_request_waits_until_its_address_is_on_record()
    {
        _allowed = "nodeclient";
        await CreateAsync(Serving("a", "a", "system:node:a"), Requests.KubeletClient("z", "x"));
        await ApprovedAsync("z-client", "Auto approving kubelet client certificate after SubjectAccessReview.");
        Assert.Null((await _cluster.GetAsync<V1CertificateSigningRequest>("serving", null)).Status?.Conditions);

        await _cluster.Client.Resources<V1ConfigMap>().CreateAsync(Addresses, Cluster.Cancel);

        await ApprovedAsync("serving", "Auto approving kubelet serving certificate for the names in ballast-node-addresses.");
    }

    [Fact]
    public async Task A_load_balancer_gets_its_own_certificate_again_and_nothing_else()
    {
        var (signer, user, client) = ("ballast.dev/load-balancer", "ballast:load-balancer", new[] { "client auth" });
        V1CertificateSigningRequest[] others =
        [
            Requests.Of("stranger", signer, user, "", "system:node:a", client),
            Requests.Of("other-user", signer, "admin", "", user, client),
            Requests.Of("two-users", signer, $"{user}, CN=admin", "", user, client),
            Requests.Of("group", signer, user, "system:masters", user, client),
            Requests.Of("server", signer, user, "", user, [.. client, "server auth"]),
            Requests.Of("names", signer, user, "", user, client, dnsNames: ["a"]),
        ];

        await CreateAsync([.. others, Requests.Of("own", signer, user, "", user, client)]);

        await ApprovedAsync("own", "Auto approving a load balancer's renewal of its own certificate.");
        foreach (var other in others)
            Assert.Null((await _cluster.GetAsync<V1CertificateSigningRequest>(other.Metadata.Name, null)).Status?.Conditions);
    }

    [Theory]
    [InlineData("a", "a A.example.com", "system:node:a", null)]
    [InlineData("a", "a", "system:node:b", "the node itself did not ask")]
    [InlineData("a", "a", "system:bootstrap:abcdef", "the node itself did not ask")]
    [InlineData("a", "a b *.example.com", "system:node:a", "not known to be a's: b, *.example.com")]
    [InlineData("b", "b", "system:node:b", "not known to be b's: 10.0.0.7")]
    [InlineData("c", "c", "system:node:c", "not known to be c's: c, 10.0.0.7")]
    [InlineData("kubernetes", "kubernetes", "system:node:kubernetes", "not known to be kubernetes's: kubernetes")]
    public void A_node_gets_only_its_own_names(string node, string names, string requester, string? objection)
    {
        var csr = Serving(node, names, requester);

        Assert.Equal(objection, ServingRequests.Objection(csr, RequestedCertificate.Of(csr), Addresses));
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static V1ConfigMap Addresses =>
        new()
        {
            Metadata = new() { Name = NodeAddresses.Name, NamespaceProperty = NodeAddresses.Namespace },
            Data = new Dictionary<string, string>
            {
                ["a"] = "10.0.0.7, a.example.com",
                ["b"] = "10.0.0.8",
                ["kubernetes"] = "10.0.0.7",
            },
        };

    /// <summary>For these names, and 10.0.0.7.</summary>
    private static V1CertificateSigningRequest Serving(string node, string names, string requester)
    {
        var csr = Requests.Of(
            "serving",
            SignerNames.KubeletServing,
            $"system:node:{node}",
            "system:nodes",
            requester,
            ["digital signature", "server auth"],
            names.Split(' ')
        );
        csr.Spec.Groups = ["system:nodes"];
        return csr;
    }

    private async Task CreateAsync(params V1CertificateSigningRequest[] requests)
    {
        foreach (var request in requests)
            await _cluster.Client.Resources<V1CertificateSigningRequest>().CreateAsync(request, Cluster.Cancel);
        await _cluster.RunAsync(c => new CertificateApprover(c));
    }

    private Task ApprovedAsync(string name, string message) =>
        _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1CertificateSigningRequest>(name, null)).Status?.Conditions
                    is [{ Type: "Approved", Reason: "AutoApproved" } c]
                && c.Message == message,
            "approval"
        );

    private List<string> Reviewed()
    {
        lock (_reviewed)
            return [.. _reviewed];
    }

    private async Task<HttpResponseMessage?> AnswerReviewAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        if (!request.RequestUri!.AbsolutePath.EndsWith("/subjectaccessreviews", StringComparison.Ordinal))
            return null;
        var review = KubernetesJson.Deserialize<V1SubjectAccessReview>(await request.Content!.ReadAsStringAsync(cancel));
        var asked = review.Spec.ResourceAttributes;
        Assert.Equal(("certificates.k8s.io", "certificatesigningrequests", "create"), (asked.Group, asked.Resource, asked.Verb));
        lock (_reviewed)
            _reviewed.Add($"{review.Spec.User} {asked.Subresource}");
        var answer = KubernetesJson.Serialize(review with { Status = new() { Allowed = asked.Subresource == _allowed } });
        return new(HttpStatusCode.Created)
        {
            Content = new StringContent(answer, Encoding.UTF8, "application/json"),
            RequestMessage = request,
        };
    }
}
