using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Tokens;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Apply.Maintenance;
using Ballast.Apply.Operations;
using Ballast.Apply.Plans;
using Ballast.Apply.Ssh;
using Ballast.ComponentBase.Linux;

namespace Ballast.Apply.Steps;

/// <summary>Provisions machines. The work itself is that of each one's own <c>ballast</c>.</summary>
internal sealed class MachineDriver(Inputs inputs, Fleet fleet, Survey survey, Plan plan, IApplyProgress progress, TimeProvider time)
    : IHostDriver
{
    /// <summary>Without it, a run that is killed just after the installation would leave services that listen for anybody.</summary>
    private const string Preset = "/run/systemd/system-preset/00-ballast-monitoring.preset";

    private readonly ClusterFile _file = inputs.File;
    private readonly EtcdHostSteps _etcd = new(inputs.File, fleet, survey);

    /// <summary>Null unless the plan is that of a <c>reboot</c> or <c>patch</c>.</summary>
    public MaintenanceRun? Maintenance { get; init; }

    public IAgent ControlPlane => fleet.ControlPlane!;

    public IAgent this[string host] => fleet[host].Machine;

    public Task ProvisionAsync(StepAction action, ForEachStep each, CancellationToken cancel) =>
        action switch
        {
            StepAction.Install => each(step => InstallAsync(step.Host, cancel)),
            StepAction.InstallMonitoring => each(step => InstallMonitoringAsync(step.Host, cancel)),
            StepAction.StartEtcd => each(step => _etcd.StartAsync(step.Host, cancel)),
            StepAction.JoinEtcd => each(step => _etcd.JoinAsync(step.Host, cancel)),
            StepAction.StoreEtcdMembers => each(_ =>
                ControlPlane.AskAsync(new StoreEtcdMembers(ClusterDocuments.Of(_file.Cluster)), cancel)
            ),
            StepAction.Init => each(step => InitAsync(step.Host, cancel)),
            StepAction.Restore => each(step => new RestoreStep(inputs, fleet, survey, _etcd, progress, time).RunAsync(step.Host, cancel)),
            StepAction.JoinControlPlane or StepAction.JoinWitness or StepAction.JoinWorker => JoinAsync(action, each, cancel),
            StepAction.UpgradeControlPlane or StepAction.UpgradeEtcd or StepAction.UpgradeWorker => each(s => UpgradeAsync(s.Host, cancel)),
            StepAction.ConfigureKubelet => each(step => ChangeAsync(step.Host, Remedy.RestartKubelet, cancel)),
            StepAction.Repair => each(step => ChangeAsync(step.Host, Remedy.Repair, cancel)),
            StepAction.CleanUp => each(step => ChangeAsync(step.Host, Remedy.CleanUp, cancel)),
            StepAction.MaintainControlPlane or StepAction.MaintainWorker => each(step => Maintenance!.RunAsync(step.Maintenance!, cancel)),
            StepAction.EncryptSecrets => each(_ => EncryptSecretsAsync(cancel)),
            StepAction.AbortMaintenance => each(_ => Maintenance!.AbortAsync(cancel)),
            _ => throw new InvalidOperationException($"{action} has no work"),
        };

    public Task<string> KubeconfigAsync(CancellationToken cancel) => fleet.KubeconfigAsync(cancel);

    public async Task LoadImagesAsync(string host, string archive, CancellationToken cancel)
    {
        await using var content = File.OpenRead(archive);
        await new MachineImages((SshHost)fleet[host].Machine.Host).LoadAsync(content, cancel);
    }

    /// <summary>Machines keep no copy of them.</summary>
    public Task FollowEndpointsAsync(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>The machine is its owner's.</summary>
    public Task ReleaseAsync(string host, CancellationToken cancel) => Task.CompletedTask;

    private Task<bool> EncryptSecretsAsync(CancellationToken cancel)
    {
        var machines = new ClusterMachines(_file, [.. survey.Hosts.Select(host => (SshHost)fleet[host.Name].Machine.Host)]);
        return new MachineRotation(machines, new ProgressSteps(progress), time) { Kind = RotationKind.Secrets }.RunAsync(cancel);
    }

    private async Task InstallAsync(string name, CancellationToken cancel)
    {
        var (host, facts) = (fleet[name], survey.Hosts.First(h => h.Name == name).Facts!);
        await host.Installation.CommitAsync(cancel);
        if (facts.StaleFiles.Count > 0)
            await host.Machine.AskAsync(
                new CopyFiles([.. inputs.Files[host.Entry].Where(file => facts.StaleFiles.Contains(file.Path))]),
                cancel
            );
        // First, or those among the archives would come with Ballast's, and their services would not start.
        if (facts.MissingExtraPackages.Count > 0)
            await host.Installation.AddPackagesAsync(["--start-services", .. facts.MissingExtraPackages], inputs.Options.Archives, cancel);
        if (facts.MissingPackages.Count > 0)
            await host.Installation.AddPackagesAsync(facts.MissingPackages, inputs.Options.Archives, cancel);
    }

    private async Task InstallMonitoringAsync(string name, CancellationToken cancel)
    {
        var (host, packages) = (fleet[name], survey.Hosts.First(h => h.Name == name).Facts!.Monitoring.MissingPackages);
        await host.Machine.WriteAsync(Preset, string.Concat(packages.Select(p => $"disable {p}.service\n")), AtomicFile.Public, cancel);
        await host.Installation.AddPackagesAsync(packages, inputs.Options.Archives, cancel);
        await host.Machine.Host.DeleteFileAsync(Preset, cancel);
        await host.Machine.AskAsync(new CheckAlertmanager(plan.Monitoring!), cancel);
    }

    private async Task InitAsync(string name, CancellationToken cancel)
    {
        var host = fleet[name];
        await _etcd.AdmitAsync(host.Machine, cancel);
        await SetUpAsync(host.Machine, Unfinished.Init, HostSetup.Init(_file, host.Entry), cancel);
        fleet.ControlPlane = host.Machine;
        await _etcd.FinishAsync(cancel);
    }

    private async Task JoinAsync(StepAction action, ForEachStep each, CancellationToken cancel)
    {
        await new EndpointCheck(_file, fleet.ControlPlane!).RequireAsync(cancel);
        var ticket = await ControlPlane.AskAsync(new InviteHosts(WithCertificates: action != StepAction.JoinWorker), cancel);
        await each(step => SetUpAsync(fleet[step.Host].Machine, Unfinished.Join, SetupOf(step.Host), cancel));
        await ControlPlane.AskAsync(new RevokeToken(BootstrapToken.Parse(ticket.Token).Id), cancel);

        HostSetup SetupOf(string name) => HostSetup.Join(_file, fleet[name].Entry with { Name = name }, ticket);
    }

    /// <summary>
    /// The checks of its turn are made from here, so that no lock of the host or the cluster is held while storage heals.
    /// </summary>
    private async Task UpgradeAsync(string name, CancellationToken cancel)
    {
        var isChecked = fleet[name].Entry.IsNode && await CheckAsync();
        await ChangeAsync(name, Remedy.Upgrade, cancel);
        if (isChecked && _file.HealthChecks is not [])
            await CheckAsync();

        async Task<bool> CheckAsync()
        {
            if (_file.HealthChecks is [] && fleet[name].Entry.Role != ClusterFileRole.Worker)
                return false;
            var check = fleet.ControlPlane!.Ballast.AskAsync(new CheckTurn(name, inputs.Options.TurnFor(_file)), cancel, inTurn: false);
            if (_file.HealthChecks is not [])
                await progress.RunAsync(name, "Wait for the health checks", () => check);
            return await check;
        }
    }

    private Task<bool> ChangeAsync(string name, Remedy remedy, CancellationToken cancel) =>
        this[name]
            .AskAsync(
                new ChangeHost(HostDocuments.Of(_file, fleet[name].Entry, name, survey.Cluster), remedy, inputs.Options.DrainTimeout),
                cancel
            );

    private static async Task SetUpAsync(Machine machine, Unfinished work, HostSetup setup, CancellationToken cancel)
    {
        await machine.NoteAsync(work, cancel);
        await machine.RunWithAsync(setup.Arguments, setup.Yaml, cancel);
        await machine.NoteAsync(Unfinished.Nothing, cancel);
    }
}
