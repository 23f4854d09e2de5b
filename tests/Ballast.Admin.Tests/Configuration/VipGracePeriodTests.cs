using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Admin.Tests.Configuration;

public sealed class VipGracePeriodTests
{
    [Fact]
    public async Task It_is_stored_where_older_builds_ignore_it_and_a_file_changes_it()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        await ClusterObjects.EnsureKubeadmConfigurationAsync(api, File("2500ms"), cancel);
        var map = await api.Resources<V1ConfigMap>().GetAsync("kube-system", "kubeadm-config", cancel);
        var stored = ClusterObjects.ConfigurationIn(map);

        Assert.DoesNotContain("Grace", map.Data["ClusterConfiguration"], StringComparison.Ordinal);
        Assert.Equal(2.5, new ConfigurationChange(File("null"), []).On(stored).VirtualAddressGracePeriod?.TotalSeconds);
        Assert.True(new ConfigurationChange(File("700ms"), []).Changes(stored));
    }

    [Theory]
    [InlineData("3s", "--vip-grace-period=3s")]
    [InlineData("700ms", null)]
    [InlineData("null", null)]
    public void Both_kinds_of_holders_get_it_unless_it_is_the_default(string period, string? flag)
    {
        var (cluster, host) = (File(period), new Host("cp1", IPAddress.Parse("192.0.2.1"), new("/nonexistent")));

        Assert.All(
            [HostProxy.Pod(cluster, host), new HostFiles(cluster, host, TimeProvider.System).Pods.LoadBalancer([], isControlPlane: true)],
            pod => Assert.Equal(flag, pod.Command.SingleOrDefault(word => word.Contains("grace", StringComparison.Ordinal)))
        );
    }

    [Theory]
    [InlineData("0s")]
    [InlineData("41s")]
    [InlineData("soon")]
    public void A_wrong_value_is_refused(string period) =>
        Assert.Contains("virtualAddressGracePeriod", Assert.Throws<ClusterException>(() => File(period)).Message, StringComparison.Ordinal);

    private static ClusterConfiguration File(string period) =>
        ClusterConfiguration.Parse(
            $"""
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            controlPlaneEndpoint: 192.0.2.10:6443
            virtualAddress: 192.0.2.10
            virtualAddressGracePeriod: {period}
            """,
            "file"
        );
}
