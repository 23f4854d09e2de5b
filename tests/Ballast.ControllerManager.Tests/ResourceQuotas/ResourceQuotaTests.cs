using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.ResourceQuotas;
using Ballast.ControllerManager.ResourceQuotas;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.ResourceQuotas;

public sealed class ResourceQuotaTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task What_pods_ask_for_is_used_until_they_have_ended()
    {
        await CreateAsync(Pod("a", "500m", "1Gi"));
        await CreateAsync(Pod("b", "1", "512Mi"));
        await CreateAsync(Quota("q", "pods", "count/pods", "cpu", "requests.cpu", "requests.memory", "limits.cpu"));
        await _cluster.RunAsync(c => new ResourceQuotaController(c));
        await UntilUsedAsync(
            "q",
            ("pods", "2"),
            ("count/pods", "2"),
            ("cpu", "1500m"),
            ("requests.cpu", "1500m"),
            ("requests.memory", "1536Mi"),
            ("limits.cpu", "0")
        );

        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", "b", new { status = new { phase = "Succeeded" } }, Cluster.Cancel, "status");

        await UntilUsedAsync("q", ("pods", "1"), ("count/pods", "2"), ("cpu", "500m"));
        Assert.Equal("10", (await _cluster.GetAsync<V1ResourceQuota>("q")).Status.Hard["cpu"].ToString());
    }

    [Fact]
    public async Task Any_kind_of_object_can_be_counted()
    {
        await CreateAsync(
            new V1Secret
            {
                Metadata = new() { Name = "s", NamespaceProperty = "default" },
            }
        );
        await CreateAsync(Make.Deployment("web", 1));
        await CreateAsync(Make.Claim("data", "3Gi", "fast"));
        await CreateAsync(
            new V1Service
            {
                Metadata = new() { Name = "web", NamespaceProperty = "default" },
                Spec = new() { Type = "NodePort", Ports = [new() { Port = 80 }, new() { Port = 443 }] },
            }
        );
        await CreateAsync(
            Quota(
                "q",
                "secrets",
                "configmaps",
                "count/deployments.apps",
                "count/nothings.example.com",
                "services",
                "services.nodeports",
                "requests.storage",
                "fast.storageclass.storage.k8s.io/requests.storage"
            )
        );
        await _cluster.RunAsync(c => new ResourceQuotaController(c));
        await UntilUsedAsync(
            "q",
            ("secrets", "1"),
            ("configmaps", "0"),
            ("count/deployments.apps", "1"),
            ("services", "1"),
            ("services.nodeports", "2"),
            ("requests.storage", "3Gi"),
            ("fast.storageclass.storage.k8s.io/requests.storage", "3Gi")
        );
        Assert.DoesNotContain("count/nothings.example.com", (await _cluster.GetAsync<V1ResourceQuota>("q")).Status.Used.Keys);

        await _cluster.Client.Resources<V1Secret>().DeleteAsync("default", "s", null, Cluster.Cancel);

        await UntilUsedAsync("q", ("secrets", "0"));
    }

    [Fact]
    public async Task Scopes_say_which_pods_count()
    {
        var urgent = Pod("urgent", "1", "1Gi");
        await CreateAsync(urgent with { Spec = urgent.Spec with { PriorityClassName = "high", ActiveDeadlineSeconds = 60 } });
        await CreateAsync(Pod("plain", "2", "1Gi"));
        await CreateAsync(Make.Pod("idle", "app"));
        await CreateAsync(Scoped("besteffort", "pods", "BestEffort"));
        await CreateAsync(Scoped("notbesteffort", "pods", "NotBestEffort"));
        await CreateAsync(Scoped("terminating", "cpu", "Terminating"));
        var high = Quota("high", "cpu");
        var requirement = new V1ScopedResourceSelectorRequirement
        {
            ScopeName = "PriorityClass",
            OperatorProperty = "In",
            Values = ["high"],
        };
        await CreateAsync(high with { Spec = high.Spec with { ScopeSelector = new() { MatchExpressions = [requirement] } } });

        await _cluster.RunAsync(c => new ResourceQuotaController(c));

        await UntilUsedAsync("besteffort", ("pods", "1"));
        await UntilUsedAsync("notbesteffort", ("pods", "2"));
        await UntilUsedAsync("terminating", ("cpu", "1"));
        await UntilUsedAsync("high", ("cpu", "1"));
    }

    [Fact]
    public void A_pod_counts_with_its_worst_moment()
    {
        V1Container container(string name, string cpu, string? restart = null) =>
            new()
            {
                Name = name,
                RestartPolicy = restart,
                Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new(cpu) } },
            };
        var pod = Make.Pod("app", "app");
        pod = pod with
        {
            Spec = pod.Spec with
            {
                InitContainers = [container("sidecar", "1", "Always"), container("migrate", "5")],
                Containers = [container("a", "2"), container("b", "1")],
                Overhead = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("250m") },
            },
        };

        Assert.Equal("6250m", PodUsage.Of(pod, DateTime.UtcNow)["cpu"].ToString());
    }

    [Fact]
    public async Task A_quota_goes_on_when_the_version_that_it_has_counted_is_no_longer_served()
    {
        const string Things = "count/things.example.com";
        var (old, next) = (
            new GroupVersion("example.com", "v1").WithResource("things"),
            new GroupVersion("example.com", "v2").WithResource("things")
        );
        _cluster.Server.Serve(old, "Thing", isNamespaced: true);
        await CreateAsync(Quota("q", "pods", Things));
        await _cluster.RunAsync(c => new ResourceQuotaController(c));
        await UntilUsedAsync("q", (Things, "0"));

        _cluster.Server.Serve(next, "Thing", isNamespaced: true);
        _cluster.Server.StopServing(old);
        _cluster.Server.EndWatches();
        await _cluster
            .Client.MetadataOf(next)
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "a", NamespaceProperty = "default" },
                },
                Cluster.Cancel
            );
        const string Charged = $$"""{"status": {"used": {"pods": "3", "{{Things}}": "3"} } }""";
        await _cluster.Client.Resources<V1ResourceQuota>().MergePatchAsync("default", "q", Charged, Cluster.Cancel, "status");

        await UntilUsedAsync("q", ("pods", "0"), (Things, "1"));
    }

    [Fact]
    public async Task An_idle_quota_is_not_written()
    {
        var time = new FakeTimeProvider(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await using var cluster = new Cluster(time);
        await cluster.Client.Resources<V1ResourceQuota>().CreateAsync(Quota("q", "pods"), Cluster.Cancel);
        await cluster.RunAsync(c => new ResourceQuotaController(c));
        await cluster.UntilAsync(async () => (await cluster.GetAsync<V1ResourceQuota>("q")).Status?.Used is not null, "the first count");
        var version = (await cluster.GetAsync<V1ResourceQuota>("q")).Metadata.ResourceVersion;

        for (var minute = 0; minute < 30; minute++)
        {
            time.Advance(TimeSpan.FromMinutes(1));
            await Task.Yield();
        }

        Assert.Equal(version, (await cluster.GetAsync<V1ResourceQuota>("q")).Metadata.ResourceVersion);
    }

    [Fact]
    public async Task What_was_charged_for_a_write_that_failed_is_given_back()
    {
        await CreateAsync(Quota("q", "pods"));
        await _cluster.RunAsync(c => new ResourceQuotaController(c));
        await UntilUsedAsync("q", ("pods", "0"));

        await _cluster
            .Client.Resources<V1ResourceQuota>()
            .MergePatchAsync("default", "q", new { status = new { used = new { pods = "3" } } }, Cluster.Cancel, "status");

        await UntilUsedAsync("q", ("pods", "0"));
    }

    [Fact]
    public async Task A_charge_is_kept_for_a_pod_that_a_frozen_watch_has_not_reported()
    {
        var watches = 0;
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            var isPodWatch =
                request.RequestUri is { AbsolutePath: "/api/v1/pods" } uri && uri.Query.Contains("watch=", StringComparison.Ordinal);
            if (isPodWatch && Interlocked.Increment(ref watches) == 1)
                await Task.Delay(Timeout.Infinite, cancel);
            return null;
        };
        await CreateAsync(Quota("q", "pods"));
        await _cluster.RunAsync(c => new ResourceQuotaController(c));
        await UntilUsedAsync("q", ("pods", "0"));

        await CreateAsync(Make.Pod("unseen", "app"));
        await _cluster
            .Client.Resources<V1ResourceQuota>()
            .MergePatchAsync("default", "q", new { status = new { used = new { pods = "2" } } }, Cluster.Cancel, "status");

        await UntilUsedAsync("q", ("pods", "1"));
    }

    [Fact]
    public async Task What_was_charged_for_a_write_that_may_be_on_its_way_is_kept()
    {
        var time = new FakeTimeProvider(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await using var cluster = new Cluster(time);
        var quotas = cluster.Client.Resources<V1ResourceQuota>();
        await quotas.CreateAsync(Quota("q", "pods"), Cluster.Cancel);
        await quotas.CreateAsync(Quota("sentinel", "pods"), Cluster.Cancel);
        await cluster.RunAsync(c => new ResourceQuotaController(c));
        await UntilAsync("q", "0");
        await UntilAsync("sentinel", "0");
        await quotas.MergePatchAsync("default", "q", new { status = new { used = new { pods = "3" } } }, Cluster.Cancel, "status");

        await cluster.Client.Resources<V1Pod>().CreateAsync(Make.Pod("first", "app"), Cluster.Cancel);
        var soon = time.GetUtcNow().AddMilliseconds(900);

        await cluster.UntilAsync(
            async () =>
            {
                if (time.GetUtcNow() < soon)
                    time.Advance(TimeSpan.FromMilliseconds(10));
                return await UsedAsync("sentinel") == "1";
            },
            "a count"
        );
        Assert.Equal("3", await UsedAsync("q"));

        Task UntilAsync(string quota, string used) => cluster.UntilAsync(async () => await UsedAsync(quota) == used, quota);

        async Task<string?> UsedAsync(string quota) => (await cluster.GetAsync<V1ResourceQuota>(quota)).Status?.Used?["pods"].ToString();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task CreateAsync<T>(T item)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta> => _cluster.Client.Resources<T>().CreateAsync(item, Cluster.Cancel);

    private Task UntilUsedAsync(string quota, params (string Name, string Amount)[] used) =>
        _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1ResourceQuota>(quota)).Status?.Used is { } now
                && used.All(u => now.TryGetValue(u.Name, out var amount) && amount.ToString() == u.Amount),
            $"{quota}: {string.Join(", ", used)}"
        );

    private static V1Pod Pod(string name, string cpu, string memory)
    {
        var pod = Make.Pod(name, "app");
        pod.Spec.Containers[0].Resources = new()
        {
            Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new(cpu), ["memory"] = new(memory) },
        };
        return pod;
    }

    private static V1ResourceQuota Scoped(string name, string resource, string scope)
    {
        var quota = Quota(name, resource);
        return quota with { Spec = quota.Spec with { Scopes = [scope] } };
    }

    private static V1ResourceQuota Quota(string name, params string[] resources) =>
        new()
        {
            Metadata = new() { Name = name, NamespaceProperty = "default" },
            Spec = new() { Hard = resources.ToDictionary(r => r, _ => new ResourceQuantity("10")) },
        };
}
