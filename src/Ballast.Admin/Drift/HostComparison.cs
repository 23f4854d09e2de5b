using Ballast.Admin.Configuration;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Upgrades;

namespace Ballast.Admin.Drift;

/// <summary>Every difference between a machine that has joined and the cluster's file. It asks no server.</summary>
/// <param name="present">The host as it is, with the cluster's configuration so far.</param>
public sealed class HostComparison(HostSpec present, ClusterFileRole role, TimeProvider time)
{
    private readonly HostPaths _paths = present.Host.Paths;

    /// <summary>The file's configuration.</summary>
    public required ClusterConfiguration Cluster { get; init; }

    /// <summary>What the file says of this host.</summary>
    public required HostConfiguration Settings { get; init; }

    /// <summary>The paths of the files that <c>apply</c> copies to this host.</summary>
    public IReadOnlyCollection<string> Copied { get; init; } = [];

    public IReadOnlyList<string> SkipPhases { get; init; } = [];

    /// <summary>As the cluster has it now.</summary>
    public HostSpec Current =>
        field ??= present with
        {
            Components = [.. HostRenderer.Components.Where(component => State.Manifests.ContainsKey(component) || IsNeeded(component))],
            Kubelet = KubeletDaemon.KeptOrRunning(_paths, present.Program!),
        };

    public HostSpec Wanted => field ??= RenderWanted();

    /// <summary>A name that moves from the SANs to the endpoint stays in the certificate.</summary>
    public HostRepair Repair =>
        new(
            Current,
            Wanted with
            {
                Cluster = WantedCluster with { AdditionalEndpoints = [.. WantedCluster.AdditionalEndpoints, Cluster.Endpoint] },
            },
            time
        );

    public HostCleanup Cleanup => new(Wanted, Copied);

    private HostState State => present.State;

    private bool IsNode => role is ClusterFileRole.ControlPlane or ClusterFileRole.Worker;

    private ClusterConfiguration WantedCluster =>
        role == ClusterFileRole.Etcd
            ? Cluster
            : ConfigurationChange.OfClusterFile(Cluster).Changeable(present.Cluster) with
            {
                KubeletConfiguration = Cluster.KubeletConfiguration,
            };

    private IEnumerable<(string Name, string Text)> GivenPatches => Settings.Patches?.Files ?? [];

    /// <summary>Those that came with <c>init</c>, <c>join</c> or <c>adopt</c>. An exported file does not know them.</summary>
    private IEnumerable<(string Name, string Text)> ForeignPatches =>
        (State.Patches?.Files ?? [])
            .ExceptBy(GivenPatches.Select(patch => patch.Name), patch => patch.Name)
            .Where(patch => !new CopiedFiles(_paths).Has($"{HostSetup.PatchesFolder}/{patch.Name}"));

    /// <exception cref="ClusterException">A patch does not fit, or one of the host's files is invalid.</exception>
    public IReadOnlyList<HostChange> Changes()
    {
        var repairs = Repair.Plan();
        var isStopped = State.KubeletProgram is null || repairs.Any(change => change.Kind == ChangeKind.Held);
        return isStopped ? repairs : [.. repairs, .. Rollouts(), .. Cleanup.Plan(), .. Unchangeable()];
    }

    /// <summary>
    /// For a cluster that does not answer, perhaps because of what is missing. The file stands in for its configuration, but only if
    /// the manifests that are left bear that out.
    /// </summary>
    public IReadOnlyList<HostChange> RepairsWithoutCluster()
    {
        var repairs = Repair
            .Plan()
            .Where(change => change.Kind is ChangeKind.Missing or ChangeKind.Certificate or ChangeKind.Blocked or ChangeKind.Held)
            .ToList();
        var showsNetworks =
            !IsNode || State.Manifests.ContainsKey("kube-apiserver") || State.Manifests.ContainsKey("kube-controller-manager");
        if (repairs is [] || (showsNetworks && ManifestChanges().All(change => change.Kind is ChangeKind.Program or ChangeKind.Image)))
            return repairs;
        var work = string.Join(", ", repairs.Select(change => change.Text));
        return [new(ChangeKind.Blocked, $"apply would {work}, but its other manifests do not show that this file was the last applied")];
    }

    /// <summary>kube-proxy follows the kubelet's configuration. It must be the wanted one, or only a second plan would see that.</summary>
    private HostSpec RenderWanted()
    {
        var spec = Current with
        {
            Cluster = WantedCluster,
            Patches = HostPatches.Of([.. GivenPatches, .. ForeignPatches]),
            Kubelet = IsNode && !FileChecks.IsMissing(_paths.KubeletFlags) ? WantedKubelet() : Current.Kubelet,
        };
        var kubelet = new HostRenderer(spec).KubeletFiles().FirstOrDefault(file => file.Kind == RenderedKind.KubeletConfiguration);
        return spec with { NextKubeletConfiguration = kubelet?.Text };
    }

    private IEnumerable<HostChange> ManifestChanges() =>
        Wanted
            .Components.Select(new HostRenderer(Wanted).Manifest)
            .SelectMany(file => HostDifference.Of(file, State))
            .Where(change => change.Remedy == Remedy.Upgrade);

    private IEnumerable<HostChange> Rollouts()
    {
        var kubelet = HostTarget.ChangesOf(Current.Kubelet!, KubeletDaemon.ProcessOn(_paths)?.Command() ?? Current.Kubelet!.Command);
        return [.. ManifestChanges(), .. kubelet, .. IsNode ? KubeletChanges() : []];
    }

    private IReadOnlyList<HostChange> KubeletChanges()
    {
        var changes = new KubeletChange(Wanted, time).Plan();
        return
            changes is []
            && role == ClusterFileRole.ControlPlane
            && !SharedKubeletConfiguration.Matches(present.Cluster.KubeletConfiguration, WantedCluster)
            ? [new(ChangeKind.StoredKubeletSetting, $"the ConfigMap {SharedKubeletConfiguration.MapName}, for the nodes that join")]
            : changes;
    }

    private IEnumerable<HostChange> Unchangeable()
    {
        const string Anew = "to change it, take the host out of the file, apply with --prune=hosts, and add it again";
        foreach (var (name, _) in ForeignPatches)
            yield return new(
                ChangeKind.Kept,
                $"the patch {name} is not in the file, and stays in force: add it there, or delete it in {_paths.Patches}"
            );
        if (
            !File.Exists(_paths.Pki("ca.key"))
            && State.Manifests.Values.Any(text => text.Contains(_paths.Pki("ca.key"), StringComparison.Ordinal))
        )
            yield return new(ChangeKind.Kept, $"{_paths.Pki("ca.key")} is gone, so the CA counts as external, and this host stops signing");
        var socket = KubeletDaemon.CriSocket(Wanted.Kubelet!);
        var asked = (
            Settings.KubeletArguments.LastOrDefault(flag => flag.Key == "container-runtime-endpoint").Value ?? Settings.CriSocket
        )?.Replace("unix://", "", StringComparison.Ordinal);
        if (IsNode && (asked ?? socket) is not null && !IsSameSocket(socket, asked ?? new HostContainerd(_paths).Socket))
            yield return new(asked is null ? ChangeKind.Kept : ChangeKind.Blocked, $"its criSocket stays {socket ?? "hollow"}: {Anew}");
        if (role == ClusterFileRole.Etcd && State.EtcdData != Path.Combine(_paths.Root, Cluster.EtcdDataDir[1..]))
            yield return new(ChangeKind.Kept, $"its etcd.local.dataDir stays {State.EtcdData}: {Anew}");
        if (socket is not null && !present.Cluster.ProxyDisabled && !Current.Components.Contains(HostProxy.Component))
            yield return new(
                ChangeKind.Kept,
                $"its kube-proxy was removed, and stays away: to get it back, touch {_paths.Manifest(HostProxy.Component)}"
            );
    }

    private static bool IsSameSocket(string? one, string other) => one == other || one == $"/var{other}" || $"/var{one}" == other;

    private bool IsNeeded(string component) =>
        component switch
        {
            "etcd" => !IsNode || (role == ClusterFileRole.ControlPlane && present.Cluster.ExternalEtcd is null),
            EtcdHostRole.WitnessComponent => role == ClusterFileRole.Witness,
            // A node that kubeadm has joined goes to the endpoint.
            HostBalancer.Component => IsNode
                && File.Exists(_paths.Kubeconfig("kubelet.conf"))
                && File.ReadAllText(_paths.Kubeconfig("kubelet.conf"))
                    .Contains(new HostBalancer(present.Host).Server, StringComparison.Ordinal),
            // Deleting its manifest is how a network plugin replaces it, so only an empty one is filled.
            HostProxy.Component => File.Exists(_paths.Manifest(component)),
            // The step for backups brings it, with their key.
            BackupSettings.Component => false,
            _ => role == ClusterFileRole.ControlPlane && !SkipPhases.Contains($"control-plane/{component["kube-".Length..]}"),
        };

    private Daemon WantedKubelet() =>
        KubeletStartPhase.Daemon(
            WantedCluster,
            present.Host,
            MachineRuntime.AsBefore(_paths, Settings with { Runtime = null }),
            present.Program!,
            role == ClusterFileRole.ControlPlane,
            isNode: true
        );
}
