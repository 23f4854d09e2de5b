using Ballast.Admin.Configuration;
using Ballast.Admin.Drift;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Upgrades;
using Ballast.Client;

namespace Ballast.Apply.Agent;

/// <summary>
/// Removes those of this host's differences from the file that have this remedy. What restarts a component waits in the host's journal for
/// a <see cref="ConfirmChange"/> or an <see cref="UndoChange"/>.
/// </summary>
internal sealed record ChangeHost(HostDocuments Documents, Remedy Remedy) : Request<bool>
{
    /// <summary>Null for a remedy that restarts nothing.</summary>
    public TurnOptions? Turn { get; init; }

    /// <summary>For the journal, in case this run is interrupted.</summary>
    public TurnBaseline? Baseline { get; init; }

    internal override TimeSpan Waits => Turn?.DrainTimeout ?? TimeSpan.Zero;

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var host = Documents.On(agent);
        if (Baseline is not null)
            new ChangeJournal(agent.Paths).Keep(Baseline);
        await (
            Remedy switch
            {
                Remedy.Repair => host.Repair.AwaitAsync(await host.Repair.RunAsync(cancel), cancel),
                Remedy.Upgrade => UpgradeAsync(host, agent, cancel),
                Remedy.RestartKubelet => new KubeletChange(host.Wanted, agent.Time).RunAsync(agent.Steps, cancel),
                Remedy.CleanUp => Task.Run(host.Cleanup.Run, cancel),
                _ => throw new InvalidOperationException($"{Remedy} has no work"),
            }
        );
        return true;
    }

    private async Task UpgradeAsync(HostComparison host, HostAgent agent, CancellationToken cancel)
    {
        // One that has joined in this run has the names that the cluster had stored.
        await host.Repair.IssueCertificatesAsync(cancel);
        var paths = agent.Paths;
        var patches = host.Wanted.Patches;
        var upgrade = new ClusterUpgrade(new MachineHostSet(paths, agent.Program, agent.Time), agent.Program, agent.Steps, agent.Time)
        {
            Patches = patches,
            KubeletConfiguration = host.Wanted.NextKubeletConfiguration,
            // The health checks are the watching control plane's.
            Turn = Turn! with { Checks = [], AwaitsConfirmation = true },
        };
        Task work = Documents.Entry.Role switch
        {
            ClusterFileRole.ControlPlane => upgrade.ApplyAsync(ConfigurationChange.OfClusterFile(host.Cluster), cancel),
            ClusterFileRole.Etcd => new EtcdHostUpgrade(paths, agent.Program, agent.Steps, agent.Time)
            {
                Wanted = host.Cluster,
                Patches = patches,
                AwaitsConfirmation = true,
            }.RunAsync(cancel),
            _ => upgrade.FollowAsync(cancel),
        };
        await work;
    }
}

/// <summary>
/// Stores what a <see cref="ChangeHost"/> has tried out, and closes the host's journal. Each control plane is given the file's
/// configuration, so it does not matter which of them stores it.
/// </summary>
internal sealed record ConfirmChange(HostDocuments Documents, Remedy Remedy) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var host = Documents.On(agent);
        if (Remedy == Remedy.RestartKubelet)
            await new KubeletChange(host.Wanted, agent.Time).ConfirmAsync(cancel);
        else if (Documents.Entry.Role == ClusterFileRole.ControlPlane)
            await agent.WithChangeLockAsync(token => StoreAsync(host.Cluster, agent, token), cancel);
        else if (Documents.Entry.Role == ClusterFileRole.Etcd)
            EtcdHostUpgrade.StoreOn(agent.Paths, host.Cluster);
        UnconfirmedChange.On(agent.Paths, agent.Program, agent.Time)?.Confirm();
        return true;
    }

    private static async Task StoreAsync(ClusterConfiguration file, HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var upgrade = new ClusterUpgrade(
            new MachineHostSet(agent.Paths, agent.Program, agent.Time),
            agent.Program,
            agent.Steps,
            agent.Time
        );
        await upgrade.StoreAsync(api, ConfigurationChange.OfClusterFile(file), cancel);
    }
}

/// <summary>
/// A request whose changes of static pods wait in the host's journal for a <see cref="CloseJournal"/> or an <see cref="UndoChange"/>.
/// </summary>
internal sealed record JournaledChange(Request Change, TurnBaseline Baseline) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var change = UnconfirmedChange.For(agent.Paths, agent.Program, agent.Time);
        await change.TryAsync(() => Change.AnswerAsync(agent, cancel), Baseline, agent.Steps, cancel);
        return true;
    }
}

internal sealed record CloseJournal : Request<bool>
{
    protected override Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        UnconfirmedChange.On(agent.Paths, agent.Program, agent.Time)?.Confirm();
        return Task.FromResult(true);
    }
}

/// <summary>Puts back what the host's journal has, without the API. It answers how the host is now.</summary>
internal sealed record UndoChange : Request<string>
{
    protected override async Task<string> RunAsync(HostAgent agent, CancellationToken cancel) =>
        UnconfirmedChange.On(agent.Paths, agent.Program, agent.Time) is { } change
            ? await change.UndoAsync(agent.Steps, cancel)
            : "nothing could be put back";
}

/// <inheritdoc cref="IssuerTrust"/>
internal sealed record TrustIssuer(string Issuer) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = ClientFactory.Create(agent.AdminKubeconfig, "ballast");
        var trust = new IssuerTrust(HostIdentity.Read(agent.Paths), agent.Time);
        return await agent.WithChangeLockAsync(token => trust.AddAsync(Issuer, api, token), cancel, agent.AdminKubeconfig);
    }
}

internal sealed record CopyFiles(IReadOnlyList<HostFile> Files) : Request<bool>
{
    protected override Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        new CopiedFiles(agent.Paths).Write(Files);
        return Task.FromResult(true);
    }
}
