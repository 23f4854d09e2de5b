using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts;

namespace Ballast.Integration.Tests;

/// <summary>Each kind of host, with the real kubelet, lock and gate. The kinds of damage are in the tests of Admin.</summary>
public sealed class EtcdSelfRepairTests
{
    private const long Quota = 32 << 20;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_host_of_an_external_etcd_replaces_its_member_once_the_pause_is_over()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "0", "--topology", "external");
        var root = cluster.HostFolder("etcd-1");
        var old = await RecordedAsync(root, others: 2);
        (await cluster.BallastAsync("remediation", "pause")).MustSucceed();

        Directory.Delete($"{root}/var/lib/etcd/member", recursive: true);

        await TestCluster.EventuallyAsync(
            async () =>
                (await cluster.BallastAsync("logs", "kubelet@control-plane-1")).Output.Contains("is paused", StringComparison.Ordinal),
            TimeSpan.FromSeconds(40),
            "the control plane refuses the request"
        );
        (await cluster.BallastAsync("remediation", "resume")).MustSucceed();
        await ReplacedAsync(root, old);
        Assert.Contains("its data is gone", (await cluster.BallastAsync("remediation", "list")).Output, StringComparison.Ordinal);
        (await cluster.BallastAsync("etcd", "health")).MustSucceed();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task On_machines_a_wiped_first_member_joins_again_and_all_are_defragmented_without_a_failed_request()
    {
        await using var network = await Machines.NetworkAsync(("w", 21));
        var machines = new Machines(network);
        var join = await machines.InitAsync("cp1");
        var key = await machines.UploadAsync("cp1");
        await machines.JoinAsync("cp2", join, key);
        (await machines.BallastAsync("w", [.. join, "--witness", "--certificate-key", key, "--node-name", "w"])).MustSucceed();
        await network.OpenAsync();
        string[] hosts = ["cp1", "cp2", "w"];
        var old = await RecordedAsync(network.Root("cp1"), others: 2);

        // Its manifest says: a new cluster, of this member alone.
        await network.KillAsync("cp1");
        Directory.Delete($"{network.Root("cp1")}/var/lib/etcd", recursive: true);
        await network.StartAsync(
            "cp1",
            "env",
            $"BALLAST_HOST={network.Root("cp1")}",
            "sh",
            $"{network.Root("cp1")}/usr/local/lib/ballast/kubelet.sh"
        );
        await ReplacedAsync(network.Root("cp1"), old);
        await machines.VotersAsync("cp1", hosts);

        // Three quarters of this are reached in seconds. The flag counts at the next start of etcd, but for the keeper at once.
        foreach (var manifest in hosts.Select(host => $"{network.Root(host)}/etc/kubernetes/manifests/etcd.yaml"))
        {
            await File.WriteAllTextAsync(
                manifest,
                (await File.ReadAllTextAsync(manifest, Cancel)).Replace("=8589934592", $"={Quota}", StringComparison.Ordinal),
                Cancel
            );
            await Task.Delay(TimeSpan.FromSeconds(4), Cancel);
            await machines.VotersAsync("cp1", hosts);
        }
        var large = Path.Combine(network.Folder, "large");
        await File.WriteAllTextAsync(large, new string('x', 700_000), Cancel);
        await TestCluster.EventuallyAsync(
            async () => (await machines.BallastAsync("cp1", "status")).Code == 0,
            TimeSpan.FromSeconds(60),
            "the cluster is healthy again"
        );
        // A growing file has free pages too. A member that gave back only those would not be due again for an hour.
        (await machines.BallastAsync("cp1", "remediation", "pause")).MustSucceed();
        for (var i = 0; (await SizesAsync()).Min() < Quota * 0.76; i++)
            (await machines.KubectlAsync("create", "configmap", $"large-{i}", $"--from-file={large}")).MustSucceed();
        (await machines.KubectlAsync("delete", "configmap", "--all", "--wait=false")).MustSucceed();
        await using var load = SteadyLoad.Start($"{network.Root("cp1")}/etc/kubernetes/admin.conf");
        (await machines.BallastAsync("cp1", "etcd", "compact")).MustSucceed();
        (await machines.BallastAsync("cp1", "remediation", "resume")).MustSucceed();

        await TestCluster.EventuallyAsync(
            async () => (await SizesAsync()).Max() < Quota / 2,
            TimeSpan.FromMinutes(3),
            "every member is defragmented"
        );
        await TestCluster.EventuallyAsync(
            async () => (await machines.BallastAsync("cp1", "status")).Code == 0,
            TimeSpan.FromSeconds(60),
            "the last API server is back"
        );
        await load.StopAsync();
        Assert.Empty(load.UnservedSince(TimeSpan.Zero));
        Assert.Equal($"load-{load.Acknowledged.Count - 1:00000}", load.Acknowledged.Last());
        var listed = (await machines.BallastAsync("cp2", "remediation", "list")).MustSucceed();
        Assert.Equal(3, listed.Lines.Count(line => line.Contains("is defragmented", StringComparison.Ordinal)));

        async Task<IEnumerable<long>> SizesAsync() =>
            JsonNode
                .Parse((await machines.BallastAsync("w", "etcd", "member", "list", "-o", "json")).MustSucceed().Output)!
                .AsArray()
                .Select(member => (long)member!["databaseBytes"]!);
    }

    private static async Task<JsonNode?> RecordAsync(string root)
    {
        try
        {
            return JsonNode.Parse(await File.ReadAllTextAsync($"{root}/etc/kubernetes/ballast/etcd-member.json", Cancel));
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static Task<JsonNode> RecordedAsync(string root, int others) =>
        TestCluster.EventuallyAsync(
            async () => await RecordAsync(root) is { } record && record["others"]!.AsArray().Count == others ? record : null,
            TimeSpan.FromSeconds(30),
            "the host has its member on record"
        );

    private static async Task ReplacedAsync(string root, JsonNode old)
    {
        var now = await TestCluster.EventuallyAsync(
            async () => await RecordAsync(root) is { } record && $"{record["member"]}" != $"{old["member"]}" ? record : null,
            TimeSpan.FromSeconds(60),
            "the host has a new member"
        );
        Assert.Equal($"{old["cluster"]}", $"{now["cluster"]}");
    }
}
