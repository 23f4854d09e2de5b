using Ballast.Admin;
using Ballast.Laboratory.ClusterFiles;
using Ballast.Laboratory.Clusters;
using NSubstitute;

namespace Ballast.Laboratory.Tests.ClusterFiles;

public sealed class DescribedClusterTests : IDisposable
{
    private const string Kubeadm = "---\napiVersion: kubeadm.k8s.io/v1beta4\nkind: ";

    private const string Hosts = """
        virtualAddress: 10.0.0.10
        hosts:
        - {address: 10.0.0.21, name: gpu, zone: b, taints: ["gpu:NoSchedule"]}
        - {address: 10.0.0.11, role: control-plane, zone: a}
        - {address: 10.0.0.12, role: control-plane, zone: b, name: control-plane-1}
        - {address: 10.0.0.13, role: witness, zone: c}

        """;

    private readonly TemporaryFolder _folder = new();
    private readonly ISteps _steps = Substitute.For<ISteps>();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Hosts_keep_their_names_roles_and_zones_and_the_control_planes_hold_the_address()
    {
        var spec = New(Hosts + "networks: {pods: 172.20.0.0/16}\n" + Kubeadm + "ClusterConfiguration\nscheduler: {extraArgs: {v: 3}}\n");
        Assert.Equal(
            ["control-plane-2 10.214.7.11 a", "control-plane-1 10.214.7.12 b", "witness-1 10.214.7.51 c", "gpu 10.214.7.101 b"],
            spec.Hosts.Select(host => $"{host.Name} {host.Address} {host.Zone}")
        );
        Assert.Equal(3, spec.EtcdUrls.Count);
        var cluster = spec.Configuration;
        Assert.Equal(
            ("10.214.7.1", "10.214.7.1:6443", "172.20.0.0/16"),
            ($"{cluster.VirtualAddress}", cluster.ControlPlaneEndpoint, cluster.PodSubnet)
        );
        Assert.Equal([new("v", "3")], cluster.SchedulerArguments);
        Assert.Equal(
            [new("node-labels", "topology.kubernetes.io/zone=b"), new("register-with-taints", "gpu=:NoSchedule")],
            spec.SettingsOf(spec.Hosts[3]).KubeletArguments
        );
    }

    [Fact]
    public void Routed_zones_are_the_files_zones()
    {
        var spec = New("routedZones: true\n" + Hosts);
        Assert.Equal(["2", "3", "33", "65", "106", "77"], spec.Hosts.Select(host => host.Address.Split('.')[3]));
        _steps.Received().Warn(Arg.Is<string>(sentence => sentence.StartsWith("not applied: virtualAddress", StringComparison.Ordinal)));
    }

    [Fact]
    public void With_BGP_the_router_stands_in_for_the_peers_and_the_control_planes_announce_the_address()
    {
        var spec = New("routedZones: true\nbgp: {asn: 64512, peers: [{address: 10.0.0.1, asn: 64500}]}\n" + Hosts);

        Assert.Equal(("10.214.7.4", null), ($"{spec.Configuration.VirtualAddress}", spec.Front));
        Assert.Equal(
            ["a 10.214.7.62 64500", "b 10.214.7.94 64500", "c 10.214.7.126 64500"],
            spec.Configuration.Bgp!.Peers.Select(peer => $"{peer.Zone} {peer.Address} {peer.Asn}")
        );
        _steps.DidNotReceiveWithAnyArgs().Warn("");
    }

    [Theory]
    [InlineData("10.0.0.10", true, "10.214.7.1")]
    [InlineData("10.0.0.9", true, "10.214.7.4")]
    [InlineData("10.0.0.9", false, "10.214.7.1")]
    public void Another_virtual_address_is_another_endpoint_unless_an_earlier_release_made_the_cluster(
        string address,
        bool isNoted,
        string wanted
    )
    {
        var made = isNoted ? New(Hosts) : New(Hosts) with { Endpoints = null };
        var file = Read(Hosts.Replace("10.0.0.10", address, StringComparison.Ordinal)).Described!;

        var spec = file.Existing(made, _steps);

        Assert.Equal(("https://10.214.7.1:6443", wanted), (spec.Endpoint, new FileEndpoint(file.File).In(spec).VirtualAddress));
    }

    [Fact]
    public void The_endpoint_stays_with_an_exported_file_and_then_with_the_first_again()
    {
        var spec = New(Hosts);
        foreach (var text in new[] { Hosts.Replace("10.0.0.10", "10.214.7.1", StringComparison.Ordinal), Hosts })
        {
            var file = Read(text).Described!;

            spec = file.Existing(spec, _steps);

            Assert.Equal("10.214.7.1", new FileEndpoint(file.File).In(spec).VirtualAddress);
        }
    }

    [Fact]
    public void Hosts_join_and_leave_by_name()
    {
        var changed = Read(Hosts.Replace("name: gpu", "name: other", StringComparison.Ordinal)).Described!.Existing(New(Hosts), _steps);
        Assert.Equal(["other 10.214.7.102"], changed.JoiningHosts.Select(host => $"{host.Name} {host.Address}"));
        Assert.Equal(["gpu"], changed.LeavingHosts.Select(host => host.Name));
        Assert.Contains("named in a file", Assert.Throws<ClusterException>(() => changed.Scaled(3, 1)).Message, StringComparison.Ordinal);
        _steps.DidNotReceiveWithAnyArgs().Warn("");
    }

    [Theory]
    [InlineData("virtualAddress", "networks: {dnsDomain: other}\nvirtualAddress", "differ in \"dnsDomain: other\"")]
    [InlineData("role: witness", "name: witness-1, role: control-plane", "witness-1 cannot change its role")]
    public void What_cannot_change_is_refused(string old, string now, string named) =>
        Assert.Contains(
            named,
            Assert
                .Throws<ClusterException>(() =>
                    Read(Hosts.Replace(old, now, StringComparison.Ordinal)).Described!.Existing(New(Hosts), _steps)
                )
                .Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("ssh: {user: ops}\n", "ssh")]
    [InlineData("controlPlaneEndpoint: api.example.com\n", "the endpoint api.example.com:6443")]
    [InlineData("networks: {pods: 'fd00::/56', services: 'fd01::/112'}\n", "networks that begin with an IPv6 range")]
    [InlineData(Kubeadm + "InitConfiguration\nlocalAPIEndpoint: {bindPort: 8443}\n", "the API servers' port 8443")]
    [InlineData(Kubeadm + "JoinConfiguration\nnodeRegistration: {criSocket: /run/crio.sock}\n", "criSocket")]
    [InlineData(Kubeadm + "ClusterConfiguration\nproxy: {disabled: true}\n", "proxy.disabled")]
    [InlineData(
        Kubeadm + "ClusterConfiguration\napiServer: {extraArgs: [{name: etcd-servers-overrides, value: /events#http://a}]}",
        "etcd-servers-overrides:"
    )]
    [InlineData(Kubeadm + "ClusterConfiguration\napiServer: {extraArgs: [{name: etcd-servers, value: http://a}]}", "etcd-servers:")]
    public void What_is_not_applied_is_said_and_leaves_no_trace(string more, string named)
    {
        Assert.StartsWith($"not applied: {named}", Assert.Single(Read(Hosts + more).Warnings), StringComparison.Ordinal);
        Assert.Equal(New(Hosts).Configuration.Render(), New(Hosts + more).Configuration.Render());
    }

    [Theory]
    [InlineData("/events#http://own", true)]
    [InlineData("/events#http://production", false)]
    public void A_file_with_hosts_keeps_only_the_etcd_that_the_cluster_has(string value, bool isKept)
    {
        const string Own = "hosts: [{address: 10.0.0.1, role: control-plane}]\n";
        var cluster = New("controlPlanes: 1\nworkers: 0\n" + Override("/events#http://own"));

        var changed = Read(Own + Override(value)).Described!.Existing(cluster, _steps);

        Assert.Equal(isKept, changed.Configuration.ApiServerArguments.Any(flag => flag.Value == value));

        static string Override(string value) =>
            $"{Kubeadm}ClusterConfiguration\napiServer: {{extraArgs: [{{name: etcd-servers-overrides, value: {value}}}]}}";
    }

    private UpFile Read(string text)
    {
        var path = Path.Combine(_folder.Path, "cluster.yaml");
        File.WriteAllText(path, text);
        return UpFile.Read(path);
    }

    /// <summary>As later commands find it.</summary>
    private ClusterSpec New(string text)
    {
        var (file, directory) = (Read(text), new ClusterDirectory(_folder.Path, "test"));
        directory.Save(file.Described!.New(ClusterSpec.Create(file.Options, 7, "10.214"), _steps));
        return directory.Load();
    }
}
