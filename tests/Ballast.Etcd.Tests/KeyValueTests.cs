using Ballast.Testing.Etcd;

namespace Ballast.Etcd.Tests;

public sealed class SingleMember : IAsyncLifetime
{
    public EtcdCluster Cluster { get; private set; } = null!;

    public EtcdClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Cluster = await EtcdCluster.StartAsync(tls: true);
        Client = Cluster.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Cluster.DisposeAsync();
    }
}

/// <summary>Against one member, over mutual TLS.</summary>
public sealed class KeyValueTests(SingleMember etcd) : KeyValueContract(etcd.Client), IClassFixture<SingleMember>
{
    [Fact]
    public async Task A_client_without_a_certificate_is_told_that_etcd_cannot_be_used()
    {
        var options = etcd.Cluster.Options with { Tls = null, Timeout = TimeSpan.FromMilliseconds(300) };
        using var client = new EtcdClient(options, TimeProvider.System);
        var failure = await Assert.ThrowsAsync<EtcdException>(() => client.KeyValues.GetAsync("a", Cancel));
        Assert.Equal(EtcdError.Unavailable, failure.Error);
    }

    [Fact]
    public async Task Snapshot_is_whole_and_has_its_checksum()
    {
        await etcd.Client.KeyValues.CreateAsync("large", new byte[200_000], 0, Cancel);
        using var copy = new MemoryStream();
        var written = await etcd.Client.Maintenance.SnapshotAsync(etcd.Client.Endpoints[0], copy, Cancel);
        Assert.Equal(copy.Length, written);
        Assert.Equal(32, written % 512); // database pages, then a SHA-256
    }

    [Fact]
    public async Task Status_defragmentation_and_alarms()
    {
        var member = etcd.Client.Endpoints[0];
        var status = await etcd.Client.Maintenance.StatusAsync(member, Cancel);
        Assert.True(status.IsLeader);
        Assert.StartsWith("3.", status.Version, StringComparison.Ordinal);
        Assert.True(status.DatabaseSize >= status.DatabaseSizeInUse);
        await etcd.Client.Maintenance.DefragmentAsync(member, Cancel);
        Assert.Empty(await etcd.Client.Maintenance.AlarmsAsync(member, Cancel));
        await etcd.Client.Maintenance.DisarmAsync(member, Cancel);
    }
}
