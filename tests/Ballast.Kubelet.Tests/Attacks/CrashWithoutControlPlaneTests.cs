using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Api;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Kubelet.Volumes;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Attacks;

/// <summary>A container crashes, and its settings come from an API that may be down.</summary>
public sealed class CrashWithoutControlPlaneTests : KubeletOnFakeCri
{
    [Theory]
    [InlineData(true, "old")]
    [InlineData(false, "new")]
    public async Task It_restarts_with_the_newest_values_that_can_be_had(bool isDown, string expected)
    {
        var maps = Client.Resources<V1ConfigMap>();
        var settings = new V1ConfigMap
        {
            Metadata = new() { NamespaceProperty = "default", Name = "settings" },
            Data = new Dictionary<string, string> { ["mode"] = "old" },
        };
        await maps.CreateAsync(settings, Cancel);
        await CreateAsync(p => p.Spec.Containers[0].EnvFrom = [new() { ConfigMapRef = new() { Name = "settings" } }]);
        Run(Runtime);
        await Until("default", "pod", IsReady, "readiness");
        await maps.MergePatchAsync("default", "settings", new { data = new { mode = "new" } }, Cancel);

        if (isDown)
            Server.Intercept = (_, _) => throw new HttpRequestException("connection refused");
        var crashed = Fake.Containers.Keys.Single();
        Fake.End(crashed, 1, "Error");

        await Eventually.TrueAsync(() => Fake.Containers.Count == 2, "the restart");
        Assert.Equal(expected, Fake.Containers.Single(c => c.Key != crashed).Value.Config.Envs.Single(e => e.Key == "mode").Value);
    }

    [Fact]
    public async Task A_kubelet_that_starts_during_the_outage_touches_nothing_until_it_knows_its_pods()
    {
        await CreateAsync(p => p.Spec.Containers = [Build.App("crashes"), Build.App("lives")]);
        Run(Runtime);
        await Until("default", "pod", IsReady, "readiness");
        await StopAsync();
        Fake.End(Fake.Containers.Single(c => c.Value.Config.Metadata.Name == "crashes").Key, 1, "Error");
        var reads = 0;
        Server.Intercept = (request, _) =>
        {
            // It reads its Lease before it lists its pods.
            if (request.RequestUri!.AbsolutePath.Contains("/leases/", StringComparison.Ordinal))
                Interlocked.Increment(ref reads);
            throw new HttpRequestException("connection refused");
        };

        Run(Runtime);
        await Eventually.TrueAsync(() => Volatile.Read(ref reads) > 1, "a second try to reach the API");
        Assert.Equal("lives", Assert.Single(Fake.Containers.Values, c => c.Status.FinishedAt == 0).Config.Metadata.Name);

        Server.Intercept = null;
        await Until("default", "pod", p => p!.Status.ContainerStatuses is [{ RestartCount: 1 }, { RestartCount: 0 }], "the restart");
    }

    [Fact]
    public async Task A_pod_cannot_make_the_kubelet_remember_any_amount()
    {
        var live = new ClusterObjects(Client, TimeProvider.System, NullLoggerFactory.Instance);
        var objects = new LastKnownObjects(live, TimeProvider.System, NullLogger.Instance);
        var data = new Dictionary<string, string> { ["key"] = new('x', 1_000_000) };
        for (var i = 1; i <= 5; i++)
        {
            await Client
                .Resources<V1ConfigMap>()
                .CreateAsync(
                    new()
                    {
                        Metadata = new() { NamespaceProperty = "default", Name = $"map-{i}" },
                        Data = data,
                    },
                    Cancel
                );
            Assert.NotNull(await objects.FindConfigMapAsync("default", $"map-{i}", Cancel));
        }

        Server.Intercept = (_, _) => throw new HttpRequestException("connection refused");

        Assert.NotNull(await objects.FindConfigMapAsync("default", "map-4", Cancel));
        await Assert.ThrowsAsync<RuntimeException>(() => objects.FindConfigMapAsync("default", "map-5", Cancel));
    }

    [Fact]
    public async Task A_volume_refresh_that_gets_no_answer_does_not_hold_up_the_restart()
    {
        SkipWithoutMounts();
        await CreateAsync(p =>
        {
            p.Spec.Containers[0].VolumeMounts = [new() { Name = "settings", MountPath = "/settings" }];
            p.Spec.Volumes =
            [
                new()
                {
                    Name = "settings",
                    ConfigMap = new() { Name = "settings", Optional = true },
                },
            ];
        });
        Run(Runtime);
        await Until("default", "pod", IsReady, "readiness");
        var refreshing = false;
        Server.Intercept = async (request, cancel) =>
        {
            if (!request.RequestUri!.AbsolutePath.EndsWith("/configmaps/settings", StringComparison.Ordinal))
                return null;
            Volatile.Write(ref refreshing, true);
            await Task.Delay(Timeout.Infinite, cancel);
            return null;
        };
        await Pods.MergePatchAsync("default", "pod", new { metadata = new { labels = new { refresh = "now" } } }, Cancel);
        await Eventually.TrueAsync(() => Volatile.Read(ref refreshing), "the refresh");

        Fake.End(Fake.Containers.Keys.Single(), 1, "Error");

        await Eventually.TrueAsync(() => Fake.Containers.Count == 2, "the restart", TimeSpan.FromSeconds(40));
    }

    public override async ValueTask DisposeAsync()
    {
        await StopAsync();
        MountTable.UnmountBelow(Folder.Path);
        await base.DisposeAsync();
    }

    private void SkipWithoutMounts()
    {
        try
        {
            Mounts.Memory(Directory.CreateDirectory(Folder["probe"]).FullName, size: null);
        }
        catch (RuntimeException e)
        {
            Assert.Skip($"This process cannot mount volumes: {e.Message}");
        }
    }
}
