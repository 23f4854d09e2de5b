using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;
using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Scenarios;

/// <summary>While etcd is slow, writes with conditions commit. This is the API server's own transaction, fence, cache and codec.</summary>
public sealed class WriteProgressTests : Scenario
{
    private const string Lease = "kube-system/leader";
    private const double ClientRoundTrip = 0.005;

    private Process _server = null!;
    private SlowEtcd _etcd = null!;
    private IObjectStore _leases = null!;
    private IObjectStore _objects = null!;
    private int _written;

    public static TheoryData<double, double> Delays =>
        new()
        {
            { 0, 0.4 },
            { 0, 2.5 },
            { 2.5, 0 },
            { 1.5, 1.5 },
            { 4, 4 },
        };

    private double RoundTrip => _etcd.Delay.There + _etcd.Delay.Back;

    [Theory]
    [MemberData(nameof(Delays))]
    public async Task A_fenced_write_takes_one_round_trip_however_often_the_lease_is_renewed(double there, double back)
    {
        await StartAsync(there, back);
        _ = _server.ObserveAsync(
            RenewAsync(async (version, lease) => (await _leases.UpdateAsync(Lease, version, lease, null, Cancel)).Version)
        );
        await WriteTenAsync(roundTrips: 1);
    }

    [Theory]
    [MemberData(nameof(Delays))]
    public async Task It_commits_also_while_another_kind_of_server_renews_the_lease(double there, double back)
    {
        await StartAsync(there, back);
        _ = _server.ObserveAsync(RenewAsync(PutDirectlyAsync));
        await WriteTenAsync(roundTrips: 5);
    }

    [Theory]
    [InlineData("second")]
    [InlineData("first-and-more")]
    [InlineData("")]
    public async Task It_is_refused_once_etcdctl_has_given_the_lease_away_although_the_cache_does_not_know(string successor)
    {
        await StartAsync(0, 2.5);
        _ = PutDirectlyAsync((await CachedLeaseAsync()).Version, LeaseOf(successor));

        var write = WriteAsync(Fenced);

        await UntilAsync(() => write.IsCompleted, 3 * RoundTrip);
        Assert.Contains("first", (await Assert.ThrowsAsync<StatusException>(() => write)).Message, StringComparison.Ordinal);
        Assert.Null(await _etcd.Store.GetAsync("/registry/configmaps/default/1", Cancel));
    }

    [Theory]
    [MemberData(nameof(Delays))]
    public async Task A_server_that_charges_a_quota_without_a_pause_does_not_lock_another_out(double there, double back)
    {
        await StartAsync(there, back);
        var charged = new WriteTransaction(_objects, new(UserInfo.ApiServer, "", "")) { Charge = new Quota(_etcd), Time = _server };
        _ = _server.ObserveAsync(ChargeForeverAsync());
        await PassAsync(RoundTrip / 2);

        var write = WriteAsync(charged);

        await UntilAsync(() => write.IsCompletedSuccessfully, 20 * RoundTrip);

        async Task ChargeForeverAsync()
        {
            while (true)
                await WriteAsync(charged);
        }
    }

    private WriteTransaction Fenced =>
        new(_objects, new(UserInfo.ApiServer, "", "") { Fence = new(_leases, "kube-system", "leader", "first") });

    private async Task StartAsync(double there, double back)
    {
        _etcd = new(_server = NewProcess());
        var metrics = new StorageMetrics(Prometheus.Metrics.NewCustomRegistry());
        var storage = new CachedStorage(_etcd.CreateClient(), "/registry/", TimeSpan.Zero, metrics, _server, _server.Logs);
        _leases = storage.Open("leases", new("coordination.k8s.io", "leases"));
        _objects = storage.Open("configmaps", new("", "configmaps"));
        await _leases.CreateAsync(Lease, LeaseOf("first"), null, Cancel);
        await PassAsync(1);
        _etcd.Delay = (there, back);
    }

    private async Task WriteTenAsync(int roundTrips)
    {
        for (var i = 0; i < 10; i++)
        {
            await PassAsync(World.Between(0, RoundTrip));
            var write = WriteAsync(Fenced);
            await UntilAsync(() => write.IsCompletedSuccessfully, roundTrips * RoundTrip + 0.1);
        }
    }

    private Task<StoredObject> WriteAsync(WriteTransaction transaction)
    {
        var key = $"default/{++_written}";
        return transaction.CommitAsync(writer => writer.CreateAsync(key, Quota.Empty, null, Cancel), Cancel);
    }

    /// <summary>Without a pause, as a leader does whose renewals are overdue.</summary>
    private async Task RenewAsync(Func<long, byte[], Task<long>> update)
    {
        for (var version = (await CachedLeaseAsync()).Version; ; await _server.DelayAsync(ClientRoundTrip, Cancel))
            version = await update(version, LeaseOf("first"));
    }

    private async Task<StoredObject> CachedLeaseAsync() => (await _leases.GetAsync(Lease, ReadConsistency.Any, Cancel))!;

    private async Task<long> PutDirectlyAsync(long version, byte[] lease) =>
        (await _etcd.PutIfModRevisionAsync("/registry/leases/" + Lease, version, lease, 0, Cancel)).Revision;

    private byte[] LeaseOf(string holder) =>
        Encoding.UTF8.GetBytes(
            $$$"""{"kind":"Lease","metadata":{},"spec":{"holderIdentity":"{{{holder}}}","renewTime":"{{{_server.GetUtcNow():O}}}"}}"""
        );

    /// <summary>Its writers are on different servers, and so share no lock.</summary>
    private sealed class Quota(SlowEtcd etcd) : IWriteCharge
    {
        public static readonly byte[] Empty = [.. """{"metadata":{}}"""u8];

        private const string Key = "resourcequotas/default/quota";

        public ValueTask<IDisposable> LockAsync(CancellationToken cancel) => new(Stream.Null);

        public async Task<IReadOnlyList<WriteCondition>> PrepareAsync(CancellationToken cancel) =>
            [new(Key, (await etcd.GetAsync("/registry/" + Key, cancel))?.ModRevision ?? 0, new(new("", "resourcequotas"), Empty))];
    }
}
