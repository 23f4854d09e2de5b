using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy;

/// <summary>The file of <c>--config</c>. As upstream, an empty text or a period of zero stands for the default.</summary>
internal sealed record KubeProxyConfiguration
{
    private const string Version = "kubeproxy.config.k8s.io/v1alpha1";

    public string? BindAddress { get; init; }
    public string? HostnameOverride { get; init; }
    public string? HealthzBindAddress { get; init; }
    public string? MetricsBindAddress { get; init; }
    public string? Mode { get; init; }
    public string? ClusterCIDR { get; init; }
    public string? DetectLocalMode { get; init; }
    public IReadOnlyList<string>? NodePortAddresses { get; init; }
    public ClientFields? ClientConnection { get; init; }
    public DetectLocalFields? DetectLocal { get; init; }
    public NftablesFields? Nftables { get; init; }
    public NftablesFields? Iptables { get; init; }
    public ConntrackFields? Conntrack { get; init; }

    /// <summary>The fields that were accepted, but have no effect.</summary>
    internal IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <exception cref="UsageException">Names every field that is wrong.</exception>
    public static KubeProxyConfiguration Load(string path)
    {
        var file = ConfigurationFile.Read(path);
        var read = Read(file.Document());
        file.Check();
        return read with { Warnings = file.Warnings };
    }

    /// <summary>What is wrong is reported to the document's file.</summary>
    public static KubeProxyConfiguration Read(ConfigurationField document)
    {
        var read = document.OfKind(nameof(KubeProxyConfiguration), Version).As<KubeProxyConfiguration>();
        var mode = document["mode"].OneOf("nftables", "iptables", "ipvs");
        // Upstream's default mode is iptables, and takes its settings from that section.
        var rules =
            mode is null ? (document["nftables"].IsDefault() ? "iptables" : "nftables")
            : mode == "nftables" ? mode
            : "iptables";
        CheckValues(document, rules);
        WarnOfHarmless(document, rules);
        return read with
        {
            BindAddress = document["bindAddress"].Text(),
            HostnameOverride = document["hostnameOverride"].Text(),
            HealthzBindAddress = document["healthzBindAddress"].Text(),
            MetricsBindAddress = document["metricsBindAddress"].Text(),
            ClusterCIDR = document["clusterCIDR"].Text(),
            DetectLocalMode = document["detectLocalMode"].OneOf("ClusterCIDR", "NodeCIDR", "BridgeInterface", "InterfaceNamePrefix"),
            NodePortAddresses = read.NodePortAddresses is [] ? null : read.NodePortAddresses,
            Mode = "nftables",
            Nftables = rules == "nftables" ? read.Nftables : read.Iptables,
        };
    }

    private static void CheckValues(ConfigurationField document, string rules)
    {
        if (document["bindAddress"].Text() is { } address && Parsed.Address(address) is null)
            document["bindAddress"].Refuse($"\"{address}\" is not an IP address");
        foreach (var field in new[] { document["healthzBindAddress"], document["metricsBindAddress"] })
        {
            if (field.Text() is { } text && !IPEndPoint.TryParse(text, out _))
                field.Refuse($"\"{text}\" is not ip:port, like 0.0.0.0:10249");
        }
        foreach (var field in document["nodePortAddresses"].Items().Where(item => item.Text() != "primary").Append(document["clusterCIDR"]))
        {
            if (field.Text() is { } text && text.Split(',').Any(range => Parsed.Network(range) is null))
                field.Refuse($"\"{text}\" is not a CIDR like 10.244.0.0/16");
        }
        if (document[rules]["masqueradeBit"].Number() is < 0 or > 31)
            document[rules]["masqueradeBit"].Refuse("must be between 0 and 31");
        var period = document[rules]["syncPeriod"].Duration() is { Ticks: not 0 } given ? given : TimeSpan.FromSeconds(30);
        if (period.TotalSeconds is < 1 or > 86400)
            document[rules]["syncPeriod"].Refuse("must be between 1s and 24h");
        if (document[rules]["minSyncPeriod"].Duration() is { } pause && (pause < TimeSpan.Zero || pause > period))
            document[rules]["minSyncPeriod"].Refuse("must be between 0s and syncPeriod");
        string[] limits = ["maxPerCore", "min", "tcpEstablishedTimeout", "tcpCloseWaitTimeout", "udpTimeout", "udpStreamTimeout"];
        foreach (var field in limits.Select(name => document["conntrack"][name]).Where(field => field.Value?.ToString() is ['-', ..]))
            field.Refuse("must not be negative");
    }

    private static void WarnOfHarmless(ConfigurationField document, string rules)
    {
        const string Nftables = "Services are always served with nftables";
        document["mode"].Ignore(Nftables, "nftables");
        document["ipvs"].Ignore(Nftables);
        if (rules == "nftables" ? !document["iptables"].IsDefault() : !document["nftables"].IsDefault())
            document[rules == "nftables" ? "iptables" : "nftables"].Warn($"has no effect: in this mode the section {rules} counts");
        document["iptables"]["localhostNodePorts"].Ignore("node ports are not served on localhost");
        document["bindAddressHardFail"].Ignore("a port that cannot be bound always ends the process", "true", "false");
        document["configSyncPeriod"].Ignore("Services are watched, not listed again", "15m");
        document["enableProfiling"].Ignore("no profiling endpoint is served");
        document["featureGates"].Ignore("kube-proxy has no optional features");
        document["logging"].Ignore("the log has one format; use --v for its level");
        document["oomScoreAdj"].Ignore("the kubelet sets that", "-999");
        document["portRange"].Ignore("upstream does not use it either");
        document["showHiddenMetricsForVersion"].Ignore("no metrics are hidden");
        document["winkernel"].Ignore("it is for Windows");
        document["windowsRunAsService"].Ignore("it is for Windows");
        document["clientConnection"]["qps"].Ignore("the client sets itself no rate", "0", "5");
        document["clientConnection"]["burst"].Ignore("the client sets itself no rate", "0", "10");
        // Earlier releases took anything in these two sections.
        WarnOfUnknown(document["clientConnection"], "kubeconfig", "acceptContentTypes", "contentType", "qps", "burst");
        WarnOfUnknown(document["iptables"], "masqueradeAll", "masqueradeBit", "syncPeriod", "minSyncPeriod", "localhostNodePorts");
    }

    private static void WarnOfUnknown(ConfigurationField section, params string[] known)
    {
        foreach (var (_, field) in section.Entries().Where(entry => !known.Contains(entry.Key)))
            field.Ignore($"the fields here are {string.Join(", ", known)}");
    }

    internal sealed record ClientFields(string? Kubeconfig, string? AcceptContentTypes, string? ContentType);

    internal sealed record DetectLocalFields(string? BridgeInterface, string? InterfaceNamePrefix);

    internal sealed record NftablesFields(bool MasqueradeAll, int? MasqueradeBit, TimeSpan SyncPeriod, TimeSpan MinSyncPeriod);

    internal sealed record ConntrackFields(
        int? MaxPerCore,
        int? Min,
        TimeSpan? TcpEstablishedTimeout,
        TimeSpan? TcpCloseWaitTimeout,
        bool TcpBeLiberal,
        TimeSpan UdpTimeout,
        TimeSpan UdpStreamTimeout
    );
}
