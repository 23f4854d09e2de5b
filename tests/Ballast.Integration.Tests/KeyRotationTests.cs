using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ComponentBase.Linux;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary><c>keys rotate</c> under load, with commands that are killed.</summary>
[Trait("Category", "Long")]
public sealed class KeyRotationTests
{
    private const string Password = "aHVudGVyMmh1bnRlcjIh";
    private const string Robot = """
        {apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token,
         metadata: {name: robot, annotations: {kubernetes.io/service-account.name: robot}}}
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Secrets_are_encrypted_later_and_get_a_new_key_while_undo_and_restores_reach_across()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "3", "--workers", "0");
        var (target, key) = (Path.Combine(cluster.DataDirectory, "backups"), Path.Combine(cluster.DataDirectory, "key"));
        AtomicFile.Write(key, Convert.ToBase64String(new byte[32]), AtomicFile.Secret);
        (await cluster.BallastAsync("etcd", "snapshot", "schedule", "0 0 1 1 *", "--target", target, "--key", key)).MustSucceed();
        foreach (var name in new[] { "kept", "deleted" })
            await cluster.KubectlAsync("create", "secret", "generic", name, "--from-literal=password=hunter2hunter2!");
        Assert.Matches(Password, await SnapshotAsync(cluster, "plain.db"));
        Assert.Matches("not encrypted yet", await RunAsync(cluster, "keys rotate secrets --dry-run"));
        Assert.Equal(2, (await cluster.BallastAsync("keys", "rotate", "secrets")).Code);

        string before;
        await using (var load = FollowingLoad.Start(cluster.Kubeconfig))
        {
            await RunAsync(cluster, "up --encrypt-secrets");
            var first = await SnapshotAsync(cluster, "first.db");
            Assert.DoesNotMatch(Password, first);
            before = $"{JsonNode.Parse(await cluster.KubectlAsync("get", "--raw", "/api/v1/secrets"))!["metadata"]!["resourceVersion"]}";
            await cluster.KubectlAsync("delete", "secret", "deleted");

            await cluster.BallastKilledAtWriteAsync(
                TestCluster.ThreeControlPlanes,
                ["pki/encryption.yaml"],
                "keys",
                "rotate",
                "secrets",
                "--yes"
            );
            await RunAsync(cluster, "keys rotate secrets --yes");

            Assert.NotEqual(OnlyKeyOf(first), OnlyKeyOf(await SnapshotAsync(cluster, "second.db")));
            Assert.True(load.Failures.Count == 0, string.Join("\n", load.Failures));
        }
        Assert.DoesNotMatch("encryption|form of the command", await RunAsync(cluster, "upgrade plan"));
        await RunAsync(cluster, $"undo secret/deleted -n default --to rev:{before} --yes");
        Assert.Equal(Password, await cluster.KubectlAsync("get", "secret", "deleted", "-o", "jsonpath={.data.password}"));
        await RunAsync(cluster, $"etcd snapshot restore {cluster.DataDirectory}/first.db --yes");
        Assert.Equal(Password, await cluster.KubectlAsync("get", "secret", "kept", "-o", "jsonpath={.data.password}"));

        static string OnlyKeyOf(string snapshot) =>
            Assert.Single(Regex.Matches(snapshot, @"k8s:enc:secretbox:v1:key-\w+:").Select(match => match.Value).Distinct());
    }

    [Fact]
    public async Task The_old_account_key_stays_while_it_is_used_and_no_restore_brings_its_tokens_back()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "3", "--workers", "1");
        await cluster.KubectlAsync("create", "serviceaccount", "robot");
        await cluster.KubectlWithAsync("---\n" + Robot, "create", "-f", "-");
        await cluster.KubectlAsync("run", "app", "--image=app");
        var old = await cluster.KubectlAsync("create", "token", "robot");
        await SecretWorksAsync();
        await SnapshotAsync(cluster, "old.db");

        await using (var load = FollowingLoad.Start(cluster.Kubeconfig))
        {
            await cluster.BallastKilledAtWriteAsync(
                TestCluster.ThreeControlPlanes,
                ["pki/sa.pub", "pki/sa.key"],
                "keys",
                "rotate",
                "service-accounts",
                "-y"
            );
            var rotation = cluster.BallastAsync(Limit, "keys", "rotate", "service-accounts", "-y");
            while (await Task.WhenAny(rotation, Task.Delay(TimeSpan.FromSeconds(5), Cancel)) != rotation)
                Assert.True(await IsAcceptedAsync(old));
            Assert.Matches("used by system:serviceaccount:default:robot\n", (await rotation).Error);
            Assert.Matches("service-account key is not finished", (await cluster.BallastAsync("certs", "rotate-ca")).Error);

            await RunAsync(cluster, "keys rotate service-accounts");
            Assert.True(load.Failures.Count == 0, string.Join("\n", load.Failures));
        }
        Assert.Matches("ballast.dev/token-key", await cluster.KubectlAsync("get", "pod", "app", "-o", "yaml"));
        await SecretWorksAsync();
        await RunAsync(cluster, $"etcd snapshot restore {cluster.DataDirectory}/old.db --yes");
        await SecretWorksAsync();
        Assert.False(await IsAcceptedAsync(old));

        Task SecretWorksAsync() =>
            TestCluster.EventuallyAsync(
                async () =>
                    await IsAcceptedAsync(await cluster.KubectlAsync("get", "secret", "robot", "--template={{base64decode .data.token}}")),
                TimeSpan.FromMinutes(1),
                "the Secret has a valid token"
            );

        async Task<bool> IsAcceptedAsync(string token) =>
            await cluster.KubectlWithAsync(
                $"apiVersion: authentication.k8s.io/v1\nkind: TokenReview\nspec:\n  token: {token}",
                "create",
                "--validate=false",
                "-f",
                "-",
                "-o",
                "jsonpath={.status.authenticated}"
            ) == "true";
    }

    private static async Task<string> RunAsync(TestCluster cluster, string command)
    {
        var output = (await cluster.BallastAsync(Limit, command.Split(' '))).MustSucceed().Output;
        TestContext.Current.TestOutputHelper!.WriteLine($"ballast {command}\n{output}");
        return output;
    }

    private static async Task<string> SnapshotAsync(TestCluster cluster, string name)
    {
        await RunAsync(cluster, $"etcd snapshot save {cluster.DataDirectory}/{name}");
        return await File.ReadAllTextAsync(Path.Combine(cluster.DataDirectory, name), Encoding.Latin1, Cancel);
    }
}
