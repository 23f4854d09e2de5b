using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using k8s;

namespace Ballast.TestClusters.Tests;

public sealed class IsolationTests : ClusterTest
{
    [Fact]
    public async Task Clusters_share_no_object_clock_fault_version_or_credential()
    {
        await StartAsync(ApiOnly);
        await using var other = await TestCluster.StartAsync(ApiOnly with { KubernetesVersion = "1.36" }, Cancel);
        using var others = new Kubernetes(other.ClientConfiguration);
        await Cluster.ApplyAsync(WidgetCrd, Cancel);
        await Cluster.Faults.AdvanceClockAsync(TimeSpan.FromDays(1), Cancel);
        await CreateAsync("same");
        Cluster.Faults.Refuse(HttpStatusCode.Conflict, new(), int.MaxValue);

        Assert.True((await CreateAsync("same", others)).Metadata.CreationTimestamp < DateTime.UtcNow.AddHours(1));
        Assert.Equal(["example.com", "storagemigration.k8s.io"], (await GroupsAsync(Client)).Except(await GroupsAsync(others)).Order());
        Assert.Equal("36", (await others.Version.GetCodeAsync(Cancel)).Minor);
        var mixed = Cluster.ClientConfiguration;
        (mixed.Host, mixed.SslCaCerts) = (other.ClientConfiguration.Host, other.ClientConfiguration.SslCaCerts);
        using var stranger = new Kubernetes(mixed);
        await RefusedAsync(HttpStatusCode.Unauthorized, () => CreateAsync("a", stranger));
        using var metrics = await others.HttpClient.GetAsync(new Uri(other.Address, "metrics"), Cancel);
        Assert.Equal(HttpStatusCode.NotImplemented, metrics.StatusCode);

        static async Task<IEnumerable<string>> GroupsAsync(Kubernetes client) =>
            (await client.Apis.GetAPIVersionsAsync(Cancel)).Groups.Select(group => group.Name);
    }

    [Fact]
    public async Task Disposal_leaves_no_file_port_or_memory()
    {
        var (folder, port, clock) = await Task.Run(RunOneAsync, Cancel);

        Assert.False(Directory.Exists(folder));
        Assert.DoesNotContain(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), open => open.Port == port);
        // Every component has the clock, so a task, timer or static field that is left would hold it.
        await UntilAsync("nothing holds the cluster", async () =>
        {
            await Task.Delay(500, Cancel); // each collection stops all other tests
            GC.Collect();
            GC.WaitForPendingFinalizers();
            return !clock.IsAlive;
        });

        static async Task<(string, int, WeakReference)> RunOneAsync()
        {
            await using var cluster = await TestCluster.StartAsync(cancel: Cancel);
            await cluster.ApplyAsync($"{WidgetCrd}\n---\n{Web}", Cancel);
            return (Path.GetDirectoryName(cluster.KubeconfigPath)!, cluster.Address.Port, new(cluster.Clock));
        }
    }

    [Fact]
    public async Task A_cluster_that_is_disposed_of_says_so_and_starts_nothing()
    {
        await StartAsync(ApiOnly with { Nodes = 1 });
        await Cluster.DisposeAsync();

        Assert.Throws<ObjectDisposedException>(() => Cluster.ClientConfiguration);
        Assert.Throws<ObjectDisposedException>(() => Cluster.Webhooks);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => Cluster.Faults.StartNodeAsync("node-1", Cancel));
        await Cluster.DisposeAsync();
    }

    [Fact]
    public async Task Options_that_cannot_work_are_refused_by_name()
    {
        await RefusesAsync("Timeout is ", ApiOnly with { Timeout = TimeSpan.MaxValue });
        await RefusesAsync("FeatureGates has ", ApiOnly with { FeatureGates = ["HPAScaleToZero"] });
        await RefusesAsync("Controllers only leaves some out", new() { Controllers = ["-deployment"] });
        await RefusesAsync("EtcdPath is empty", ApiOnly with { EtcdPath = "" });

        static async Task RefusesAsync(string start, TestClusterOptions options)
        {
            var refusal = await Assert.ThrowsAsync<TestClusterException>(() => TestCluster.StartAsync(options, Cancel));
            Assert.StartsWith(start, refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_log_has_every_component_and_no_warning()
    {
        var log = new ConcurrentQueue<string>();
        await StartAsync(new() { Log = log.Enqueue });
        await Cluster.ApplyAsync(Web, Cancel);
        await ReadyPodsAsync(2);
        await Cluster.DisposeAsync();

        foreach (var expected in new[] { "Serving securely", "Caches are synced", "Successfully registered node" })
            Assert.Contains(log, entry => entry.Contains(expected, StringComparison.Ordinal));
        Assert.All(log, entry => Assert.True(entry[0] == 'I', entry));
    }

    [Fact]
    public async Task The_tests_culture_does_not_reach_the_components()
    {
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.NumberFormat.NumberDecimalSeparator = ",";
        CultureInfo.CurrentCulture = culture;
        var seen = new ConcurrentBag<string>();
        await StartAsync(new() { Log = _ => seen.Add($"{0.5}") });
        Assert.Equal(["0.5"], seen.Distinct());
    }
}
