using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Remote;

[Trait("Category", "Long")]
public sealed class FileRevocationTests
{
    [Fact]
    public async Task Users_nodes_and_the_administrator_lose_their_certificates_and_a_host_that_was_off_catches_up()
    {
        await using var cluster = await FileCluster.CreateAsync();
        var dev = (await cluster.BallastAsync("kubeconfig --user dev")).Split('\n')[0];
        await cluster.Laptop.MustAsync($"kubectl --kubeconfig={dev} get --raw /api");
        await cluster.BallastAsync($"certs revoke {dev} --yes");
        Assert.Matches("logged in", (await cluster.Laptop.RunAsync($"kubectl --kubeconfig={dev} get --raw /api")).Error);

        cluster.Print(await cluster.Worker.MustAsync("ballast reset --yes 2>&1"));
        Assert.Matches("system:node:w1 .* revoked", await cluster.BallastAsync("certs list"));
        await cluster.KubectlAsync("delete node w1");
        await cluster.Worker.MustAsync(await cluster.Planes[0].MustAsync("ballast token create --print-join-command"));

        var absent = cluster.Planes[2];
        await absent.SwitchOffAsync();
        Assert.Matches("locked out", await cluster.BallastAsync("certs revoke --user system:kube-scheduler --yes", code: 1));
        Assert.Matches(
            "API server of cp3 does not answer",
            await cluster.BallastAsync("certs revoke --user kubernetes-admin --yes", code: 1)
        );
        await absent.SwitchOnAsync();
        await TestCluster.EventuallyAsync(
            async () => (await absent.RunAsync("grep -r kubernetes-admin /etc/kubernetes/pki/ca.revoked")).Code == 0,
            FileCluster.Timeout,
            "the revocation on its disk"
        );
        await absent.MustAsync("ballast certs renew all --due");
        await cluster.NothingIsWrongAsync();
        cluster.Pass();
    }
}
