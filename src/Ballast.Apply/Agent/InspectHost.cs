using System.Net;
using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Admin.ApiEndpoints;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Phases.Preflight;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Admin.Upgrades;
using Ballast.Apply.Facts;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Agent;

/// <summary>Compares this machine with the file, and changes nothing.</summary>
/// <param name="Program">Where this build is, or will be, installed.</param>
/// <param name="Files">The SHA-256 of each file that it should have, by path.</param>
internal sealed record InspectHost(HostEntry Entry, ClusterDocuments Cluster, string Program, IReadOnlyDictionary<string, string> Files)
    : Request<HostFacts>
{
    /// <summary>The configuration to check, on a control plane of a file with monitoring.</summary>
    public string? Alertmanager { get; init; }

    /// <summary>The names of the files of <c>--archives</c>.</summary>
    public IReadOnlyList<string> Archives { get; init; } = [];

    private bool IsNode => Entry.Role is ClusterFileRole.ControlPlane or ClusterFileRole.Worker;

    protected override async Task<HostFacts> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var (paths, cluster) = (agent.Paths, Cluster.Read());
        var hostName = HostConfiguration.NodeName(Dns.GetHostName());
        var host = new Host(Entry.Name ?? hostName, IPAddress.Parse(Entry.Address), paths);
        var (needed, problems) = await new MachinePackages(agent.Steps.Warn).SurveyAsync(Packages(cluster).Distinct(), Archives, cancel);
        var facts = new HostFacts
        {
            HostName = hostName,
            HasAddress = (await new LocalHost(host, Program, agent.Time).AddressesAsync(cancel)).Contains(host.Address),
            Authorities = Authorities.In(paths.Pki(paths.IsExternalEtcd ? "etcd/ca.crt" : "ca.crt")),
            Setup = SetupOf(paths),
            Unfinished = UnfinishedWork.On(paths),
            HasAbandonedPods = File.Exists(paths.AbandonedPods),
            MissingPackages = needed,
            Problems = problems,
            StaleFiles = [.. Files.Where(file => HashOf(file.Key) != file.Value).Select(file => file.Key)],
            Backups = BackupsOf(paths),
            Etcd = EtcdFacts.On(paths),
        };
        if (facts.HasAddress)
            facts = facts with { Monitoring = await MonitoringAsync(host, agent, cancel) };
        if (facts is { HasAddress: true, IsFinished: true })
            facts = await ComparedAsync(facts, cluster, agent, cancel);
        else if (facts.HasAddress)
            facts = await CheckedAsync(facts, host, cluster, agent, cancel);
        if (facts.Changes.Count > 0)
            facts = facts.With(await new UpgradePreflight(cluster, Program, agent.Time).FindAsync(host, cancel));
        return facts with { Now = agent.Time.GetUtcNow() };
    }

    private bool HasEtcd(ClusterConfiguration cluster) =>
        !IsNode || (Entry.Role == ClusterFileRole.ControlPlane && cluster.ExternalEtcd is null);

    private string[] Packages(ClusterConfiguration cluster) =>
        [
            // A control plane without a member needs etcd to prove its backups.
            .. Entry.Role != ClusterFileRole.Worker ? MachinePackages.ForEtcd : [],
            .. !IsNode ? []
            : Entry.CriSocket is null ? MachinePackages.ForContainers
            : cluster.ProxyDisabled ? []
            : MachinePackages.ForProxy,
            .. IsNode && cluster.Bgp?.PeersIn(Entry.Settings().Zone) is [_, ..] ? MachinePackages.ForBgp : [],
        ];

    private static JoinedAs? SetupOf(HostPaths paths)
    {
        if (!File.Exists(paths.KubeletFlags) || HostIdentity.Name(paths) is not { } name || HostIdentity.Address(paths) is not { } address)
            return null;
        var role =
            paths.IsExternalEtcd ? ClusterFileRole.Etcd
            : paths.IsWitness ? ClusterFileRole.Witness
            : HostIdentity.IsControlPlane(paths) ? ClusterFileRole.ControlPlane
            : ClusterFileRole.Worker;
        return new(name, $"{address}", role);
    }

    public static BackupSetup? BackupsOf(HostPaths paths)
    {
        var files = new HostBackups(paths);
        return BackupSettings.Find(paths) is { } settings
            ? new(settings, TextOf(files.KeyFile), settings.IsFolder ? null : TextOf(files.S3CredentialsFile))
            : null;

        static string? TextOf(string? file) => file is null ? null : File.ReadAllText(file).Trim();
    }

    private async Task<MonitoringFacts> MonitoringAsync(Host host, HostAgent agent, CancellationToken cancel)
    {
        var (missing, problems) = await new MachinePackages(agent.Steps.Warn).SurveyAsync(
            Alertmanager is null ? [] : MachineMonitor.Packages,
            Archives,
            cancel
        );
        return new()
        {
            State = new MachineMonitor(host.Paths, host.Address, agent.Time).Inspect(),
            TrustedScraper = new EtcdHostScraping(host.Paths).Trusted(),
            MissingPackages = missing,
            Problems = Alertmanager is null
                ? []
                : [.. problems, .. await new MonitorPreflight(host.Paths, host.Address).ProblemsAsync(missing, Alertmanager, cancel)],
        };
    }

    private static string? HashOf(string file) =>
        File.Exists(file) ? Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file))) : null;

    /// <summary>What <c>init</c> or <c>join</c> would find.</summary>
    private async Task<HostFacts> CheckedAsync(
        HostFacts facts,
        Host host,
        ClusterConfiguration cluster,
        HostAgent agent,
        CancellationToken cancel
    )
    {
        if (Entry.Role == ClusterFileRole.Etcd)
            cluster = cluster with { ControlPlaneEndpoint = ClusterConfiguration.WithPort(Entry.Address) };
        using var context = new PhaseContext(cluster, host, Entry.Settings(), Program, agent.Steps, agent.Time)
        {
            IsControlPlane = Entry.Role == ClusterFileRole.ControlPlane,
            IsNode = IsNode,
            HasEtcd = HasEtcd(cluster),
            // As for a host that joins: the files for an external etcd are still to come, and the virtual address may be in use.
            Discovered = new(cluster.Server, ""),
            JoinToken = BootstrapToken.Generate(),
        };
        var findings = await PreflightPhase.FindAsync(context, cancel);
        return facts.With(findings.Where(finding => !facts.MissingPackages.Select(MachinePackages.VersionCheckOf).Contains(finding.Check)));
    }

    /// <summary>What <c>upgrade plan</c> would find.</summary>
    private async Task<HostFacts> ComparedAsync(HostFacts facts, ClusterConfiguration cluster, HostAgent agent, CancellationToken cancel)
    {
        if (new HostProcesses(agent.Paths).List().All(process => process.Component != "kubelet"))
            return facts with { IsStopped = true };
        try
        {
            if (agent.Paths.IsExternalEtcd)
            {
                var member = new EtcdHostUpgrade(agent.Paths, Program, agent.Steps, agent.Time) { Wanted = cluster };
                return With(facts, await member.PlanAsync(cancel));
            }
            facts = await WithEndpointAsync(facts, cluster, agent, cancel);
            if (!agent.Paths.RunsOnlyEtcd)
            {
                var kubelet = await KubeletChange.ToAsync(cluster, Entry.Settings(), agent.Paths, Program, agent.Steps, agent.Time, cancel);
                facts = facts with { KubeletChanges = kubelet.Plan() };
            }
            var upgrade = new ClusterUpgrade(new MachineHostSet(agent.Paths, Program, agent.Time), Program, agent.Steps, agent.Time);
            // Steps of their own change BGP, the endpoint and where etcd is. The second renews the load balancer's whole manifest.
            var change = new ConfigurationChange(
                cluster with
                {
                    ExternalEtcd = null,
                    ControlPlaneEndpoint = "",
                    VirtualAddress = null,
                    Bgp = null,
                },
                []
            );
            var own = (await upgrade.PlanAsync(change, cancel)).Where(c => c.Host == facts.Setup!.Name);
            return With(facts, own.Where(c => c.Component != HostBalancer.Component || !facts.Endpoint!.IsStale));
        }
        catch (ClusterException refused) when (refused.ExitCode == 2)
        {
            return facts; // The file asks for what no upgrade can change, and the cluster's facts say so once for all hosts.
        }
        catch (Exception silent)
            when (silent is ClusterException or IOException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            var hint = silent is ClusterException { Hint: { } advice } ? $"; {advice}" : "";
            return facts with { Warnings = [$"whether it needs an upgrade is unknown: {silent.Message}{hint}"] };
        }
    }

    private Task<HostFacts> WithEndpointAsync(HostFacts facts, ClusterConfiguration cluster, HostAgent agent, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            var host = await HostEndpoint.OfAsync(agent.Paths, Program, agent.Time, cancel);
            var hasOldPassword = cluster.Bgp?.Peers.Any(peer => facts.StaleFiles.Contains(peer.PasswordFile)) == true;
            var bgp = await BgpFacts.OfAsync(host.BgpChangeTo(cluster, Entry.Settings().Zone), agent.Paths, hasOldPassword, cancel);
            var findings = bgp is { IsWanted: true } ? await BgpCheck.FindAsync(agent.Paths, cancel) : [];
            facts = facts.With(findings.Select(finding => finding.Ignoring(Entry.IgnoredChecks)));
            return facts with
            {
                Endpoint = new(host.IsStale, [.. host.Additional.SelectMany(host.ClientsOf)]),
                Bgp = bgp,
                Problems = [.. facts.Problems, .. await host.ObstaclesAsync(cluster.Endpoint, cluster.Bgp is not null, cancel)],
            };
        });

    private static HostFacts With(HostFacts facts, IEnumerable<ComponentChange> plan)
    {
        var needed = plan.Where(change => change.IsNeeded).ToList();
        return facts with
        {
            Changes = [.. needed.SelectMany(InWords).Distinct()],
            PendingEtcd = needed
                .Find(c =>
                    c.Component == "etcd"
                    && EtcdVersions.Parse(c.Target) is { } to
                    && EtcdVersions.Parse(c.Current) is { } from
                    && EtcdVersions.MinorOf(to) != EtcdVersions.MinorOf(from)
                )
                ?.Target,
        };
    }

    /// <summary>A new build is the same news for every component.</summary>
    private static IEnumerable<string> InWords(ComponentChange change) =>
        change
            .Changes.DefaultIfEmpty($"{change.Current} → {change.Target}")
            .Where(what => change.Changes.Count == 1 || !what.StartsWith("image ", StringComparison.Ordinal))
            .Select(what => what.StartsWith("program ", StringComparison.Ordinal) ? what : $"{change.Component} {what}");
}
