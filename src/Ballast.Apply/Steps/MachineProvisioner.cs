using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Tokens;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Apply.Maintenance;
using Ballast.Apply.Operations;
using Ballast.Apply.Plans;
using Ballast.ComponentBase.Linux;

namespace Ballast.Apply.Steps;

/// <summary>Provisions machines. The work itself is that of each one's own <c>ballast</c>.</summary>
internal sealed class MachineProvisioner(
    Inputs inputs,
    ClusterMachines machines,
    Survey survey,
    Plan plan,
    IApplyProgress progress,
    TimeProvider time
) : IProvisioner
{
    /// <summary>Without it, a run that is killed just after the installation would leave services that listen for anybody.</summary>
    private const string Preset = "/run/systemd/system-preset/00-ballast-monitoring.preset";

    private readonly ClusterFile _file = inputs.File;
    private readonly EtcdHostSteps _etcd = new(inputs.File, machines, survey);

    /// <summary>That of the hosts which are joining now.</summary>
    private JoinTicket? _ticket;

    /// <summary>Null unless the plan is that of a <c>reboot</c> or <c>patch</c>.</summary>
    public MaintenanceRun? Maintenance { get; init; }

    private HostAgents Agents => machines.Agents;

    /// <summary>The hosts of etcd get their certificates over SSH, and need no token.</summary>
    public async Task AdmitAsync(ClusterFileRole role, Func<Task> joins, CancellationToken cancel)
    {
        if (role == ClusterFileRole.Etcd)
        {
            await joins();
            return;
        }
        await new EndpointCheck(_file, machines.Agents.ControlPlane).RequireAsync(cancel);
        _ticket = await Agents.ControlPlane.AskAsync(new InviteHosts(WithCertificates: role != ClusterFileRole.Worker), cancel);
        await joins();
        await Agents.ControlPlane.AskAsync(new RevokeToken(BootstrapToken.Parse(_ticket.Token).Id), cancel);
    }

    public Task JoinAsync(string host, ClusterFileRole role, CancellationToken cancel) =>
        role == ClusterFileRole.Etcd
            ? _etcd.JoinAsync(host, cancel)
            : SetUpAsync(
                machines[host],
                Unfinished.Join,
                HostSetup.Join(_file, machines[host].Entry with { Name = host }, _ticket!),
                cancel
            );

    public Task StartEtcdAsync(string host, CancellationToken cancel) => _etcd.StartAsync(host, cancel);

    public Task RestoreAsync(string host, CancellationToken cancel) =>
        new RestoreStep(inputs, machines, survey, _etcd, progress, time).RunAsync(host, cancel);

    public Task StoreEtcdMembersAsync(CancellationToken cancel) =>
        Agents.ControlPlane.AskAsync(new StoreEtcdMembers(ClusterDocuments.Of(_file.Cluster)), cancel);

    /// <summary>For a remedy that restarts nothing.</summary>
    public Task ChangeAsync(string host, Remedy remedy, CancellationToken cancel) =>
        Agents[host].AskAsync(new ChangeHost(DocumentsOf(host), remedy), cancel);

    public Task ChangeAsync(string host, Remedy remedy, TurnOptions turn, TurnBaseline? baseline, CancellationToken cancel) =>
        Agents[host].AskAsync(new ChangeHost(DocumentsOf(host), remedy) { Turn = turn, Baseline = baseline }, cancel);

    public Task ConfirmAsync(string host, Remedy remedy, CancellationToken cancel) =>
        Agents[host].AskAsync(new ConfirmChange(DocumentsOf(host), remedy), cancel);

    public async Task LoadImagesAsync(string host, string archive, CancellationToken cancel)
    {
        await using var content = File.OpenRead(archive);
        await new MachineImages(machines[host]).LoadAsync(content, cancel);
    }

    /// <summary>Machines keep no copy of them.</summary>
    public Task FollowEndpointsAsync(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>The machine is its owner's.</summary>
    public Task ReleaseAsync(string host, CancellationToken cancel) => Task.CompletedTask;

    public Task EncryptSecretsAsync(StepContext run, CancellationToken cancel)
    {
        var turns = 0;
        return new MachineRotation(machines, new ProgressSteps(progress), time)
        {
            Kind = RotationKind.Secrets,
            InTurn = (host, work) => Turn.WatchAsync(run, host.Name, isFirst: turns++ == 0, work, cancel),
        }.RunAsync(cancel);
    }

    public async Task InstallAsync(string name, CancellationToken cancel)
    {
        var host = machines[name];
        var facts = survey.Hosts.First(h => h.Name == name).Facts!;
        await host.Installation.CommitAsync(inputs.Package, cancel);
        if (facts.StaleFiles.Count > 0)
            await host.AskAsync(new CopyFiles([.. inputs.Files[host.Entry].Where(file => facts.StaleFiles.Contains(file.Path))]), cancel);
        // First, or those among the archives would come with Ballast's, and their services would not start.
        if (facts.MissingExtraPackages.Count > 0)
            await host.Installation.AddPackagesAsync(["--start-services", .. facts.MissingExtraPackages], inputs.Options.Archives, cancel);
        if (facts.MissingPackages.Count > 0)
            await host.Installation.AddPackagesAsync(facts.MissingPackages, inputs.Options.Archives, cancel);
    }

    public async Task InstallMonitoringAsync(string name, CancellationToken cancel)
    {
        var host = machines[name];
        var packages = survey.Hosts.First(h => h.Name == name).Facts!.Monitoring.MissingPackages;
        await host.WriteAsync(Preset, string.Concat(packages.Select(p => $"disable {p}.service\n")), AtomicFile.Public, cancel);
        await host.Installation.AddPackagesAsync(packages, inputs.Options.Archives, cancel);
        await host.DeleteFileAsync(Preset, cancel);
        await host.AskAsync(new CheckAlertmanager(plan.Monitoring!), cancel);
    }

    public async Task InitAsync(string name, CancellationToken cancel)
    {
        var host = machines[name];
        await _etcd.AdmitAsync(host, cancel);
        await SetUpAsync(host, Unfinished.Init, HostSetup.Init(_file, host.Entry), cancel);
        machines.Agents.Acting = host;
        await _etcd.FinishAsync(cancel);
    }

    private HostDocuments DocumentsOf(string name) => HostDocuments.Of(_file, machines[name].Entry, name, survey.Cluster);

    private static async Task SetUpAsync(Machine machine, Unfinished work, HostSetup setup, CancellationToken cancel)
    {
        await machine.NoteAsync(work, cancel);
        await machine.RunWithAsync(setup.Arguments, setup.Yaml, cancel);
        await machine.NoteAsync(Unfinished.Nothing, cancel);
    }
}
