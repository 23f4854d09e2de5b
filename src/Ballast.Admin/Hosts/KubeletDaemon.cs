using System.Text.RegularExpressions;
using Ballast.Admin.Files;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>The kubelet's command line on a host.</summary>
public static partial class KubeletDaemon
{
    /// <param name="program">Full path of the ballast executable.</param>
    /// <param name="isControlPlane">Registers the node with the taint of control planes.</param>
    /// <param name="withApiServer">False where it runs its manifests and nothing else.</param>
    /// <param name="runsContainers">False for hollow pods.</param>
    /// <param name="arguments">Further flags; each wins over the one of the same name.</param>
    public static Daemon Of(
        Host host,
        string program,
        bool isControlPlane,
        bool withApiServer,
        bool runsContainers,
        IEnumerable<KeyValuePair<string, string>> arguments
    )
    {
        var paths = host.Paths;
        var further = arguments.ToList();
        var containerd = new HostContainerd(paths);
        List<string> flags =
        [
            $"--config={paths.KubeletConfig}",
            $"--root-dir={paths.KubeletData}",
            $"--log-dir={paths.Logs}",
            $"--hostname-override={host.Name}",
            $"--node-ip={host.Address}",
            RuntimeFlag + (runsContainers ? containerd.Endpoint : "hollow://"),
            "--static-pod-runtime-endpoint=process://",
        ];
        if (runsContainers)
            flags.Add($"--cgroup-root={containerd.CgroupRoot}");
        if (runsContainers && further.All(a => $"--{a.Key}=" != RuntimeFlag))
            flags.AddRange(containerd.DriverFlags(File.Exists(paths.KubeletFlags) ? Kept(paths, program).Command : null));
        if (runsContainers && paths.Root != "/")
            flags.Add($"--host-root={paths.Root}");
        if (withApiServer)
            flags.Add($"--kubeconfig={paths.Kubeconfig("kubelet.conf")}");
        if (isControlPlane)
            flags.Add("--register-with-taints=node-role.kubernetes.io/control-plane=:NoSchedule");
        flags.RemoveAll(f => further.Any(a => f.StartsWith($"--{a.Key}=", StringComparison.Ordinal)));
        return With(paths, program, [.. flags, .. further.Select(a => $"--{a.Key}={a.Value}")]);
    }

    /// <summary>Null if none runs. A child looks like it until that has started its own program.</summary>
    public static HostProcess? ProcessOn(HostPaths paths) =>
        new HostProcesses(paths).List().Where(p => p.Component == "kubelet").MinBy(p => p.StartTicks);

    /// <summary>Whether its configuration was written after it had started. The start of a process is known only roughly.</summary>
    internal static bool HasUnreadConfiguration(HostPaths paths) =>
        File.GetLastWriteTimeUtc(paths.KubeletConfig) > ProcessOn(paths)?.StartedAt() + TimeSpan.FromSeconds(2);

    /// <summary>Saves the flags where kubeadm does, for later commands.</summary>
    public static void KeepFlags(Daemon kubelet, HostPaths paths) => FlagsFile(kubelet, paths).Write();

    internal static RenderedFile FlagsFile(Daemon kubelet, HostPaths paths) =>
        new(
            paths.KubeletFlags,
            $"{FlagsVariable}=\"{string.Join(' ', kubelet.Command.Skip(2).Select(f => f.Any(char.IsWhiteSpace) ? $"'{f}'" : f))}\"\n",
            AtomicFile.Public,
            RenderedKind.KubeletFlags,
            kubelet.Name
        );

    /// <summary>Whether other flags than these are on record.</summary>
    internal static bool HasOtherFlags(Daemon kubelet, HostPaths paths) =>
        File.Exists(paths.KubeletFlags) && !Kept(paths, kubelet.Command[0]).Command.SequenceEqual(kubelet.Command);

    /// <summary>The kubelet of a host that <c>init</c> or <c>join</c> made, with the flags that it was given there.</summary>
    /// <exception cref="ClusterException">Its flags are not on record.</exception>
    public static Daemon Kept(HostPaths paths, string program)
    {
        if (!File.Exists(paths.KubeletFlags) || FlagsIn(File.ReadAllText(paths.KubeletFlags)) is not { } flags)
            throw new ClusterException($"{paths.KubeletFlags} is missing or damaged, and holds the kubelet's flags")
            {
                Hint = "run the command that set up this host again: ballast init phase kubelet-start, or ballast join",
            };
        return With(paths, program, flags);
    }

    /// <summary>Like <see cref="Kept(HostPaths, string)"/>, also if only the process still has the flags.</summary>
    internal static Daemon KeptOrRunning(HostPaths paths, string program) =>
        FileChecks.IsMissing(paths.KubeletFlags) && ProcessOn(paths)?.Command() is [_, "kubelet", ..] running
            ? With(paths, program, [.. running.Skip(2)])
            : Kept(paths, program);

    /// <summary>Null if it is not the text of a <see cref="FlagsFile"/>.</summary>
    internal static IReadOnlyList<string>? FlagsIn(string text) =>
        Kept().Match(text) is { Success: true } kept
            ? [.. Word().Matches(kept.Groups["flags"].Value).Select(w => w.Value.Trim('\''))]
            : null;

    /// <summary>The path of the CRI socket of a host that has been set up; null where pods are hollow, or there is no kubelet.</summary>
    public static string? CriSocket(HostPaths paths) => File.Exists(paths.KubeletFlags) ? CriSocket(Kept(paths, "ballast")) : null;

    internal static string? CriSocket(Daemon kubelet) => kubelet.Command.LastOrDefault(NamesCriSocket)?[SocketFlag.Length..];

    /// <summary>Whether a host that has been set up runs real containers.</summary>
    public static bool RunsContainers(HostPaths paths) => CriSocket(paths) is not null;

    /// <summary>Whether it is a kubelet that registers with an API server. Only such a one knows the signal for a shutdown.</summary>
    internal static bool HasNode(Daemon daemon) =>
        daemon.Name == "kubelet" && daemon.Command.Any(flag => flag.StartsWith("--kubeconfig=", StringComparison.Ordinal));

    internal static bool NamesCriSocket(string flag) => flag.StartsWith(SocketFlag, StringComparison.Ordinal);

    private static Daemon With(HostPaths paths, string program, IReadOnlyList<string> flags)
    {
        var containerd = new HostContainerd(paths);
        return new("kubelet", [program, "kubelet", .. flags])
        {
            Requires = flags.Contains(RuntimeFlag + containerd.Endpoint) ? containerd.Daemon(program, flags) : null,
        };
    }

    private const string RuntimeFlag = "--container-runtime-endpoint=";
    private const string SocketFlag = RuntimeFlag + "unix://";
    private const string FlagsVariable = "KUBELET_KUBEADM_ARGS";

    [GeneratedRegex($"^{FlagsVariable}=\"(?<flags>.*)\"$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Kept();

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex Word();
}
