using k8s;

namespace Ballast.Client.Tests.Connections;

public sealed class ConnectionSettingsTests
{
    [Theory]
    [InlineData("https://192.0.2.21:6444", "kubernetes", true)]
    [InlineData("https://[2001:db8::21]:6444", "kubernetes", true)]
    [InlineData("https://192.0.2.10:6443", "kubernetes", false)]
    [InlineData("https://api.example.com:6444", null, false)]
    public void A_node_pings_less_only_behind_its_own_load_balancer(string server, string? tlsServerName, bool isBalanced)
    {
        var config = new KubernetesClientConfiguration { Host = server, TlsServerName = tlsServerName };

        Assert.Equal(isBalanced, ConnectionSettings.IsNodeLocal(config));
    }
}
