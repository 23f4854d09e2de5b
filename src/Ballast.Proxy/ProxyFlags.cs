using System.Net;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Proxy.Dns;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;

namespace Ballast.Proxy;

/// <summary>Upstream's flags, and those for what upstream leaves to add-ons. The latter are off unless given.</summary>
internal sealed class ProxyFlags(FlagSet flags)
{
    private readonly Flag<string> _config = flags.String("config", "", "A KubeProxyConfiguration file; flags override it.");
    private readonly Flag<string> _node = flags.String(
        "hostname-override",
        "",
        "The name of this node; the machine's host name by default."
    );
    private readonly Flag<string> _address = flags.String(
        "bind-address",
        "0.0.0.0",
        "This node's primary IP address. --cluster-dns needs it."
    );
    private readonly Flag<string> _mode = flags.String("proxy-mode", "nftables", "Only nftables is supported.");
    private readonly Flag<IReadOnlyList<string>> _pods = flags.StringSlice(
        "cluster-cidr",
        [],
        "The range of all pods, one for each IP family. Traffic to a cluster IP from outside it is masqueraded."
    );
    private readonly Flag<IReadOnlyList<string>> _nodePorts = flags.StringSlice(
        "nodeport-addresses",
        ["primary"],
        "Node ports are served on this node's addresses within these CIDRs, or on its primary addresses."
    );
    private readonly Flag<bool> _masqueradeAll = flags.Bool("masquerade-all", false, "Masquerade all traffic to cluster IPs.");
    private readonly Flag<int> _bit = flags.Int(
        "iptables-masquerade-bit",
        14,
        "The bit of the packet mark that asks for masquerading, 0 to 31."
    );
    private readonly Flag<TimeSpan> _period = flags.Duration(
        "iptables-sync-period",
        TimeSpan.FromSeconds(30),
        "How often to sync the rules and routes even if no change was noticed."
    );
    private readonly Flag<TimeSpan> _pause = flags.Duration(
        "iptables-min-sync-period",
        TimeSpan.Zero,
        "The minimum time between updates of the Service rules."
    );
    private readonly Flag<string> _healthz = flags.String(
        "healthz-bind-address",
        "0.0.0.0:10256",
        "ip:port for /healthz, /livez and /readyz; empty for none."
    );
    private readonly Flag<string> _metrics = flags.String(
        "metrics-bind-address",
        "127.0.0.1:10249",
        "ip:port for /metrics; empty for none."
    );
    private readonly Flag<string> _detect = flags.String(
        "detect-local-mode",
        "ClusterCIDR",
        "How traffic from pods is recognized: ClusterCIDR, NodeCIDR, BridgeInterface or InterfaceNamePrefix."
    );
    private readonly Flag<string> _bridge = flags.String("pod-bridge-interface", "", "The pods' bridge, for BridgeInterface.");
    private readonly Flag<string> _prefix = flags.String(
        "pod-interface-name-prefix",
        "",
        "What their interfaces begin with, for InterfaceNamePrefix."
    );
    private readonly ConntrackFlags _conntrack = new(flags);
    private readonly Flag<bool> _routes = flags.Bool(
        "pod-routes",
        false,
        "Route each node's pod range to that node, in VXLAN if they share no link, and masquerade traffic that leaves --cluster-cidr."
    );
    private readonly Flag<string> _forward = flags.String(
        "forward-rules",
        "cluster",
        "What --pod-routes lets through a FORWARD policy of DROP: cluster (pods, nodes and Services), all (anybody to a pod), or none."
    );
    private readonly Flag<string> _cni = flags.String(
        "cni-conf-dir",
        "",
        "Link a CNI configuration for this node's pod ranges into this folder, as soon as the rules are in place."
    );
    private readonly Flag<string> _cniState = flags.String(
        "cni-state-dir",
        "/run/ballast/cni",
        "Holds that configuration and the pods' addresses. A reboot must empty it."
    );
    private readonly Flag<bool> _policies = flags.Bool("network-policies", false, "Enforce NetworkPolicies for the pods of this node.");
    private readonly Flag<bool> _probe = flags.Bool(
        "probe-nodes",
        false,
        "Probe the other nodes, and avoid the endpoints on one that stops answering or whose pods cannot be reached."
    );
    private readonly Flag<string> _probeState = flags.String("probe-state-file", "", "Keeps the findings of --probe-nodes for a restart.");
    private readonly Func<TimeSpan> _gracePeriod = VipGracePeriod.Declare(flags);
    private readonly Flag<string> _balancer = flags.String(
        "load-balancer-status",
        "",
        "The --status-bind-address of this node's load balancer. Clients of the Service kubernetes leave the API servers that it ejects."
    );
    private readonly Flag<string> _dns = flags.String(
        "cluster-dns",
        "",
        "Answer DNS queries to this IP address on this node, unless a Service in kube-system has it."
    );
    private readonly Flag<string> _domain = flags.String("cluster-domain", "cluster.local", "The DNS domain of the cluster.");
    private readonly Flag<string> _resolvers = flags.String(
        "resolv-conf",
        "/etc/resolv.conf",
        "The file that lists the resolvers for all other names, unless the cluster has dns.forwarders."
    );
    private readonly Flag<string> _netns = flags.String("resolv-netns", "", "The path of a network namespace to ask those resolvers from.");
    private readonly Flag<string> _state = flags.String(
        "dns-state-file",
        "",
        "Keeps the cluster's names and DNS settings for a restart while the API is down."
    );

    public Flag<string> Kubeconfig { get; } =
        flags.String("kubeconfig", "", "Where the API server is, and the credentials for it. In a pod, its service account by default.");

    public Flag<bool> CheckKernel { get; } =
        flags.Bool("check-kernel", false, "Try every form of rule without loading it, print what will not work, and exit.");

    public Flag<bool> Cleanup { get; } = flags.Bool("cleanup", false, "Remove the rules, the routes and the tunnels, and exit.");

    /// <summary>What has no effect in the file of <c>--config</c>, once <see cref="Options"/> has read it.</summary>
    public IReadOnlyList<string> Warnings { get; private set; } = [];

    /// <exception cref="UsageException">A flag is wrong.</exception>
    public ProxyOptions Options()
    {
        if (_config.Value.Length > 0)
            DefaultTo(KubeProxyConfiguration.Load(_config.Value));
        var pods = Networks(_pods);
        Require(_mode.Value is "nftables" or "", $"--proxy-mode: \"{_mode.Value}\" is not supported: use nftables");
        Require(IPFamily.Both.All(family => pods.Count(family.Has) <= 1), "--cluster-cidr: give at most one range for each IP family");
        Require(!_routes.Value || pods.Length > 0, "--pod-routes needs --cluster-cidr");
        Require(_cni.Value.Length == 0 || _cniState.Value.Length > 0, "--cni-conf-dir needs --cni-state-dir");
        Require(_bit.Value is >= 0 and <= 31, $"--{_bit.Name}: {_bit.Value} is not between 0 and 31");
        Require(_period.Value.TotalSeconds is >= 1 and <= 86400, $"--{_period.Name}: must be between 1s and 24h");
        Require(_pause.Value >= TimeSpan.Zero && _pause.Value <= _period.Value, $"--{_pause.Name}: must be between 0 and --{_period.Name}");
        return new((_node.Value.Length > 0 ? _node.Value : System.Net.Dns.GetHostName()).ToLowerInvariant())
        {
            ClusterCidrs = pods,
            PodInterface = PodInterface(),
            DetectByNodeCidr = _detect.Value == "NodeCIDR",
            Conntrack = _conntrack.Sysctls(),
            NamedConntrack = [.. _conntrack.Named()],
            NodePortAddresses = _nodePorts.Value is ["primary"] ? [] : Networks(_nodePorts),
            MasqueradeAll = _masqueradeAll.Value,
            MasqueradeBit = _bit.Value,
            SyncPeriod = _period.Value,
            MinSyncPeriod = _pause.Value,
            Healthz = EndPoint(_healthz, 10256),
            Metrics = EndPoint(_metrics, 10249),
            PodRoutes = _routes.Value,
            ForwardRules = _forward.Value switch
            {
                "cluster" => ForwardRules.Cluster,
                "all" => ForwardRules.All,
                "none" => ForwardRules.None,
                var other => throw new UsageException($"--{_forward.Name}: \"{other}\" is not supported: use cluster, all or none"),
            },
            Cni = _cni.Value.Length > 0 ? new(Path.GetFullPath(_cni.Value), Path.GetFullPath(_cniState.Value)) : null,
            NetworkPolicies = _policies.Value,
            ProbeNodes = _probe.Value,
            AddressGracePeriod = _gracePeriod(),
            ProbeStateFile = _probeState.Value.Length > 0 ? Path.GetFullPath(_probeState.Value) : null,
            BalancerStatus = EndPoint(_balancer, 8404),
            Dns = _dns.Value.Length == 0 ? null : DnsOptions() with { PodRanges = pods },
        };
    }

    private void DefaultTo(KubeProxyConfiguration file)
    {
        Warnings = file.Warnings;
        Kubeconfig.DefaultTo(file.ClientConnection?.Kubeconfig);
        _node.DefaultTo(file.HostnameOverride);
        _address.DefaultTo(file.BindAddress);
        _healthz.DefaultTo(file.HealthzBindAddress);
        _metrics.DefaultTo(file.MetricsBindAddress);
        _mode.DefaultTo(file.Mode);
        _pods.DefaultTo(file.ClusterCIDR?.Split(','));
        _nodePorts.DefaultTo(file.NodePortAddresses);
        _detect.DefaultTo(file.DetectLocalMode);
        _bridge.DefaultTo(file.DetectLocal?.BridgeInterface);
        _prefix.DefaultTo(file.DetectLocal?.InterfaceNamePrefix);
        if (file.Conntrack is { } conntrack)
            _conntrack.DefaultTo(conntrack);
        if (file.Nftables is not { } rules)
            return;
        _masqueradeAll.DefaultTo(rules.MasqueradeAll);
        _bit.DefaultTo(rules.MasqueradeBit ?? _bit.Value);
        _period.DefaultTo(rules.SyncPeriod == TimeSpan.Zero ? _period.Value : rules.SyncPeriod);
        _pause.DefaultTo(rules.MinSyncPeriod);
    }

    private string? PodInterface() =>
        _detect.Value switch
        {
            "" or "ClusterCIDR" or "NodeCIDR" => null,
            "BridgeInterface" => InterfaceName(_bridge),
            "InterfaceNamePrefix" => InterfaceName(_prefix) + "*",
            var other => throw new UsageException(
                $"--{_detect.Name}: \"{other}\" is not supported: use ClusterCIDR, NodeCIDR, BridgeInterface or InterfaceNamePrefix"
            ),
        };

    private static string InterfaceName(Flag<string> flag) =>
        flag.Value.Length is > 0 and < 16 && flag.Value.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
            ? flag.Value
            : throw new UsageException($"--{flag.Name}: \"{flag.Value}\" is not an interface name like cni0");

    private DnsOptions DnsOptions()
    {
        var address = Address(_dns);
        var node = Address(_address);
        var domain = _domain.Value.TrimEnd('.');
        Require(
            node.AddressFamily == address.AddressFamily && node.GetAddressBytes().Any(b => b != 0),
            "--cluster-dns needs this node's address of the same IP family in --bind-address"
        );
        Require(domain.Split('.').All(label => !NameRules.DnsLabel(label).Any()), $"--cluster-domain: \"{domain}\" is not a DNS name");
        return new(address, new(node, DnsServer.Port), domain, _resolvers.Value)
        {
            ResolverNamespace = _netns.Value.Length > 0 ? _netns.Value : null,
            StateFile = _state.Value.Length > 0 ? Path.GetFullPath(_state.Value) : null,
        };
    }

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
            throw new UsageException(otherwise);
    }

    private static IPAddress Address(Flag<string> flag) =>
        Parsed.Address(flag.Value) ?? throw new UsageException($"--{flag.Name}: \"{flag.Value}\" is not an IP address");

    private static IPNetwork[] Networks(Flag<IReadOnlyList<string>> flag) =>
        [
            .. flag.Value.Select(text =>
                Parsed.Network(text) ?? throw new UsageException($"--{flag.Name}: \"{text}\" is not a CIDR like 10.244.0.0/16")
            ),
        ];

    private static IPEndPoint? EndPoint(Flag<string> flag, int defaultPort) =>
        flag.Value.Length == 0 ? null
        : IPEndPoint.TryParse(flag.Value, out var given) ? new(given.Address, given.Port == 0 ? defaultPort : given.Port)
        : throw new UsageException($"--{flag.Name}: \"{flag.Value}\" is not ip:port");
}
