using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Upgrades;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Configuration;
using Ballast.Testing.Files;
using k8s.Models;

namespace Ballast.Admin.Tests.Configuration;

/// <summary>What the fields of a kubeadm file do to a host's files.</summary>
public sealed class KubeadmSettingsTests : IDisposable
{
    private const string Cluster = "apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\ncontrolPlaneEndpoint: api\n";
    private const string Own = "---\napiVersion: kubeadm.k8s.io/v1beta4\nkind: InitConfiguration\n";
    private const string Joining = "apiVersion: kubeadm.k8s.io/v1beta3\nkind: JoinConfiguration\n";
    private const string Token = "abcdef.0123456789abcdef";

    private readonly TemporaryFolder _folder = new();

    private Host Host => new("cp1", IPAddress.Parse("10.0.0.11"), new HostPaths(Path.Combine(_folder.Path, "root")));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Flags_of_v1beta3_are_a_map_and_probes_follow_them()
    {
        await InitAsync(
            """
            apiVersion: kubeadm.k8s.io/v1beta3
            kind: ClusterConfiguration
            controlPlaneEndpoint: api
            apiServer: {timeoutForControlPlane: 4m0s, extraArgs: {bind-address: 0.0.0.0, profiling: false}}
            controllerManager: {extraArgs: {bind-address: 127.0.0.1}}
            scheduler: {extraArgs: {secure-port: 10260}}
            etcd: {local: {extraArgs: {listen-metrics-urls: "http://0.0.0.0:2382"}}}
            """
        );
        Assert.Equal("false", ManifestDifference.FlagOf(Pod("kube-apiserver"), "profiling"));
        Assert.Equal(
            ["10.0.0.11:6443", "127.0.0.1:10257", "10.0.0.11:10260", "127.0.0.1:2382"],
            ClusterConfiguration.Components.Select(component => Assert.Single(Probed(component)))
        );
    }

    [Fact]
    public async Task Volumes_and_variables_reach_the_manifest_and_the_stored_configuration()
    {
        var logs = Path.Combine(_folder.Path, "logs");
        var init = await InitAsync(
            Cluster
                + $$"""
                apiServer:
                  extraArgs: [{name: audit-log-path, value: /audit/log}, {name: audit-policy-file, value: /auditor}]
                  extraVolumes: [{name: audit, hostPath: {{logs}}, mountPath: /audit/, pathType: DirectoryOrCreate}]
                  extraEnvs: [{name: MASK, value: 0x10}]
                """
        );
        var pod = Pod("kube-apiserver");
        Assert.Equal(
            ($"{logs}/log", "/auditor"),
            (ManifestDifference.FlagOf(pod, "audit-log-path"), ManifestDifference.FlagOf(pod, "audit-policy-file"))
        );
        Assert.Equal("0x10", Assert.Single(pod.Spec.Containers[0].Env).Value);
        Assert.Equal(logs, pod.Spec.Volumes.Single(volume => volume.Name == "audit").HostPath.Path);
        // The process runtime refuses a mount at another path.
        Assert.Equal(logs, pod.Spec.Containers[0].VolumeMounts.Single(mount => mount.Name == "audit").MountPath);
        Assert.True(Directory.Exists(logs));
        Assert.Contains("a path inside a file must be the host's", Assert.Single(init.Warnings), StringComparison.Ordinal);
        AssertNoUpgradeChanges(init);
    }

    [Fact]
    public async Task Patches_apply_in_order_and_again_in_an_upgrade()
    {
        var patches = Patches(
            (
                "kube-scheduler0.yaml",
                "spec: {containers: [{name: kube-scheduler, resources: {requests: {cpu: 1}}}]}\n---\nspec: {priority: 7}"
            ),
            ("kube-scheduler1+json.json", """[{"op": "add", "path": "/spec/containers/0/command/-", "value": "--v=4"}]"""),
            ("kube-scheduler2+merge.yaml", "spec: {priority: 8}"),
            ("kubeletconfiguration.yaml", "maxPods: 7"),
            ("README.md", "")
        );
        var init = await InitAsync($"{Cluster}{Own}patches: {{directory: {patches}}}");
        Directory.Delete(patches, recursive: true);
        var pod = Pod("kube-scheduler");
        Assert.Equal(
            (8, 1m, "4"),
            (pod.Spec.Priority, pod.Spec.Containers[0].Resources.Requests["cpu"].ToDecimal(), ManifestDifference.FlagOf(pod, "v"))
        );
        Assert.Contains("README.md has no effect", Assert.Single(init.Warnings), StringComparison.Ordinal);
        AssertNoUpgradeChanges(init);
        new HostFiles(init.Cluster, Host, TimeProvider.System).KubeletConfiguration(SharedKubeletConfiguration.Default(init.Cluster));
        Assert.Contains(
            "maxPods: 7\n",
            await File.ReadAllTextAsync(Host.Paths.KubeletConfig, TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("etcd.yaml", "spec: [1", "etcd.yaml, line 1: spec: not valid YAML")]
    [InlineData("etcd+jsno.yaml", "[]", "the type after + must be json, merge or strategic")]
    [InlineData("etcd.yaml", "spec: {priorty: 1}", "did you mean priority?")]
    [InlineData("etcd.yaml", "spec: {priority: high}", "spec.priority: \"high\" is not a whole number")]
    [InlineData("etcd+json.yaml", "[{op: remove, path: /nothing}]", "etcd+json.yaml, line 1: the patch does not fit etcd")]
    public async Task A_wrong_patch_is_named_and_leaves_no_manifest(string name, string text, string expected)
    {
        var refusal = await Assert.ThrowsAsync<ClusterException>(() =>
            InitAsync($"{Cluster}{Own}patches: {{directory: {Patches((name, text))}}}")
        );
        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(Host.Paths.Manifest("etcd")));
    }

    [Fact]
    public async Task Later_commands_find_etcds_folder_and_its_certificate_has_the_names()
    {
        var init = await InitAsync(Cluster + "etcd: {local: {dataDir: /data/etcd/, serverCertSANs: [etcd.example.com, 192.0.2.7]}}");
        Assert.Equal($"{Host.Paths.Root}/data/etcd", ManifestDifference.FlagOf(Pod("etcd"), "data-dir"));
        Assert.Equal($"{Host.Paths.Root}/data/etcd", Host.Paths.EtcdData);
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(Host.Paths.Pki("etcd/server.crt"));
        Assert.True(certificate.MatchesHostname("etcd.example.com") && certificate.MatchesHostname("192.0.2.7"));
        AssertNoUpgradeChanges(init);
    }

    [Fact]
    public async Task The_port_is_the_clusters_and_outlives_an_upgrade_with_a_file()
    {
        var init = await InitAsync($"{Cluster}{Own}localAPIEndpoint: {{bindPort: 7443}}");
        Assert.Equal(("api:7443", "10.0.0.11:7443"), (init.Cluster.ControlPlaneEndpoint, Assert.Single(Probed("kube-apiserver"))));
        var stored = ClusterConfiguration.Parse(init.Cluster.Render(), "stored");
        Assert.Equal(7443, new ConfigurationChange(ClusterConfiguration.Parse(Cluster, "f"), []).On(stored).ApiPort);
        Assert.Throws<ClusterException>(() => new ConfigurationChange(null, ["kube-apiserver:secure-port=1"]).On(stored));
        Assert.Throws<ClusterException>(() => Join("controlPlane: {localAPIEndpoint: {bindPort: 8443}}").CheckPort(stored, new NoSteps()));
    }

    [Theory]
    [InlineData("null", "node-role.kubernetes.io/control-plane=:NoSchedule")]
    [InlineData("[]", null)]
    [InlineData("[{key: a, value: 1, effect: NoExecute}, {key: b, effect: NoSchedule}]", "a=1:NoExecute,b=:NoSchedule")]
    public void A_control_plane_registers_with_the_taints_that_are_named(string taints, string? expected)
    {
        const string Flag = "--register-with-taints=";
        var init = ConfigurationTests.Init($"{Own}nodeRegistration: {{taints: {taints}}}");
        using var context = new PhaseContext(init.Cluster, Host, init.Host, "ballast", new NoSteps(), TimeProvider.System);
        Assert.Equal(
            expected,
            KubeletStartPhase
                .Daemon(context)
                .Command.SingleOrDefault(flag => flag.StartsWith(Flag, StringComparison.Ordinal))
                ?[Flag.Length..]
        );
    }

    [Theory]
    [InlineData(null, null, "4096")]
    [InlineData(null, "podPidsLimit: -1", "-1")]
    [InlineData("maxPods: 7", null, null)]
    [InlineData("podPidsLimit: -1", null, null)]
    [InlineData("podPidsLimit: 4096", null, "4096")]
    public void A_new_cluster_limits_a_pods_processes_and_an_older_one_stays_as_it_is(string? present, string? given, string? limit)
    {
        const string Head = "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n";
        var cluster = new ClusterConfiguration { KubeletConfiguration = given is null ? null : Head + given };

        var wanted = SharedKubeletConfiguration.Default(cluster, present is null ? null : Head + present);

        Assert.Equal(limit, YamlBody.Parse(wanted).Value!["podPidsLimit"]?.ToString());
    }

    [Fact]
    public void The_documents_of_kubelet_and_proxy_reach_a_host()
    {
        var cluster = ConfigurationTests
            .Init(
                Cluster
                    + """
                    ---
                    {apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, maxPods: 7, rotateCertificates: false}
                    ---
                    {apiVersion: kubeproxy.config.k8s.io/v1alpha1, kind: KubeProxyConfiguration, metricsBindAddress: 0.0.0.0}
                    """
            )
            .Cluster;
        var files = new HostFiles(cluster, Host, TimeProvider.System);
        files.KubeletConfiguration(SharedKubeletConfiguration.NewMap(cluster, present: null).Data["kubelet"]);
        files.KubeProxy();
        var kubelet = YamlBody.Parse(File.ReadAllText(Host.Paths.KubeletConfig)).Value!;
        Assert.Equal("7 false 10.96.0.10", $"{kubelet["maxPods"]} {kubelet["rotateCertificates"]} {kubelet["clusterDNS"]![0]}");
        Assert.Null(ManifestDifference.FlagOf(Pod("kube-proxy"), "metrics-bind-address"));
        Assert.Contains(
            "metricsBindAddress: 0.0.0.0",
            File.ReadAllText(ManifestDifference.FlagOf(Pod("kube-proxy"), "config")!),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_file_can_stand_for_discovery()
    {
        await InitAsync(Cluster);
        var (path, ca) = (
            Path.Combine(_folder.Path, "discovery.conf"),
            EmbeddedCredentials.Read(Host.Paths.Kubeconfig("admin.conf"))!.CaPem
        );
        new Kubeconfig("https://api:443", "prod: 1", "joiner").Write(path, ca, Token);
        var join = Join($"discovery: {{file: {{kubeConfigPath: {path}}}, timeout: 5m0s}}");
        Assert.Equal(("https://api:443", ca, Token), (join.Cluster!.Server, join.Cluster.CaPem, join.Token));
    }

    [Fact]
    public void No_join_file_ends_in_another_exception() =>
        SpoiledFiles.Check<ClusterException>(
            $$"""
            {{Joining}}discovery:
              bootstrapToken:
                apiServerEndpoint: api:6443
                token: {{Token}}
                caCertHashes: []
              tlsBootstrapToken: {{Token}}
            controlPlane:
              localAPIEndpoint: {advertiseAddress: 10.0.0.2, bindPort: 6443}
            nodeRegistration:
              taints:
              - {key: a, effect: NoSchedule}
              kubeletExtraArgs:
                node-labels: a=b
            """,
            text => JoinConfiguration.Read(ConfigurationFile.Parse(text, "f"))
        );

    private static JoinConfiguration Join(string fields) => JoinConfiguration.Read(ConfigurationFile.Parse(Joining + fields, "f"));

    private async Task<InitConfiguration> InitAsync(string text)
    {
        var init = ConfigurationTests.Init(text);
        foreach (var phase in (string[])["certs", "kubeconfig", "etcd", "control-plane"])
            await new HostInit(Host, "ballast", new NoSteps(), TimeProvider.System).RunAsync(
                init,
                null,
                phase,
                false,
                TimeSpan.Zero,
                TestContext.Current.CancellationToken
            );
        return init;
    }

    private void AssertNoUpgradeChanges(InitConfiguration init)
    {
        var upgrade = new StaticPodRenderer(
            HostSpec.Read(
                ClusterConfiguration.Parse((init.Cluster with { KubernetesVersion = KubernetesVersion.Latest }).Render(), "stored"),
                Host,
                "/new"
            )
        );
        foreach (var component in ClusterConfiguration.Components)
        {
            var (before, after) = (Pod(component), ManifestDifference.Parse(upgrade.Manifest(component)));
            after.Spec.Containers[0].Command = [.. ManifestDifference.CommandOf(after)];
            Assert.Equal(k8s.KubernetesJson.Serialize(before), k8s.KubernetesJson.Serialize(after));
        }
    }

    private V1Pod Pod(string component) => ManifestDifference.Read(Host.Paths.Manifest(component));

    private IEnumerable<string> Probed(string component) =>
        (
            from container in Pod(component).Spec.Containers
            from probe in new[] { container.LivenessProbe, container.ReadinessProbe, container.StartupProbe }
            where probe is not null
            select $"{probe.HttpGet.Host}:{probe.HttpGet.Port.Value}"
        ).Distinct();

    private string Patches(params (string Name, string Text)[] files)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Path, "patches")).FullName;
        foreach (var (name, text) in files)
            File.WriteAllText(Path.Combine(folder, name), text);
        return folder;
    }
}
