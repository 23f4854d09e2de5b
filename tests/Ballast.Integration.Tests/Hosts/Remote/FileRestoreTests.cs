namespace Ballast.Integration.Tests.Hosts.Remote;

[Trait("Category", "Long")]
public sealed class FileRestoreTests
{
    private const string Maps = "get configmap kept later since --ignore-not-found -o 'jsonpath={.items[*].metadata.name}'";

    [Fact]
    public async Task Etcd_is_restored_and_recovered_from_the_laptop()
    {
        await using var cluster = await FileCluster.CreateAsync();
        await cluster.KubectlAsync("create configmap kept");
        await cluster.BallastAsync("etcd snapshot save backup.db");
        await cluster.KubectlAsync("create configmap later");

        var plan = await cluster.BallastAsync("etcd snapshot restore backup.db", code: 2);
        Assert.Matches("From +backup.db: (.|\n)*was not confirmed", plan);
        await cluster.Planes[0].MustAsync("test -z \"$(ls /var/lib/ballast/.restore/uploads)\"");

        // What is written after the interruption must outlast the second run.
        await cluster.KillAfterAsync("etcd snapshot restore backup.db --yes", "a quorum of one");
        await cluster.KubectlAsync("create configmap since");
        Assert.Contains("continuing", await cluster.BallastAsync("etcd snapshot restore backup.db"), StringComparison.Ordinal);
        Assert.Equal("kept since", await cluster.KubectlAsync(Maps));
        Assert.Contains("3 of 3 voting members", await cluster.BallastAsync("etcd health"), StringComparison.Ordinal);
        Assert.Contains(
            "cp3: the etcd member of cp3 is healthy",
            await cluster.BallastAsync("etcd replace cp3", code: 1),
            StringComparison.Ordinal
        );

        await cluster.Planes[0].SwitchOffAsync();
        await cluster.Planes[2].MustAsync("systemctl stop kubelet; ballast stop-host; rm -r /var/lib/etcd/member");
        var recovery = await cluster.BallastAsync("etcd recover --from cp2 --yes");
        Assert.Matches("has its quorum again(.|\n)*ballast etcd replace cp1 -f cluster.yaml(.|\n)*Replace the member of cp3", recovery);
        Assert.Equal("kept since", await cluster.KubectlAsync(Maps));

        await cluster.Planes[0].SwitchOnAsync();
        await cluster.BallastAsync("etcd replace cp1");
        await cluster.NothingIsWrongAsync();
        Assert.Contains("Nothing was touched", await cluster.BallastAsync("etcd recover --from cp2"), StringComparison.Ordinal);
        cluster.Pass();
    }
}
