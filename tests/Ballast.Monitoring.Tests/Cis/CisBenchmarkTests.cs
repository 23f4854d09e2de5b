using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.ComponentBase.Linux;
using Ballast.Monitoring.Cis;

namespace Ballast.Monitoring.Tests.Cis;

public sealed class CisBenchmarkTests : IDisposable
{
    private readonly HostPaths _paths = new(Directory.CreateTempSubdirectory("ballast-cis-").FullName);

    /// <summary>
    /// A file and its mode or owner, a component and its flag, a variable and its value, or an edit of the kubelet's file.
    /// </summary>
    public static TheoryData<string, string, string> Flaws { get; } =
        new()
        {
            { "1.1.1", "kube-apiserver.yaml", "640" },
            { "1.1.2", "kube-apiserver.yaml", "root:users" },
            { "1.1.3", "kube-controller-manager.yaml", "640" },
            { "1.1.4", "kube-controller-manager.yaml", "root:users" },
            { "1.1.5", "kube-scheduler.yaml", "640" },
            { "1.1.6", "kube-scheduler.yaml", "root:users" },
            { "1.1.7", "etcd.yaml", "640" },
            { "1.1.8", "etcd.yaml", "root:users" },
            { "1.1.11", "lib/etcd", "750" },
            { "1.1.12", "lib/etcd", "root:users" },
            { "1.1.13", "super-admin.conf", "640" },
            { "1.1.14", "super-admin.conf", "root:users" },
            { "1.1.15", "scheduler.conf", "640" },
            { "1.1.16", "scheduler.conf", "root:users" },
            { "1.1.17", "controller-manager.conf", "640" },
            { "1.1.18", "controller-manager.conf", "root:users" },
            { "1.1.19", "pki/etcd/ca.key", "ops:root" },
            { "1.2.2", "kube-apiserver", "--token-auth-file=/t" },
            { "1.2.4", "kube-apiserver", "--kubelet-client-key=" },
            { "1.2.5", "kube-apiserver", "--kubelet-certificate-authority=" },
            { "1.2.6", "kube-apiserver", "--authorization-mode=Node,RBAC,AlwaysAllow" },
            { "1.2.7", "kube-apiserver", "--authorization-mode=RBAC" },
            { "1.2.8", "kube-apiserver", "--authorization-mode=Node" },
            { "1.2.10", "kube-apiserver", "--enable-admission-plugins=NodeRestriction,AlwaysAdmit" },
            { "1.2.12", "kube-apiserver", "--disable-admission-plugins=ServiceAccount" },
            { "1.2.13", "kube-apiserver", "--disable-admission-plugins=NamespaceLifecycle" },
            { "1.2.14", "kube-apiserver", "--enable-admission-plugins=AlwaysPullImages" },
            { "1.2.15", "kube-apiserver", "--profiling" },
            { "1.2.16", "kube-apiserver", "--audit-policy-file=" },
            { "1.2.17", "kube-apiserver", "--audit-log-maxage=29" },
            { "1.2.18", "kube-apiserver", "--audit-log-maxbackup=9" },
            { "1.2.19", "kube-apiserver", "--audit-log-maxsize=99" },
            { "1.2.21", "kube-apiserver", "--service-account-lookup=0" },
            { "1.2.22", "kube-apiserver", "--service-account-key-file=" },
            { "1.2.23", "kube-apiserver", "--etcd-keyfile=" },
            { "1.2.24", "kube-apiserver", "--tls-cert-file=" },
            { "1.2.25", "kube-apiserver", "--client-ca-file=" },
            { "1.2.26", "kube-apiserver", "--etcd-cafile=" },
            { "1.2.30", "kube-apiserver", "--service-account-extend-token-expiration=true" },
            { "1.3.2", "kube-controller-manager", "--profiling=true" },
            { "1.3.3", "kube-controller-manager", "--use-service-account-credentials=false" },
            { "1.3.4", "kube-controller-manager", "--service-account-private-key-file=" },
            { "1.3.5", "kube-controller-manager", "--root-ca-file=" },
            { "1.3.6", "kube-controller-manager", "--feature-gates=A=true,RotateKubeletServerCertificate=false" },
            { "1.3.7", "kube-controller-manager", "--bind-address=0.0.0.0" },
            { "1.4.1", "kube-scheduler", "--profiling=true" },
            { "1.4.2", "kube-scheduler", "--bind-address=::" },
            { "2.1", "etcd", "--key-file=" },
            { "2.2", "etcd", "--client-cert-auth=false" },
            { "2.3", "ETCD_AUTO_TLS", "true" },
            { "2.4", "etcd", "--peer-cert-file=" },
            { "2.5", "etcd", "--peer-client-cert-auth=false" },
            { "2.6", "etcd", "--peer-auto-tls" },
            { "4.1.1", "kubelet.sh", "640" },
            { "4.1.2", "kubelet.sh", "root:users" },
            { "4.1.5", "kubelet.conf", "640" },
            { "4.1.6", "kubelet.conf", "root:users" },
            { "4.1.9", "config.yaml", "640" },
            { "4.1.10", "config.yaml", "root:users" },
            { "4.2.1", "kubelet", "--anonymous-auth=true" },
            { "4.2.2", "kubelet", "--authorization-mode=AlwaysAllow" },
            { "4.2.3", "clientCAFile", "other" },
            { "4.2.6", "kubelet", "--make-iptables-util-chains=false" },
            { "4.2.10", "rotateCertificates: true", "rotateCertificates: false" },
            { "4.3.1", "kube-proxy", "--metrics-bind-address=0.0.0.0:10249" },
        };

    public void Dispose() => Directory.Delete(_paths.Root, recursive: true);

    [Fact]
    public void The_profile_meets_all_but_two_checks_and_each_has_a_flaw_here()
    {
        Assert.Equal(63, With(CisStatus.Pass, ControlPlane()).Length);
        Assert.Equal(["1.3.7", "1.4.2"], With(CisStatus.Exception, ControlPlane()));
        Assert.Equal(CisBenchmark.Checks.Select(check => check.Id), Flaws.Select(flaw => flaw.Data.Item1));
    }

    [Theory]
    [MemberData(nameof(Flaws))]
    public void A_flaw_fails_its_check_and_no_other(string id, string where, string what) =>
        Assert.Equal([id], With(CisStatus.Fail, ControlPlane(where, what)));

    [Fact]
    public void What_does_not_run_or_has_not_been_read_is_unknown()
    {
        var host = ControlPlane();
        AtomicFile.Write(_paths.Manifest("kube-proxy"), "", AtomicFile.Secret);
        File.SetLastWriteTimeUtc(_paths.KubeletConfig, DateTime.UtcNow.AddHours(1));

        Assert.Equal(
            ["4.2.1", "4.2.2", "4.2.3", "4.2.6", "4.2.10", "4.3.1"],
            With(CisStatus.Unknown, host with { Find = name => name == "kube-proxy" ? null : host.Find(name) })
        );
    }

    [Fact]
    public void Authorizers_may_be_in_a_file()
    {
        File.WriteAllText($"{_paths.Root}/authz", "authorizers: [{type: RBAC}]");

        Assert.Equal(["1.2.7"], With(CisStatus.Fail, ControlPlane("kube-apiserver", $"--authorization-config={_paths.Root}/authz")));
    }

    [Theory]
    [InlineData("", "4.2.6")]
    [InlineData(LocalnetRule.Drop)]
    [InlineData($"flags dormant\n{LocalnetRule.Drop}", "4.2.6")]
    public void A_node_that_routes_to_its_loopback_needs_the_rule(string rules, params string[] failed) =>
        Assert.Equal(failed, With(CisStatus.Fail, ControlPlane() with { Localnet = () => $"{rules}\ncni0/route_localnet" }));

    [Fact]
    public void Rotation_that_nobody_has_turned_on_is_off() =>
        Assert.Equal(["4.2.10"], With(CisStatus.Fail, ControlPlane("rotateCertificates: true", "")));

    [Fact]
    public void The_mode_of_a_link_is_that_of_its_file()
    {
        AtomicFile.Write(_paths.Pki("a b"), "", AtomicFile.Public);
        File.CreateSymbolicLink(_paths.Pki("link"), "a b");

        Assert.Equal(["700", "644", "644"], CisHost.Of(_paths).Stat(_paths.Pki(""), true).Select(file => file.Mode));
    }

    private static string[] With(CisStatus status, CisHost host) =>
        [.. CisBenchmark.Check("cp", host).Where(result => result.Status == status).Select(result => result.Id)];

    /// <summary>With the commands and the configuration that the profile really gives it.</summary>
    private CisHost ControlPlane(string where = "nowhere", string what = "")
    {
        var (cluster, host) = (new ClusterConfiguration { HasCisProfile = true }, new Host("cp", IPAddress.Parse("10.0.0.1"), _paths));
        var files = new HostFiles(cluster, host, TimeProvider.System);
        var commands = files
            .Pods.ControlPlane([])
            .Append(files.Pods.Etcd([], InitialClusterState.New))
            .Append(HostProxy.Pod(cluster, host))
            .ToDictionary(pod => pod.Component, pod => pod.Command);
        commands["kubelet"] = KubeletDaemon
            .Of(host, "ballast", isControlPlane: true, withApiServer: true, runsContainers: false, [])
            .Command;
        if (commands.TryGetValue(where, out var command))
            commands[where] = [.. command.Where(flag => flag.Split('=')[0] != what.Split('=')[0]), what];
        var configuration = SharedKubeletConfiguration
            .Default(cluster)
            .Replace(where, command is null ? what : where, StringComparison.Ordinal);
        AtomicFile.Write(_paths.KubeletConfig, configuration, AtomicFile.Secret, syncs: false);
        AtomicFile.Write(_paths.Kubeconfig("super-admin.conf"), "", AtomicFile.Secret, syncs: false);
        return new(
            _paths,
            name => new(commands[name], variable => variable == where ? what : null, DateTime.UtcNow),
            (path, withContent) => [RightsOf(withContent ? $"{path}/etcd/ca.key" : path)]
        )
        {
            Localnet = () => "",
        };

        FileAccessRights RightsOf(string path)
        {
            FileAccessRights good = path == _paths.EtcdData ? new(path, "700", "etcd:etcd") : new(path, "600", "root:root");
            return command is not null || !path.EndsWith(where, StringComparison.Ordinal) ? good
                : what.Contains(':') ? good with { Owner = what }
                : good with { Mode = what };
        }
    }
}
