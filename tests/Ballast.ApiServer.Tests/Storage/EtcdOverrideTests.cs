using System.Net;
using System.Text;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Overrides;
using Ballast.ComponentBase.Commands;
using Ballast.Etcd;
using Ballast.Testing;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;
using static Ballast.ApiServer.Tests.Storage.StorageTesting;

namespace Ballast.ApiServer.Tests.Storage;

public sealed class EtcdOverrideTests
{
    private const string Key = "default/leader";

    [Theory]
    [InlineData("is not like", "/events")]
    [InlineData("is not like", "events#https://a")]
    [InlineData("backups have only", "/pods#https://a")]
    [InlineData("not a URL", "/events#")]
    [InlineData("twice", "/events#https://a", "events.k8s.io/events#https://b")]
    public void A_bad_entry_is_refused(string message, params string[] entries) =>
        Assert.Contains(message, Assert.Throws<UsageException>(() => EtcdOverride.Parse(entries)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Events_and_Leases_go_to_their_etcd_and_a_Lease_there_fences()
    {
        await using var main = await EtcdCluster.StartAsync();
        await using var other = await EtcdCluster.StartAsync();
        string[] overrides = [$"/events#{other.Members[0].ClientUrl}", $"coordination.k8s.io/leases#{other.Members[0].ClientUrl}"];
        await using var server = await TestApiServer.StartAsync(main, options => options with { EtcdServersOverrides = overrides });
        const string Leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
        const string Core = "/api/v1/namespaces/default";
        const string Event = """{"metadata":{"name":"leader"},"involvedObject":{"namespace":"default"}}""";
        const string ConfigMap = """{"metadata":{"generateName":"a-"}}""";

        Assert.Equal(HttpStatusCode.Created, await PostAsync(Leases, Encoding.UTF8.GetString(HeldBy("first"))));
        server.Admin.DefaultRequestHeaders.Add("Ballast-Lease", Key);
        server.Admin.DefaultRequestHeaders.Add("Ballast-Lease-Holder", "first");
        Assert.Equal(HttpStatusCode.Created, await PostAsync($"{Core}/events", Event));
        Assert.Equal(HttpStatusCode.Created, await PostAsync($"{Core}/configmaps", ConfigMap));
        await server.SendAsync(HttpMethod.Patch, $"{Leases}/leader", """{"spec":{"holderIdentity":"x"}}""", "application/merge-patch+json");
        Assert.Equal(HttpStatusCode.PreconditionFailed, await PostAsync($"{Core}/configmaps", ConfigMap));

        using var inMain = main.CreateClient();
        using var inOther = other.CreateClient();
        foreach (var key in (string[])[$"{Root}events/{Key}", $"{Root}leases/{Key}"])
        {
            Assert.Null(await inMain.KeyValues.GetAsync(key, Cancel));
            Assert.NotNull(await inOther.KeyValues.GetAsync(key, Cancel));
        }

        async Task<HttpStatusCode> PostAsync(string path, string body) => (await server.SendAsync(HttpMethod.Post, path, body)).Code;
    }

    [Fact]
    public async Task A_server_is_ready_without_the_etcd_of_Events()
    {
        await using var main = await EtcdCluster.StartAsync();
        string[] overrides = [$"/events#http://127.0.0.1:{TestPort.Reserve()}"];
        await using var server = await TestApiServer.StartAsync(main, options => options with { EtcdServersOverrides = overrides });
        Assert.StartsWith("test-", await server.NamespaceAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_Event_is_stored_although_etcd_has_lost_the_shared_lease()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        using var etcd = cluster.CreateClient();
        await using var storage = NewCachedStorage(etcd);
        var events = storage.Open("events", Resource);
        await events.CreateAsync("a/before", Json("before"), TimeSpan.FromHours(1), Cancel);
        await etcd.Leases.RevokeAsync(await LeaseOfAsync("before"), Cancel);

        await events.CreateAsync("a/after", Json("after"), TimeSpan.FromHours(1), Cancel);
        Assert.NotEqual(0, await LeaseOfAsync("after"));

        async Task<long> LeaseOfAsync(string name) => (await etcd.KeyValues.GetAsync($"{Root}events/a/{name}", Cancel))!.Lease;
    }

    [Theory]
    [InlineData("second")]
    [InlineData(null)]
    public Task A_write_that_was_under_way_fails_after_a_takeover_or_a_deletion(string? successor) =>
        WithLeaseAsync(
            async (storage, leases, maps, version) =>
            {
                var guard = (await storage.Guards.ConditionAsync(leases, Key, new("", version), Cancel))!.Value;
                var underWay = ((SplitStore)maps).Own.While([guard]);
                version = (await leases.UpdateAsync(Key, version, HeldBy("first"), null, Cancel)).Version;
                await underWay.CreateAsync("a/renewed", Json("renewed"), null, Cancel);

                if (successor is null)
                    await leases.DeleteAsync(Key, version, Cancel);
                else
                    await leases.UpdateAsync(Key, version, HeldBy(successor), null, Cancel);
                await FailsAsync(StorageError.ConditionFailed, () => underWay.CreateAsync("a/late", Json("late"), null, Cancel));
                await FailsAsync(StorageError.ConditionFailed, () => WriteUnderAsync(maps, version));
            }
        );

    [Fact]
    public Task Half_a_takeover_stops_the_holder_until_it_renews() =>
        WithLeaseAsync(
            async (storage, leases, maps, stale) =>
            {
                var version = (await leases.UpdateAsync(Key, stale, HeldBy("first"), null, Cancel)).Version;
                await storage.Guards.RevokeAsync(leases, new(Key, version, HeldBy("second")), Cancel);
                await FailsAsync(StorageError.Conflict, () => leases.UpdateAsync(Key, stale, HeldBy("third"), null, Cancel));
                await FailsAsync(StorageError.Unavailable, () => WriteUnderAsync(maps, version));
                await WriteUnderAsync(maps, (await leases.UpdateAsync(Key, version, HeldBy("first"), null, Cancel)).Version);
            }
        );

    [Fact]
    public Task A_quota_in_the_main_etcd_is_charged_once_for_each_version() =>
        WithLeaseAsync(
            async (_, leases, maps, _) =>
            {
                var quota = await maps.CreateAsync("a/quota", Json("quota", "0"), null, Cancel);
                var charging = leases.While([new("configmaps/a/quota", quota.Version, new(Resource, Json("quota", "1")))]);
                await charging.CreateAsync("a/one", HeldBy(""), null, Cancel);
                await FailsAsync(StorageError.ConditionFailed, () => charging.CreateAsync("a/two", HeldBy(""), null, Cancel));
                Assert.Equal("1", ValueOf(await maps.GetAsync("a/quota", ReadConsistency.Linearizable, Cancel)));
            }
        );

    private static Task<StoredObject> WriteUnderAsync(IObjectStore maps, long leaseVersion) =>
        maps.While([new($"leases/{Key}", leaseVersion)]).CreateAsync("a/fenced", Json("fenced"), null, Cancel);

    private static byte[] HeldBy(string holder) =>
        Encoding.UTF8.GetBytes($$"""{"metadata":{"name":"leader"},"spec":{"holderIdentity":"{{holder}}"} }""");

    private static async Task WithLeaseAsync(Func<SplitStorage, IObjectStore, IObjectStore, long, Task> test)
    {
        using EmbeddedFixture first = new(),
            second = new();
        await using var main = NewCachedStorage(first.Client);
        var others = new Dictionary<string, EtcdClient> { ["leases"] = second.Client };
        await using var storage = new SplitStorage(main, first.Client.KeyValues, others, etcd => NewCachedStorage(etcd));
        var leases = storage.Open("leases", new("coordination.k8s.io", "leases"));
        var lease = await leases.CreateAsync(Key, HeldBy("first"), null, Cancel);
        await test(storage, leases, storage.Open("configmaps", Resource), lease.Version);
    }
}
