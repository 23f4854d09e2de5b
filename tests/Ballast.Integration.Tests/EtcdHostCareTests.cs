using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;

namespace Ballast.Integration.Tests;

/// <summary>Routine changes reach the hosts of an external etcd. Each is killed once, while clients write.</summary>
[Trait("Category", "Long")]
public sealed class EtcdHostCareTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(8);
    private static readonly string[] Hosts = ["etcd-1", "etcd-2", "etcd-3"];

    [Fact]
    public async Task They_get_a_new_flag_and_a_new_CA()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "2", "--workers", "0", "--topology", "external");
        await using var history = RegisterHistory.Start(cluster.Kubeconfig);

        await new Drill(history, async () => (await cluster.BallastAsync("status")).Code == 0, output).RunAsync(
            new Random(Seed.OfThisRun()),
            rounds: 2,
            _ => ChangeAsync("manifests/etcd.yaml", "upgrade", "apply", "--yes", "--extra-arg", "etcd:snapshot-count=9000"),
            _ => ChangeAsync("pki/etcd/ca.crt", "certs", "rotate-ca")
        );

        Assert.All(Read("manifests/etcd.yaml"), manifest => Assert.Contains("--snapshot-count=9000", manifest, StringComparison.Ordinal));
        Assert.Equal(2, Assert.Single(Read("pki/etcd/ca.crt").Distinct()).Split("BEGIN CERTIFICATE").Length);

        async Task ChangeAsync(string file, params string[] command)
        {
            var before = Read(file);
            await cluster.BallastKilledAtWriteAsync(Hosts, [file], command);
            (await cluster.BallastAsync(Timeout, command)).MustSucceed();
            Assert.Empty(Read(file).Intersect(before));
        }

        string[] Read(string file) => [.. Hosts.Select(host => File.ReadAllText($"{cluster.HostFolder(host)}/etc/kubernetes/{file}"))];
    }
}
