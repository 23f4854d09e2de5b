using System.Net;
using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Workloads;
using Ballast.ComponentBase.Processes;

namespace Ballast.Bench.Load.Servers;

/// <summary>Upstream's kubelet and kube-proxy in place of ours, on a worker of <c>up</c> that keeps its containerd.</summary>
internal sealed class UpstreamNode(Programs programs, Host host) : IAsyncDisposable
{
    /// <summary>
    /// The kubelet sets parameters of the kernel and uses fixed folders, both of which are the real machine's. It gets copies, in a mount
    /// namespace of its own. Its cgroup must exist for every controller.
    /// </summary>
    private const string SpareTheMachine = """
        cgroup=$1; shift
        mount -t tmpfs none /var/lib
        mount -t tmpfs none /var/log
        for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes
        do
          cat /proc/sys/$setting >/var/lib/${setting##*/}
          mount --bind /var/lib/${setting##*/} /proc/sys/$setting
        done
        if [ -e /sys/fs/cgroup/cgroup.controllers ]; then mkdir -p /sys/fs/cgroup$cgroup
        else for controller in /sys/fs/cgroup/*/; do mkdir -p $controller$cgroup; done; fi
        exec "$@"
        """;

    // Not the default, so that the node's status shows which kubelet has written it.
    private const string MaxPods = "111";

    private readonly List<ChildProcess> _children = [];

    /// <summary>An API server that both reach directly, as the node; null to leave the host's load balancer running.</summary>
    public IPAddress? Server { get; init; }

    public IEnumerable<(string Name, ServerProcesses Process)> Processes => _children.Select(c => (c.Name, new ServerProcesses([c.Id])));

    /// <summary>Returns when the node is Ready again.</summary>
    public async Task TakeOverAsync(ThrowawayCluster cluster, CancellationToken cancel)
    {
        var (ours, containerd) = (new HostProcesses(host.Paths), new HostContainerd(host.Paths));
        await ours.StopDaemonAsync("kubelet", TimeSpan.FromSeconds(10), TimeProvider.System, cancel);
        ours.Signal("kube-proxy", ComponentSignal.Kill);
        var kubeconfig = host.Paths.Kubeconfig("kubelet.conf");
        if (Server is not null)
        {
            ours.Signal(HostBalancer.Component, ComponentSignal.Kill);
            var text = await File.ReadAllTextAsync(kubeconfig, cancel);
            text = text.Replace(
                $"{host.Address}:{HostBalancer.Port}",
                $"{Server}:{ClusterConfiguration.DefaultPort}",
                StringComparison.Ordinal
            );
            await File.WriteAllTextAsync(kubeconfig, text, cancel);
        }
        // Both proxies name their table alike.
        await new ProcessSpec("nsenter", [.. InNetwork, "nft", "delete", "table", "ip", "kube-proxy"]).RunAsync(cancel);
        await StartKubeletAsync(containerd, cancel);
        Start(
            "kube-proxy",
            [],
            [
                $"--kubeconfig={(Server is null ? cluster.Kubeconfig : kubeconfig)}",
                "--proxy-mode=nftables",
                "--conntrack-max-per-core=0",
                "--conntrack-tcp-timeout-established=0",
                "--conntrack-tcp-timeout-close-wait=0",
            ]
        );
        using var api = cluster.Target.Connect();
        await Wait.UntilAsync(
            "upstream's kubelet",
            async () =>
                _children.Find(c => c.HasExited) is { } ended
                    ? throw new WorkloadException($"upstream's {ended.Name} has ended; its log ends:\n{ended.LogTail()}")
                    : await api.GetObjectAsync($"/api/v1/nodes/{host.Name}", cancel) is var node
                        && IsReady(node)
                        && (string?)node["status"]!["capacity"]!["pods"] == MaxPods,
            cancel
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var child in _children)
            await child.KillAsync();
    }

    private string[] InNetwork => [$"--net={host.Paths.NetworkNamespace}", "--"];

    private static bool IsReady(JsonObject node) =>
        node["status"]!["conditions"]!.AsArray().Any(c => ((string?)c!["type"], (string?)c["status"]) is ("Ready", "True"));

    private async Task StartKubeletAsync(HostContainerd containerd, CancellationToken cancel)
    {
        var configuration = Path.Combine(host.Paths.Root, "upstream-kubelet.yaml");
        await File.WriteAllTextAsync(
            configuration,
            $$"""
            apiVersion: kubelet.config.k8s.io/v1beta1
            kind: KubeletConfiguration
            containerRuntimeEndpoint: {{containerd.Endpoint}}
            cgroupRoot: {{containerd.CgroupRoot}}
            maxPods: {{MaxPods}}
            failSwapOn: false
            failCgroupV1: false
            resolvConf: ""
            podLogsDir: {{host.Paths.Logs}}/upstream-pods
            volumePluginDir: /var/lib/volume-plugins
            evictionHard: {memory.available: 100Mi}
            imageGCHighThresholdPercent: 100
            """,
            cancel
        );
        Start(
            "kubelet",
            ["unshare", "--mount", "--propagation=slave", "sh", "-ec", SpareTheMachine, "sh", containerd.CgroupRoot],
            [
                $"--config={configuration}",
                $"--kubeconfig={host.Paths.Kubeconfig("kubelet.conf")}",
                $"--root-dir={host.Paths.Root}/upstream-kubelet",
                $"--node-ip={host.Address}",
                $"--containerd={containerd.Endpoint["unix://".Length..]}",
            ]
        );
    }

    // With the host's marker, `ballast down` ends them too.
    private void Start(string component, string[] within, string[] flags) =>
        _children.Add(
            ChildProcess.Start(
                "env",
                [
                    $"{HostProcesses.Marker}={host.Paths.Root}",
                    "nsenter",
                    .. InNetwork,
                    .. within,
                    programs.UpstreamOf(component)!,
                    $"--hostname-override={host.Name}",
                    .. flags,
                ],
                Path.Combine(host.Paths.Logs, "upstream", $"{component}.log")
            )
        );
}
