using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.ApiServer.Tests.Compatibility;
using Ballast.ApiServer.Tests.Server;
using Ballast.ApiServer.Tests.Versions;
using Ballast.ComponentBase.Revocations;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Revocations;

/// <summary>Each server has a disk and a CA of its own.</summary>
public sealed class RevokedCertificateTests(ApiServerFixture fixture)
{
    private const string Requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
    private const string Masters = "system:masters";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private TestApiServer Server => fixture.Server;

    [Fact]
    public async Task What_another_host_revokes_ends_open_requests_here_and_reaches_the_nodes()
    {
        await using var other = await TestApiServer.StartAsync(fixture.Etcd);
        var leaked = Server.Pki.Client("leaked", Masters);
        var client = Server.ClientWith(leaked);
        Stream[] open =
        [
            await client.GetStreamAsync("/api/v1/namespaces?watch=1", Cancel),
            await client.GetStreamAsync("/readyz?heartbeat=1s", Cancel),
        ];
        using var follower = new StreamReader(
            await Server.ClientFor("system:node:n", "system:nodes").GetStreamAsync("/revocations?follow=", Cancel)
        );

        var id = await RevokeAsync(other, leaked);

        foreach (var stream in open)
            await Assert.ThrowsAnyAsync<IOException>(() => stream.CopyToAsync(Stream.Null, Cancel).WaitAsync(Patience.Seconds(20), Cancel));
        Assert.False(await WorksAsync(client));
        Assert.True(await WorksAsync(Server.ClientFor("leaked", Masters)));
        await Eventually.TrueAsync(async () =>
            RevocationApi
                .ParseEntries((await follower.ReadLineAsync(Cancel).AsTask().WaitAsync(Patience.Seconds(20), Cancel))!)
                .Any(entry => entry.Id == id)
        );
        await Eventually.TrueAsync(() => FolderOf(Server).Read().Contains(id));
    }

    [Fact]
    public async Task One_hosts_disk_gives_it_back_to_an_etcd_that_has_lost_it()
    {
        var id = await RevokeAsync(Server, Server.Pki.Client("forgotten"));
        await using var fresh = await TestApiServer.StartAsync(fixture.Etcd, o => o with { EtcdPrefix = "/restored" });
        Assert.Empty(FolderOf(fresh).Read().Entries);

        await using var old = await TestApiServer.StartAsync(fixture.Etcd, o =>
        {
            new RevocationFolder(o.ClientCaFile, Assert.Fail).Add(FolderOf(Server).Read().Entries);
            return o with { EtcdPrefix = "/restored" };
        });

        await Eventually.TrueAsync(() => FolderOf(fresh).Read().Contains(id));
    }

    [Fact]
    public async Task All_that_it_has_requested_or_approved_goes_too_also_under_another_name_or_signed_later()
    {
        var leaked = Server.Pki.Client("root", Masters);
        var disguised = Server.ClientWith(leaked);
        disguised.DefaultRequestHeaders.Add("Impersonate-User", "innocent");
        disguised.DefaultRequestHeaders.Add("Impersonate-Group", Masters);
        var child = await SignAsync(await ApprovedAsync(disguised, Server.Admin));
        var grandchild = await SignAsync(await ApprovedAsync(Server.Admin, child));
        var stranger = await SignAsync(await ApprovedAsync(Server.Admin, Server.Admin));
        var pending = await ApprovedAsync(grandchild, Server.Admin);
        var bystander = Server.Pki.Client("bystander", Masters);
        await SignAsync(await ApprovedAsync(Server.Admin, Server.Admin), bystander);
        var claimed = await SignAsync(await ApprovedAsync(child, child), bystander);

        await RevokeAsync(Server, leaked);

        foreach (var descendant in new[] { child, grandchild, await SignAsync(pending) })
            await Eventually.TrueAsync(async () => !await WorksAsync(descendant));
        Assert.Equal((true, true, true), (await WorksAsync(stranger), await WorksAsync(claimed), await WorksAsync(Server.Admin)));
        Assert.Contains((await Server.Admin.GetFromJsonAsync<ClientCertificate[]>("/certificates", Cancel))!, one =>
            one.RequestedBy == "innocent"
        );
    }

    [Theory]
    [InlineData("leaving", "worker", "127.0.0.1", true)]
    [InlineData("cloned", "worker", "192.0.2.1", false)]
    [InlineData("needed", "control-plane", "127.0.0.1", false)]
    public async Task Only_a_worker_at_its_own_address_can_give_up_its_certificate(string name, string role, string address, bool isRevoked)
    {
        await File.WriteAllTextAsync(Server.Pki.PathOf("ca.key"), "", Cancel);
        await Server.SendAsync(
            HttpMethod.Post,
            "/api/v1/nodes",
            $$"""
            {"metadata": {"name": "{{name}}", "labels": {"node-role.kubernetes.io/{{role}}": ""} },
             "status": {"addresses": [{"type": "InternalIP", "address": "{{address}}"}]} }
            """
        );
        var node = Server.ClientFor($"system:node:{name}", "system:nodes");

        using var answer = await node.PostAsync("/revocations", null, Cancel);

        await Server.SendAsync(HttpMethod.Delete, $"/api/v1/nodes/{name}");
        await Server.Server.TryCatchUpAsync();
        Assert.Equal((isRevoked, !isRevoked), (answer.IsSuccessStatusCode, await WorksAsync(node)));
    }

    [Fact]
    public async Task A_revoked_node_still_hears_whom_else_to_refuse()
    {
        var own = Server.Pki.Client("system:node:revoked", "system:nodes");
        var node = Server.ClientWith(own);
        await RevokeAsync(Server, own);
        var id = await RevokeAsync(Server, Server.Pki.Client("boss", Masters));

        using var follower = new StreamReader(await node.GetStreamAsync("/revocations?follow=", Cancel));

        Assert.Contains(id, await follower.ReadLineAsync(Cancel), StringComparison.Ordinal);
        Assert.False(await WorksAsync(node));
    }

    /// <param name="asksItself">If not, the token names no certificate, like those of older servers.</param>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_nodes_revocation_ends_the_tokens_that_it_was_given(bool asksItself)
    {
        var user = $"system:node:n{Guid.NewGuid():N}";
        var (pod, _) = await Server.CreateAsync("pods", $"spec: {{nodeName: {user.Split(':')[^1]}, containers: [{{name: a, image: a}}]}}");
        var stolen = Server.Pki.Client(user, Masters);
        var old = await PodsClientAsync(asksItself ? Server.ClientWith(stolen) : Server.Admin);
        var watch = await old.GetStreamAsync("/readyz?heartbeat=1s", Cancel);
        var unused = await PodsClientAsync(asksItself ? Server.ClientWith(stolen) : Server.Admin);

        if (!asksItself)
            FolderOf(Server).Add([Revocation.OfOlder(user, DateTimeOffset.UtcNow)]);
        await RevokeAsync(Server, stolen);

        Assert.False(await WorksAsync(unused));
        await Assert.ThrowsAnyAsync<IOException>(() => watch.CopyToAsync(Stream.Null, Cancel).WaitAsync(Patience.Seconds(20), Cancel));
        if (asksItself)
            Assert.True(await WorksAsync(await PodsClientAsync(Server.ClientFor(user, Masters))));

        async Task<HttpClient> PodsClientAsync(HttpClient requester)
        {
            var answer = await requester.PostYamlAsync(
                $"/api/v1/namespaces/{pod.Body["metadata"]!["namespace"]}/serviceaccounts/default/token",
                "spec: {boundObjectRef: {apiVersion: v1, kind: Pod, name: x}}"
            );
            var client = Server.ClientWith(null);
            client.DefaultRequestHeaders.Authorization = new("Bearer", (string?)answer.Body["status"]!["token"]);
            return client;
        }
    }

    [Fact]
    public async Task No_administrator_changes_the_list_and_no_stranger_reads_it()
    {
        Assert.Equal(HttpStatusCode.Forbidden, (await Server.SendAsync(HttpMethod.Post, "/revocations", "[]")).Code);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await Server.SendAsync(HttpMethod.Delete, "/revocations")).Code);
        Assert.Equal(HttpStatusCode.Forbidden, (await Server.ClientFor("stranger").GetAsync("/revocations", Cancel)).StatusCode);
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await Server.ClientFor("system:node:n", "system:nodes").GetAsync("/certificates", Cancel)).StatusCode
        );
    }

    private static RevocationFolder FolderOf(TestApiServer server) => new(server.Pki.PathOf("ca.crt"), Assert.Fail);

    private static async Task<string> RevokeAsync(TestApiServer on, X509Certificate2 certificate)
    {
        var entry = Revocation.Of(ClientCertificate.Of(certificate), DateTimeOffset.UtcNow);
        FolderOf(on).Add([entry]);
        Assert.Contains(entry, RevocationApi.ParseEntries(await on.Admin.GetStringAsync("/revocations", Cancel)));
        return entry.Id;
    }

    private static async Task<bool> WorksAsync(HttpClient client)
    {
        using var answer = await client.GetAsync("/api", Cancel);
        return answer.StatusCode != HttpStatusCode.Unauthorized && answer.EnsureSuccessStatusCode().IsSuccessStatusCode;
    }

    private static async Task<string> ApprovedAsync(HttpClient requester, HttpClient approver)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (name, pem) = ($"{Guid.NewGuid()}", new CertificateRequest("CN=heir", key, HashAlgorithmName.SHA256).CreateSigningRequestPem());
        var spec = new
        {
            request = Encoding.ASCII.GetBytes(pem),
            signerName = "kubernetes.io/kube-apiserver-client",
            usages = (string[])["client auth"],
        };
        (await requester.PostAsJsonAsync(Requests, new { metadata = new { name }, spec }, Cancel)).EnsureSuccessStatusCode();
        await PatchAsync(approver, $"{name}/approval", new { conditions = new[] { new { type = "Approved", status = "True" } } });
        return name;
    }

    /// <summary>The request is deleted at once.</summary>
    private async Task<HttpClient> SignAsync(string request, X509Certificate2? issued = null)
    {
        issued ??= Server.Pki.Client("heir", Masters);
        await PatchAsync(Server.Admin, $"{request}/status", new { certificate = Encoding.ASCII.GetBytes(issued.ExportCertificatePem()) });
        (await Server.Admin.DeleteAsync($"{Requests}/{request}", Cancel)).EnsureSuccessStatusCode();
        return Server.ClientWith(issued);
    }

    private static async Task PatchAsync(HttpClient client, string path, object status)
    {
        using var patch = JsonContent.Create(new { status }, mediaType: new("application/merge-patch+json"));
        (await client.PatchAsync($"{Requests}/{path}", patch, Cancel)).EnsureSuccessStatusCode();
    }
}
