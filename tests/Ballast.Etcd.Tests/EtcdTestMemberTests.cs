using Ballast.Testing.Etcd;

namespace Ballast.Etcd.Tests;

/// <summary>The faults that other tests rely on.</summary>
public sealed class EtcdTestMemberTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_paused_member_answers_nothing_until_it_is_resumed()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        using var client = new EtcdClient(cluster.Options.ForServer(), TimeProvider.System);
        var member = cluster.Members[0];
        for (var round = 0; round < 100; round++)
        {
            await member.PauseAsync();
            var read = client.KeyValues.GetAsync("k", Cancel);
            await Task.Delay(20, Cancel);
            Assert.False(read.IsCompleted, $"the paused member answered in round {round}");
            await member.ResumeAsync();
            Assert.Null(await read);
        }
    }
}
