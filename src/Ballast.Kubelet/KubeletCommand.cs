using System.CommandLine;
using System.Globalization;
using Ballast.Client;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Supervision;
using Ballast.Kubelet.Certificates;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.StaticPods;
using Ballast.Kubelet.Volumes;

namespace Ballast.Kubelet;

/// <summary><c>ballast kubelet</c>.</summary>
public static class KubeletCommand
{
    /// <param name="validatePod">The API's rules for a pod, which manifests must follow too.</param>
    /// <param name="keeper">Makes the keeper of this host's components; null where there is none.</param>
    public static Command Create(PodValidator validatePod, Func<ComponentContext, ComponentKeeper?>? keeper = null) =>
        ComponentCommand.Create("kubelet", "The node's agent: runs the pods that its manifests and the API server give it.", flagSet =>
        {
            var flags = new KubeletFlags(flagSet);
            return (context, cancel) =>
                RunAsync(flags.Read() with { ValidatePod = validatePod, Keeper = keeper?.Invoke(context) }, context, cancel);
        });

    /// <summary>Reports to its file what the kubelet would say of a KubeletConfiguration.</summary>
    public static void Check(ConfigurationField document) => new KubeletFlags(new FlagSet(new("kubelet"))).Check(document);

    /// <summary>The result reads the parsed flags and this file. It returns the warnings, or throws <see cref="UsageException"/>.</summary>
    public static Func<IReadOnlyList<string>> DeclareFlags(FlagSet flagSet, ConfigurationFile configuration)
    {
        var flags = new KubeletFlags(flagSet);
        return () => flags.Read(configuration).Warnings;
    }

    private static async Task<int> RunAsync(KubeletOptions options, ComponentContext context, CancellationToken cancel)
    {
        var logger = context.Logs.CreateLogger<Kubelet>();
        foreach (var warning in options.Warnings)
            logger.LogWarning("{Warning}", warning);
        using var alone = RootLock.Take(options.RootFolder);
        AdjustOomScore(options.OomScoreAdj, logger);
        if (options.HostRoot == "/" && KernelTunables.OwnsKernel("/proc/self"))
            KernelTunables.Apply("/proc/sys", options.ProtectKernelDefaults, logger);
        // A machine's own root is shared by systemd. The hosts of `up` often run in a container, which has none.
        if (options.HostRoot != "/")
            Mounts.Share(options.RootFolder);
        HttpTransport.DisableWindowSizing();
        await BootstrapAsync(options, context, cancel);
        await using var runtimes = RuntimeEndpoint.Create(options, context.Time, context.Logs);
        using var api = options.KubeconfigPath is { } kubeconfig
            ? ClientFactory.ForNode("kubeconfig", kubeconfig, "kubelet", ConnectionSettings.Kubelet)
            : null;
        var clone = new CloneVerdict(options, context.Time, logger);
        try
        {
            if (!clone.IsRecorded)
            {
                await ServeAsync(options, runtimes, api, context, cancel);
                return 0;
            }
        }
        catch (DuplicateNodeException found)
        {
            await clone.RecordAsync(found, api!);
        }
        await clone.StopAllPodsAsync(runtimes, cancel);
        return 1;
    }

    private static async Task ServeAsync(
        KubeletOptions options,
        RuntimeSet runtimes,
        ApiClient? api,
        ComponentContext context,
        CancellationToken cancel
    )
    {
        var logger = context.Logs.CreateLogger<Kubelet>();
        await using var beside = new Supervisor(logger, cancel);
        foreach (var (name, run) in options.Keeper?.Tasks ?? [])
            _ = beside.Start(name, run);
        if (options.GuardsLocalnet && runtimes.Containers is not null)
        {
            _ = beside.Start("firewall", new LocalnetFirewall(context.Time, logger).RunAsync);
            _ = beside.Start("iptables hint", new IptablesHint(context.Time, logger).RunAsync);
        }
        await new Kubelet(options, runtimes, api, context).RunAsync(cancel);
    }

    private static async Task BootstrapAsync(KubeletOptions options, ComponentContext context, CancellationToken cancel)
    {
        if (options is not { KubeconfigPath: { } kubeconfig, BootstrapKubeconfigPath: { } bootstrap } || File.Exists(kubeconfig))
            return;
        using var api = ClientFactory.FromFlag("bootstrap-kubeconfig", bootstrap, "kubelet");
        var logger = context.Logs.CreateLogger<TlsBootstrap>();
        await new TlsBootstrap(
            api,
            TlsBootstrap.ClusterOf(bootstrap),
            kubeconfig,
            options.RootFolder,
            options.NodeName,
            context.Time,
            logger
        ).RunAsync(cancel);
    }

    /// <summary>Lowering it takes CAP_SYS_RESOURCE. As upstream, the kubelet runs without.</summary>
    private static void AdjustOomScore(int score, ILogger logger)
    {
        try
        {
            File.WriteAllText("/proc/self/oom_score_adj", score.ToString(CultureInfo.InvariantCulture));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogInformation("Failed to set the kubelet's oom_score_adj to {Score}: {Error}", score, e.Message);
        }
    }
}
