using System.Net;
using Ballast.Admin.Bird;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Setup;

/// <summary>
/// The files that make a machine a host of the cluster: certificates, kubeconfigs, manifests, the kubelet's configuration. What exists is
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

    private HostPatches? Patches => NewPatches ?? HostPatches.KeptOn(_paths);

    private ControlPlaneManifests Manifests => new(_paths, host.Name, host.Address, BallastVersion.Text) { ApiPort = cluster.ApiPort };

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

    /// <param name="seeds">The initial backends: HOST:PORT of API servers or of a load balancer in front of them.</param>
    public void LoadBalancer(IReadOnlyList<string> seeds, bool isControlPlane)
    {
        AtomicFile.Folder(Path.GetDirectoryName(_paths.LoadBalancerState)!);
        AtomicFile.Folder(_paths.KubeletCertificates);
        Manifest(LoadBalancerPod(seeds, isControlPlane));
    }

    /// <summary>What <see cref="LoadBalancer"/> writes.</summary>
    public StaticPod LoadBalancerPod(IReadOnlyList<string> seeds, bool isControlPlane) =>
        new HostBalancer(host)
        {
            GracePeriod = cluster.VirtualAddressGracePeriod,
            BirdSocket = new HostBird(_paths) is { IsSetUp: true } bird ? bird.Socket : null,
            Fronts =
            [
                .. cluster
                    .ServedEndpoints.Where(endpoint => isControlPlane && endpoint.VirtualAddress is not null)
                    .Select(endpoint => (Address: endpoint.VirtualAddress!, endpoint.HostPort))
                    .DistinctBy(front => front.Address)
                    .OrderBy(front => front.Address, StringComparer.Ordinal),
            ],
        }.Pod(WithEndpoint(seeds));

    /// <summary>The endpoint takes the place of an old one among the seeds. The host's own API server stays, even if it was that.</summary>
    private IReadOnlyList<string> WithEndpoint(IReadOnlyList<string> seeds)
    {
        var old = seeds.Intersect(cluster.AdditionalEndpoints.Select(endpoint => endpoint.HostPort)).ToList();
        var own = host.Address.WithPort(cluster.ApiPort);
        return old.Count == 0 ? seeds : [.. seeds.Where(seed => seed == own || !old.Contains(seed)).Union([cluster.ControlPlaneEndpoint])];
    }

    public void KubeProxy() => Manifest(HostProxy.Pod(cluster, host));

    /// <param name="members">Every member's name and peer URL, this one's included.</param>
    /// <param name="state">Whether the members bootstrap together or this one joins an existing cluster.</param>
    public void Etcd(IReadOnlyList<(string Name, string PeerUrl)> members, InitialClusterState state = InitialClusterState.New)
    {
        if (_paths.EtcdDataDir is { } folder && !File.Exists(_paths.EtcdDataRecord) && !File.Exists(_paths.Manifest("etcd")))
            Keep(_paths.EtcdDataRecord, folder + "\n");
        AtomicFile.Folder(_paths.EtcdData);
        Manifest(EtcdPod(members, state));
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
        foreach (var pod in ControlPlanePods(etcdUrls).Where(p => only is null || p.Component == only))
            Manifest(pod);
    }

    /// <summary>What <see cref="Etcd"/> writes.</summary>
    public StaticPod EtcdPod(IReadOnlyList<(string Name, string PeerUrl)> members, InitialClusterState state) =>
        Configured(Manifests.Etcd(members, state));

    /// <summary>What <see cref="ControlPlane"/> writes.</summary>
    public IReadOnlyList<StaticPod> ControlPlanePods(IReadOnlyList<string> etcdUrls) =>
        [
            Configured(Manifests.KubeApiServer(etcdUrls, cluster.ServiceSubnet, cluster.ExternalEtcd?.On(_paths)).WithAdmissionOf(_paths)),
            Configured(Manifests.KubeControllerManager(cluster.ClusterName, cluster.ServiceSubnet, cluster.PodSubnet)),
            Configured(Manifests.KubeScheduler()),
        ];

    /// <summary>The backup-controller with these settings.</summary>
    /// <param name="settings">The schedule, retention and target.</param>
    /// <param name="etcdUrls">The client URL of every member.</param>
    /// <param name="s3">Is the target a bucket, with credentials on this host?</param>
    public StaticPod BackupControllerPod(BackupSettings settings, IReadOnlyList<string> etcdUrls, bool s3) =>
        Manifests
            .BackupController(
                settings,
                etcdUrls,
                s3,
                cluster.ExternalEtcd?.On(_paths),
                cluster.ApiServerArguments.LastOrDefault(a => a.Key == "etcd-prefix").Value ?? ControlPlaneManifests.DefaultEtcdPrefix
            )
            .With(CisProfile.FlagsOf(BackupSettings.Component, cluster, _paths))
            .With([.. cluster.ApiServerArguments.Where(flag => flag.Key is "tls-min-version" or "tls-cipher-suites")]);

    /// <param name="shared">What all hosts of the cluster have in common, where there is an API server to register with.</param>
    public void KubeletConfiguration(string shared)
    {
        AtomicFile.Folder(_paths.Manifests);
        if (File.Exists(_paths.KubeletConfig))
            return;
        var text = SharedKubeletConfiguration.On(host, shared, Patches);
        NewPatches?.KeepOn(_paths);
        AtomicFile.Write(_paths.KubeletConfig, text, AtomicFile.Secret);
    }

    /// <summary>For a kubelet that only runs its manifests, and relays their metrics.</summary>
    public void KubeletConfigurationWithoutApiServer()
    {
        AtomicFile.Folder(_paths.Manifests);
        if (!File.Exists(_paths.KubeletConfig))
        {
            AtomicFile.Write(
                _paths.KubeletConfig,
                $"""
                apiVersion: kubelet.config.k8s.io/v1beta1
                kind: KubeletConfiguration
                address: {host.Address}
                authentication:
                  anonymous:
                    enabled: false
                  x509:
                    clientCAFile: {_paths.Pki(_paths.IsExternalEtcd ? "etcd/ca.crt" : "ca.crt")}
                authorization:
                  mode: Webhook
                port: 10250
                staticPodPath: {_paths.Manifests}
                {(cluster.HasCisProfile ? CisProfile.KubeletCipherSuites : "")}
                """,
                AtomicFile.Secret
            );
        }
    }

    /// <summary>Makes the files and folders that the cluster's configuration adds to the manifests.</summary>
    public void PrepareForManifests()
    {
        foreach (var component in ClusterConfiguration.Components.Append(HostProxy.Component).Where(c => File.Exists(_paths.Manifest(c))))
        {
            Prepare(component);
            CisFiles.Prepare(cluster, component, _paths);
        }
        // Builds up to 0.10.0 let everybody read it.
        if (File.Exists(_paths.KubeletConfig))
            File.SetUnixFileMode(_paths.KubeletConfig, AtomicFile.Secret);
    }

    private void Prepare(string component)
    {
        foreach (var volume in cluster.Volumes.Where(volume => volume.Component == component))
            volume.Prepare();
        if (component == HostProxy.Component && cluster.ProxyConfiguration is { } proxy)
            Keep(_paths.ProxyConfig, proxy);
    }

    private StaticPod Configured(StaticPod pod) =>
        (
            pod with
            {
                Volumes = [.. cluster.Volumes.Where(volume => volume.Component == pod.Component)],
                Variables = [.. cluster.Variables.Where(variable => variable.Component == pod.Component)],
                Patches = Patches,
            }
        )
            .With(ManifestVersion.FlagsOf(pod.Component, cluster.ServedVersion))
            .With(CisProfile.FlagsOf(pod.Component, cluster, _paths))
            .With(cluster.ArgumentsOf(pod.Component));

    private void Keep(string setting, string text)
    {
        AtomicFile.Folder(_paths.Settings);
        AtomicFile.Write(setting, text, AtomicFile.Public);
    }

    private void Manifest(StaticPod pod)
    {
        CisFiles.Prepare(cluster, pod.Component, _paths);
        if (File.Exists(_paths.Manifest(pod.Component)))
            return;
        var text = pod.Render();
        NewPatches?.KeepOn(_paths);
        Prepare(pod.Component);
        AtomicFile.Write(_paths.Manifest(pod.Component), text, AtomicFile.Secret);
    }
}
