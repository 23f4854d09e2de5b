using System.Net;
using Ballast.Backups.Restore;
using Ballast.Client;
using Ballast.Client.LeaderElection;
using Ballast.Testing;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Backups.Tests;

public sealed class RestoredLeasesTests : IDisposable
{
    private const string Manager = "kube-controller-manager";
    private const string Scheduler = "kube-scheduler";

    private readonly InMemoryApiServer _server = new();
    private readonly NoSteps _steps = new();
    private readonly ApiClient _api;

    public RestoredLeasesTests() => _api = _server.CreateClient();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _api.Dispose();
        _server.Dispose();
    }

    [Fact]
    public async Task A_Lease_in_an_etcd_with_lower_revisions_is_released_only_once()
    {
        await HoldAsync(Manager, "old", isFenced: true);
        var handing = new RestoredLeases(_api, restoredAt: 1_000_000_000, TimeProvider.System).HandOverAsync(_steps, Cancel);
        await Eventually.TrueAsync(async () => await HolderAsync(Manager) == "");
        await HoldAsync(Manager, "new", isFenced: true);
        await handing;
        Assert.Equal("new", await HolderAsync(Manager));
    }

    [Fact]
    public async Task The_leader_of_the_snapshot_is_released_and_its_successor_is_waited_for()
    {
        var restoredAt = await HoldAsync(Manager, "old", isFenced: true);
        await HoldAsync(Scheduler, "new", isFenced: true);

        var handing = new RestoredLeases(_api, restoredAt, TimeProvider.System).HandOverAsync(_steps, Cancel);

        await Eventually.TrueAsync(async () => await HolderAsync(Manager) == "");
        Assert.False(handing.IsCompleted);
        await HoldAsync(Manager, "new", isFenced: true);
        await handing;
        Assert.Equal(("new", "new"), (await HolderAsync(Manager), await HolderAsync(Scheduler)));
        Assert.Empty(_steps.Warnings);
    }

    [Fact]
    public async Task One_whose_writes_are_not_fenced_keeps_its_lease()
    {
        var restoredAt = await HoldAsync(Manager, "old", isFenced: false);

        await new RestoredLeases(_api, restoredAt, TimeProvider.System) { Timeout = TimeSpan.Zero }.HandOverAsync(_steps, Cancel);

        Assert.Equal("old", await HolderAsync(Manager));
        Assert.StartsWith($"no {Manager} has become the leader", Assert.Single(_steps.Warnings), StringComparison.Ordinal);
    }

    /// <returns>The revision of that write.</returns>
    private async Task<long> HoldAsync(string name, string holder, bool isFenced)
    {
        var lease = new LeaseLock(_api, "kube-system", name, holder);
        var now = DateTimeOffset.UtcNow;
        var record = new LeaderElectionRecord(holder, 15, now, now, 0) { Endpoint = isFenced ? new(IPAddress.Loopback, 1) : null };
        await (await lease.GetAsync(Cancel) is null ? lease.CreateAsync(record, Cancel) : lease.UpdateAsync(record, Cancel));
        return ResourceVersions.Parse((await GetAsync(name)).Metadata.ResourceVersion);
    }

    private async Task<string> HolderAsync(string name) => (await GetAsync(name)).Spec.HolderIdentity;

    private Task<V1Lease> GetAsync(string name) => _api.Resources<V1Lease>().GetAsync("kube-system", name, Cancel);
}
