using System.CommandLine;
using System.Runtime.InteropServices;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;

namespace Ballast.Kubelet.Containerd;

/// <summary><c>ballast containerd</c>: writes the configuration, and becomes containerd.</summary>
public static class ContainerdCommand
{
    private const string Program = "containerd";

    public static Command Create() =>
        ComponentCommand.Create(
            "containerd",
            "Runs the machine's containerd (1.6 to 2.x) for a kubelet, with a configuration of its own.",
            flags =>
            {
                var root = flags.NonEmptyString("root", "/var/lib/containerd", "Where images and containers are kept.");
                var state = flags.NonEmptyString("state", "/run/containerd", "Where the state of running containers is kept.");
                var address = flags.NonEmptyString("address", "/run/containerd/containerd.sock", "The path of its socket.");
                var network = flags.NonEmptyString(
                    "cni-conf-dir",
                    ContainerdSettings.MachineNetworkFolder,
                    "Where CNI configurations are."
                );
                var plugins = flags.NonEmptyString(
                    "cni-bin-dir",
                    "/opt/cni/bin",
                    "Where CNI plugins are. Those in /usr/lib/cni, /usr/libexec/cni and /opt/cni/bin are linked into it."
                );
                var bridge = flags.NonEmptyString("bridge", "cni0", "The network bridge of this host's pods.");
                var user = flags.String(
                    "config-dir",
                    "",
                    "Where conf.d and certs.d are. By default /etc/containerd, or its like beside --cni-conf-dir."
                );
                var driver = flags.String(
                    "cgroup-driver",
                    "cgroupfs",
                    "Who manages the cgroups of containers: systemd or cgroupfs. The kubelet must agree."
                );
                return (context, _) =>
                {
                    var settings = new ContainerdSettings(
                        Path.GetFullPath(root.Value),
                        Path.GetFullPath(state.Value),
                        Path.GetFullPath(address.Value),
                        Path.GetFullPath(network.Value),
                        Path.GetFullPath(plugins.Value)
                    )
                    {
                        Bridge = bridge.Value,
                        SystemdCgroups = driver.Value switch
                        {
                            "systemd" => true,
                            "cgroupfs" => false,
                            var other => throw new UsageException($"--cgroup-driver: \"{other}\" is neither cgroupfs nor systemd"),
                        },
                    };
                    if (user.Value.Length > 0)
                        settings = settings with { UserFolder = Path.GetFullPath(user.Value) };
                    new ColdStart(settings, context.Logs.CreateLogger<ColdStart>()).Repair();
                    return Task.FromResult(Become(Program, "--config", Write(settings, context.Logs)));
                };
            }
        );

    private static string Write(ContainerdSettings settings, ILoggerFactory logs)
    {
        try
        {
            return settings.Write(logs.CreateLogger<ContainerdSettings>());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"cannot write the configuration: {e.Message}");
        }
    }

    /// <summary>Execs containerd, so that the parent process supervises it directly. Returns only on failure.</summary>
    private static int Become(string program, params string[] arguments)
    {
        _ = Libc.Execute(program, [program, .. arguments, null]);
        throw new UsageException(
            Marshal.GetLastPInvokeError() == 2
                ? $"{program} is missing: `ballast install-packages containerd runc containernetworking-plugins iptables` installs it"
                : $"cannot start {program}: {Marshal.GetLastPInvokeErrorMessage()}"
        );
    }
}
