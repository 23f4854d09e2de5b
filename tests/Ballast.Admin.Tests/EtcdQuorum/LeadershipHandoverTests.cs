using Ballast.Admin.EtcdQuorum;
using Ballast.Testing;
using Ballast.Testing.Etcd;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Admin.Tests.EtcdQuorum;

public sealed class LeadershipHandoverTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_witness_that_leads_hands_over_to_the_member_that_is_alive()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 3);
        var witness = await cluster.LeaderAsync(Cancel);
        var others = cluster.Members.Where(member => member != witness).ToList();
        await others[0].KillAsync();
        using var all = cluster.CreateClient();
        using var own = all.For([witness.ClientUrl]);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);

        var running = new LeadershipHandover(own, Random.Shared, TimeProvider.System, NullLogger.Instance).RunAsync(stop.Token);

        await Eventually.TrueAsync(
            async () => (await all.Maintenance.StatusAsync(others[1].ClientUrl, Cancel)).IsLeader,
            "the other member leads",
            TimeSpan.FromSeconds(30)
        );
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
