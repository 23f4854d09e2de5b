using System.Net;
using System.Text;
using Ballast.Admin.Bird;
using Ballast.Admin.Configuration;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Processes;
using Ballast.Testing.Api;
using Ballast.Testing.Files;
using k8s.Models;

namespace Ballast.Admin.Tests.Configuration;

public sealed class BgpSettingsTests : IDisposable
{
    private const string Hosts = """
        virtualAddress: 10.9.0.10
        hosts:
        - {address: 10.0.1.11, role: control-plane, zone: a}
        - {address: 10.0.2.21, zone: b}

        """;

    private const string Right = """
        bgp:
          asn: 4200000000
          peers:
          - {address: 10.0.1.1, asn: 64500, zone: a, passwordFile: secret}
          - {address: 10.0.2.1, asn: 4200000000, zone: b}
          - {address: "2001:db8::1", asn: 64500, multihop: true}

        """;

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("{peers: [{address: 10.0.1.1, asn: 1}]}", "bgp.asn: is required")]
    [InlineData("{asn: 1.10, peers: [{address: 10.0.1.1, asn: 1}]}", "should be a number from 1 to 4294967294")]
    [InlineData("{asn: 1, peers: [{address: 10.0.1.1, asn: 23456}]}", "AS_TRANS")]
    [InlineData("{asn: 1}", "bgp.peers: is required")]
    [InlineData("{asn: 1, peers: [{address: router, asn: 2}]}", "should be an IP address")]
    [InlineData("{asn: 1, peers: [{address: 10.0.1.1, asn: 2}, {address: 10.0.1.1, asn: 2, zone: a}]}", "listed twice")]
    [InlineData("{asn: 1, peers: [{address: 10.0.1.1, asn: 2, password: x}]}", "passwordFile")]
    [InlineData("{asn: 1, peers: [{address: 10.0.2.1, asn: 2, zone: b}]}", "none is for the control plane hosts[0]")]
    [InlineData("{asn: 1, peers: [{address: '2001:db8::1', asn: 2}]}", "IP family of virtualAddress")]
    [InlineData("{asn: 1, peers: [{address: 10.0.2.21, asn: 2}]}", "is an address of the cluster")]
    public void What_cannot_work_is_refused(string bgp, string words) =>
        Assert.Contains(words, Assert.Throws<ClusterException>(() => Read($"bgp: {bgp}")).Message, StringComparison.Ordinal);

    [Fact]
    public void A_spoiled_file_is_read_or_refused_with_a_line() =>
        SpoiledFiles.Check<ClusterException>(Hosts + Right, text => Parse(text), 400);

    [Fact]
    public void A_host_gets_the_peers_and_passwords_of_its_zone_and_a_worker_needs_them_only_for_a_pool()
    {
        File.WriteAllText(Path.Combine(_folder.Path, "secret"), "s3cret \r\n", new UTF8Encoding(encoderShouldEmitUTF8Identifier: true));
        var (file, pooled) = (Read(Right), Read(Right + "loadBalancerServices: {pool: [10.9.1.0/24]}"));

        Assert.Equal(["10.0.1.1", "2001:db8::1"], PeersOf(file, host: 0));
        Assert.Null(PeersOf(file, host: 1));
        Assert.Equal(["10.0.2.1", "2001:db8::1"], PeersOf(pooled, host: 1));
        Assert.Equal("s3cret\n", Assert.Single(HostSetup.FilesOf(file, file.Hosts[0])).Text);
        Assert.Empty(HostSetup.FilesOf(file, file.Hosts[1]));

        static IEnumerable<string>? PeersOf(ClusterFile of, int host) =>
            BirdConfiguration.Of(of.Cluster, host == 0, of.SettingsOf(of.Hosts[host]).Zone)?.Bgp.Peers.Select(peer => $"{peer.Address}");
    }

    [Theory]
    [InlineData("")]
    [InlineData("a\"; import all; #")]
    [InlineData("two\nlines")]
    public void A_password_that_would_not_stay_text_in_the_configuration_is_refused(string password)
    {
        var path = Path.Combine(_folder.Path, "secret");
        File.WriteAllText(path, password);
        Assert.Contains(
            "must be one line",
            Assert.Throws<ClusterException>(() => BgpPassword.Read(path)).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("10.0.1.11", true)]
    [InlineData("2001:db8::11", false)]
    public async Task BIRD_takes_the_configuration(string host, bool bfd)
    {
        var path = Path.Combine(_folder.Path, "bird.conf");
        var cluster = Read(Right + "loadBalancerServices: {pool: [10.9.1.0/24, '2001:db8:1::/120']}").Cluster;
        var bird = BirdConfiguration.Of(cluster, isControlPlane: true, "a")! with { Bgp = cluster.Bgp! with { Bfd = bfd } };
        var text = bird.Render(IPAddress.Parse(host), _ => "it's #1; {}");
        await File.WriteAllTextAsync(path, text, Cancel);

        Assert.Null((await new ProcessSpec(InstalledPrograms.Find("bird")!, "-p", "-c", path).RunAsync(Cancel)).Failure);
    }

    [Fact]
    public void A_pool_that_a_host_cannot_announce_gets_a_warning() =>
        Assert.Contains(
            "hosts[1] has none in the IP family of 10.9.1.1",
            Assert.Single(
                Read("bgp: {asn: 1, peers: [{address: 10.0.1.1, asn: 2, zone: a}]}\nloadBalancerServices: {pool: [10.9.1.1]}").Warnings
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void Only_a_peer_whose_session_changes_has_to_answer()
    {
        var bird = BirdConfiguration.Of(Read(Right).Cluster, isControlPlane: true, "a")!;
        var before = bird.Render(IPAddress.Loopback, _ => "old");

        Assert.Equal(["10.0.1.1", "2001:db8::1"], BirdConfiguration.ChangedPeers("", before));
        Assert.Equal(
            ["10.0.1.1"],
            BirdConfiguration.ChangedPeers(before, (bird with { Endpoints = [] }).Render(IPAddress.Loopback, _ => "new"))
        );
    }

    [Fact]
    public void An_endpoint_that_has_gone_is_no_reason_to_change_a_host()
    {
        var bird = BirdConfiguration.Of(Read(Right).Cluster, isControlPlane: true, "a")!;
        var both = TextOf(bird with { Endpoints = ["10.9.0.9", "10.9.0.10"] });

        Assert.NotEqual(both, TextOf(bird));
        Assert.Equal(both, TextOf(bird.After(both)));

        static string TextOf(BirdConfiguration of) => of.Render(IPAddress.Loopback, _ => "");
    }

    [Fact]
    public async Task The_cluster_stores_it_where_older_builds_do_not_look_and_an_upgrade_neither_changes_nor_loses_it()
    {
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        var file = Read(Right).Cluster;
        await ClusterObjects.EnsureKubeadmConfigurationAsync(api, file, Cancel);

        var stored = await ClusterObjects.ConfigurationAsync(api, Cancel);
        var map = await api.Resources<V1ConfigMap>().GetAsync("kube-system", ClusterObjects.ConfigurationName, Cancel);

        Assert.Equal(file.Bgp, stored.Bgp);
        Assert.DoesNotContain("bgp", map.Data[ClusterObjects.ConfigurationKey], StringComparison.Ordinal);
        Assert.Equal(file.Bgp, new ConfigurationChange(file with { Bgp = null }, []).On(stored).Bgp);
        Assert.Throws<ClusterException>(() => new ConfigurationChange(file with { Bgp = file.Bgp! with { Asn = 1 } }, []).On(stored));
    }

    private ClusterFile Read(string more) => Parse(Hosts + more);

    private ClusterFile Parse(string text) =>
        ClusterFile.Read(ConfigurationFile.Parse(text, "cluster.yaml"), _folder.Path, ClusterFileUse.Machines);
}
