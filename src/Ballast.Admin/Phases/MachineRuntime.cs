using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;

namespace Ballast.Admin.Phases;

/// <summary>Decides what runs the pods of a host of <c>init</c> or <c>join</c>, before the first phase.</summary>
internal sealed class MachineRuntime(HostPaths paths, ISteps steps)
{
    private const string Scheme = "unix://";

    /// <param name="settings">The requested settings.</param>
    /// <param name="startsKubelet">False for a dry run or a phase that only writes files: nothing is installed or tried then.</param>
    /// <exception cref="ClusterException">The requested runtime cannot run here.</exception>
    public async Task<HostConfiguration> DecideAsync(HostConfiguration settings, bool startsKubelet, CancellationToken cancel)
    {
        if (File.Exists(paths.KubeletFlags))
            return AsBefore(paths, settings);
        if (settings is { CriSocket: { } given, Runtime: not PodRuntime.Hollow })
        {
            var socket = given.StartsWith(Scheme, StringComparison.Ordinal) ? given[Scheme.Length..] : given;
            if (startsKubelet && !(Path.IsPathRooted(socket) && File.Exists(socket)))
                throw new ClusterException($"there is no CRI socket at {given}")
                {
                    Hint = "start that runtime, or name no socket: the host then gets a containerd of its own",
                };
            return At(paths, socket, settings);
        }
        var obstacle =
            settings.Runtime is null && paths.Root != "/" ? "a host below --root-dir runs containers only with --runtime containerd" : null;
        // A real machine never falls back to hollow: its pods would look Ready while nothing runs.
        var wanted = settings.Runtime ?? (obstacle is null ? PodRuntime.Containerd : null);
        return settings with
        {
            Runtime = startsKubelet
                ? await new ContainerSupport(steps, settings.Archives).ChooseAsync(
                    wanted,
                    obstacle,
                    Path.Combine(paths.Root, "var/lib"),
                    cancel
                )
                : wanted ?? PodRuntime.Hollow,
        };
    }

    /// <summary>With the runtime that the host was set up with.</summary>
    public static HostConfiguration AsBefore(HostPaths paths, HostConfiguration settings)
    {
        var kept = KubeletDaemon.CriSocket(paths) is { } socket
            ? At(paths, socket, settings)
            : settings with
            {
                Runtime = PodRuntime.Hollow,
            };
        if (settings.Runtime is { } asked && asked != kept.Runtime)
            throw new ClusterException($"this host was set up with --runtime {$"{kept.Runtime}".ToLowerInvariant()}", 2)
            {
                Hint = $"leave out --runtime, or take the host out first: {ResetAdvice.For(paths)}",
            };
        return kept;
    }

    private static HostConfiguration At(HostPaths paths, string socket, HostConfiguration settings) =>
        settings with
        {
            Runtime = PodRuntime.Containerd,
            KubeletArguments =
                Scheme + socket == new HostContainerd(paths).Endpoint
                    ? settings.KubeletArguments
                    : [new("container-runtime-endpoint", Scheme + socket), .. settings.KubeletArguments],
        };
}
