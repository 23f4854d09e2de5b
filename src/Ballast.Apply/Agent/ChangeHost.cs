using Ballast.Admin.Configuration;
using Ballast.Admin.Drift;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Upgrades;

namespace Ballast.Apply.Agent;

/// <summary>Removes those of this host's differences from the file that have this remedy.</summary>
internal sealed record ChangeHost(HostDocuments Documents, Remedy Remedy, TimeSpan DrainTimeout) : Request<bool>
{
    internal override TimeSpan Waits => DrainTimeout;

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var host = Documents.On(agent);
        await (
            Remedy switch
            {
                Remedy.Repair => host.Repair.AwaitAsync(await host.Repair.RunAsync(cancel), cancel),
                Remedy.Upgrade => UpgradeAsync(host, agent, cancel),
                Remedy.RestartKubelet => new KubeletChange(host.Wanted, agent.Time).RunAsync(cancel),
                Remedy.CleanUp => Task.Run(host.Cleanup.Run, cancel),
                _ => throw new InvalidOperationException($"{Remedy} has no work"),
            }
        );
        return true;
    }

    /// <summary>Each control plane is given the file's configuration, so it does not matter which of them stores it.</summary>
    private async Task UpgradeAsync(HostComparison host, HostAgent agent, CancellationToken cancel)
    {
        // One that has joined in this run has the names that the cluster had stored.
        await host.Repair.IssueCertificatesAsync(cancel);
        var (paths, patches) = (agent.Paths, host.Wanted.Patches);
        var upgrade = new ClusterUpgrade(new MachineHostSet(paths, agent.Program, agent.Time), agent.Program, agent.Steps, agent.Time)
        {
            Patches = patches,
            Turn = new() { DrainTimeout = DrainTimeout },
        };
        Task work = Documents.Entry.Role switch
        {
            ClusterFileRole.ControlPlane => upgrade.ApplyAsync(ConfigurationChange.OfClusterFile(host.Cluster), cancel),
            ClusterFileRole.Etcd => new EtcdHostUpgrade(paths, agent.Program, agent.Steps, agent.Time)
            {
                Wanted = host.Cluster,
                Patches = patches,
            }.RunAsync(cancel),
            _ => upgrade.FollowAsync(cancel),
        };
        await work;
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
