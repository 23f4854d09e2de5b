using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Moves;
using Ballast.Admin.Phases;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Status;
using Ballast.Admin.Tokens;
using Ballast.Admin.Upgrades;
using Ballast.Apply.Facts;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Agent;

/// <summary>Says what this machine is, and what has to be installed on it. It changes nothing.</summary>
/// <param name="Program">Where this build is, or will be, installed.</param>
/// <param name="Files">Those that it should have a copy of, each with its hash in place of its text.</param>
internal sealed record InspectHost(HostEntry Entry, ClusterDocuments Cluster, string Program, IReadOnlyList<HostFile> Files)
    : Request<HostFacts>
{
    /// <summary>The configuration to check, on a control plane of a file with monitoring.</summary>
    public string? Alertmanager { get; init; }

    /// <summary>The names of the files of <c>--archives</c>.</summary>
    public IReadOnlyList<string> Archives { get; init; } = [];

    /// <summary>The file's <c>packages</c>.</summary>
    public IReadOnlyList<string> ExtraPackages { get; init; } = [];

    public bool BacksUpVolumes { get; init; }

    private bool IsNode => Entry.Role is ClusterFileRole.ControlPlane or ClusterFileRole.Worker;

    protected override async Task<HostFacts> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var paths = agent.Paths;
        var cluster = Cluster.Read();
        var hostName = HostConfiguration.NodeName(Dns.GetHostName());
        var host = new Host(Entry.Name ?? hostName, IPAddress.Parse(Entry.Address), paths);
        var packages = HostRenderer.PackagesOf(cluster, Entry.Role, Entry.Settings(), BacksUpVolumes).ToList();
        var copies = new CopiedFiles(paths);
        var stale = Files.Where(file => !copies.IsCurrent(file.Path, file.Text, file.Mode)).Select(file => file.Path).ToList();
        var kubelet = KubeletDaemon.ProcessOn(paths)?.Command();
        var (needed, problems) = await new MachinePackages(agent.Steps.Warn).SurveyAsync(packages, Archives, cancel);
        var facts = new HostFacts
        {
            HostName = hostName,
            HasAddress = (await new LocalHost(host, Program, agent.Time).AddressesAsync(cancel)).Contains(host.Address),
            Authorities = Authorities.In(paths.Pki(paths.IsExternalEtcd ? "etcd/ca.crt" : "ca.crt")),
            Setup = SetupOf(paths, kubelet is not null),
            Build = kubelet is [var running, ..] ? InstalledBuilds.VersionOf(running) : null,
            Unfinished = UnfinishedWork.On(paths),
            HasAbandonedPods = File.Exists(paths.AbandonedPods),
            MissingPackages = needed,
            Problems = problems,
            MissingExtraPackages = IsNode ? MachinePackages.MissingOf(ExtraPackages.Except(packages)) : [],
            StaleFiles = stale,
            Warnings =
            [
                .. Files
                    .Where(file => copies.WouldOverwrite(file.Path, file.Text))
                    .Select(file => $"{file.Path} is replaced, with any edits that it has"),
            ],
            Backups = BackupsOf(paths),
            Etcd = EtcdFacts.On(paths),
        };
        // Also on a host that has joined, and gets no preflight checks any more.
        var outdated = await PreflightPhase.OutdatedAsync(packages.Intersect(MachinePackages.ForVolumeBackups).Except(needed), cancel);
        facts = facts.With(outdated.Select(finding => finding.Ignoring(Entry.Settings().IgnorePreflightErrors)));
        if (facts.HasAddress)
            facts = facts with { Monitoring = await MonitoringAsync(host, agent, cancel) };
        if (facts is { HasAddress: true, IsFinished: true })
            facts = await JoinedAsync(
                facts with
                {
                    IsStopped = kubelet is null,
                },
                new(facts.Setup!.Name, host.Address, paths),
                agent,
                cancel
            );
        else if (facts.HasAddress)
            facts = await CheckedAsync(facts, host, cluster, agent, cancel);

        return facts with
        {
            Now = agent.Time.GetUtcNow(),
        };
    }

    private async Task<HostFacts> JoinedAsync(HostFacts facts, Host host, HostAgent agent, CancellationToken cancel)
    {
        var move = new HostMove(host, agent.Steps, agent.Time);
        var change = move.Former is [] ? UnconfirmedChange.On(host.Paths, Program, agent.Time) : null;
        return facts with
        {
            Unconfirmed = change is null ? null : await change.DescribeAsync(cancel),
            Move = move.Former is [] ? null : new(move.Former, await move.ObstacleAsync(cancel)),
            KnownServers = Entry.Role == ClusterFileRole.Worker ? await KnownServers.OnAsync(host, cancel) : null,
            ApiPort = ApiServerPort.On(host.Paths),
            Keys = SharedKeys.Of(host.Name, host.Paths),
            EtcdHistory = await EtcdHistory.OnAsync(host, agent.Time, cancel),
        };
    }

    private bool HasEtcd(ClusterConfiguration cluster) =>
        !IsNode || (Entry.Role == ClusterFileRole.ControlPlane && cluster.ExternalEtcd is null);

    /// <summary>One file that is lost must not make it look like another kind of host.</summary>
    private JoinedAs? SetupOf(HostPaths paths, bool hasKubelet)
    {
        var hasFlags = File.Exists(paths.KubeletFlags);
        var address = HostIdentity.Address(paths)?.ToString() ?? (hasFlags ? Entry.Address : null);
        if (!(hasFlags || hasKubelet) || address is null || HostIdentity.Name(paths) is not { } name)
            return null;
        var role =
            paths.IsExternalEtcd ? ClusterFileRole.Etcd
            : paths.IsWitness ? ClusterFileRole.Witness
            : HostIdentity.IsControlPlane(paths)
            || (Entry.Role == ClusterFileRole.ControlPlane && File.Exists(paths.Kubeconfig("scheduler.conf")))
                ? ClusterFileRole.ControlPlane
            : ClusterFileRole.Worker;
        return new(name, address, role);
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
}
