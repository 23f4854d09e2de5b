using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

[Trait("Category", "Long")]
public sealed class HardenedRotationTests
{
    private const string Token = "exec deployment/web -- cat /var/run/secrets/kubernetes.io/serviceaccount/token";

    [Fact]
    public async Task A_running_container_and_its_kubelet_follow_new_keys_and_a_host_with_old_ones_cannot_join()
    {
        await using var laptop = await SshDatacenter.CreateAsync(hasBallast: true);
        var machines = await laptop.MachinesAsync("cp1 w1 cp2");
        var (plane, late) = (machines[0], machines[2]);
        var settings = await new VisitedApplication(laptop).WriteFilesAsync();
        await laptop.DescribeAsync(machines[..2], settings.Replace("backups: {enabled: false}", "profile: cis", StringComparison.Ordinal));
        await laptop.ApplyAsync();
        await laptop.KubectlAsync("rollout status deployment/web");
        var pki = await plane.MustAsync(
            "cd /etc; tar chz kubernetes/pki/*ca.[ck]* kubernetes/pki/sa.* kubernetes/pki/etcd/ca.* | base64 -w0"
        );
        var old = await laptop.KubectlAsync(Token);

        await laptop.BallastAsync("keys rotate service-accounts --yes");
        Assert.Equal((false, true), (await IsAcceptedAsync(old), await IsAcceptedAsync(await laptop.KubectlAsync(Token))));

        await laptop.BallastAsync("keys rotate backups --yes");
        Assert.Equal("2", await plane.MustAsync("grep -c . /etc/kubernetes/backup/key"));
        await plane.MustAsync("ballast etcd snapshot verify $(ls /var/backups/etcd | grep -m1 proof.json | cut -d. -f1)");

        await late.MustAsync($"echo {pki} | base64 -d | tar xz -C /etc");
        var join = await late.RunAsync($"{await plane.MustAsync("ballast token create --print-join-command")} --control-plane");
        Assert.Matches("lacks the key that the cluster signs tokens with", join.Error);

        Assert.DoesNotMatch("no serving certificate", await laptop.BallastAsync("certs rotate-ca --yes"));
        Assert.Equal("", await laptop.ApplyAsync());
        Assert.NotEmpty(await laptop.KubectlAsync(Token));
        laptop.Site.HasPassed = true;

        async Task<bool> IsAcceptedAsync(string token) =>
            await laptop.KubectlAsync(
                "create -f - -o 'jsonpath={.status.authenticated}'",
                $"apiVersion: authentication.k8s.io/v1\nkind: TokenReview\nspec: {{token: {token}}}"
            ) == "true";
    }
}
