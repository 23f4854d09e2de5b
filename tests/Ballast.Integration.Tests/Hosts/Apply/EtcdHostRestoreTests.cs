using System.Globalization;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>Disasters on machines with hosts of the role etcd.</summary>
[Trait("Category", "Long")]
public sealed class EtcdHostRestoreTests
{
    private const string Hosts = "etcd1 etcd2 etcd3 cp1";
    private const string Encrypted = "encryptSecrets: true";

    [Fact]
    public async Task Hosts_of_etcd_are_restored_recovered_replaced_and_built_anew_from_a_backup()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync(Hosts);
        var (second, plane) = (machines[1], machines[3]);
        await laptop.DescribeAsync(machines, Encrypted);
        await laptop.ApplyAsync();
        await laptop.KubectlAsync("create secret generic kept");
        await ClusterLifeTests.FetchNewBackupAsync(laptop, [plane, plane]);
        var backup = await laptop.MustAsync("basename $(ls backups/*.proof.json | tail -n 1) .proof.json");

        await RestoreAsync(laptop, backup, second, plane);
        await RecoverAsync(laptop, second, machines[2], plane);
        foreach (var machine in machines)
            await laptop.WipeAsync(machine);
        await TestRestoreAsync(laptop, second, plane);
        laptop.Site.HasPassed = true;
    }

    private static async Task RestoreAsync(SshDatacenter laptop, string backup, DebianMachine member, DebianMachine plane)
    {
        var (restore, before) = ($"etcd snapshot restore {backup} --yes", await WriteAsync(laptop, "lost"));
        Assert.Contains("with -f cluster.yaml", await member.MustAsync($"! ballast {restore} 2>&1"), StringComparison.Ordinal);
        await KillWhileReplacingAsync(laptop, restore, member);
        var left = await plane.MustAsync("ps -eo args");

        Assert.Contains("continuing the restore", await BallastAsync(laptop, restore), StringComparison.Ordinal);

        Assert.DoesNotMatch(" kube-(apiserver|controller-manager|scheduler) --", left);
        Assert.Equal("secret/kept", await laptop.KubectlAsync("get secrets -o name"));
        Assert.True(await WriteAsync(laptop, "restored") > before + 900_000_000);
    }

    /// <summary>The two hosts that were given up come back as a quorum of their own, with the old state.</summary>
    private static async Task RecoverAsync(SshDatacenter laptop, DebianMachine member, DebianMachine third, DebianMachine plane)
    {
        const string Servers = "grep etcd-servers /etc/kubernetes/manifests/kube-apiserver.yaml";
        var before = await WriteAsync(laptop, "last");
        await Task.WhenAll(member.SetLinkAsync(isUp: false), third.SetLinkAsync(isUp: false));

        await BallastAsync(laptop, "etcd recover --from etcd1 --yes");

        Assert.DoesNotContain($"//{member.Address}:", await plane.MustAsync(Servers), StringComparison.Ordinal);
        Assert.True(await WriteAsync(laptop, "recovered") > before + 900_000_000);
        await Task.WhenAll(member.SetLinkAsync(isUp: true), third.SetLinkAsync(isUp: true));
        await BallastAsync(laptop, "etcd replace etcd2");
        await BallastAsync(laptop, "etcd replace etcd3");
        Assert.Contains("UseEtcdMembers cp1", await laptop.ApplyAsync(), StringComparison.Ordinal);
        Assert.Contains("is healthy", await member.MustAsync("! ballast etcd replace 2>&1"), StringComparison.Ordinal);
        await laptop.KubectlAsync("get secrets kept restored recovered");
    }

    private static async Task TestRestoreAsync(SshDatacenter laptop, DebianMachine member, DebianMachine plane)
    {
        const string Restore = "--restore-from backups --backup-key backup.key --rehearse";
        await KillWhileReplacingAsync(laptop, $"apply {Restore}", member);

        Assert.StartsWith("Restore cp1", await laptop.ApplyAsync(Restore), StringComparison.Ordinal);

        Assert.Equal("secret/kept", await laptop.KubectlAsync("get secrets -o name"));
        Assert.Contains("in quarantine", await BallastAsync(laptop, "status"), StringComparison.Ordinal);
        Assert.Matches(@"snapshot-\w+-of-[0-9a-f]{8}", await plane.MustAsync("ls /var/backups/etcd"));
        Assert.Equal("", await laptop.ApplyAsync(Restore));
    }

    private static async Task KillWhileReplacingAsync(SshDatacenter laptop, string command, DebianMachine member)
    {
        using var killed = laptop.Start($"{command} -f cluster.yaml");
        var output = killed.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        try
        {
            await TestCluster.EventuallyAsync(
                async () =>
                    killed.HasExited
                    || await member.MustAsync("ls -d /var/lib/etcd.replaced-* /var/lib/etcd/etcd.replaced-* 2>/dev/null || true") != "",
                2 * Laptop.Timeout,
                "the second member is being replaced"
            );
            if (killed.HasExited)
                Assert.Fail(await output);
        }
        finally
        {
            killed.Kill();
        }
    }

    private static async Task<string> BallastAsync(SshDatacenter laptop, string command)
    {
        var result = await laptop.RunAsync($"ballast {command} -f cluster.yaml 2>&1", limit: TimeSpan.FromMinutes(6));
        laptop.Site.Print($"{command}\n{result.Output}");
        return result.MustSucceed().Output;
    }

    /// <returns>Its resourceVersion.</returns>
    private static async Task<long> WriteAsync(SshDatacenter laptop, string secret) =>
        long.Parse(
            await laptop.KubectlAsync($"create secret generic {secret} -o jsonpath={{.metadata.resourceVersion}}"),
            CultureInfo.InvariantCulture
        );
}
