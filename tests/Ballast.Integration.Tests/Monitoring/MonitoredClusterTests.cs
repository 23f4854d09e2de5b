using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Laboratory.Clusters;
using k8s.Models;
using static Ballast.Integration.Tests.Monitoring.PrometheusQueries;

namespace Ballast.Integration.Tests.Monitoring;

/// <summary>Its etcd has hosts of its own, whose kubelets cannot ask the API who may scrape.</summary>
public sealed class MonitoredCluster : IAsyncLifetime
{
    private const string Shape = "--control-planes 1 --workers 1 --topology external --network namespaces --runtime containerd";

    public TestCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await TestCluster.UpAsync([.. Shape.Split(' '), "--monitoring", "--tracing"]);

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? ValueTask.CompletedTask;
}

[Trait("Category", "Long")]
public sealed class MonitoredClusterTests(MonitoredCluster fixture) : IClassFixture<MonitoredCluster>
{
    private const string TooOld = "BallastBackupTooOld";
    private const string NotProven = "BallastBackupNotProven";
    private const string RecentBackup = "ballast:proven_backup_age:seconds < 3600";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private TestCluster Cluster => fixture.Cluster;

    [Fact]
    public async Task Every_target_is_up_and_has_the_series_of_the_mixins()
    {
        var archive = Path.Combine(Cluster.DataDirectory, "busybox.tar");
        await ContainerCluster.WriteBusyboxAsync(archive, ContainerCluster.Image);
        await BallastAsync("image", "load", archive);
        await Cluster.KubectlAsync("create", "service", "clusterip", "app", "--tcp=80");
        await Cluster.KubectlWithAsync(NodeMetricsTests.Pod, "apply", "--validate=false", "-f", "-");

        using var prometheus = Cluster.Prometheus().Connect();
        await prometheus.SeesAsync([.. MixinSeries.OnEveryCluster, .. MixinSeries.WithContainers]);
        await prometheus.SeesAsync("min(up) == 1", "ballast:spare_replicas{part='etcd'} == 1");
    }

    [Fact]
    public async Task A_request_is_traced_from_the_balancer_in_front_to_etcd()
    {
        var spec = new ClusterDirectory(Cluster.DataDirectory, Cluster.Name).Load();
        await using var collector = new OtlpCollector(IPEndPoint.Parse(spec.TracingEndpoint!));
        await collector.StartAsync();

        // Not kubectl: it may ask for the version first, and only the first request shares the trace of its connection.
        using var api = ClientFactory.Create(Cluster.Kubeconfig, "test");
        await api.Resources<V1LimitRange>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { NamespaceProperty = "default", Name = "traced" },
                },
                Cancel
            );

        var request = await collector.FindAsync("create limitranges");
        await collector.FindAsync("balance connection", request.Trace);
        Assert.Equal(request.Id, (await collector.FindAsync("etcdserverpb.KV/Txn", request.Trace)).Parent);
    }

    [Fact]
    public async Task An_old_backup_and_a_damaged_one_raise_their_alerts_and_a_new_one_ends_them()
    {
        var (key, target) = (Path.Combine(Cluster.DataDirectory, "key"), Path.Combine(Cluster.DataDirectory, "backups"));
        await File.WriteAllTextAsync(key, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)), Cancel);
        File.SetUnixFileMode(key, UnixFileMode.UserRead);
        // With a change log, a backup that is older than the CAs is followed by a new one at once.
        await BallastAsync("etcd", "snapshot", "schedule", "0 0 1 1 *", "--target", target, "--key", key, "--change-log", "off");
        using var prometheus = Cluster.Prometheus().Connect();
        await prometheus.SeesAsync(RecentBackup, Quiet(TooOld), Quiet(NotProven));

        var manifest = JsonNode.Parse(await File.ReadAllTextAsync(Stored("*Z.json"), Cancel))!;
        manifest["time"] = DateTimeOffset.UtcNow.AddHours(-26);
        await File.WriteAllTextAsync(Stored("*Z.json"), manifest.ToJsonString(), Cancel);
        await NextRoundAsync("floor(ballast:proven_backup_age:seconds / 3600) == 26", Firing(TooOld), Quiet(NotProven));

        await File.AppendAllTextAsync(Stored("*.db"), "damage", Cancel);
        File.Delete(Stored("*.proof.json"));
        await NextRoundAsync(Firing(NotProven));

        Array.ForEach(Directory.GetFiles(target), File.Delete);
        await NextRoundAsync(RecentBackup, Quiet(TooOld), Quiet(NotProven));

        string Stored(string pattern) => Directory.GetFiles(target, pattern).Single();

        async Task NextRoundAsync(params string[] expected)
        {
            await BallastAsync("component", "stop", "backup-controller@control-plane-1");
            await prometheus.SeesAsync(expected);
        }
    }

    [Fact]
    public async Task Prometheus_gets_its_renewed_certificate()
    {
        var copy = Path.Combine(Cluster.HostFolder("monitoring"), "etc/prometheus/prometheus-client.crt");
        var before = File.GetLastWriteTimeUtc(copy);

        await BallastAsync("certs", "renew", "prometheus-client");

        await TestCluster.EventuallyAsync(() => Task.FromResult(File.GetLastWriteTimeUtc(copy) > before), AlertTimeout, "a new copy");
        using var prometheus = Cluster.Prometheus().Connect();
        await prometheus.SeesAsync($"timestamp(kubernetes_healthcheck) > {DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1}");
    }

    private async Task BallastAsync(params string[] arguments) => (await Cluster.BallastAsync(arguments)).MustSucceed();
}
