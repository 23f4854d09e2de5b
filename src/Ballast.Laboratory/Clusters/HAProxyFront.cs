using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Laboratory.Clusters;

/// <summary>
/// HAProxy as the load balancer of a cluster on this machine: its configuration, and the daemon that runs with it. It cannot follow the API
/// servers by itself, and is reconfigured when they change.
/// </summary>
/// <param name="host">The load balancer's host.</param>
/// <param name="paths">Its files.</param>
internal sealed class HAProxyFront(ClusterSpec spec, ClusterHost host, HostPaths paths)
{
    /// <summary>When a replaced process exits, even with open connections. A watch would otherwise keep it alive for hours.</summary>
    private static readonly TimeSpan UntilReplaced = TimeSpan.FromSeconds(15);

    public static IReadOnlyList<string> Packages { get; } = ["haproxy"];

    /// <summary>The master takes SIGTERM, SIGUSR2 and the end of its workers; the pid in its file is the master's.</summary>
    /// <exception cref="ClusterException">HAProxy is not installed.</exception>
    public Daemon Daemon() =>
        new(
            HostBalancer.Component,
            [
                InstalledPrograms.Find("haproxy")
                    ?? throw new ClusterException("HAProxy is not installed on this machine") { Hint = "ballast install-packages haproxy" },
                "-W",
                "-db",
                "-f",
                paths.HAProxyConfig,
                "-p",
                paths.HAProxyPid,
            ]
        );

    /// <summary>Writes its configuration if it has changed.</summary>
    public void Configure()
    {
        AtomicFile.Folder(Path.GetDirectoryName(paths.HAProxyPid)!);
        var text = new HAProxyConfig(
            spec.VirtualAddress is null ? $"{host.Address}:6443" : "*:6443",
            $"{host.Address}:{HostBalancer.StatusPort}",
            paths.Pki("ca.crt"),
            [.. spec.ControlPlaneHosts.Select(h => (h.Name, $"{h.Address}:6443"))]
        )
        {
            IsService = false,
            HardStopAfter = UntilReplaced,
        }.Render();
        if (!File.Exists(paths.HAProxyConfig) || File.ReadAllText(paths.HAProxyConfig) != text)
            AtomicFile.Write(paths.HAProxyConfig, text, AtomicFile.Public);
    }

    /// <summary>Reloads if the running process is older than its configuration: the writer may have died before reloading.</summary>
    public void ReloadOld()
    {
        var processes = new HostProcesses(paths).List().Where(p => p.Component == HostBalancer.Component).ToList();
        if (processes.Count > 0 && processes.Max(p => p.StartedAt()) < File.GetLastWriteTimeUtc(paths.HAProxyConfig))
            HAProxyReload.Signal(paths);
    }
}
