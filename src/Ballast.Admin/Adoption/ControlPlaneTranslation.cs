using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.ComponentBase.Flags;

namespace Ballast.Admin.Adoption;

/// <summary>
/// Finds the configuration from which Ballast writes manifests that do what kubeadm's do. The manifests count, not <c>kubeadm-config</c>:
/// they are what runs. A flag that is not in the configuration or a patch would be lost at the next upgrade.
/// </summary>
internal sealed class ControlPlaneTranslation(
    Host host,
    IReadOnlyList<KubeadmManifest> manifests,
    IComponentChecks checks,
    AdoptionNotes notes,
    TimeProvider time
)
{
    private const string ApiServer = "kube-apiserver";

    /// <summary>They follow from the host's name, address and folders.</summary>
    private static readonly string[] OfTheHost =
    [
        "advertise-address",
        "advertise-client-urls",
        "data-dir",
        EmulatedVersionFlag.Name,
        "initial-advertise-peer-urls",
        "initial-cluster",
        "initial-cluster-state",
        "name",
    ];

    private KubeadmManifest? Etcd => manifests.FirstOrDefault(manifest => manifest.Component == "etcd");

    /// <summary>The flags that have this host's address in them, and so cannot be the cluster's.</summary>
    public IEnumerable<(string Name, string Text)> Patches(ClusterConfiguration cluster) =>
        from manifest in manifests
        let flags = Differing(manifest, Bare(cluster)).Where(IsOfThisHost).ToList()
        where flags.Count > 0
        select ($"{manifest.Component}-adopted+json.yaml", new JsonArray([.. flags.Select(Appending)]).ToJsonString());

    /// <summary>The configuration with this host's flags, volumes and variables.</summary>
    public ClusterConfiguration Derive(ClusterConfiguration stored)
    {
        var bare = Bare(stored);
        return manifests.Aggregate(bare, (all, manifest) => all.With(manifest.Component, Arguments(manifest, bare))) with
        {
            Volumes = [.. manifests.Where(m => m != Etcd).SelectMany(m => m.ExtraVolumes).Select(v => v with { MountPath = v.HostPath })],
            Variables = [.. manifests.SelectMany(manifest => manifest.Variables)],
        };
    }

    /// <summary>All control planes have one configuration. Objects to what this host would lose or gain by it.</summary>
    public void Compare(ClusterConfiguration own, ClusterConfiguration cluster)
    {
        foreach (var (here, there) in Pods(own, null).Zip(Pods(cluster, null)))
        {
            foreach (var difference in ManifestDifference.Of(here.Render(), there.Render(), null))
                notes.Object(AdoptionNotes.Flags, $"{here.Component} differs from the control planes that were adopted: {difference}");
        }
    }

    /// <summary>Ballast's manifests, by component. Notes what becomes of each setting.</summary>
    public async Task<IReadOnlyList<(string Component, string Text)>> RenderAsync(ClusterConfiguration cluster, HostPatches? patches)
    {
        List<(string, string)> rendered = [];
        foreach (var pod in Pods(cluster, patches))
        {
            var manifest = manifests.Single(m => m.Component == pod.Component);
            var text = pod.Render();
            var command = ManifestDifference.CommandOf(ManifestDifference.Parse(text));
            NoteFlags(manifest, command, cluster);
            NoteTheRest(manifest, cluster);
            if (manifest != Etcd && await checks.CheckAsync(command, null) is { Problem: { } problem })
                notes.Refuse("Settings", $"{pod.Component} would not start: {problem}");
            rendered.Add((pod.Component, text));
        }
        return rendered;
    }

    private static ClusterConfiguration Bare(ClusterConfiguration cluster) =>
        ClusterConfiguration.Components.Aggregate(cluster, (all, component) => all.With(component, [])) with
        {
            Volumes = [],
            Variables = [],
        };

    private List<KeyValuePair<string, string>> Arguments(KubeadmManifest manifest, ClusterConfiguration bare)
    {
        var differing = Differing(manifest, bare).Where(flag => !IsOfThisHost(flag));
        return
        [
            .. differing.SelectMany(flag => flag, (flag, value) => KeyValuePair.Create(flag.Key, value)),
            .. UpstreamDefaults(manifest.Component).Where(flag => !manifest.Flags.Contains(flag.Key)),
        ];
    }

    /// <summary>Where Ballast's default would change how the cluster behaves.</summary>
    private IEnumerable<KeyValuePair<string, string>> UpstreamDefaults(string component) =>
        component switch
        {
            ApiServer =>
            [
                // keepalived or kube-vip may hold the endpoint's address on this host.
                new("bind-address", host.Address.AddressFamily == AddressFamily.InterNetwork ? "0.0.0.0" : "::"),
                new("storage-media-type", "application/vnd.kubernetes.protobuf"),
            ],
            "kube-controller-manager" => [new("allocate-node-cidrs", "false")],
            _ => [],
        };

    private IEnumerable<IGrouping<string, string>> Differing(KubeadmManifest manifest, ClusterConfiguration bare)
    {
        var defaults = CommandFlags.Of(Pods(bare, null).Single(pod => pod.Component == manifest.Component).Command);
        return manifest.Flags.Where(flag =>
            !flag.SequenceEqual(defaults[flag.Key]) && !IsReplaced(manifest, flag) && IsKnown(manifest.Component, flag.Key)
        );
    }

    private bool IsKnown(string component, string flag) => component == "etcd" || checks.HelpOf(component, flag) is not null;

    /// <summary>Ballast reaches a stacked etcd, the scheduler and the controller manager at the host's address.</summary>
    private bool IsReplaced(KubeadmManifest manifest, IGrouping<string, string> flag) =>
        OfTheHost.Contains(flag.Key)
        || (flag.Key == "etcd-servers" && Etcd is not null)
        || (manifest.Component != ApiServer && flag.Key == "bind-address" && flag.Last() is "127.0.0.1" or "::1");

    private bool IsOfThisHost(IGrouping<string, string> flag) =>
        flag.Key.StartsWith("listen-", StringComparison.Ordinal)
        && flag.Last().Split(',').Any(url => Uri.TryCreate(url, UriKind.Absolute, out var parsed) && parsed.IdnHost == $"{host.Address}");

    /// <summary>etcd takes the last of two equal flags. Its probes ask for its metrics on loopback.</summary>
    private JsonNode Appending(IGrouping<string, string> flag)
    {
        string[] probed = flag.Key == "listen-metrics-urls" ? [$"http://{host.Loopback}:{ControlPlaneManifests.EtcdMetricsPort}"] : [];
        return new JsonObject
        {
            ["op"] = "add",
            ["path"] = "/spec/containers/0/command/-",
            ["value"] = $"--{flag.Key}={string.Join(',', flag.Last().Split(',').Union(probed))}",
        };
    }

    private List<StaticPod> Pods(ClusterConfiguration cluster, HostPatches? patches)
    {
        var files = new HostFiles(cluster, host, time) { NewPatches = patches };
        if (Etcd?.Flags is not { } etcd)
            return [.. files.Pods.ControlPlane(cluster.ExternalEtcd!.Endpoints)];
        var members = (etcd["initial-cluster"].LastOrDefault() ?? "").Split(',').Select(member => member.Split('=', 2));
        return
        [
            files.Pods.Etcd(
                [.. members.Where(member => member.Length == 2).Select(member => (member[0], member[1]))],
                etcd["initial-cluster-state"].Contains("existing") ? InitialClusterState.Existing : InitialClusterState.New
            ),
            .. files.Pods.ControlPlane([$"https://{host.Address.WithPort(2379)}"]),
        ];
    }

    private void NoteFlags(KubeadmManifest manifest, IReadOnlyList<string> command, ClusterConfiguration cluster)
    {
        var component = manifest.Component;
        var before = manifest.Flags;
        var after = CommandFlags.Of(command);
        foreach (var flag in before)
        {
            var text = CommandFlags.Text(flag.Key, flag);
            var now = after[flag.Key].TakeLast(IsOfThisHost(flag) ? 1 : int.MaxValue).ToList();
            if (!IsKnown(component, flag.Key))
                notes.Object(AdoptionNotes.Flags, $"{component} has no flag --{flag.Key}, and would run without it");
            if (now is [])
                notes.Note(component, text, SettingOutcome.Dropped);
            else if (!now.SequenceEqual(flag))
                notes.Note(component, text, SettingOutcome.Changed, string.Join(' ', now));
            else if (manifest != Etcd && checks.HelpOf(component, flag.Key)!.Split("Accepted for compatibility: ") is ["", var why])
                notes.Note(component, text, SettingOutcome.Ineffective, why);
            else if (IsOfThisHost(flag) && after[flag.Key].Count() > 1)
                notes.Note(component, text, SettingOutcome.Kept, "in a patch of this host");
            else if (cluster.ArgumentsOf(component).Any(extra => extra.Key == flag.Key))
                notes.Note(component, text, SettingOutcome.Kept, "in extraArgs");
        }
        foreach (var flag in after.Where(flag => !before.Contains(flag.Key)))
            notes.Note(component, CommandFlags.Text(flag.Key, flag), SettingOutcome.Added);
    }

    private void NoteTheRest(KubeadmManifest manifest, ClusterConfiguration cluster)
    {
        var component = manifest.Component;
        foreach (var volume in manifest.ExtraVolumes)
        {
            var isMoved = volume.HostPath.TrimEnd('/') != volume.MountPath.TrimEnd('/');
            notes.Note(
                component,
                $"volume {volume.Name}",
                isMoved ? SettingOutcome.Changed : SettingOutcome.Kept,
                isMoved ? $"flags name {volume.HostPath} for {volume.MountPath}; a path inside a file must do so too" : ""
            );
        }
        // Without their values: a proxy's URL may hold a password.
        foreach (var variable in manifest.Variables)
            notes.Note(
                component,
                $"variable {variable.Name}",
                cluster.Variables.Contains(variable) ? SettingOutcome.Kept : SettingOutcome.Dropped
            );
        foreach (var field in manifest.EditedFields)
            notes.Note(component, field, SettingOutcome.Dropped, $"to keep it, put a patch into {host.Paths.Patches}");
        foreach (var part in manifest.Unsupported)
            notes.Object("Manifests", $"{component} becomes a process of the host, and would run without {part}");
        notes.Note(component, "image and probes", SettingOutcome.Changed, "a process of the host, with Ballast's probes");
    }
}
