namespace Ballast.Integration.Tests.Hosts.Remote;

[Trait("Category", "Long")]
public sealed class FileRotationTests
{
    private const string Authorities = "cd /etc/kubernetes/pki; cat ca.crt etcd/ca.crt sa.pub 2>/dev/null | sha256sum";

    [Fact]
    public async Task One_command_replaces_the_CAs_and_continues_when_it_was_killed()
    {
        await using var cluster = await FileCluster.CreateAsync();
        await cluster.NothingIsWrongAsync();
        await cluster.KubectlAsync("create configmap kept");
        await cluster.Laptop.MustAsync("cp .kube/ballast/prod.conf old.conf");
        var before = await cluster.Planes[0].MustAsync(Authorities);
        Assert.Contains("over cp1, cp2, cp3, w1", await cluster.BallastAsync("certs rotate-ca", code: 2), StringComparison.Ordinal);

        await cluster.KillAfterAsync("certs rotate-ca --yes", "Accept both");
        Assert.Contains("Stopped after", await cluster.BallastAsync("certs rotate-ca --until restart-accepting"), StringComparison.Ordinal);
        await cluster.Laptop.MustAsync("kubectl --kubeconfig old.conf get configmap kept");
        Assert.Contains("The CAs are replaced", await cluster.BallastAsync("certs rotate-ca"), StringComparison.Ordinal);

        var after = await Task.WhenAll(cluster.Planes.Select(plane => plane.MustAsync(Authorities)));
        Assert.NotEqual(before, Assert.Single(after.Distinct()));
        Assert.Equal("1", await cluster.Worker.MustAsync("grep -c BEGIN /etc/kubernetes/pki/ca.crt"));
        foreach (var plane in cluster.Planes)
            await plane.MustAsync("test ! -e /etc/kubernetes/pki/ca-rotation");
        Assert.NotEqual(0, (await cluster.Laptop.RunAsync("kubectl --kubeconfig old.conf get configmap kept")).Code);
        await cluster.KubectlAsync("get configmap kept");
        await cluster.NothingIsWrongAsync();
        cluster.Pass();
    }
}
