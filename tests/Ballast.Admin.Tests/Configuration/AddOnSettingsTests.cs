using Ballast.Admin.Configuration;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Tests.Configuration;

public sealed class AddOnSettingsTests
{
    [Theory]
    [InlineData("charts: [{name: a, chart: 'oci://r.example.com/a'}]", "charts[0].version: is required")]
    [InlineData("charts: [{name: a, chart: a, repo: 'https://example.com'}]", "charts[0].version: is required")]
    [InlineData("charts: [{name: a, chart: --a, repo: 'https://example.com', version: 1}]", "only the chart's name")]
    [InlineData("charts: [{name: a, chart: 'git://example.com/a'}]", "should begin with oci:// or https://")]
    [InlineData("charts: [{name: Shop, chart: a}]", "charts[0].name")]
    [InlineData("charts: [{name: a, chart: a}, {name: a, chart: b}]", "charts[0] has the same name and namespace")]
    [InlineData("charts: [{name: a, chart: a, values: a.yaml}]", "a file goes into valuesFile")]
    [InlineData("charts: [{name: a, chart: a, timeout: 0s}]", "choose from 1s to 24h")]
    [InlineData("networks: {mtu: 576}", "networks.mtu")]
    [InlineData("ingress: {enabled: true, address: 10.0.0.200}", "is not in loadBalancerServices.pool")]
    public void A_mistake_is_named(string text, string cause) =>
        Assert.Contains(cause, Assert.Throws<ClusterException>(() => Read(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("ingress: {image: traefik}", "has no effect without")]
    [InlineData("ingress: {enabled: true}", "do not move when a node fails")]
    public void What_is_likely_a_mistake_gets_a_warning(string text, string words) =>
        Assert.Contains(words, Assert.Single(Read(text).Warnings), StringComparison.Ordinal);

    [Fact]
    public void Paths_are_relative_to_the_file_and_a_version_stays_as_written()
    {
        var chart = Read("charts: [{name: a, chart: charts/a, version: 1.10, valuesFile: a.yaml, values: {any: {field: 1}}}]").Charts[0];
        Assert.Equal(
            ("/site/charts/a", "1.10", "/site/a.yaml", "default"),
            (chart.Chart, chart.Version, chart.ValuesFile, chart.Namespace)
        );
    }

    private static ClusterFile Read(string text) =>
        ClusterFile.Read(
            ConfigurationFile.Parse($"hosts: [{{address: 10.0.0.11, role: control-plane}}]\n{text}", "cluster.yaml"),
            "/site",
            ClusterFileUse.Machines
        );
}
