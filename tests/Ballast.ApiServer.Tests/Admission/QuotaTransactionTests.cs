using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Admission.Plugins.ResourceQuota;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;
using Ballast.ApiServer.Storage.Encryption;
using Ballast.ApiServer.Tests.Groups;
using Ballast.ApiServer.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using NSubstitute;
using static Ballast.ApiServer.Tests.Storage.StorageTesting;

namespace Ballast.ApiServer.Tests.Admission;

/// <summary>A quota of one ConfigMap, in a real etcd. Only quotas are encrypted, so one transaction holds two formats.</summary>
public sealed class QuotaTransactionTests(SingleEtcd etcd) : IClassFixture<SingleEtcd>, IAsyncLifetime
{
    private static readonly GroupResource ConfigMaps = new("", "configmaps");
    private static readonly string[] Served = ["namespaces", "resourcequotas", "configmaps"];
    private static readonly EncryptionRules Rules = new([
        (QuotaLedger.Quotas, new LocalKeyProvider("aesgcm", "one", new AesGcmCipher(new byte[32]))),
    ]);

    private readonly CachedStorage _storage = NewCachedStorage(etcd.Client, format: new() { Encryption = () => Rules });
    private readonly ResourceRequest _request = new(UserInfo.ApiServer, $"{Guid.NewGuid()}", "");

    private IObjectStore Quotas => _storage.Open("resourcequotas", QuotaLedger.Quotas);

    private string QuotaKey => $"{_request.Namespace}/q";

    public async ValueTask InitializeAsync() => await RecountAsync();

    public ValueTask DisposeAsync() => _storage.DisposeAsync();

    [Fact]
    public async Task A_server_that_froze_just_before_its_write_does_not_overcommit()
    {
        var (frozen, thawed) = (new TaskCompletionSource(), new TaskCompletionSource());
        var late = CreateAsync("late", () =>
        {
            frozen.TrySetResult();
            return thawed.Task;
        });
        await await Task.WhenAny(frozen.Task, late);

        await RecountAsync();
        await CreateAsync("meanwhile");
        thawed.SetResult();

        var refusal = await Assert.ThrowsAsync<StatusException>(() => late);
        Assert.Contains("exceeded quota: q", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_that_fails_is_not_charged()
    {
        var made = await CreateAsync("taken");
        Assert.Equal(made.Version, (await QuotaAsync())!.Version);
        await RecountAsync();

        Assert.Equal(409, (await Assert.ThrowsAsync<StatusException>(() => CreateAsync("taken"))).Code);

        Assert.Equal("0", (await QuotaAsync())!.ToDocument().Text("status", "used", "configmaps"));
    }

    [Fact]
    public async Task A_namespace_that_changes_during_every_attempt_delays_a_creation_once()
    {
        var namespaces = _storage.Open("namespaces", new("", "namespaces"));
        var attempts = 0;
        await AnnotateAsync();

        await CreateAsync("patient", () => ++attempts < 5 ? AnnotateAsync() : Task.CompletedTask);

        Assert.Equal(2, attempts);

        Task AnnotateAsync() =>
            namespaces.GuaranteedUpdateAsync(
                _request,
                _request.Namespace,
                _ =>
                    BuiltIns.Yaml(
                        $"apiVersion: v1\nkind: Namespace\nmetadata:\n  annotations: {{at: '{attempts}'}}\nstatus: {{phase: Active}}"
                    ),
                Cancel
            );
    }

    private Task<StoredObject?> QuotaAsync() => Quotas.GetAsync(QuotaKey, ReadConsistency.Linearizable, Cancel);

    /// <summary>Writes the quota as a controller that found nothing in the namespace.</summary>
    private async Task RecountAsync()
    {
        var quota = BuiltIns.Yaml("{apiVersion: v1, kind: ResourceQuota, status: {hard: {configmaps: '1'}, used: {configmaps: '0'}}}");
        (quota.Namespace, quota.Name) = (_request.Namespace, "q");
        await Quotas.GuaranteedUpdateAsync(_request, QuotaKey, _ => quota, Cancel);
        await _storage.WaitUntilReadyAsync();
        await QuotaAsync(); // waits for the cache
    }

    /// <summary>Creates a ConfigMap on a server of its own.</summary>
    private Task<StoredObject> CreateAsync(string name, Func<Task>? beforeSending = null)
    {
        (ResourceCatalog? catalog, AdmissionChain? admission) = (null, null);
        catalog = new(kind =>
        {
            var objects = _storage.Open(kind.StoragePrefix, kind.GroupResource);
            if (kind.GroupResource == ConfigMaps && beforeSending is not null)
                objects = Delayed(objects, objects, beforeSending);
            return new ResourceStore(kind, objects, catalog!, admission!, TimeProvider.System, NullLogger<ResourceStore>.Instance);
        });
        admission = new([new ResourceQuota(null, new(catalog), TimeProvider.System)]);
        catalog.Serve([.. Served.Select(resource => BuiltIns.Find(resource))]);
        var document = BuiltIns.Yaml($"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}");
        return catalog.Find(ConfigMaps)!.CreateAsync(_request, document, Cancel);
    }

    private static IObjectStore Delayed(IObjectStore store, IObjectWriter writer, Func<Task> delay)
    {
        var delayed = Substitute.For<IObjectStore>();
        delayed.While([]).ReturnsForAnyArgs(call => Delayed(store, store.While(call.ArgAt<IReadOnlyList<WriteCondition>>(0)), delay));
        delayed
            .CreateAsync("", default, null, Cancel)
            .ReturnsForAnyArgs(async call =>
            {
                await delay();
                return await writer.CreateAsync(call.ArgAt<string>(0), call.ArgAt<ReadOnlyMemory<byte>>(1), null, Cancel);
            });
        return delayed;
    }
}
