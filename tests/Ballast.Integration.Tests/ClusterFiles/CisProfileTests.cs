using System.Buffers.Text;
using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.ClusterFiles;

[Trait("Category", "Long")]
public sealed class CisProfileTests : IDisposable
{
    private const string Flags = """
        controlPlanes: 1
        workers: 0
        ---
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: ClusterConfiguration
        apiServer:
          extraArgs:
          - {name: tls-cipher-suites, value: TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384}
          - {name: service-account-max-token-expiration, value: 2h}
          - {name: service-account-extend-token-expiration, value: "false"}
          - {name: service-account-lookup, value: "false"}
        controllerManager: {extraArgs: [{name: tls-min-version, value: VersionTLS13}]}
        scheduler: {extraArgs: [{name: tls-min-version, value: VersionTLS13}]}
        """;

    private const string TokenSecret = """
        apiVersion: v1
        kind: Secret
        metadata: {name: token, annotations: {kubernetes.io/service-account.name: default}}
        type: kubernetes.io/service-account-token
        """;

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task A_new_cluster_verifies_its_kubelets_and_outlives_a_control_plane()
    {
        await using var cluster = await TestCluster.UpOnDiskAsync("-f", Describe("profile: cis"), "--network", "namespaces");

        Assert.Empty(await FailedAsync(cluster));
        await ReachesKubeletsAsync(cluster);
        await RunAsync(cluster, "drill control-plane-lost");
    }

    [Fact]
    public async Task A_running_cluster_takes_the_profile_gets_new_CAs_and_drops_the_profile()
    {
        const string Small = "controlPlanes: 1\nworkers: 1\n";
        await using var cluster = await TestCluster.UpAsync("-f", Describe(Small));
        var plane = cluster.HostFolder("control-plane-1");
        string[] usual = ["1.2.5", "1.2.16", "1.2.17", "1.2.18", "1.2.19", "1.2.30"];
        Assert.Equal(usual, await FailedAsync(cluster));
        Assert.Matches(
            "does not verify the kubelets of control-plane-1, worker-1",
            await RunAsync(
                cluster,
                $"upgrade apply --yes --extra-arg kube-apiserver:kubelet-certificate-authority={plane}/etc/kubernetes/pki/ca.crt",
                code: 1
            )
        );

        await RunAsync(cluster, $"up -f {Describe(Small + "profile: cis")}");
        Assert.Empty(await FailedAsync(cluster));
        Assert.Matches("profile: cis", await RunAsync(cluster, "config export"));
        Assert.DoesNotMatch("Restart|Record|Store", await RunAsync(cluster, $"up -f {_file} --dry-run"));
        await cluster.KubectlAsync("create", "secret", "generic", "audited", "--from-literal=a=hunter");
        await RunAsync(cluster, "certs rotate-ca --yes");
        await ReachesKubeletsAsync(cluster);
        var audit = await File.ReadAllTextAsync($"{plane}/var/log/kubernetes/audit/audit.log", TestContext.Current.CancellationToken);
        Assert.Contains("\"name\":\"audited\"", audit, StringComparison.Ordinal);
        Assert.DoesNotContain("aHVudGVy", audit, StringComparison.Ordinal);

        await RunAsync(cluster, $"up -f {Describe(Small)}");
        Assert.Equal(usual, await FailedAsync(cluster));
        await ReachesKubeletsAsync(cluster);
    }

    [Fact]
    public async Task The_flags_of_hardening_guides_hold()
    {
        await using var cluster = await TestCluster.UpAsync("-f", Describe(Flags));
        var address = await cluster.KubectlAsync("get", "nodes", "-o", "jsonpath={.items[0].status.addresses[0].address}");
        Assert.True(await ConnectsAsync(6443, "-tls1_2", "-cipher", "ECDHE-ECDSA-AES256-GCM-SHA384"));
        Assert.False(await ConnectsAsync(6443, "-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-GCM-SHA256"));
        foreach (var port in new[] { 10257, 10259 })
            Assert.Equal((false, true), (await ConnectsAsync(port, "-tls1_2"), await ConnectsAsync(port, "-tls1_3")));

        await cluster.KubectlAsync("run", "app", "--image=app");
        Assert.Equal(7200, await LifetimeAsync("--duration=48h"));
        Assert.Equal(3607, await LifetimeAsync("--duration=3607s", "--bound-object-kind=Pod", "--bound-object-name=app"));

        await cluster.KubectlWithAsync(TokenSecret, "create", "-f", "-");
        await cluster.KubectlAsync("wait", "secret/token", "--for=jsonpath={.data.token}");
        var token = await cluster.KubectlAsync("get", "secret/token", "-o", "go-template={{.data.token | base64decode}}");
        await cluster.KubectlAsync("delete", "secret/token");
        var review = $"apiVersion: authentication.k8s.io/v1\nkind: TokenReview\nspec: {{token: {token}}}";
        Assert.Equal("true", await cluster.KubectlWithAsync(review, "create", "-f", "-", "-o", "jsonpath={.status.authenticated}"));

        async Task<bool> ConnectsAsync(int port, params string[] options) =>
            (
                await Shell.RunAsync("sh", ["-c", "openssl s_client \"$@\" </dev/null", "sh", "-connect", $"{address}:{port}", .. options])
            ).Code == 0;

        async Task<long> LifetimeAsync(params string[] options)
        {
            var claims = JsonNode.Parse(
                Base64Url.DecodeFromChars((await cluster.KubectlAsync(["create", "token", "default", .. options])).Split('.')[1])
            )!;
            return (long)claims["exp"]! - (long)claims["iat"]!;
        }
    }

    private static async Task ReachesKubeletsAsync(TestCluster cluster)
    {
        foreach (var node in new[] { "control-plane-1", "worker-1" })
            Assert.Equal("ok", await cluster.KubectlAsync("get", "--raw", $"/api/v1/nodes/{node}/proxy/healthz"));
    }

    /// <summary>Without 1.1.12: this machine may have no user etcd.</summary>
    private static async Task<IEnumerable<string>> FailedAsync(TestCluster cluster) =>
        JsonNode.Parse((await cluster.BallastAsync("doctor", "--cis", "-o", "json")).Output)!["results"]!
            .AsArray()
            .Where(result => (string?)result!["status"] is "fail" or "unknown")
            .Select(result => (string)result!["id"]!)
            .Except(["1.1.12"]);

    private static async Task<string> RunAsync(TestCluster cluster, string command, int code = 0)
    {
        var result = await cluster.BallastAsync(TimeSpan.FromMinutes(8), command.Split(' '));
        TestContext.Current.TestOutputHelper!.WriteLine($"ballast {command}\n{result.Output}{result.Error}");
        Assert.Equal(code, result.Code);
        return result.Output + result.Error;
    }

    private string Describe(string text)
    {
        File.WriteAllText(_file, text);
        return _file;
    }
}
