using Ballast.Admin.Configuration;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase.Configuration;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Admin.Tests.Configuration;

public sealed class NodeFailureSettingsTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("", true)]
    [InlineData("evictDeadNodes: false", false)]
    public async Task A_new_cluster_evicts_from_dead_nodes_unless_it_is_told_not_to(string line, bool evicts)
    {
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        await ClusterObjects.EnsureKubeadmConfigurationAsync(api, Read(line), Cancel);
        Assert.Equal(evicts, (await ClusterObjects.ConfigurationAsync(api, Cancel)).EvictDeadNodes);
    }

    [Theory]
    [InlineData("evictDeadNodes: true")]
    [InlineData("etcdSelfRepair: false")]
    [InlineData("fencing: true")]
    [InlineData("fencing: false")]
    [InlineData("fencing: {command: ipmi-off}")]
    [InlineData("fencing: {webhook: 'https://power.example.com/off?rack=1'}")]
    public async Task A_cluster_that_exists_is_changed_only_when_told_and_older_builds_can_still_read_it(string line)
    {
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        var (maps, released) = (api.Resources<V1ConfigMap>(), Read("").Render());
        var metadata = new V1ObjectMeta { NamespaceProperty = "kube-system", Name = ClusterObjects.ConfigurationName };
        var data = new Dictionary<string, string> { [ClusterObjects.ConfigurationKey] = released };
        await maps.CreateAsync(new() { Metadata = metadata, Data = data }, Cancel);

        await ClusterObjects.EnsureKubeadmConfigurationAsync(api, Read(""), Cancel);
        Assert.Equal(released, await ApplyAsync(""));
        Assert.Equal(Read(line).Render(), await ApplyAsync(line));
        Assert.Equal(Read(line).Render(), await ApplyAsync(""));
        Assert.NotEqual(released, Read(line).Render());
        Assert.Equal(released, (await maps.GetAsync("kube-system", metadata.Name, Cancel)).Data[ClusterObjects.ConfigurationKey]);

        async Task<string> ApplyAsync(string told)
        {
            var change = new ConfigurationChange(Read(told), []);
            await ClusterObjects.ChangeConfigurationAsync(api, change.On(await ClusterObjects.ConfigurationAsync(api, Cancel)), Cancel);
            return (await ClusterObjects.ConfigurationAsync(api, Cancel)).Render();
        }
    }

    [Theory]
    [InlineData("fencing: maybe", "fencing")]
    [InlineData("fencing: {}", "one of command and webhook")]
    [InlineData("fencing: {command: a, webhook: 'https://example.com'}", "one of command and webhook")]
    [InlineData("fencing: {command: ../../bin/sh}", "the name of a program in /etc/kubernetes/fencing")]
    [InlineData("fencing: {webhook: 'http://example.com'}", "should be an https URL")]
    [InlineData("fencing: {webhook: 'https://admin:secret@example.com'}", "without a password")]
    public void Fencing_that_cannot_work_or_would_not_be_safe_is_refused(string line, string words) =>
        Assert.Contains(words, Assert.Throws<ClusterException>(() => Read(line)).Message, StringComparison.Ordinal);

    /// <summary>From the cluster's file, as a host gets it.</summary>
    private static ClusterConfiguration Read(string line)
    {
        var text = $"hosts: [{{address: 192.0.2.11, role: control-plane}}]\nkubernetesVersion: '1.36'\n{line}\n";
        return ConfigurationTests
            .Init(ClusterFile.Read(ConfigurationFile.Parse(text, "f"), "/", ClusterFileUse.Machines).Cluster.Render())
            .Cluster;
    }
}
