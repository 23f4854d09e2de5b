using Ballast.Admin.Configuration;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase.Configuration;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Admin.Tests.Configuration;

public sealed class AddressSettingsTests
{
    private const string Both = "virtualAddress: 192.0.2.10, loadBalancerServices: {pool: [192.0.2.200-192.0.2.220]}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("virtualAddress: 192.0.2.10/24", "should be a free IP address")]
    [InlineData("virtualAddress: 10.96.0.5", "is in the range of the pods or Services")]
    [InlineData("virtualAddress: 192.0.2.10, controlPlaneEndpoint: 'api:443'", "the endpoint's port is 443")]
    [InlineData("virtualAddress: 192.0.2.10, apiServer: {extraArgs: [{name: bind-address, value: 0.0.0.0}]}", "remove bind-address")]
    [InlineData("virtualAddress: 192.0.2.10, loadBalancerServices: {pool: [192.0.2.0/24]}", "is in loadBalancerServices.pool")]
    [InlineData("controlPlaneEndpoint: 192.0.2.10, loadBalancerServices: {pool: [192.0.2.0/24]}", "the control plane's endpoint")]
    [InlineData("loadBalancerServices: {pool: [10.244.3.0/24]}", "overlaps 10.244.0.0/16")]
    [InlineData("loadBalancerServices: {pool: [192.0.2.200-220]}", "should be an address, a range")]
    [InlineData("loadBalancerServices: {enabled: true}, proxy: {disabled: true}", "needs kube-proxy")]
    public void What_cannot_work_is_refused(string fields, string words) =>
        Assert.Contains(words, Assert.Throws<ClusterException>(() => Read(fields)).Message, StringComparison.Ordinal);

    [Fact]
    public void The_address_is_in_the_certificate_beside_a_name_for_it() =>
        Assert.Equal(
            ["api.example.com", "2001:db8::10"],
            Read("virtualAddress: '2001:db8::10', controlPlaneEndpoint: api.example.com").NamesInCertificates
        );

    [Theory]
    [InlineData("", true)]
    [InlineData("loadBalancerServices: {enabled: false}", false)]
    [InlineData("proxy: {disabled: true}", null)]
    [InlineData("controllerManager: {extraArgs: [{name: cloud-provider, value: external}]}", null)]
    public void A_new_cluster_gives_Services_addresses_unless_something_else_will(string fields, bool? enabled) =>
        Assert.Equal(enabled, Read(fields).WithDefaultsOfNew(new()).LoadBalancerServices?.Enabled);

    [Fact]
    public async Task A_cluster_that_exists_is_changed_only_when_told_and_older_builds_can_still_read_it()
    {
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        await ClusterObjects.EnsureKubeadmConfigurationAsync(api, Read(""), Cancel);
        await ClusterObjects.EnsureKubeadmConfigurationAsync(api, Read("").WithDefaultsOfNew(new()), Cancel);
        var old = await ClusterObjects.ConfigurationAsync(api, Cancel);
        Assert.Null(new ConfigurationChange(Read(""), []).On(old).LoadBalancerServices);

        var told = Read("loadBalancerServices: {pool: [192.0.2.192/28]}");
        await ClusterObjects.ChangeConfigurationAsync(api, new ConfigurationChange(told, []).On(old), Cancel);
        var changed = await ClusterObjects.ConfigurationAsync(api, Cancel);
        Assert.Equal(told.LoadBalancerServices, new ConfigurationChange(Read(""), []).On(changed).LoadBalancerServices);
        var map = await api.Resources<V1ConfigMap>().GetAsync("kube-system", ClusterObjects.ConfigurationName, Cancel);
        Assert.Equal(Read("").Render(), map.Data[ClusterObjects.ConfigurationKey]);
    }

    [Theory]
    [InlineData("virtualAddress: 192.0.2.11", "an upgrade changes only")]
    [InlineData("loadBalancerServices: {pool: [192.0.2.0/24]}", "the virtual address would stop working")]
    public void An_upgrade_leaves_the_address_alone(string fields, string words) =>
        Assert.Contains(
            words,
            Assert.Throws<ClusterException>(() => new ConfigurationChange(Read(fields), []).On(Read(Both))).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void The_clusters_file_passes_both_on()
    {
        var text = $"{{hosts: [{{address: 192.0.2.11, role: control-plane}}], {Both}}}";
        var file = ClusterFile.Read(ConfigurationFile.Parse(text, "f"), "/", ClusterFileUse.Machines);
        var passed = ConfigurationTests.Init(file.Cluster.Render()).Cluster;
        Assert.Equal((Read(Both).VirtualAddress, Read(Both).LoadBalancerServices), (passed.VirtualAddress, passed.LoadBalancerServices));
    }

    private static ClusterConfiguration Read(string fields) =>
        ConfigurationTests.Init($"{{apiVersion: kubeadm.k8s.io/v1beta4, kind: ClusterConfiguration, {fields}}}").Cluster;
}
