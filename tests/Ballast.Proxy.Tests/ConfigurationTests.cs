using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Services;
using Ballast.Testing.Files;

namespace Ballast.Proxy.Tests;

public sealed class ConfigurationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_file_like_kubeadms_is_read_and_flags_override_it()
    {
        var file = Write(
            """
            clientConnection: {burst: 0, kubeconfig: /kubeconfig.conf}
            clusterCIDR: 10.244.0.0/16,fd01::/56
            conntrack: {maxPerCore: 0, min: null, tcpCloseWaitTimeout: 0s, tcpEstablishedTimeout: null, udpTimeout: 1m}
            detectLocalMode: InterfaceNamePrefix
            detectLocal: {bridgeInterface: "", interfaceNamePrefix: cali}
            healthzBindAddress: ""
            hostnameOverride: from-file
            ipvs: {strictARP: false}
            nftables: {masqueradeAll: true, masqueradeBit: null, minSyncPeriod: 0s, syncPeriod: 0s}
            """
        );

        var read = await ReadAsync($"--config={file}", "--hostname-override=node");

        Assert.Equal(
            ("node", 2, 10256, true, 30),
            (read.NodeName, read.ClusterCidrs.Count, read.Healthz!.Port, read.MasqueradeAll, read.SyncPeriod.Seconds)
        );
        Assert.Equal(
            ["nf_conntrack_tcp_timeout_established=86400", "nf_conntrack_udp_timeout=60"],
            read.Conntrack.Select(s => $"{s.Key}={s.Value}")
        );
        Assert.Equal(["nf_conntrack_udp_timeout"], read.NamedConntrack);
        Assert.Contains(new ServiceRules(read).Base(IPFamily.V4, [], []).OfType<NftChain>(), chain =>
            chain.Rules.Contains("iifname != \"cali*\"", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(2_000_000, 1, 1_048_576)]
    [InlineData(2_000_000, 3_000_000, 3_000_000)]
    [InlineData(1, 131_072, 131_072)]
    public async Task Only_the_minimum_raises_the_conntrack_table_beyond_a_million(int perCore, int min, long expected) =>
        Assert.Equal(
            expected,
            (await ReadAsync($"--conntrack-max-per-core={perCore}", $"--conntrack-min={min}")).Conntrack["nf_conntrack_max"]
        );

    [Fact]
    public async Task Empty_flags_turn_a_server_off_or_choose_the_default_mode() =>
        Assert.True(
            await ReadAsync("--healthz-bind-address=", "--metrics-bind-address=", "--proxy-mode=", "--detect-local-mode=")
                is { Healthz: null, Metrics: null, PodInterface: null }
        );

    [Fact]
    public void An_unknown_field_is_named() =>
        Assert.Contains(
            "line 3: conntrack.max: unknown field",
            Assert.Throws<UsageException>(() => KubeProxyConfiguration.Load(Write("conntrack: {max: 1}"))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("clientConnection", "timeout", "5s")]
    [InlineData("clientConnection", "retry", "{times: 3}")]
    [InlineData("iptables", "masqueradeBits", "14")]
    public void An_unknown_field_that_an_earlier_release_took_gets_a_warning(string section, string name, string value) =>
        Assert.Contains(
            $"line 3: {section}.{name}: has no effect",
            Assert.Single(KubeProxyConfiguration.Load(Write($"{section}: {{{name}: {value}}}")).Warnings),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_file_for_another_mode_is_served_with_nftables_and_says_so()
    {
        var read = KubeProxyConfiguration.Load(
            Write("mode: ipvs\nipvs: {strictARP: true}\niptables: {masqueradeAll: true}\nlogging: {verbosity: 0}")
        );
        Assert.Equal(("nftables", true), (read.Mode, read.Nftables!.MasqueradeAll));
        Assert.Collection(
            read.Warnings,
            warning => Assert.Contains("line 3: mode: has no effect", warning, StringComparison.Ordinal),
            warning => Assert.Contains("line 4: ipvs: has no effect", warning, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void No_text_ends_in_another_exception() =>
        SpoiledFiles.Check<UsageException>(
            "mode: nftables\nbindAddress: 0.0.0.0\nclusterCIDR: 10.244.0.0/16\nmetricsBindAddress: 0.0.0.0:10249\n"
                + "nodePortAddresses: [primary]\nconntrack:\n  min: 1\nnftables:\n  syncPeriod: 5s\n  masqueradeBit: 1",
            text => KubeProxyConfiguration.Load(Write(text)),
            count: 500
        );

    private static async Task<ProxyOptions> ReadAsync(params string[] arguments)
    {
        ProxyOptions? read = null;
        var command = ComponentCommand.Create("kube-proxy", "", set =>
        {
            var flags = new ProxyFlags(set);
            return (_, _) =>
            {
                read = flags.Options();
                return Task.FromResult(0);
            };
        });
        Assert.Equal(0, await CommandLine.InvokeAsync(new("ballast") { command }, ["kube-proxy", .. arguments]));
        return read!;
    }

    private string Write(string fields)
    {
        var path = Path.Combine(_folder, "config.conf");
        File.WriteAllText(path, $"apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n{fields}");
        return path;
    }
}
