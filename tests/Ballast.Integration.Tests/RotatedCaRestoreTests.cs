using System.Text;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

[Trait("Category", "Long")]
public sealed class RotatedCaRestoreTests
{
    private const string Robot = """
        ---
        {apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token,
         metadata: {name: robot, annotations: {kubernetes.io/service-account.name: robot}}}
        """;

    [Fact]
    public async Task A_cluster_that_is_restored_from_before_a_rotation_publishes_the_new_CA_and_has_valid_tokens()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "0");
        var snapshot = Path.Combine(cluster.DataDirectory, "old.db");
        await cluster.KubectlAsync("create", "serviceaccount", "robot");
        await cluster.KubectlWithAsync(Robot, "create", "-f", "-");
        await cluster.KubectlAsync("wait", "secret/robot", "--for=jsonpath={.data.token}");
        (await cluster.BallastAsync("etcd", "snapshot", "save", snapshot)).MustSucceed();
        (await cluster.BallastAsync(TimeSpan.FromMinutes(6), "certs", "rotate-ca")).MustSucceed();

        var restore = (await cluster.BallastAsync(TimeSpan.FromMinutes(3), "etcd", "snapshot", "restore", snapshot, "--yes")).MustSucceed();

        Assert.Matches("older than the hosts' CAs", restore.Output + restore.Error);
        var ca = await File.ReadAllBytesAsync(
            $"{cluster.HostFolder("control-plane-1")}/etc/kubernetes/pki/ca.crt",
            TestContext.Current.CancellationToken
        );
        await HasAsync("kube-public", "configmap/cluster-info", Convert.ToBase64String(ca));
        await HasAsync("default", "secret/robot", Convert.ToBase64String(ca)[..400]);
        await HasAsync("default", "configmap/kube-root-ca.crt", Encoding.ASCII.GetString(ca).Split('\n')[1]);
        await HasAsync("kube-system", "configmap/extension-apiserver-authentication", Encoding.ASCII.GetString(ca).Split('\n')[1]);
        var token = await cluster.KubectlAsync("get", "secret", "robot", "--template={{base64decode .data.token}}");
        var review = $"apiVersion: authentication.k8s.io/v1\nkind: TokenReview\nspec:\n  token: {token}";
        Assert.Matches(
            "authenticated: true",
            await cluster.KubectlWithAsync(review, "create", "--validate=false", "-f", "-", "-o", "yaml")
        );

        Task HasAsync(string ns, string name, string text) =>
            TestCluster.EventuallyAsync(
                async () => (await cluster.KubectlAsync("get", name, "-n", ns, "-o", "json")).Contains(text, StringComparison.Ordinal),
                TimeSpan.FromSeconds(30),
                $"{name} has the new CA"
            );
    }

    [Fact]
    public async Task A_restore_names_the_tokens_that_are_back_and_encrypts_Secrets_again()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "0");
        var snapshot = Path.Combine(cluster.DataDirectory, "old.db");
        await cluster.KubectlAsync("create", "serviceaccount", "robot");
        await cluster.KubectlWithAsync(Robot, "create", "-f", "-");
        await cluster.KubectlAsync("create", "secret", "generic", "plain");
        (await cluster.BallastAsync("etcd", "snapshot", "save", snapshot)).MustSucceed();
        await cluster.KubectlAsync("delete", "secret", "robot");
        (await cluster.BallastAsync(TimeSpan.FromMinutes(6), "keys", "rotate", "secrets", "--yes")).MustSucceed();

        var restore = (await cluster.BallastAsync(TimeSpan.FromMinutes(3), "etcd", "snapshot", "restore", snapshot, "--yes")).MustSucceed();

        Assert.Matches("(?s)encrypted again.*secret/robot -n default", restore.Output + restore.Error);
        Assert.StartsWith(
            "k8s:enc:",
            (await cluster.EtcdctlAsync("get", "/registry/secrets/default/plain", "--print-value-only")).Output,
            StringComparison.Ordinal
        );
    }
}
