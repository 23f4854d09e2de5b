using Ballast.ComponentBase.Commands;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Containerd;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Runtimes.Hollow;
using Ballast.Kubelet.Runtimes.Processes;

namespace Ballast.Kubelet.Runtimes;

/// <summary>Picks runtimes by their endpoints.</summary>
internal static class RuntimeEndpoint
{
    private const string Processes = "process://";
    private const string Sockets = "unix://";

    /// <exception cref="UsageException">There is no such runtime, it lacks a setting, or it is not for such pods.</exception>
    public static RuntimeSet Create(KubeletOptions options, TimeProvider time, ILoggerFactory logs)
    {
        if (options is { RuntimeEndpoint: Processes, KubeconfigPath: not null })
        {
            throw new UsageException(
                $"--container-runtime-endpoint={Processes} runs static pods only: "
                    + "give it as --static-pod-runtime-endpoint, and another one for the API server's pods"
            );
        }
        var ordinary = Create("container-runtime-endpoint", options.RuntimeEndpoint, options, time, logs);
        return new RuntimeSet(
            options.StaticRuntimeEndpoint == options.RuntimeEndpoint
                ? ordinary
                : Create("static-pod-runtime-endpoint", options.StaticRuntimeEndpoint, options, time, logs),
            ordinary
        );
    }

    private static IRuntime Create(string flag, string endpoint, KubeletOptions options, TimeProvider time, ILoggerFactory logs) =>
        endpoint switch
        {
            Processes => new ProcessRuntime(
                Path.Combine(options.RootFolder, "process"),
                options.NodeName,
                options.NodeIP.ToString(),
                time,
                logs.CreateLogger<ProcessRuntime>(),
                KernelTunables.IsKubeletService("/proc/self") ? ScopesOfMachine(logs) : null
            )
            {
                OwnComponentsOnly = options.RuntimeEndpoint != Processes,
                Keeper = options.Keeper,
            },
            "hollow://" => new HollowRuntime(options.PodCidr, options.NodeIP.ToString(), time),
            _ when endpoint.StartsWith(Sockets, StringComparison.Ordinal) => CriRuntimeAt(endpoint[Sockets.Length..], options, time, logs),
            _ => throw new UsageException($"--{flag}={endpoint} is unknown; use unix:///PATH of a CRI socket, process:// or hollow://"),
        };

    private static ProcessScopes ScopesOfMachine(ILoggerFactory logs) =>
        new(
            new(SystemdManager.Busctl),
            new(1000L * Environment.ProcessorCount, Memory: Machine.TotalMemory),
            logs.CreateLogger<ProcessScopes>()
        );

    private static CriRuntime CriRuntimeAt(string socket, KubeletOptions options, TimeProvider time, ILoggerFactory logs)
    {
        var connection = new CriConnection(socket, options.Containers.RuntimeRequestTimeout);
        return new CriRuntime(
            connection,
            new CriSettings(
                options.NodeIP.ToString(),
                options.PodLogsFolder,
                Path.Combine(options.RootFolder, "seccomp"),
                new PodDns(options.ClusterDns, options.ClusterDomain, options.ResolverFile)
            )
            {
                Cgroups = PodCgroups.For(options),
                Containers = options.Containers,
                SystemdCgroups = options.SystemdCgroups,
                LogLinks = options.LogLinksFolder is { } links ? new(links) : null,
                Pull = options.ImagePullNetns is { } netns ? new NamespacedPulls(connection, netns, options.HostRoot).PullAsync : null,
            },
            new ImageRepair(connection, logs.CreateLogger<ImageRepair>()).PrepareAsync,
            time,
            logs.CreateLogger<CriRuntime>()
        );
    }
}
