using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Drift;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Upgrades;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;

namespace Ballast.Apply.Agent;

/// <summary>The file and the cluster's facts, on their way to a host that has joined.</summary>
/// <param name="Stored">The data of <c>kubeadm-config</c>; null if the cluster does not answer.</param>
/// <param name="Copied">The paths of the files that it gets a copy of.</param>
internal sealed record HostDocuments(
    HostEntry Entry,
    ClusterDocuments Cluster,
    IDictionary<string, string>? Stored,
    IReadOnlyList<string> Copied
)
{
    public IReadOnlyDictionary<string, string> Patches { get; init; } = new Dictionary<string, string>();

    public string? StoredKubelet { get; init; }

    public IReadOnlyList<string> SkipPhases { get; init; } = [];

    /// <inheritdoc cref="BreakingChanges.HasPeers"/>
    public bool HasPeers { get; init; }

    /// <inheritdoc cref="BreakingChanges.IsCordoned"/>
    public bool IsCordoned { get; init; }

    /// <param name="name">The one that it has joined with.</param>
    public static HostDocuments Of(ClusterFile file, ClusterFileHost host, string name, ClusterFacts? cluster) =>
        new(
            HostEntry.Of(file, host) with
            {
                Name = name,
            },
            Surveyor.DocumentsFor(file, host),
            cluster?.Stored,
            [.. HostSetup.FilesOf(file, host).Select(copy => copy.Path)]
        )
        {
            Patches = (file.SettingsOf(host).Patches?.Files ?? []).ToDictionary(),
            StoredKubelet = cluster?.StoredKubelet,
            SkipPhases = file.SkipPhases,
            HasPeers = file.ControlPlanes.Skip(1).Any(),
            IsCordoned = cluster?.Hosts.Any(known => known.Name == name && known.Node is { IsCordoned: true, IsUpgrading: false }) == true,
        };

    public HostComparison On(HostAgent agent) => On(agent.Paths, HostState.Read(agent.Paths), agent.Program, agent.Time);

    public HostComparison On(HostPaths paths, HostState state, string program, TimeProvider time) =>
        new(new(StoredOn(paths), new(Entry.Name!, IPAddress.Parse(Entry.Address), paths), state) { Program = program }, Entry.Role, time)
        {
            Cluster = Cluster.Read(),
            Settings = Entry.Settings() with { Patches = HostPatches.Of(Patches.Select(patch => (patch.Key, patch.Value))) },
            Copied = Copied,
            SkipPhases = SkipPhases,
        };

    private ClusterConfiguration StoredOn(HostPaths paths) =>
        Entry.Role == ClusterFileRole.Etcd ? EtcdHostUpgrade.StoredOn(paths)
        : Stored is not null
            ? ClusterObjects.ConfigurationIn(new() { Data = Stored }) with
            {
                KubeletConfiguration = StoredKubelet ?? Cluster.Kubelet,
            }
        : AddonPhase.Without(SkipPhases, Cluster.Read()) with { KubernetesVersion = ManifestVersion.On(paths) };
}
