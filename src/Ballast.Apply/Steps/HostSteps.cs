using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;

namespace Ballast.Apply.Steps;

/// <summary>What is done to one host. The work itself is that of the host's own <c>ballast</c>.</summary>
internal sealed class HostSteps(Inputs inputs, Fleet fleet, Survey survey)
{
    private readonly ClusterFile _file = inputs.File;

    public async Task InstallAsync(string name, CancellationToken cancel)
    {
        var (host, facts) = (fleet[name], survey.Hosts.First(h => h.Name == name).Facts!);
        await host.Installation.CommitAsync(cancel);
        foreach (var file in inputs.Files[host.Entry].Where(file => facts.StaleFiles.Contains(file.Path)))
            await host.Machine.WriteAsync(file.Path, file.Text, file.Mode, cancel);
        if (facts.MissingPackages.Count > 0)
            await host.Installation.AddPackagesAsync(facts.MissingPackages, inputs.Options.Archives, cancel);
    }

    public async Task InitAsync(string name, CancellationToken cancel)
    {
        var host = fleet[name];
        await SetUpAsync(host.Machine, Unfinished.Init, HostSetup.Init(_file, host.Entry), cancel);
        fleet.ControlPlane = host.Machine;
    }

    public Task JoinAsync(string name, JoinTicket ticket, CancellationToken cancel) =>
        SetUpAsync(fleet[name].Machine, Unfinished.Join, HostSetup.Join(_file, fleet[name].Entry with { Name = name }, ticket), cancel);

    /// <summary>Each control plane is given the file's configuration, so it does not matter which of them stores it.</summary>
    public Task UpgradeAsync(string name, CancellationToken cancel) =>
        fleet[name].Entry.Role switch
        {
            ClusterFileRole.ControlPlane => fleet[name]
                .Machine.RunWithAsync(["upgrade", "apply", "--yes", "--root-dir=/"], _file.Cluster.Render(), cancel),
            ClusterFileRole.Etcd => fleet[name]
                .Machine.AskAsync(new UpgradeEtcdHost(ClusterDocuments.Of(_file.ClusterOfEtcdHosts)), cancel),
            _ => fleet[name].Machine.RunAsync(["upgrade", "node"], cancel),
        };

    public Task ConfigureKubeletAsync(string name, CancellationToken cancel) =>
        fleet[name]
            .Machine.AskAsync(new ConfigureKubelet(HostEntry.Of(_file, fleet[name].Entry), ClusterDocuments.Of(_file.Cluster)), cancel);

    public Task ForgetAsync(KnownHost known, CancellationToken cancel)
    {
        var answers = survey.Hosts.Concat(survey.Others).Any(host => host.Address == known.Address && host.Facts is not null);
        return fleet.ControlPlane!.AskAsync(new ForgetHost(known, answers), cancel);
    }

    /// <summary>A control plane leaves the quorum by itself, and refuses if that would be its end.</summary>
    public async Task RemoveAsync(KnownHost known, CancellationToken cancel)
    {
        if (known.Node is { IsAlive: true })
            await fleet.ControlPlane!.AskAsync(new DrainNode(known.Name), cancel);
        await fleet[known.Name].Machine.AskAsync(new ResetHost(Force: known.Member is { IsHealthy: false }), cancel);
        await ForgetAsync(known, cancel);
    }

    private static async Task SetUpAsync(Machine machine, Unfinished work, HostSetup setup, CancellationToken cancel)
    {
        await machine.NoteAsync(work, cancel);
        await machine.RunWithAsync(setup.Arguments, setup.Yaml, cancel);
        await machine.NoteAsync(Unfinished.Nothing, cancel);
    }
}
