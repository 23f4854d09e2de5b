namespace Ballast.Integration.Tests.Hosts.Remote;

[Trait("Category", "Long")]
public sealed class FileKeyRotationTests
{
    private const string Keys = "cd /etc/kubernetes/pki; test ! -e secrets-rotation && cat encryption.yaml sa.pub sa.key | sha256sum";

    [Fact]
    public async Task Apply_finishes_the_encryption_that_a_killed_command_began_and_one_command_replaces_the_account_key()
    {
        await using var cluster = await FileCluster.CreateAsync();
        await cluster.NothingIsWrongAsync();
        await cluster.KubectlAsync("create secret generic kept --from-literal=password=hunter2hunter2");
        Assert.Matches("on cp1, cp2, cp3:", await cluster.BallastAsync("keys rotate secrets", code: 2));

        await cluster.KillAfterAsync("keys rotate secrets --yes", "Load the new key");
        await cluster.Laptop.MustAsync(
            @"sed -i /^name:/d cluster.yaml; printf '\nencryptSecrets: true\nbackups: {enabled: false}\n' >>cluster.yaml"
        );
        await RunAsync("apply");
        foreach (var plane in cluster.Planes)
            await plane.MustAsync("cd /var/lib/etcd/member/snap && grep -q k8s:enc db && ! grep -q aHVudGVyMmh1bnRl db");
        Assert.DoesNotMatch("Encrypt Secrets|Upgrade:", await cluster.BallastAsync("apply --dry-run"));
        var before = await cluster.Planes[0].MustAsync(Keys);

        await RunAsync("keys rotate service-accounts --until accept-both --yes");
        Assert.Equal("2", await cluster.Planes[2].MustAsync("grep -c BEGIN /etc/kubernetes/pki/sa.pub"));
        await RunAsync("keys rotate service-accounts --force");

        Assert.NotEqual(before, Assert.Single((await Task.WhenAll(cluster.Planes.Select(plane => plane.MustAsync(Keys)))).Distinct()));
        await cluster.KubectlAsync("get secret kept");
        await cluster.NothingIsWrongAsync();
        cluster.Pass();

        async Task RunAsync(string command) =>
            cluster.Print(
                (await cluster.Laptop.RunAsync($"ballast {command} -f cluster.yaml", limit: TimeSpan.FromMinutes(15))).MustSucceed().Output
            );
    }
}
