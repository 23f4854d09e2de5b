using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary><c>networks.encryption</c> through <c>apply</c>, on machines with systemd.</summary>
[Trait("Category", "Long")]
public sealed class EncryptedMachinesTests
{
    private const string On = "backups: {enabled: false}\nnetworks: {encryption: wireguard}";

    [Fact]
    public async Task A_rebooted_or_reinstalled_node_is_a_peer_again_and_a_revoked_one_is_not()
    {
        await using var laptop = await SshDatacenter.CreateAsync(cached: ["wireguard-tools", "wireguard-go"]);
        var machines = await laptop.AddAsync(("cp1", 1), ("w2", 2));
        var (plane, worker) = (machines[0], machines[1]);
        await laptop.DescribeAsync(machines, "backups: {enabled: false}");
        await laptop.ApplyAsync();

        await laptop.DescribeAsync(machines, On);
        if (!Directory.Exists("/sys/module/wireguard"))
            Assert.Matches("w2: .*lacks the module wireguard: install", await laptop.BallastAsync("apply", code: 1));
        await laptop.DescribeAsync(machines, $"{On}\npackages: [wireguard-go]");
        Assert.Equal("Install cp1, Install w2, WireGuard", await laptop.ApplyAsync());
        List<string> keys = [await PeerAsync()];
        Assert.Equal("", await laptop.ApplyAsync());

        await worker.RebootAsync();
        keys.Add(await PeerAsync());
        await laptop.WipeAsync(worker);
        await laptop.ApplyAsync();
        keys.Add(await PeerAsync());
        Assert.Distinct(keys);

        // On the control plane alone, so that the worker gets no new certificate.
        await plane.MustAsync("ballast certs revoke --user system:node:w2 --yes");
        await TestCluster.EventuallyAsync(
            async () => await worker.MustAsync("grep -il unauthorized /var/log/pods/*/kube-proxy/*.log") != "",
            Laptop.Timeout,
            "the worker has noticed"
        );
        await TestCluster.EventuallyAsync(
            async () => await plane.MustAsync("wg show all peers") == "",
            TimeSpan.FromSeconds(10),
            "it is no peer"
        );

        await worker.MustAsync("ballast reset --force --yes");
        Assert.DoesNotMatch(@"ballast\.wg|5187", await worker.MustAsync("ip link; ip rule"));
        laptop.Site.HasPassed = true;

        // The worker's key, once it is the only peer and has answered.
        Task<string> PeerAsync() =>
            TestCluster.EventuallyAsync(
                async () =>
                    (await plane.MustAsync("wg show all latest-handshakes")).Split() is [_, var key, not "0"]
                    && (await worker.MustAsync("wg show all public-key")).EndsWith(key, StringComparison.Ordinal)
                        ? key
                        : null,
                Laptop.Timeout,
                "the tunnel is up"
            );
    }
}
