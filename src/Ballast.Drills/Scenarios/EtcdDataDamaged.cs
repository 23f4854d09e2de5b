using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.SelfRepair;
using Ballast.Admin.Setup;
using Ballast.Client.Remediation;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

/// <summary>Something happens to a member's data while its host runs on, and nobody helps.</summary>
internal abstract class EtcdDataDamaged(string name, string description) : Scenario(name, description)
{
    private static readonly Limit Replaced = Measure.Until("member replaced", "the host had a new, healthy member with a vote").AtMost(60);

    internal override IReadOnlyList<Limit> Limits => [Replaced, OnlyWritesInFlightFail, .. OnlyAPause(8)];

    internal override bool LeavesChangeLock => true;

    internal override async Task PlayAsync(Stage stage)
    {
        var host = stage.FilesOf(stage.EtcdFollower());
        await RequireSelfRepairAsync(stage);
        var old = (await MemberAsync(stage, host, stage.Cancel))!.Id;
        // Its host puts a member on record within seconds of its first vote.
        await stage.UntilAsync($"{host.Name} knows its member", () => EtcdKeeper.KnowsMemberOn(host.Paths));
        var before = SetAside(host);
        stage.Repairs.Add($"replace the member of {host.Name}, unless it has a new one", () => ReplaceAsync(stage, host));
        stage.Cleanups.Add("delete the data that was set aside", () =>
            Array.ForEach([.. SetAside(host).Except(before)], folder => Directory.Delete(folder, recursive: true))
        );

        await stage.Target.Cluster.SignalAsync(host.Name, "etcd", ComponentSignal.Pause);
        try
        {
            Damage(stage, host);
        }
        finally
        {
            await stage.Target.Cluster.SignalAsync(host.Name, "etcd", ComponentSignal.Kill);
        }
        stage.Struck();
        await stage.ExpectAsync(Replaced, async cancel =>
            await MemberAsync(stage, host, cancel) is { Healthy: true, Learner: false } member && member.Id != old
        );
    }

    /// <summary>The member is frozen meanwhile, and killed afterwards.</summary>
    private protected abstract void Damage(Stage stage, Host host);

    private static async Task RequireSelfRepairAsync(Stage stage)
    {
        var api = stage.Target.Api;
        var now = stage.Target.Time.GetUtcNow();
        Stage.Require((await ClusterObjects.ConfigurationAsync(api, stage.Cancel)).EtcdSelfRepair != false, "etcdSelfRepair is off");
        var log = await RemediationLog.ReadAsync(api, stage.Cancel);
        Stage.Require(log.PauseAt(now) is null, "remediation is paused");
        Stage.Require(!log.IsExhausted(RemediationKind.EtcdMemberReplacement, now), "the rate limit allows no further replacement for now");
    }

    /// <summary>After an interruption the host may be at work, and holds the lock.</summary>
    private static Task ReplaceAsync(Stage stage, Host host) =>
        stage.InsistAsync(async cancel =>
        {
            if (await MemberAsync(stage, host, cancel) is { Healthy: true, Learner: false })
                return null;
            return await ChangeLock.HoldAsync<string?>(
                stage.Up.Kubeconfig,
                "ballast drill",
                stage,
                stage.Target.Time,
                async (_, token) =>
                {
                    await stage.Up.EtcdHosts.ReplaceMemberAsync(host, stage, token);
                    return null;
                },
                CancellationToken.None
            );
        });

    private static async Task<MemberStatus?> MemberAsync(Stage stage, Host host, CancellationToken cancel) =>
        (await new EtcdMembership(stage.Target.Etcd, stage.Target.Time).ListAsync(cancel)).FirstOrDefault(m =>
            m.PeerUrl == ClusterEtcd.PeerUrlOf(host)
        );

    private static string[] SetAside(Host host)
    {
        var prefix = EtcdDataFolders.Beside(host.Paths, "replaced-");
        return Directory.GetDirectories(Path.GetDirectoryName(prefix)!, Path.GetFileName(prefix) + "*");
    }
}
