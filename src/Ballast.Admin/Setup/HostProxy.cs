using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Prerequisites;
using Ballast.Client;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Setup;

/// <summary>The kube-proxy of a host that runs containers. Like the host's load balancer, it uses the kubelet's identity.</summary>
public static class HostProxy
{
    public const string Component = "kube-proxy";
    public const int HealthPort = 10256;
    public const int MetricsPort = 10249;
    public const int DnsPort = 10053;
    public const string ServicesBinding = "ballast:node-proxier";
    public const string PoliciesBinding = "ballast:network-policies";

    /// <param name="hasBalancer">False on a node of kubeadm.</param>
    public static StaticPod Pod(ClusterConfiguration cluster, Host host, bool hasBalancer = true)
    {
        var kubeconfig = host.Paths.Kubeconfig("kubelet.conf");
        var address = host.Address.ToString();
        List<string> command =
        [
            Component,
            $"--bind-address={address}",
            $"--cluster-cidr={cluster.PodSubnet}",
            $"--healthz-bind-address={new IPEndPoint(host.Address, HealthPort)}",
            $"--hostname-override={host.Name}",
            $"--kubeconfig={kubeconfig}",
            .. ConfiguredFlags(cluster, host),
            "--network-policies=true",
            $"--pod-routes={(cluster.PodNetworkDisabled ? "false" : "true")}",
            "--probe-nodes=true",
            $"--probe-state-file={host.Paths.ProbeState}",
            .. VipGracePeriod.Arguments(cluster.VirtualAddressGracePeriod),
        ];
        if (hasBalancer)
            command.Add($"--load-balancer-status={new IPEndPoint(host.Loopback, HostBalancer.StatusPort)}");
        if (cluster.ForwardRules is { } rules)
            command.Add($"--forward-rules={rules}");
        if (!cluster.DnsDisabled)
            command.AddRange(
                $"--cluster-dns={cluster.DnsAddress}",
                $"--cluster-domain={cluster.DnsDomain}",
                $"--dns-state-file={host.Paths.ProxyState}"
            );
        // A host of "up" shares the machine's conntrack limit, and has no route to its resolvers.
        if (HasOwnNamespace(host.Paths))
            command.AddRange(
                "--conntrack-max-per-core=0",
                $"--resolv-conf={host.Paths.Resolvers}",
                $"--resolv-netns={host.Paths.MachineNamespace}"
            );
        else if (!cluster.DnsDisabled && Setting(cluster.KubeletConfiguration, "resolvConf") is { Length: > 0 } resolvers)
            command.Add($"--resolv-conf={resolvers}");
        return new(Component, $"ballast/{Component}:{BallastVersion.Text}", command, "10m")
        {
            Tier = "node",
            // The kubelet starts no pod before the network policies are in the kernel.
            Annotations = new Dictionary<string, string> { ["ballast.dev/provides-network"] = "true" },
            // The kubelet holds the sockets, so that queries wait while kube-proxy restarts.
            Variables = cluster.DnsDisabled
                ? []
                : [new(Component, SocketActivation.ListenVariable, $"{new IPEndPoint(host.Address, DnsPort)}")],
            Liveness = StaticPod.QuickLiveness(address, HealthPort),
            Readiness = StaticPod.HttpProbe("HTTP", address, HealthPort, "/readyz", 1, 3),
            Startup = StaticPod.HttpProbe("HTTP", address, HealthPort, "/livez", 1, 240),
            HostPaths = new Dictionary<string, string> { ["kubeconfig"] = kubeconfig, ["kubelet-certs"] = host.Paths.KubeletCertificates },
        };
    }

    /// <summary>Flags win over the cluster's KubeProxyConfiguration, so the metrics have one only if that leaves them alone.</summary>
    private static IEnumerable<string> ConfiguredFlags(ClusterConfiguration cluster, Host host)
    {
        if (cluster.ProxyConfiguration is { } text)
            yield return $"--config={host.Paths.ProxyConfig(text)}";
        if (Setting(cluster.ProxyConfiguration, "metricsBindAddress") is null)
            yield return $"--metrics-bind-address={new IPEndPoint(host.Loopback, MetricsPort)}";
    }

    private static string? Setting(string? configuration, string name) =>
        ConfigurationFile.Parse(configuration ?? "", "").Document()[name].Text();

    /// <summary>Two bindings, so that a cluster without network policies can do without the one that reads all pods.</summary>
    public static async Task AllowNodesAsync(ApiClient admin, CancellationToken cancel)
    {
        var access = new ClusterAccess(admin);
        await access.BindAsync(ClusterBinding.Services, cancel);
        await access.AllowAsync(
            ClusterBinding.Policies,
            [
                new()
                {
                    ApiGroups = ["networking.k8s.io"],
                    Resources = ["networkpolicies"],
                    Verbs = ["list", "watch"],
                },
                new()
                {
                    ApiGroups = [""],
                    Resources = ["namespaces", "pods"],
                    Verbs = ["list", "watch"],
                },
            ],
            cancel
        );
    }

    /// <summary>Removes the rules and routes of a kube-proxy that has stopped. Those in a host's own namespace go with that.</summary>
    /// <returns>Null, or why they are still there.</returns>
    public static string? CleanUp(HostPaths paths) =>
        File.Exists(paths.Manifest(Component)) && !HasOwnNamespace(paths) ? RemoveRules(Environment.ProcessPath!) : null;

    /// <returns>Null, or why they are still there.</returns>
    internal static string? RemoveRules(string program) => ShellScript.Run("\"$@\"", program, Component, "--cleanup");

    private static bool HasOwnNamespace(HostPaths paths) => new FileInfo(paths.NetworkNamespace).LinkTarget is not null;
}
