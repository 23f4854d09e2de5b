using Ballast.Admin.Configuration;
using Ballast.Admin.Phases;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.PodEncryption;

namespace Ballast.Admin.Tests.Configuration;

public sealed class PodEncryptionTests
{
    private const string On = "networks: {encryption: WireGuard}";
    private const string Kubeadm = "\n---\napiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n";

    [Theory]
    [InlineData(On, WireGuardStage.Require)]
    [InlineData(Kubeadm + "podNetwork: {encryption: wireguard}", WireGuardStage.Require)]
    [InlineData("networks: {encryption: none}", WireGuardStage.Off)]
    [InlineData("", null)]
    public void The_setting_reaches_the_hosts_and_an_export(string text, WireGuardStage? stage)
    {
        Assert.Equal(stage, ClusterConfiguration.Parse(Read(text).Cluster.Render(), "file").WireGuard);
        Assert.Equal(stage, Read(ClusterFileWriter.Write(Read(text)), hosts: "").Cluster.WireGuard);
    }

    [Theory]
    [InlineData("networks: {encryption: ipsec}", "use none or wireguard")]
    [InlineData(On + Kubeadm + "podNetwork: {disabled: true}", "another network plugin")]
    [InlineData(On + Kubeadm + "proxy: {disabled: true}", "another network plugin")]
    [InlineData(On + Kubeadm + "podNetwork: {encryption: none}", "remove one of the two")]
    public void What_cannot_work_is_refused(string text, string why) =>
        Assert.Matches(why, Assert.Throws<ClusterException>(() => Read(text)).Message);

    [Fact]
    public void So_is_skipping_the_pod_network() =>
        Assert.Throws<ClusterException>(() => AddonPhase.Without(["addon/pod-network"], Read(On).Cluster));

    [Fact]
    public void An_upgrade_does_not_change_it()
    {
        ClusterConfiguration on = new() { WireGuard = WireGuardStage.Require },
            off = new() { WireGuard = WireGuardStage.Off };

        Assert.Equal("ballast apply changes it", Assert.Throws<ClusterException>(() => new ConfigurationChange(on, []).On(new())).Hint);
        Assert.Throws<ClusterException>(() => new ConfigurationChange(off, []).On(on));
        Assert.False(new ConfigurationChange(off, []).Changes(new()));
        Assert.False(new ConfigurationChange(new(), []).Changes(on));
    }

    private static ClusterFile Read(string text, string hosts = "hosts: [{address: 10.0.0.11, role: control-plane}]\n") =>
        ClusterFile.Read(ConfigurationFile.Parse(hosts + text, "cluster.yaml"), "/", ClusterFileUse.Machines);
}
