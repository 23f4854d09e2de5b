using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

[Trait("Category", "Long")]
public sealed class SecurityReviewTests
{
    private const string Secrets = """
        cd /etc/kubernetes; cat pki/*.key pki/etcd/*.key | grep -E '^[^-]{20}'; sed -n 's/.*key-data: //p' *.conf
        """;

    [Fact]
    public async Task Running_machines_are_hardened_and_checked_and_their_support_bundle_has_no_credentials()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 cp2 witness3 w1 w2");
        var (application, plane) = (new VisitedApplication(laptop), machines[0]);
        var settings = await application.WriteFilesAsync();
        await laptop.DescribeAsync(machines[..4], settings);
        await laptop.ApplyAsync();
        Assert.Matches("57 pass, 2 exception, 6 fail", await laptop.BallastAsync("doctor --cis", code: 3));
        await application.StartVisitsAsync();

        await laptop.DescribeAsync(machines, settings + "profile: cis");
        Assert.Matches(
            "RecordNodeAddresses.*ConfigureKubelet w1.*UpgradeControlPlane.*JoinWorker w2.*VerifyKubelets",
            await laptop.ApplyAsync()
        );
        await application.HasFailedNobodyAsync();
        Assert.Matches("63 pass, 2 exception\n", await laptop.BallastAsync("doctor --cis"));
        Assert.Equal("", await laptop.ApplyAsync("--dry-run"));
        var token = await laptop.KubectlAsync("exec deployment/web -- cat /var/run/secrets/kubernetes.io/serviceaccount/token");
        // As metrics-server asks a kubelet.
        await laptop.MustAsync(
            $"cd {plane.PathOf("/etc/kubernetes/pki")}; curl -fsS --noproxy '*' --cacert ca.crt --cert apiserver-kubelet-client.crt "
                + $"--key apiserver-kubelet-client.key https://{machines[4].Address}:10250/metrics/resource"
        );

        await laptop.KubectlAsync("create secret generic planted --from-literal=a=hunter2hunter2");
        string[] planted =
        [
            "hunter2",
            "aHVudGVyMmh1",
            token,
            await plane.MustAsync("ballast token create"),
            .. (await plane.MustAsync(Secrets)).Split('\n'),
        ];
        await plane.MustAsync(
            "cd /etc/kubernetes; "
                + $"for log in /var/log/pods/*/etcd/*.log; do echo {token} {planted[3]} | cat - admin.conf pki/ca.key >>$log; done"
        );
        await Task.WhenAll(machines[1].SwitchOffAsync(), machines[2].SwitchOffAsync());
        Assert.Matches("(?s)left out.*left out", await laptop.BallastAsync("support bundle.tar.gz", code: 3));
        Assert.Matches(
            "(?s)cluster.yaml.*cp1/logs/etcd.log.*cp1/status.txt.*w2/logs/kubelet.log",
            await laptop.MustAsync("tar tf bundle.tar.gz")
        );
        var all = await laptop.MustAsync("tar xOf bundle.tar.gz");
        Assert.All(planted, secret => Assert.DoesNotContain(secret, all, StringComparison.Ordinal));
        Assert.Contains("client-key-data: REDACTED", all, StringComparison.Ordinal);
        laptop.Site.HasPassed = true;
    }
}
