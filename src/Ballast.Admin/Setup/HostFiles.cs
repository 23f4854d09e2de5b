using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Setup;

/// <summary>
/// Sets a host up: issues its certificates and kubeconfigs, and writes what <see cref="HostRenderer"/> renders for it. What exists is
/// kept, so each method can be run again after a failure.
/// </summary>
public sealed class HostFiles(ClusterConfiguration cluster, Host host, TimeProvider time)
{
    private readonly HostPaths _paths = host.Paths;

    /// <summary>Users copy this kubeconfig to other machines, so it uses the endpoint. The others are used on the host only.</summary>
    private const string Portable = "admin.conf";

    /// <summary>The kubeconfigs of a control plane, and their users.</summary>
    public static IReadOnlyList<(string File, CertificateSpec User)> ControlPlaneUsers { get; } =
    [
        (Portable, new CertificateSpec("kubernetes-admin") { Client = true, Organizations = ["kubeadm:cluster-admins"] }),
        ("super-admin.conf", new CertificateSpec("kubernetes-super-admin") { Client = true, Organizations = ["system:masters"] }),
        ("controller-manager.conf", new CertificateSpec("system:kube-controller-manager") { Client = true }),
        ("scheduler.conf", new CertificateSpec("system:kube-scheduler") { Client = true }),
    ];

    public ControlPlanePki Pki { get; } = new(host.Paths, cluster.KeyAlgorithm, time);

    /// <summary>The files that all control planes share: their upload names and local paths.</summary>
    public IReadOnlyList<(string Key, string Path)> Shared =>
        [
            .. ControlPlanePki
                .SharedFiles.Where(f => cluster.ExternalEtcd is null || !f.StartsWith("etcd/", StringComparison.Ordinal))
                .Select(f => (f.Replace('/', '-'), _paths.Pki(f))),
            .. cluster.ExternalEtcd?.On(_paths) is { } etcd
                ? new[] { ("external-etcd-ca.crt", etcd.CaFile), ("external-etcd.crt", etcd.CertFile), ("external-etcd.key", etcd.KeyFile) }
                : [],
        ];

    /// <summary>Like <see cref="Shared"/>, for optional files.</summary>
    public IReadOnlyList<(string Key, string Path)> SharedWhereThere =>
        [
            ("backup-key", BackupSettings.KeyOn(_paths)),
            ("backup-s3-credentials", BackupSettings.S3CredentialsOn(_paths)),
            (EncryptionKeys.FileName, _paths.Pki(EncryptionKeys.FileName)),
        ];

    /// <summary>The patches that the host is being set up with; null for those that it has kept.</summary>
    public HostPatches? NewPatches { get; init; }

    public StaticPodRenderer Pods => new(Spec);

    private HostRenderer Renderer => new(Spec);

    /// <summary>Read anew each time, since each phase adds to the host.</summary>
    private HostSpec Spec => new(cluster, host, HostState.OfNew(_paths, NewPatches));

    private PkiNames Names =>
        new(host.Name, host.Address)
        {
            EndpointNames = [.. cluster.NamesInCertificates.Where(n => !IPAddress.TryParse(n, out _))],
            EndpointAddresses =
            [
                .. cluster.NamesInCertificates.Select(n => IPAddress.TryParse(n, out var address) ? address : null).OfType<IPAddress>(),
            ],
            FirstServiceAddress = cluster.FirstServiceAddress,
            DnsDomain = cluster.DnsDomain,
            EtcdServerNames = cluster.EtcdServerSans,
            EtcdPeerNames = cluster.EtcdPeerSans,
        };

    /// <summary>Issues a certificate. Its CA must already exist.</summary>
    /// <param name="name">As in <see cref="ControlPlanePki.Ensure(string, PkiNames)"/>.</param>
    public void Certificate(string name) => Pki.Ensure(name, Names);

    internal CertificateSpec SpecOf(string name) => ControlPlanePki.SpecOf(name, Names);

    /// <summary>Any of <see cref="RenderedHost.Certificates"/>, by the name of its file.</summary>
    internal void Issue(string file)
    {
        if (file == ControlPlanePki.EtcdClient)
            Pki.EnsureEtcdClient();
        else if (file == BackupSettings.Kubeconfig)
            BackupControllerKubeconfig();
        else if (Path.HasExtension(file))
            Kubeconfig(file, ControlPlaneUsers.Single(user => user.File == file).User, _paths);
        else
            Certificate(file);
    }

    public void ControlPlaneKubeconfigs()
    {
        foreach (var (file, user) in ControlPlaneUsers)
            Kubeconfig(file, user, _paths);
    }

    /// <summary>The kubelet's credentials, made with the CA's key in <paramref name="ca"/>.</summary>
    public void KubeletKubeconfig(HostPaths ca) => Kubeconfig("kubelet.conf", KubeletUser, ca);

    public CertificateSpec KubeletUser => NodeUser(host.Name);

    /// <summary>The identity of a node's kubelet.</summary>
    public static CertificateSpec NodeUser(string node) => new($"system:node:{node}") { Client = true, Organizations = ["system:nodes"] };

    /// <summary>The backup-controller's credentials.</summary>
    public void BackupControllerKubeconfig() => Kubeconfig(BackupSettings.Kubeconfig, BackupSettings.User, _paths);

    /// <param name="file">Its name.</param>
    /// <param name="user">Who it is for.</param>
    /// <param name="ca">Where the CA's key is.</param>
    public void Kubeconfig(string file, CertificateSpec user, HostPaths ca)
    {
        if (ExternalAuthority.Find(ca, "ca", time) is { } external)
        {
            var path = _paths.Kubeconfig(file);
            // Only init needs the super-admin, and many keep it elsewhere afterwards.
            if (File.Exists(path) || file != "super-admin.conf")
                external.CheckKubeconfig(path, File.Exists(path) ? EmbeddedCredentials.Read(path)?.Pair : null, user);
            return;
        }
        using var authority = new ControlPlanePki(ca, cluster.KeyAlgorithm, time).ClusterCa();
        KubeconfigFor(user, onHost: file != Portable)
            .Ensure(_paths.Kubeconfig(file), authority.CertificatePem, () => authority.Issue(user, cluster.KeyAlgorithm, time));
    }

    /// <param name="user">Who it is for.</param>
    /// <param name="onHost">Through the host's own load balancer; else through the endpoint.</param>
    public Kubeconfig KubeconfigFor(CertificateSpec user, bool onHost) =>
        onHost
            ? new(Balancer.Server, cluster.ClusterName, user.CommonName) { TlsServerName = HostBalancer.ServerName }
            : new(cluster.Server, cluster.ClusterName, user.CommonName);

    private HostBalancer Balancer => new(host);

    /// <inheritdoc cref="StaticPodRenderer.LoadBalancer"/>
    public void LoadBalancer(IReadOnlyList<string>? seeds, bool isControlPlane)
    {
        AtomicFile.Folder(Path.GetDirectoryName(_paths.LoadBalancerState)!);
        AtomicFile.Folder(_paths.KubeletCertificates);
        Manifest(Pods.LoadBalancer(seeds, isControlPlane));
    }

    public void KubeProxy() => Manifest(new StaticPodRenderer(new(cluster, host, HostState.Read(_paths))).KubeProxy());

    /// <param name="members">Every member's name and peer URL, this one's included.</param>
    /// <param name="state">Whether the members bootstrap together or this one joins an existing cluster.</param>
    public void Etcd(IReadOnlyList<(string Name, string PeerUrl)> members, InitialClusterState state = InitialClusterState.New)
    {
        if (_paths.EtcdDataDir is { } folder && !File.Exists(_paths.EtcdDataRecord) && !File.Exists(_paths.Manifest("etcd")))
            Keep(_paths.EtcdDataRecord, folder + "\n");
        AtomicFile.Folder(_paths.EtcdData);
        Manifest(Pods.Etcd(members, state));
    }

    /// <param name="ca">Where the CA's key is.</param>
    public void Witness(HostPaths ca)
    {
        Kubeconfig(Portable, ControlPlaneUsers.Single(user => user.File == Portable).User, ca);
        Manifest(WitnessManifest.Of(host));
    }

    /// <param name="etcdUrls">The API server's etcd endpoints.</param>
    /// <param name="only">The only component to write; null for all.</param>
    public void ControlPlane(IReadOnlyList<string> etcdUrls, string? only = null)
    {
        foreach (var pod in Pods.ControlPlane(etcdUrls).Where(p => only is null || p.Component == only))
            Manifest(pod);
    }

    /// <param name="shared">What all hosts of the cluster have in common, where there is an API server to register with.</param>
    public void KubeletConfiguration(string shared)
    {
        AtomicFile.Folder(_paths.Manifests);
        if (File.Exists(_paths.KubeletConfig))
            return;
        var file = Renderer.KubeletConfiguration(shared);
        NewPatches?.KeepOn(_paths);
        file.Write();
    }

    /// <summary>For a kubelet that only runs its manifests, and relays their metrics.</summary>
    public void KubeletConfigurationWithoutApiServer()
    {
        AtomicFile.Folder(_paths.Manifests);
        Renderer.StandaloneKubeletConfiguration().Write();
    }

    /// <summary>Makes the files and folders that the cluster's configuration adds to the manifests.</summary>
    public void PrepareForManifests()
    {
        foreach (var component in ClusterConfiguration.Components.Append(HostProxy.Component).Where(c => File.Exists(_paths.Manifest(c))))
            Prepare(component);
        // Builds up to 0.10.0 let everybody read it.
        if (File.Exists(_paths.KubeletConfig))
            File.SetUnixFileMode(_paths.KubeletConfig, AtomicFile.Secret);
    }

    internal void Prepare(string component)
    {
        foreach (var volume in cluster.Volumes.Where(volume => volume.Component == component))
            volume.Prepare();
        CisFiles.Prepare(cluster, component, _paths);
        foreach (var file in Renderer.InputsOf(component))
            file.Write();
    }

    private void Keep(string setting, string text)
    {
        AtomicFile.Folder(_paths.Settings);
        AtomicFile.Write(setting, text, AtomicFile.Public);
    }

    private void Manifest(StaticPod pod)
    {
        Prepare(pod.Component);
        if (File.Exists(_paths.Manifest(pod.Component)))
            return;
        var text = pod.Render();
        NewPatches?.KeepOn(_paths);
        AtomicFile.Write(_paths.Manifest(pod.Component), text, AtomicFile.Secret);
    }
}
