using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Admin.ApiEndpoints;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Upgrades;
using Ballast.Apply;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Apply.Plans;
using Ballast.ComponentBase.Linux;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.ClusterFiles;

/// <summary>The survey of a cluster of <c>up</c>. Its hosts have this machine's programs and clock, so their spec says the rest.</summary>
/// <param name="described">Null if no file describes nodes or backups.</param>
internal sealed class LabSurveyor(
    ClusterDirectory directory,
    ClusterSpec spec,
    DescribedCluster? described,
    string program,
    ISteps steps,
    TimeProvider time
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>The configuration that the cluster is to have.</summary>
    public ClusterConfiguration Wanted { get; init; } = spec.Configuration;

    private bool NamesBackups => described?.File.Given.Contains("backups") == true;

    private bool ManagesBackups => NamesBackups || described?.NamesHosts == true;

    public async Task<Survey> RunAsync(ClusterSurveyor surveyor, LabProvisioner provisioner, CancellationToken cancel)
    {
        var hosts = spec.Hosts.Except(spec.Fronts).Except(spec.LeavingHosts).ToList();
        var inspected = await Task.WhenAll(hosts.Select(host => WithEndpointAsync(Inspect(host), host, cancel)));
        var (survey, agent) = await surveyor.RunAsync(new(spec.Name, inspected), hosts.Select(provisioner.AgentOf), cancel);
        if (survey.Cluster is not { } cluster)
            return survey;
        provisioner.Agents.Acting = agent;
        return survey with
        {
            Name = cluster.Name,
            Cluster = cluster with
            {
                Hosts = [.. cluster.Hosts.SelectMany(Own)],
                Staying = [],
                Backups = ManagesBackups ? cluster.Backups : null,
                ExternalEtcd =
                    spec.Topology == Topology.External
                        ? [.. spec.EtcdHosts.Except(spec.JoiningHosts).Select(host => EtcdPlanner.UrlOf(host.Address))]
                        : null,
            },
            Configuration = Wanted,
            SharesStackedMembers = true,
            Others = [.. spec.LeavingHosts.Select(Inspect)],
            Backups = ManagesBackups ? Backups(hasKey: survey.Hosts.Any(host => host.Facts!.Backups?.Key is not null)) : null,
            NamesBackups = NamesBackups,
            NamesChangeLog = described?.File.Backups.NamesChangeLog == true,
            KeepsLabels = described is null,
            Prune = PruneScope.Hosts | PruneScope.Monitoring,
        };
    }

    private SurveyedHost Inspect(ClusterHost host)
    {
        var paths = directory.Paths(host);
        var isJoining = spec.JoiningHosts.Contains(host);
        var facts = new HostFacts
        {
            Setup = new(host.Name, host.Address, host.FileRole),
            Authorities = Authorities.In(directory.Paths(spec.Settled.ControlPlaneHosts.First()).Pki("ca.crt")),
            Etcd = EtcdFacts.On(paths),
            Unfinished = isJoining ? Unfinished.Join : Unfinished.Nothing,
            Backups = ManagesBackups ? InspectHost.BackupsOf(paths) : null,
            Changes = host.IsNode && !isJoining ? ChangesOfProfile(host) : [],
        };
        return new(host.Name, host.Address, host.FileRole, isJoining && !File.Exists(paths.KubeletConfig) ? new() : facts)
        {
            Metadata = described is null ? NodeMetadata.None : NodeMetadata.Of(described.EntryOf(host)),
            Zone = spec.SettingsOf(host).Zone,
            CertSans = [.. spec.SettingsOf(host).NodeIPs],
            IsInstalled = true,
        };
    }

    /// <summary>The kubelets of <c>up</c> keep their settings, unless the profile is turned on or off.</summary>
    private IReadOnlyList<HostChange> ChangesOfProfile(ClusterHost host)
    {
        if (spec.FromFile is null || !directory.Processes(host).List().Any(process => process is { Component: "kubelet", Paused: false }))
            return [];
        var changes = KubeletChange.To(Wanted, directory.HostOf(host), program, kubeconfig: null, time).Plan();
        return Wanted.HasCisProfile || changes.Any(change => change.Subject == "serverTLSBootstrap") ? changes : [];
    }

    /// <summary>Only where a file can have changed the endpoint or BGP. A host that cannot be asked stays as it is.</summary>
    private async Task<SurveyedHost> WithEndpointAsync(SurveyedHost surveyed, ClusterHost host, CancellationToken cancel)
    {
        var paths = directory.Paths(host);
        var mayDiffer = described is not null && (spec.Endpoints is not null || spec.HasRoutedZones);
        if (!mayDiffer || host.Role == HostRole.Etcd || !surveyed.Facts!.IsFinished)
            return surveyed;
        try
        {
            var stored = await ApiFailures
                .TranslateAsync(() => HostEndpoint.OfAsync(paths, program, time, cancel))
                .WaitAsync(Timeout, time, cancel);
            var bgp = await BgpFacts.OfAsync(stored.BgpChangeTo(Wanted, surveyed.Zone), paths, hasOldPassword: false, cancel);
            return surveyed with { Facts = surveyed.Facts with { Endpoint = new(stored.IsStale, Clients: []), Bgp = bgp } };
        }
        catch (Exception unavailable) when (unavailable is ClusterException or TimeoutException)
        {
            steps.Warn($"{host.Name} does not reach the API, so its endpoint and BGP stay as they are: {unavailable.Message}");
            return surveyed;
        }
    }

    /// <summary>Nodes and members that users have added are theirs, and so is an upgrade that they have begun.</summary>
    private IEnumerable<KnownHost> Own(KnownHost known)
    {
        if (spec.Hosts.FirstOrDefault(h => known.Node is null ? h.Address == known.Address : h.Name == known.Name) is not { } host)
            return [];
        if (spec.LeavingHosts.Contains(host) && known.Node?.LocalVolumes is [_, ..] volumes)
            steps.Warn($"the data of these local volumes is deleted with {host.Name}: {string.Join(", ", volumes)}");
        var node = known.Node is null ? null : known.Node with { IsUpgrading = false, LocalVolumes = [] };
        return host.Role == HostRole.LoadBalancer ? [] : [new(host.Name, host.Address, host.FileRole, node, known.Member)];
    }

    /// <summary>Never to the file's target: the backups of up would push out those of the real cluster.</summary>
    private BackupSetup? Backups(bool hasKey)
    {
        if (described!.File.Backups is not { Enabled: true } plan)
            return null;
        if ((plan.Target ?? plan.KeyFile) is not null)
            steps.Warn("not applied: the target and key of backups, which are the real cluster's");
        var target = Path.Combine(directory.Path, "backups");
        var key = Path.Combine(directory.Path, "backup.key");
        if (!hasKey && !File.Exists(key))
            AtomicFile.Write(key, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)) + "\n", AtomicFile.Secret);
        return new(
            new(plan.Schedule, plan.Keep, target) { ChangeLog = plan.ChangeLog, Volumes = plan.Volumes },
            hasKey ? null : File.ReadAllText(key).Trim(),
            null
        );
    }
}
