using System.Net;
using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Configuration;
using k8s.Models;

namespace Ballast.Admin.Adoption;

/// <summary>Decides what a host of kubeadm becomes. It reads the host's files, asks nobody, and writes nothing.</summary>
/// <param name="program">Full path of the ballast executable.</param>
internal sealed class AdoptionPlanner(
    HostPaths paths,
    KubeadmFacts facts,
    string program,
    IComponentChecks checks,
    AdoptionNotes notes,
    TimeProvider time
)
{
    /// <summary>The kinds of volumes whose mounts Ballast's kubelet can take over.</summary>
    private static readonly string[] VolumeKinds =
    [
        "configmap",
        "csi",
        "downward-api",
        "empty-dir",
        "host-path",
        "local-volume",
        "nfs",
        "projected",
        "secret",
    ];

    private readonly bool _isControlPlane = HostIdentity.IsControlPlane(paths);
    private readonly bool _isFirst = !KubeadmOriginal.IsIn(facts.Configuration);

    /// <exception cref="ClusterException">There is no plan for such a host. Other problems are in the notes.</exception>
    public async Task<AdoptionRecord> PlanAsync()
    {
        if (_isFirst && !_isControlPlane)
            throw new ClusterException("no control plane of this cluster has been adopted, and they come first", 2);
        var stored = StoredConfiguration();
        var manifests = _isControlPlane ? Manifests(stored) : [];
        var host = HostOf(manifests);
        var plane = new ControlPlaneTranslation(host, manifests, checks, notes, time);
        var kubelet = new KubeletTranslation(host, facts.Kubelet, checks, notes);

        var cluster = _isFirst ? plane.Derive(WithKubeadmsAddons(stored, host)) : stored;
        if (_isFirst)
            NoteStaleFlags(stored, manifests);
        else if (_isControlPlane)
            plane.Compare(plane.Derive(stored), stored);
        CheckVersions(cluster.ServedVersion);
        CheckWorkloads();

        List<(string Name, string Text)> own = [.. plane.Patches(cluster), .. kubelet.Patches(facts.SharedKubelet)];
        var patches = HostPatches.Of(own);
        var pods = _isControlPlane ? await plane.RenderAsync(cluster, patches) : [];
        var (daemon, configuration) = await kubelet.RenderAsync(program, facts.SharedKubelet, patches, _isControlPlane);
        return new(
            host.Name,
            $"{host.Address}",
            _isControlPlane,
            cluster.Render(),
            daemon.Command,
            [
                .. own.Select(patch => new AdoptedFile(Path.Combine(paths.Patches, patch.Name), patch.Text)),
                .. host.Paths.EtcdDataDir is { } folder ? [new(paths.EtcdDataRecord, folder + "\n")] : Array.Empty<AdoptedFile>(),
                .. Kubeconfigs(host),
                new(paths.KubeletConfig, configuration),
                .. new KubeletUnit(paths, notes).Masks().Select(mask => new AdoptedFile(mask.Path, mask.Text)),
            ],
            [.. pods.Select(pod => new AdoptedFile(paths.Manifest(pod.Component), pod.Text)), Balancer(cluster, host)]
        )
        {
            Variables = facts.Variables,
        };
    }

    private ClusterConfiguration StoredConfiguration()
    {
        if (!_isFirst || facts.Configuration.Data?.TryGetValue(ClusterObjects.ConfigurationKey, out var text) != true)
            return ClusterObjects.ConfigurationIn(facts.Configuration);
        var source = ConfigurationFile.Parse(text!, $"ConfigMap kube-system/{ClusterObjects.ConfigurationName}");
        var file = new KubeadmFile(source);
        var document = file.Own(ClusterDocument.Kind);
        // The first is judged by what runs. The others count only when a certificate is made, and would be refused.
        document.Value?.AsObject().Remove("kubernetesVersion");
        foreach (var (field, usual) in new[] { ("certificateValidityPeriod", "8760h"), ("caCertificateValidityPeriod", "87600h") })
        {
            if (document.Value?[field] is JsonValue period && $"{period}" != $"{usual}0m0s" && $"{period}" != usual)
                notes.Note("cluster", $"{field}: {period}", SettingOutcome.Changed, $"{usual} for new certificates");
            document.Value?.AsObject().Remove(field);
        }
        var cluster = ClusterDocument.Read(document);
        foreach (var warning in file.Check("adopt"))
            notes.Note("cluster", warning, SettingOutcome.Ineffective);
        return cluster;
    }

    /// <summary>The pod network, kube-proxy and CoreDNS are workloads, and go on running.</summary>
    private ClusterConfiguration WithKubeadmsAddons(ClusterConfiguration stored, Host host)
    {
        notes.Note("cluster", "pod network, kube-proxy and DNS", SettingOutcome.Kept, "Ballast's own are disabled");
        var servers = facts.Versions.Where(version => version.Component == ManifestVersion.ApiServer);
        return stored with
        {
            KubernetesVersion = KubernetesVersion.Nearest(servers.Select(server => server.Minor).DefaultIfEmpty().Max()),
            ControlPlaneEndpoint =
                stored.ControlPlaneEndpoint.Length > 0 ? stored.ControlPlaneEndpoint : host.Address.WithPort(ApiServerPort.On(paths)),
            PodNetworkDisabled = true,
            ProxyDisabled = true,
            DnsDisabled = true,
        };
    }

    private List<KubeadmManifest> Manifests(ClusterConfiguration stored) =>
        [
            .. ClusterConfiguration
                .Components.Where(component => component != "etcd" || stored.ExternalEtcd is null)
                .Select(component => new KubeadmManifest(component, ManifestDifference.Read(paths.Manifest(component)))),
        ];

    private Host HostOf(List<KubeadmManifest> manifests)
    {
        var addresses = (facts.Node.Status?.Addresses ?? []).Where(address => address.Type == "InternalIP");
        if (!IPAddress.TryParse(addresses.FirstOrDefault()?.Address, out var own))
            throw new ClusterException($"the node {facts.Node.Name()} has no InternalIP") { Hint = "give its kubelet --node-ip" };
        foreach (var manifest in manifests)
        {
            foreach (
                var (flag, usual) in new[]
                {
                    ("advertise-address", $"{own}"),
                    ("advertise-client-urls", $"https://{own.WithPort(2379)}"),
                    ("initial-advertise-peer-urls", $"https://{own.WithPort(2380)}"),
                }
            )
            {
                if (manifest.Flags[flag].LastOrDefault() is { } value && value != usual)
                    notes.Refuse("Address", $"{manifest.Component} has --{flag}={value}, but a host has one address, its node's: {usual}");
            }
        }
        var data = manifests.Find(manifest => manifest.Component == "etcd")?.Flags["data-dir"].LastOrDefault()?.TrimEnd('/');
        var moved = data is null || data == paths.EtcdData ? null : "/" + Path.GetRelativePath(paths.Root, data);
        return new(facts.Node.Name(), own, paths with { EtcdDataDir = moved });
    }

    private void NoteStaleFlags(ClusterConfiguration stored, List<KubeadmManifest> manifests)
    {
        foreach (var manifest in manifests)
        {
            foreach (var (flag, value) in stored.ArgumentsOf(manifest.Component).Where(flag => !manifest.Flags.Contains(flag.Key)))
                notes.Note(manifest.Component, $"--{flag}={value}", SettingOutcome.Dropped, "kubeadm-config has it, the manifest does not");
        }
    }

    /// <summary>Only without a change of version do upstream's rules for skew hold at every moment, and on the way back.</summary>
    private void CheckVersions(KubernetesVersion target)
    {
        ComponentVersion[] kubelet = KubernetesVersion.MinorOf(facts.Node.Status?.NodeInfo?.KubeletVersion) is { } minor
            ? [new(facts.Node.Name(), "kubelet", minor)]
            : [];
        if (facts.Versions.Concat(kubelet).Where(version => version.Minor != target.Minor).ToList() is [_, ..] others)
            notes.Object(
                AdoptionNotes.KubernetesVersion,
                $"Ballast would run {target}, but {string.Join(", ", others)}. Bring the cluster to {KubernetesVersion.Choices} "
                    + "with kubeadm first: upstream supports neither skipping a minor version nor going back by one"
            );
    }

    private void CheckWorkloads()
    {
        if (!facts.Node.IsReady && !facts.Node.LacksPodNetwork)
            notes.Object("Node", $"the node is not Ready: {facts.Node.ReadinessMessage}");
        var mounted =
            from pod in Folders(Path.Combine(paths.KubeletData, "pods"))
            from kind in Folders(Path.Combine(pod, "volumes")).Concat(Folders(Path.Combine(pod, "volumeDevices")))
            where Directory.EnumerateFileSystemEntries(kind).Any()
            select kind.Contains("/volumeDevices/", StringComparison.Ordinal)
                ? "raw block"
                : Path.GetFileName(kind).Split("kubernetes.io~")[^1];
        if (mounted.Except(VolumeKinds).ToList() is [_, ..] kinds)
            notes.Object(
                "Volumes",
                $"Ballast's kubelet cannot take over volumes of these kinds: {string.Join(", ", kinds)}. Drain the node"
            );

        var others = (Directory.Exists(paths.Manifests) ? Directory.GetFiles(paths.Manifests) : [])
            .Except(_isControlPlane ? ClusterConfiguration.Components.Select(paths.Manifest) : [])
            .Where(file => Path.GetFileName(file) is not ['.', ..]);
        foreach (var file in others.Order(StringComparer.Ordinal))
        {
            if (HostRenderer.Components.Select(paths.Manifest).Contains(file))
                notes.Refuse("Paths", $"Ballast would take {file} for a manifest of its own: rename it");
            else
                notes.Warn("StaticPods", $"the pod of {file} restarts once");
        }

        static string[] Folders(string folder) => Directory.Exists(folder) ? Directory.GetDirectories(folder) : [];
    }

    private IEnumerable<AdoptedFile> Kubeconfigs(Host host)
    {
        var balancer = new HostBalancer(host);
        foreach (var name in HostKubeconfigs.Names.Where(name => _isControlPlane || name == "kubelet.conf"))
        {
            var path = paths.Kubeconfig(name);
            var user = name == "kubelet.conf" ? HostFiles.NodeUser(host.Name).CommonName : null;
            notes.Note(
                name,
                $"server: {HostKubeconfigs.ServerOf(path)}",
                SettingOutcome.Changed,
                $"{balancer.Server}, the host's load balancer"
            );
            yield return new(path, HostKubeconfigs.Through(balancer, path, user));
        }
    }

    /// <summary>
    /// It starts with the server that the kubelet has used, and discovers the others. On a control plane that is its own, which is about
    /// to restart, so it has the endpoint too.
    /// </summary>
    private AdoptedFile Balancer(ClusterConfiguration cluster, Host host)
    {
        var used = new Uri(HostKubeconfigs.ServerOf(paths.Kubeconfig("kubelet.conf")));
        string[] beside = _isControlPlane ? [host.Address.WithPort(cluster.ApiPort), cluster.ControlPlaneEndpoint] : [];
        var pod = new HostFiles(cluster, host, time).Pods.LoadBalancer([.. beside.Union([$"{used.Host}:{used.Port}"])], _isControlPlane);
        return new(paths.Manifest(HostBalancer.Component), pod.Render());
    }
}
