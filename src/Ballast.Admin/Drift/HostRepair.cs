using Ballast.Admin.Certificates;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.SelfRepair;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Status;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Drift;

/// <summary>
/// Gives a host back what it has lost, and its certificates their names. Files come back as the cluster has them now: a new setting needs a
/// rollout, which can be undone.
/// </summary>
public sealed class HostRepair(HostSpec current, HostSpec wanted, TimeProvider time)
{
    private readonly HostPaths _paths = current.Host.Paths;

    private RenderedHost Rendered => field ??= new HostRenderer(current).Render();

    private bool IsRunning => current.State.KubeletProgram is not null;

    private bool RunsThisBuild => current.State.KubeletProgram == current.Program;

    private IEnumerable<CertificateDifference> Certificates =>
        new HostRenderer(wanted)
            .Certificates()
            .Select(certificate => new CertificateDifference(certificate, wanted, current.Cluster, time));

    /// <summary>What it would mend, and what it would leave.</summary>
    public IReadOnlyList<HostChange> Plan() =>
        [
            .. LostKeys.On(_paths, current.State) is { } lost ? [new(ChangeKind.Held, lost)] : Array.Empty<HostChange>(),
            .. Certificates.Select(certificate => certificate.Find()).OfType<HostChange>(),
            .. new LostKubeletKubeconfig(current, time).Find() is { } kubeconfig ? [kubeconfig] : Array.Empty<HostChange>(),
            .. Rendered.Files.SelectMany(ChangesOf),
            // A kubelet that somebody has stopped stays so.
            .. RunsThisBuild && SystemdUnit.IsUsedOn(_paths) ? Rendered.Units.SelectMany(HostDifference.OfUnit) : [],
        ];

    /// <summary>Writes the files, without waiting for anything.</summary>
    /// <returns>The components that had no manifest, and the kubelet if it lacked a file.</returns>
    public async Task<IReadOnlyList<string>> RunAsync(CancellationToken cancel)
    {
        using var held = HostLock.Take(_paths);
        await IssueCertificatesAsync(cancel);
        var hadNoKubeconfig = new LostKubeletKubeconfig(current, time).TryWrite();
        var plan = Plan().ToLookup(change => change.Kind, change => change.Subject);

        var missing = Rendered.Files.IntersectBy(plan[ChangeKind.Missing], file => file.Path).ToList();
        List<string> components = [.. missing.Where(file => file.Kind == RenderedKind.Manifest).Select(file => file.Component)];
        components.ForEach(new HostFiles(current.Cluster, current.Host, time).Prepare);
        missing.ForEach(file => file.Write());
        foreach (var file in Rendered.Files.IntersectBy(plan[ChangeKind.Mode], file => file.Path))
            File.SetUnixFileMode(file.Path, file.Mode);
        if (SystemdUnit.IsUsedOn(_paths))
            Systemctl.MustRun("daemon-reload");
        foreach (var unit in plan[ChangeKind.Disabled])
            Systemctl.MustRun("enable", "--quiet", "--now", unit);
        return hadNoKubeconfig || missing.Exists(file => file.Component == "kubelet") ? [.. components, "kubelet"] : components;
    }

    public async Task IssueCertificatesAsync(CancellationToken cancel)
    {
        if (!Certificates.Any(IsDue))
            return;
        using var renewal = await CertificateRenewal.LockAsync(_paths, time, cancel);
        foreach (var certificate in Certificates.Where(IsDue))
            certificate.Issue();
        var renamed = current.Cluster with { EtcdServerSans = wanted.Cluster.EtcdServerSans, EtcdPeerSans = wanted.Cluster.EtcdPeerSans };
        if (current.State.IsExternalEtcd)
            AtomicFile.Write(_paths.EtcdHostConfiguration, renamed.Render(), AtomicFile.Secret);

        static bool IsDue(CertificateDifference certificate) => certificate.Find()?.Kind == ChangeKind.Certificate;
    }

    /// <exception cref="ClusterException">One of them does not become healthy.</exception>
    public async Task AwaitAsync(IReadOnlyList<string> components, CancellationToken cancel)
    {
        if (components.Contains("kubelet"))
            await AwaitKubeletAsync(cancel);
        if (!IsRunning || components is [] or ["kubelet"])
            return;
        var scope = RolloutScope.OfWorker(current.Host);
        if (current.IsControlPlane)
            scope = scope with { Kubeconfig = _paths.Kubeconfig("admin.conf") };
        // Not for the whole quorum, as a rollout would: another member may be why this run was started.
        if (components.Contains("etcd"))
            await new LocalMember(current.Host, time).AwaitLeaderAsync(cancel);
        await new HostRollout(current.Host, scope, time) { Only = [.. components.Except(["etcd", "kubelet"])] }.RunAsync(
            (_, manifest) => manifest,
            cancel
        );
    }

    /// <summary>
    /// One that could not start without its file comes back at systemd's next attempt, and the static pods with it. If not, the next plan
    /// says so.
    /// </summary>
    private async Task AwaitKubeletAsync(CancellationToken cancel)
    {
        if (!SystemdUnit.IsUsedOn(_paths) || Systemctl.Ask("is-active", "kubelet") is "inactive" or "failed")
            return;
        await new Poll(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30), time).UntilAsync(
            async () =>
                await new DaemonWatch(_paths, "kubelet", time).SettleAsync(cancel) is null
                && await new ComponentReadiness("", time).UnreadyOnAsync(current.Host.Name, _paths, cancel) is [],
            cancel
        );
    }

    private IEnumerable<HostChange> ChangesOf(RenderedFile file)
    {
        // Another build has other units, and its upgrade writes them.
        if (IsRunning && !RunsThisBuild && file.Kind == RenderedKind.Generated)
            return [];
        if (file.Kind == RenderedKind.Manifest && FileChecks.IsMissing(file.Path) && WhyLeftOut(file.Component) is { } why)
            return [new(ChangeKind.Held, $"{file.Path} is missing, and is not written: {why}", file.Path)];
        return HostDifference
            .Of(file, current.State)
            .Where(change => change.Kind == ChangeKind.Missing || (RunsThisBuild && change.Kind is ChangeKind.Mode or ChangeKind.Kept))
            .Select(change => change with { LeadsToRestart = change.Kind == ChangeKind.Missing && NeedsRestart(file) });
    }

    /// <summary>
    /// A manifest comes back as the cluster has it now, and the file may want another. Nobody knows what a kubelet has read.
    /// </summary>
    private bool NeedsRestart(RenderedFile lost) =>
        lost.Kind switch
        {
            RenderedKind.Manifest => new HostRenderer(wanted).Manifest(lost.Component).Text != lost.Text,
            RenderedKind.KubeletConfiguration or RenderedKind.KubeletFlags => true,
            _ => false,
        };

    /// <summary>Taking its manifest away is how a component is stopped.</summary>
    private string? WhyLeftOut(string component)
    {
        var aside = Path.Combine(_paths.Kubernetes, $"{component}.yaml");
        return File.Exists(aside) ? $"somebody has moved it to {aside}; move that back, or delete it"
            : RestoreJournals.Of(_paths).Obstacle is { } restore ? restore.Message
            : component != "etcd" ? null
            : RepairJournal.Exists(_paths) ? "the host is replacing its member"
            : MemberManifest.HasLogIn(_paths.EtcdData, current.Cluster.EtcdArguments.LastOrDefault(flag => flag.Key == "wal-dir").Value)
                ? null
            : "its member has no data; run on it: ballast etcd replace";
    }
}
