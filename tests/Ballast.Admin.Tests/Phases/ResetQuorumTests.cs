using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;
using Ballast.Admin.Tests.SelfRepair;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Tests.Phases;

/// <summary><c>reset</c> on a host of an external etcd, whose members are real.</summary>
public sealed class ResetQuorumTests
{
    private readonly NoSteps _steps = new();

    [Fact]
    public async Task A_member_leaves_before_its_data_is_deleted()
    {
        await using var quorum = await KeptQuorum.StartAsync();
        var leaving = await quorum.FollowerAsync();

        Assert.Null(await RefusalAsync(leaving, force: false));

        Assert.False(Directory.Exists(leaving.Data));
        Assert.Empty(_steps.Warnings);
        await KeptQuorum.UntilAsync(async () => await quorum.MembersAsync() is [{ Healthy: true }, { Healthy: true }] ? null : "not two");
    }

    [Fact]
    public async Task A_member_that_the_quorum_cannot_spare_stays_and_so_does_its_data()
    {
        await using var quorum = await KeptQuorum.StartAsync();
        var down = await quorum.FollowerAsync();
        await down.HoldAsync();
        var needed = quorum.Hosts.First(host => host != down);

        Assert.Contains("so writes would stop", await RefusalAsync(needed, force: false), StringComparison.Ordinal);

        Assert.True(Directory.Exists(needed.Data));
        Assert.Equal(3, (await quorum.MembersAsync()).Count);
    }

    [Fact]
    public async Task While_no_member_answers_only_force_deletes_the_data()
    {
        await using var quorum = await KeptQuorum.StartAsync(members: 1);
        var host = quorum.Hosts[0];
        await host.HoldAsync();

        Assert.StartsWith("etcd cannot remove the member h1", await RefusalAsync(host, force: false), StringComparison.Ordinal);
        Assert.True(Directory.Exists(host.Data));

        Assert.Null(await RefusalAsync(host, force: true));
        Assert.False(Directory.Exists(host.Data));
        Assert.Contains("may still count this member", Assert.Single(_steps.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_whose_host_has_lost_the_kubelets_files_still_leaves()
    {
        await using var quorum = await KeptQuorum.StartAsync();
        var leaving = await quorum.FollowerAsync();
        AtomicFile.Write(leaving.Paths.EtcdHostConfiguration, "", AtomicFile.Secret);

        await new HostReset(leaving.Paths, _steps, TimeProvider.System).RunAsync(force: false, TestContext.Current.CancellationToken);

        Assert.False(Directory.Exists(leaving.Data));
        await KeptQuorum.UntilAsync(async () => await quorum.MembersAsync() is [{ Healthy: true }, { Healthy: true }] ? null : "not two");
    }

    [Fact]
    public async Task Without_the_kubelets_files_the_original_of_a_clone_is_looked_for_at_the_address_of_its_member()
    {
        await using var quorum = await KeptQuorum.StartAsync(members: 1);
        var host = quorum.Hosts[0].Host;
        AtomicFile.Write(host.Paths.EtcdHostConfiguration, "", AtomicFile.Secret);

        var described = new HostReset(host.Paths, _steps, TimeProvider.System).DescribedHost();

        Assert.Equal((host.Name, host.Address), (described?.Name, described?.Address));
    }

    /// <returns>Null if the host was reset.</returns>
    private async Task<string?> RefusalAsync(KeptHost host, bool force)
    {
        AtomicFile.Write(host.Paths.EtcdHostConfiguration, "", AtomicFile.Secret);
        AtomicFile.Write(host.Paths.KubeletConfig, $"address: {host.Host.Address}", AtomicFile.Public);
        AtomicFile.Write(
            host.Paths.KubeletFlags,
            $"KUBELET_KUBEADM_ARGS=\"--hostname-override={host.Host.Name} --static-pod-runtime-endpoint=process://\"\n",
            AtomicFile.Public
        );
        try
        {
            await new HostReset(host.Paths, _steps, TimeProvider.System).RunAsync(force, TestContext.Current.CancellationToken);
            return null;
        }
        catch (ClusterException refused)
        {
            return refused.Message;
        }
    }
}
