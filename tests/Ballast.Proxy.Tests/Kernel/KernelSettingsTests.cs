using System.Net;
using Ballast.Client.Events;
using Ballast.Proxy.Kernel;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.Kernel;

/// <summary>A folder stands for <c>/proc/sys/net</c>, and every program fails.</summary>
public sealed class KernelSettingsTests : IDisposable, IEventRecorder
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly List<string> _events = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(KernelSettings.ConntrackMax, 50, "100")]
    [InlineData(KernelSettings.ConntrackMax, 200, "200")]
    [InlineData("nf_conntrack_udp_timeout", 50, "50")]
    public async Task Only_the_conntrack_table_never_shrinks(string name, long value, string expected)
    {
        var file = Write($"netfilter/{name}", "100\n");
        await Settings(new("node") { Conntrack = new Dictionary<string, long> { [name] = value } }).ApplyAsync(Cancel);
        Assert.Equal(expected, File.ReadAllText(file).Trim());
        Assert.Empty(_events);
    }

    [Theory]
    [InlineData(true, "the kernel module br_netfilter cannot be loaded: install it for the running kernel")]
    [InlineData(false, null)]
    public async Task Only_the_default_pod_network_fails_without_br_netfilter(bool isDefault, string? failure)
    {
        var settings = Settings(new("node") { ClusterCidrs = [IPNetwork.Parse("10.244.0.0/16")], PodRoutes = isDefault });
        await settings.ApplyAsync(Cancel);
        Assert.Equal(failure, settings.BridgeFailure);
        Assert.StartsWith("cannot set net.ipv4.conf.all.forwarding to 1: ", settings.ForwardingFailure, StringComparison.Ordinal);

        Write("ipv4/conf/all/forwarding", "0\n");
        Write("bridge/bridge-nf-call-iptables", "0\n");
        await settings.ApplyAsync(Cancel);

        Assert.Equal((null, null), (settings.BridgeFailure, settings.ForwardingFailure));
    }

    [Fact]
    public async Task What_the_cluster_does_not_need_is_left_to_the_administrator()
    {
        string[] files = [Write("netfilter/named", "0"), Write("netfilter/default", "0"), Write("bridge/bridge-nf-call-iptables", "0")];
        var settings = Settings(
            new("node")
            {
                ClusterCidrs = [IPNetwork.Parse("10.244.0.0/16")],
                Conntrack = new Dictionary<string, long> { ["named"] = 5, ["default"] = 5 },
                NamedConntrack = ["named"],
            }
        );
        await settings.ApplyAsync(Cancel);
        Assert.Equal(["5", "5", "0"], files.Select(File.ReadAllText));

        Array.ForEach(files, file => File.WriteAllText(file, "0"));
        await settings.ApplyAsync(Cancel);

        Assert.Equal(["5", "0", "0"], files.Select(File.ReadAllText));
    }

    void IEventRecorder.Event(V1ObjectReference about, string type, string reason, string message, string? action)
    {
        Assert.Equal(("v1", "Node"), (about.ApiVersion, about.Kind));
        _events.Add(message);
    }

    private KernelSettings Settings(ProxyOptions options) =>
        new(
            options with
            {
                SysctlFolder = _folder,
            },
            new("false"),
            new("node", this, new(NullLoggerFactory.Instance, TimeProvider.System)),
            NullLogger.Instance
        );

    private string Write(string name, string value)
    {
        var file = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, value);
        return file;
    }
}
