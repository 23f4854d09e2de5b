using Ballast.Admin;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Rotations.Keys;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.Apply.AddOns;
using Ballast.Apply.Agent;
using Ballast.Apply.Steps;
using Ballast.Backups.Schedules;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Hosts;
using Ballast.Laboratory.Network;
using k8s.Models;

namespace Ballast.Laboratory.ClusterFiles;

/// <summary>Provisions the hosts of <c>up</c>. Each one's arrival or departure is saved in the spec, so a rerun resumes.</summary>
/// <param name="upgrade">Gives all hosts the wanted configuration, unless they have it.</param>
internal sealed class LabProvisioner(ClusterDirectory directory, string program, Func<Task> upgrade, ISteps steps, TimeProvider time)
    : IProvisioner
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    /// <summary>Those of the stage that is under way.</summary>
    private readonly List<ClusterHost> _joined = [];

    public HostAgents Agents =>
        field ??= new(() => directory.Load().Hosts.Select(AgentOf)) { KubeconfigAsync = _ => Task.FromResult(Kubeconfig) };

    public required IComponents Components { get; init; }

    /// <summary>Null if the configuration stays as it is.</summary>
    public ClusterConfiguration? Wanted { get; init; }

    private string Kubeconfig => directory.OperatorKubeconfig(directory.Load().Settled);

    public IAgent AgentOf(ClusterHost host) =>
        new HostAgent(directory.Paths(host), program, new Substeps(steps.Warn), time)
        {
            Name = host.Name,
            Kubeconfig = Kubeconfig,
            Components = Components,
        };

    public Task LoadImagesAsync(string host, string archive, CancellationToken cancel) =>
        Components.LoadAsync(KubeletDaemon.CriSocket(directory.Paths(Named(host)))!, archive, cancel);

    /// <summary>Later steps label these Nodes and move pods to them. One that stays NotReady is reported when up ends.</summary>
    public async Task AdmitAsync(ClusterFileRole role, Func<Task> joins, CancellationToken cancel)
    {
        _joined.Clear();
        await joins();
        using var api = ClientFactory.Create(Kubeconfig, "ballast");
        var poll = new Poll(TimeSpan.FromMilliseconds(200), Timeout, time);
        foreach (var host in _joined.Where(host => host.IsNode))
            await poll.UntilAsync(
                async () => await api.Resources<V1Node>().FindAsync(null, host.Name, cancel) is { IsReady: true },
                cancel
            );
    }

    public async Task JoinAsync(string host, ClusterFileRole role, CancellationToken cancel) =>
        _joined.Add(
            await ChangeLock.HoldAsync(Kubeconfig, "ballast up", steps, time, (fence, token) => AddAsync(host, fence, token), cancel)
        );

    /// <summary>The first upgrade changes all hosts, and confirms each as soon as it is healthy.</summary>
    public Task ChangeAsync(string host, Remedy remedy, TurnOptions turn, TurnBaseline? baseline, CancellationToken cancel) =>
        remedy == Remedy.Upgrade ? upgrade() : KubeletChangeOf(host).RunAsync(new Substeps(steps.Warn), cancel);

    public Task ConfirmAsync(string host, Remedy remedy, CancellationToken cancel) =>
        remedy == Remedy.Upgrade ? Task.CompletedTask : KubeletChangeOf(host).ConfirmAsync(cancel);

    public Task StoreEtcdMembersAsync(CancellationToken cancel) =>
        SaveAsync(directory.Load() with { Topology = directory.Load().WantedTopology }, cancel);

    /// <summary>Saves them in the spec. Load balancers in front go with the endpoint that they have served.</summary>
    public async Task FollowEndpointsAsync(CancellationToken cancel)
    {
        if (directory.Load() is not { Endpoints: { } endpoints } spec)
            return;
        using var api = ClientFactory.Create(Kubeconfig, "ballast");
        var stored = await ClusterObjects.ConfigurationAsync(api, cancel);
        endpoints = endpoints with { Served = [stored.Endpoint, .. stored.AdditionalEndpoints] };
        List<ClusterHost> retired = endpoints.Served.Contains(spec.FirstEndpoint) ? [] : [.. spec.Fronts];
        directory.Save(
            spec with
            {
                Endpoints = endpoints with { FormerFronts = [.. endpoints.FormerFronts.Union(retired.Select(h => h.Name))] },
            }
        );
        await Task.WhenAll(retired.Select(front => directory.Processes(front).KillAsync(time, cancel)));
        foreach (var front in retired)
            await ReleaseAsync(front.Name, cancel);
    }

    public async Task ReleaseAsync(string host, CancellationToken cancel)
    {
        var gone = Named(host);
        // Otherwise status would keep naming its faults, and a later host of that name would inherit them.
        if (directory.Load() is { HasNetwork: true } before && new ClusterNetwork(before) is { Faults.All.Count: > 0 } network)
            network.Change(faults => faults.Heal(host), directory.HostOf);
        var spec = directory.Load().Without(gone);
        var root = directory.Paths(gone).Root;
        await SaveAsync(spec, cancel);
        if (spec.HasNetwork)
            new ClusterNetwork(spec).Remove(gone);
        // The delete must not reach a volume's data through its mount.
        MountTable.UnmountBelow(root);
        if (Directory.Exists(root))
            FolderTree.Delete(root);
    }

    public async Task EncryptSecretsAsync(StepContext run, CancellationToken cancel)
    {
        var hosts = new LabHostSet(directory, program, time) { IsInsideUp = true };
        var quiet = new Substeps(steps.Warn);
        var rotation = new KeyRotation(RotationKind.Secrets, hosts, new KeyBackup(quiet, time).AwaitAsync, quiet, time);
        await rotation.RunAsync((await rotation.PlanAsync(cancel)).NeedsNewKey, cancel);
        directory.Save(directory.Load() with { EncryptSecrets = true });
    }

    private KubeletChange KubeletChangeOf(string host) =>
        KubeletChange.To(Wanted ?? directory.Load().Configuration, directory.HostOf(Named(host)), program, Kubeconfig, time);

    private async Task<ClusterHost> AddAsync(string name, WriteFence fence, CancellationToken cancel)
    {
        var spec = directory.Load();
        var host = Named(name);
        if (spec.HasNetwork)
            new ClusterNetwork(spec).PlugIn([(host, directory.Paths(host))]);
        using var phases = new ClusterPhases(spec, [host], directory, program, steps, time, Timeout, fence);
        await phases.RunAsync(cancel);
        await SaveAsync(spec.Joined(host), cancel);
        return host;
    }

    private async Task SaveAsync(ClusterSpec spec, CancellationToken cancel)
    {
        directory.Save(spec);
        foreach (var front in spec.Fronts.Where(front => spec.Endpoints?.FormerFronts.Contains(front.Name) != true))
            await new FrontChange(spec.Settled, front, directory, program, time).RunAsync(cancel);
    }

    private ClusterHost Named(string name) => directory.Load().Hosts.First(host => host.Name == name);
}
