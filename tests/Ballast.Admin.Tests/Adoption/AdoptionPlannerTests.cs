using System.Net;
using Ballast.Admin.Adoption;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases.Preflight;
using Ballast.Admin.Setup.Rendering;

namespace Ballast.Admin.Tests.Adoption;

public sealed class AdoptionPlannerTests : IDisposable
{
    private const string ApiServer = "kube-apiserver";

    private readonly KubeadmFolder _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Every_flag_is_passed_on_as_it_is_or_named()
    {
        _host.Flags[ApiServer].AddRange(["--profiling", "-v", "4", "--service-account-issuer=a", "--service-account-issuer=b"]);

        var record = await _host.PlanAsync();

        Assert.Empty(_host.Errors);
        foreach (var (component, flags) in _host.Flags)
        {
            var (before, after) = (CommandFlags.Of(flags), FlagsOf(record, component));
            var named = _host.Notes.Settings.Where(s => s.Component == component).Select(s => s.Setting.Split('=')[0]).ToList();
            Assert.All(before.Concat(after).Where(f => !before[f.Key].SequenceEqual(after[f.Key])), f =>
                Assert.Contains($"--{f.Key}", named)
            );
        }
        Assert.Equal(["a", "b"], FlagsOf(record, ApiServer)["service-account-issuer"]);
        Assert.Equal(["4"], FlagsOf(record, ApiServer)["v"]);
        Assert.Equal(SettingOutcome.Ineffective, OutcomeOf("--profiling=true"));
        Assert.Equal(SettingOutcome.Dropped, OutcomeOf("--v=9"));
        Assert.Equal(SettingOutcome.Changed, OutcomeOf("certificateValidityPeriod: 17520h0m0s"));
        Assert.Contains(_host.Notes.Settings, s => s.Setting.Contains("imageRepository", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_cluster_goes_on_behaving_as_with_upstreams_defaults()
    {
        var record = await _host.PlanAsync();

        var cluster = ClusterConfiguration.Parse(record.Cluster, "the record");
        Assert.Equal((true, true, true), (cluster.ProxyDisabled, cluster.DnsDisabled, cluster.PodNetworkDisabled));
        Assert.Equal("10.0.1.11:6443", cluster.ControlPlaneEndpoint);
        Assert.Equal(["0.0.0.0"], FlagsOf(record, ApiServer)["bind-address"]);
        Assert.Equal(["false"], FlagsOf(record, "kube-controller-manager")["allocate-node-cidrs"]);
        Assert.DoesNotContain("10.0.1.11:2379", record.Cluster, StringComparison.Ordinal);
        Assert.Equal("https://127.0.0.1:2379,https://10.0.1.11:2379", FlagsOf(record, "etcd")["listen-client-urls"].Last());
    }

    [Fact]
    public async Task An_upgrade_would_write_the_same_manifests()
    {
        _host.Flags["etcd"][1] = $"--data-dir={_host.Paths.Root}/data/etcd";
        _host.Flags[ApiServer].Add("--audit-policy-file=/etc/audit/policy.yaml");
        _host.ApiServer = (
            "env: [{name: HTTPS_PROXY, value: proxy}], volumeMounts: [{name: audit, mountPath: /etc/audit}]",
            "volumes: [{name: audit, hostPath: {path: /srv/audit}}]"
        );
        var record = await _host.PlanAsync();
        foreach (var file in record.Files.Concat(record.Manifests))
            KubeadmFolder.Write(file.Path, file.Text);

        var cluster = ClusterConfiguration.Parse(record.Cluster, "the record");
        var upgraded = new StaticPodRenderer(HostSpec.Read(cluster, HostIdentity.Read(_host.Paths), "/usr/bin/ballast"));

        Assert.Equal($"{_host.Paths.Root}/data/etcd", _host.Paths.EtcdData);
        Assert.Equal(["/srv/audit/policy.yaml"], FlagsOf(record, ApiServer)["audit-policy-file"]);
        Assert.Equal(new(ApiServer, "HTTPS_PROXY", "proxy"), Assert.Single(cluster.Variables));
        foreach (var (path, text) in record.Manifests)
        {
            var next = upgraded.Manifest(Path.GetFileNameWithoutExtension(path));
            Assert.Equal(
                ManifestDifference.CommandOf(ManifestDifference.Parse(text)),
                ManifestDifference.CommandOf(ManifestDifference.Parse(next))
            );
        }
    }

    [Theory]
    [InlineData(34, "1.36", true)]
    [InlineData(35, "1.36", true)]
    [InlineData(36, "1.36", false)]
    [InlineData(37, "1.37", false)]
    [InlineData(38, "1.37", true)]
    public async Task Only_a_version_that_Ballast_can_be_passes(int minor, string served, bool isRefused)
    {
        _host.Minor = minor;

        var record = await _host.PlanAsync();

        Assert.Equal(served, $"{ClusterConfiguration.Parse(record.Cluster, "the record").ServedVersion}");
        Assert.Equal(isRefused, _host.Errors.Any(error => error.StartsWith("[KubernetesVersion]", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task What_would_be_lost_is_refused_all_at_once_until_it_is_accepted()
    {
        _host.Flags[ApiServer].Add("--token-auth-file=/etc/tokens");
        _host.ApiServer = ("resources: {limits: {memory: 1Gi}}", "initContainers: [{name: kms, image: kms}]");
        Directory.CreateDirectory($"{_host.Paths.KubeletData}/pods/1/volumes/kubernetes.io~iscsi/data");
        Directory.CreateDirectory($"{_host.Paths.KubeletData}/pods/1/volumes/kubernetes.io~csi/data");

        await _host.PlanAsync();
        var refusal = Assert.Throws<ClusterException>(_host.Notes.ThrowIfRefused);
        _host.Ignored = ["flags", "Manifests", "Volumes"];
        var record = await _host.PlanAsync();

        Assert.Matches("(?s)kinds: iscsi\\..*--token-auth-file.*the container kms", refusal.Message);
        Assert.EndsWith("--ignore-preflight-errors Volumes,Flags,Manifests", refusal.Hint, StringComparison.Ordinal);
        Assert.Empty(_host.Errors);
        Assert.Empty(FlagsOf(record, ApiServer)["token-auth-file"]);
        Assert.Equal(SettingOutcome.Dropped, OutcomeOf("resources"));
    }

    [Fact]
    public async Task What_cannot_work_cannot_be_accepted()
    {
        _host.Flags[ApiServer][0] = "--advertise-address=10.9.9.9";
        _host.Kubelet.Add("--root-dir=/data/kubelet");
        _host.KubeletFields += "readOnlyPort: 10255";
        _host.Ignored = ["all"];

        await _host.PlanAsync();

        Assert.Equal(["Address", "Paths", "Settings"], _host.Notes.Findings.Where(f => f.IsError).Select(f => f.Check));
        Assert.Null(Assert.Throws<ClusterException>(_host.Notes.ThrowIfRefused).Hint);
    }

    [Fact]
    public async Task A_further_control_plane_must_have_the_flags_of_the_first()
    {
        _host.Share(await _host.PlanAsync());
        await _host.PlanAsync();
        Assert.Empty(_host.Errors);

        _host.Flags[ApiServer].Add("--event-ttl=2h");
        await _host.PlanAsync();

        Assert.Matches(@"^\[Flags\] kube-apiserver differs .*--event-ttl", Assert.Single(_host.Errors));
    }

    [Fact]
    public async Task A_control_plane_reaches_the_others_while_its_own_server_starts()
    {
        _host.Configuration.Data["ClusterConfiguration"] += "\ncontrolPlaneEndpoint: front.example.com:443";
        var kubeconfig = _host.Paths.Kubeconfig("kubelet.conf");
        var text = await File.ReadAllTextAsync(kubeconfig, TestContext.Current.CancellationToken);
        KubeadmFolder.Write(kubeconfig, text.Replace("api.example.com", KubeadmFolder.Address, StringComparison.Ordinal));

        var record = await _host.PlanAsync();

        Assert.Equal($"{KubeadmFolder.Address}:6443,front.example.com:443", FlagsOf(record, "load-balancer")["backends"].Single());
    }

    [Fact]
    public async Task A_worker_waits_for_a_control_plane_and_then_keeps_its_own_settings()
    {
        using var worker = new KubeadmFolder();
        worker.Flags.Clear();
        worker.Kubelet.AddRange(["--node-labels", "disk=ssd"]);
        worker.KubeletFields =
            worker.KubeletFields.Replace(", nodefs.available: 10%", "", StringComparison.Ordinal)
            + "maxPods: 50\ncontainerRuntimeEndpoint: unix:///run/crio/crio.sock";
        Assert.Equal(2, (await Assert.ThrowsAsync<ClusterException>(worker.PlanAsync)).ExitCode);
        worker.Share(await _host.PlanAsync());

        var record = await worker.PlanAsync();
        foreach (var file in record.Files)
            KubeadmFolder.Write(file.Path, file.Text);

        Assert.Empty(worker.Errors);
        Assert.Equal(new("cp1", IPAddress.Parse(KubeadmFolder.Address), worker.Paths), HostIdentity.Read(worker.Paths));
        Assert.Contains("--node-labels=disk=ssd", record.Kubelet);
        Assert.Contains("--container-runtime-endpoint=unix:///run/crio/crio.sock", record.Kubelet);
        Assert.Contains("--backends=api.example.com:6443", Assert.Single(record.Manifests).Text, StringComparison.Ordinal);
        var written = await File.ReadAllTextAsync(worker.Paths.KubeletConfig, TestContext.Current.CancellationToken);
        Assert.Contains("maxPods: 50", written, StringComparison.Ordinal);
        Assert.DoesNotContain("nodefs", written, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_drop_ins_that_start_upstreams_kubelet_are_switched_off()
    {
        var folder = $"{_host.Paths.Root}/usr/lib/systemd/system/kubelet.service.d";
        KubeadmFolder.Write(
            $"{folder}/10-kubeadm.conf",
            "[Service]\nExecStartPre=/bin/prepare\nExecStart=\nExecStart=/usr/bin/kubelet \\\n --v=2"
        );
        KubeadmFolder.Write($"{folder}/20-limits.conf", "[Service]\nCPUWeight=500");

        foreach (var file in (await _host.PlanAsync()).Files)
            KubeadmFolder.Write(file.Path, file.Text);

        Assert.Empty(KubeletDropInCheck.Findings(_host.Paths.Root));
        Assert.Equal("10-kubeadm.conf", Path.GetFileName(Assert.Single(Directory.GetFiles(KubeletUnit.FileOn(_host.Paths) + ".d"))));
        Assert.Equal(SettingOutcome.Dropped, OutcomeOf("ExecStartPre=/bin/prepare"));
    }

    [Fact]
    public async Task A_kubeconfig_goes_back_with_the_credentials_that_it_has_by_then()
    {
        var path = _host.Paths.Kubeconfig("scheduler.conf");
        var record = (await _host.PlanAsync()).Begin(_host.Paths);
        KubeadmFolder.Write(
            path,
            record.Files.Single(f => f.Path == path).Text.Replace("current.pem", "renewed.pem", StringComparison.Ordinal)
        );

        var back = HostKubeconfigs.Back(path, AdoptionRecord.OriginalOf(_host.Paths, path));

        Assert.Equal(record.Files, AdoptionRecord.Find(_host.Paths)!.Files);
        Assert.Matches("(?s)api.example.com:6443.*renewed.pem", back);
        Assert.DoesNotContain("tls-server-name", back, StringComparison.Ordinal);
    }

    private static ILookup<string, string> FlagsOf(AdoptionRecord record, string component) =>
        CommandFlags.Of(
            ManifestDifference.CommandOf(
                ManifestDifference.Parse(record.Manifests.Single(m => Path.GetFileName(m.Path) == $"{component}.yaml").Text)
            )
        );

    private SettingOutcome OutcomeOf(string setting) => _host.Notes.Settings.Single(s => s.Setting == setting).Outcome;
}
