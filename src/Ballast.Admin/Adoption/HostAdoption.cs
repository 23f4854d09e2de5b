using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;

namespace Ballast.Admin.Adoption;

/// <summary>Makes this machine, which kubeadm has set up, a host of Ballast, or gives it back (decision 64).</summary>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class HostAdoption(string program, IComponentChecks checks, ISteps steps, TimeProvider time)
{
    private readonly HostPaths _paths = new("/");

    /// <summary>Checks whose failure is only a warning.</summary>
    public IReadOnlyList<string> IgnorePreflightErrors { get; init; } = [];

    /// <summary>Only checks.</summary>
    public bool DryRun { get; init; }

    /// <summary>How long each wait may take.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(4);

    /// <summary>Where the files that were replaced are kept.</summary>
    public string Originals => AdoptionRecord.FolderOn(_paths);

    private string Snapshot => Path.Combine(_paths.Root, "var/lib/ballast/etcd-of-kubeadm.db");

    /// <param name="show">Gets the plan before anything is changed, also one that is refused. A run that resumes makes none.</param>
    /// <returns>False if the host is Ballast's already.</returns>
    /// <exception cref="ClusterException">A check has failed; or the host did not become healthy, and was given back.</exception>
    public Task<bool> AdoptAsync(Action<AdoptionPlan> show, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            RequireSystemd();
            var begun = AdoptionRecord.Find(_paths);
            if (begun?.Stage == AdoptionStage.Undoing)
                throw new ClusterException("this host is on its way back to kubeadm", 2)
                {
                    Hint = "finish that first: ballast adopt --undo",
                };
            if (begun?.Stage == AdoptionStage.Adopted || (begun is null && IsBallasts))
                return false;
            // Where nothing has been stopped yet, kubeadm's files may have been edited since.
            var resumed = begun?.Stage == AdoptionStage.Switching ? begun : null;
            await CheckAsync(resumed, show, cancel);
            return DryRun
                || await LockedAsync("ballast adopt", async () => await SwitchAsync(resumed ?? await BeginAsync(cancel), cancel), cancel);
        });

    /// <returns>False if the host is kubeadm's already.</returns>
    /// <exception cref="ClusterException">A check has failed, or the host did not become healthy.</exception>
    public Task<bool> UndoAsync(CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            RequireSystemd();
            if (AdoptionRecord.Find(_paths) is not { } record)
                return IsBallasts ? throw new ClusterException("this host was not adopted: ballast init or join has set it up", 2) : false;
            var notes = new AdoptionNotes(IgnorePreflightErrors);
            var change = new HostSwitch(_paths, record, Timeout, steps, time);
            if (record.IsControlPlane)
            {
                var member = await change.Peers.CheckAsync(notes, cancel);
                if (change.Cluster.ExternalEtcd is null)
                {
                    var version = member?.Version ?? (await InstalledEtcd.FindAsync("etcd", cancel))?.Version;
                    MemberChecks.ToKubeadm(_paths, record, version, notes);
                }
                CheckWayBack(record, change, notes);
            }
            RevocationCheck.ToKubeadm(_paths, notes);
            Judge(notes);
            return DryRun || await LockedAsync("ballast adopt --undo", () => change.ToKubeadmAsync(cancel), cancel);
        });

    private bool IsBallasts => HostOwnership.IsBallasts(_paths);

    private void RequireSystemd()
    {
        if (!Environment.IsPrivilegedProcess)
            throw new ClusterException("only root can adopt a host, or give it back");
        if (!File.Exists(_paths.Kubeconfig("kubelet.conf")))
            throw new ClusterException($"this machine is no node of a cluster: {_paths.Kubeconfig("kubelet.conf")} is missing", 2)
            {
                Hint = "for a new cluster: ballast init",
            };
        if (!SystemdUnit.IsUsedOn(_paths))
            throw new ClusterException("only a kubelet that systemd runs can be replaced", 2);
    }

    private async Task CheckAsync(AdoptionRecord? resumed, Action<AdoptionPlan> show, CancellationToken cancel)
    {
        var notes = new AdoptionNotes(IgnorePreflightErrors);
        if (resumed is null)
        {
            var record = await PlanAsync(notes, cancel);
            var version = new HostSwitch(_paths, record, Timeout, steps, time).Cluster.ServedVersion;
            string[] files = [.. record.FilesOn(_paths), .. record.Manifests.Select(manifest => manifest.Path)];
            show(new(record.Node, record.IsControlPlane, $"{version}", notes.Settings, files, notes.Findings));
        }
        else
        {
            steps.Warn("an earlier run was interrupted, and this one goes on with its plan");
            if (resumed.IsControlPlane)
                await new HostSwitch(_paths, resumed, Timeout, steps, time).Peers.CheckAsync(notes, cancel);
        }
        Judge(notes);
    }

    private void Judge(AdoptionNotes notes)
    {
        foreach (var warning in notes.Findings.Where(finding => !finding.IsError))
            steps.Warn($"[{warning.Check}] {warning.Sentence}");
        notes.ThrowIfRefused();
    }

    private async Task<AdoptionRecord> PlanAsync(AdoptionNotes notes, CancellationToken cancel)
    {
        var record = await new AdoptionPlanner(
            _paths,
            await KubeadmFacts.ReadAsync(_paths, cancel),
            program,
            checks,
            notes,
            time
        ).PlanAsync();
        var host = record.HostOn(_paths);
        var change = new HostSwitch(_paths, record, Timeout, steps, time);
        foreach (var (address, port) in new[] { (host.Address, HostBalancer.Port), (host.Loopback, HostBalancer.StatusPort) })
        {
            if (!ListeningPort.IsFree(address, port))
                notes.Refuse($"Port-{port}", $"port {port} is in use, and the host's load balancer needs it");
        }
        if (new BackupUnit(_paths).IsInstalled)
            notes.Refuse(
                "Backups",
                $"the unit {BackupUnit.Name} takes backups here: run ballast etcd snapshot schedule --remove, "
                    + "and schedule them again afterwards"
            );
        if (!record.IsControlPlane)
            return record;
        var member = await change.Peers.CheckAsync(notes, cancel);
        if (change.Cluster.ExternalEtcd is null)
            MemberChecks.ToBallast(member?.Version, (await InstalledEtcd.FindAsync("etcd", cancel))?.Version, notes);
        return member is null ? record : record with { EtcdVersion = member.Version, Members = await change.Peers.MemberUrlsAsync(cancel) };
    }

    private void CheckWayBack(AdoptionRecord record, HostSwitch change, AdoptionNotes notes)
    {
        if (record.Stage != AdoptionStage.Adopted || ManifestVersion.On(_paths) is not { } now)
            return;
        if (now != change.Cluster.ServedVersion)
            notes.Object(
                AdoptionNotes.KubernetesVersion,
                $"this host has gone to {now} since. First: ballast upgrade apply --kubernetes-version {change.Cluster.ServedVersion}"
            );
        foreach (var adopted in record.Manifests.Where(manifest => File.Exists(manifest.Path)))
        {
            foreach (var flag in ManifestDifference.Of(adopted.Text, File.ReadAllText(adopted.Path), null).Where(c => c is ['-', '-', ..]))
                notes.Warn(AdoptionNotes.Flags, $"kubeadm's {Path.GetFileName(adopted.Path)} lacks a change since the adoption: {flag}");
        }
    }

    /// <summary>Plans again, now under the lock: another control plane may have been adopted since.</summary>
    private async Task<AdoptionRecord> BeginAsync(CancellationToken cancel)
    {
        var notes = new AdoptionNotes(IgnorePreflightErrors);
        var record = await PlanAsync(notes, cancel);
        notes.ThrowIfRefused();
        if (record.IsControlPlane)
            await steps.RunAsync("Take a snapshot of etcd", SnapshotAsync, cancel);
        await steps.RunAsync("Keep kubeadm's files", _ => Task.FromResult(Keep()), cancel);
        return record;

        async Task<string> SnapshotAsync(CancellationToken token)
        {
            await new HostSwitch(_paths, record, Timeout, steps, time).Peers.SnapshotAsync(Snapshot, token);
            return Snapshot;
        }

        string Keep()
        {
            record.Begin(_paths);
            return Originals;
        }
    }

    private async Task SwitchAsync(AdoptionRecord record, CancellationToken cancel)
    {
        var change = new HostSwitch(_paths, record, Timeout, steps, time);
        try
        {
            await change.ToBallastAsync(cancel);
        }
        catch (Exception failed)
            when (!cancel.IsCancellationRequested && (failed.IsHttpFailure || failed is ClusterException or IOException))
        {
            steps.Warn($"{failed.ApiMessage}: giving {record.Node} back");
            await change.ToKubeadmAsync(cancel);
            throw new ClusterException($"{failed.ApiMessage}; {record.Node} is kubeadm's again, and healthy");
        }
    }

    /// <summary>A worker may not take the cluster's lock, and needs none.</summary>
    private async Task<bool> LockedAsync(string command, Func<Task> work, CancellationToken cancel)
    {
        using var held = HostLock.TakeOnAnyHost(_paths);
        RestoreJournals.Of(_paths).RefuseUnfinished();
        return await ChangeLock.HoldWhereAnsweredAsync(
            _paths.Kubeconfig("admin.conf"),
            command,
            steps,
            time,
            async () =>
            {
                await work();
                return true;
            },
            cancel
        );
    }
}
