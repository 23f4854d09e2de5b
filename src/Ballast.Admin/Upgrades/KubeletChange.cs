using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;
using k8s.Models;

namespace Ballast.Admin.Upgrades;

/// <summary>Gives a machine's kubelet the flags and the configuration that it would get if it joined now. Its pods go on running.</summary>
/// <param name="settings">Null to keep its flags.</param>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class KubeletChange(
    HostPaths paths,
    ClusterConfiguration cluster,
    HostConfiguration? settings,
    string program,
    ISteps steps,
    TimeProvider time
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    /// <summary>A process's start is known only roughly.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    /// <summary>They count only when a node registers.</summary>
    private static readonly string[] AtRegistration = ["--node-labels=", "--register-with-taints="];

    private readonly Host _host = HostIdentity.Read(paths);

    /// <summary>An administrator's kubeconfig to use in place of the host's own, for a host of <c>up</c>.</summary>
    public string? Kubeconfig { get; init; }

    /// <summary>Takes the networks from the running cluster, since a file may leave them out.</summary>
    /// <exception cref="ClusterException">The API does not answer, or the file asks for what a cluster cannot change.</exception>
    public static Task<KubeletChange> ToAsync(
        ClusterConfiguration file,
        HostConfiguration settings,
        HostPaths paths,
        string program,
        ISteps steps,
        TimeProvider time,
        CancellationToken cancel
    ) =>
        ApiFailures.TranslateAsync(async () =>
        {
            using var api = ClientFactory.Create(paths.Kubeconfig("kubelet.conf"), "ballast");
            var cluster = new ConfigurationChange(file, []).On(await ClusterObjects.ConfigurationAsync(api, cancel));
            return new KubeletChange(
                paths,
                cluster with
                {
                    KubeletConfiguration = file.KubeletConfiguration,
                },
                settings,
                program,
                steps,
                time
            );
        });

    /// <summary>Stores the configuration for the hosts that join later.</summary>
    private Task StoreAsync(ApiClient api, CancellationToken cancel) =>
        Retry.IdempotentAsync(
            () =>
                api.Resources<V1ConfigMap>()
                    .MergePatchAsync("kube-system", SharedKubeletConfiguration.MapName, SharedKubeletConfiguration.NewMap(cluster), cancel),
            cancel
        );

    /// <summary>The flags and fields that would change; empty for none.</summary>
    public IReadOnlyList<string> Plan()
    {
        var (had, wanted) = (Flags(KubeletDaemon.Kept(paths, program)), Flags(Wanted()));
        var (before, after) = (Fields(File.ReadAllText(paths.KubeletConfig)), Fields(Configuration()));
        string[] changes =
        [
            .. wanted.Except(had),
            .. had.Select(NameOf).Except(wanted.Select(NameOf)).Select(flag => $"no {flag}"),
            .. before.Keys.Union(after.Keys).Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key)),
        ];
        var started = new HostProcesses(paths).List().FirstOrDefault(process => process.Component == "kubelet")?.StartedAt();
        return changes is [] && File.GetLastWriteTimeUtc(paths.KubeletConfig) > started + Tolerance
            ? ["it has not read its configuration yet"]
            : changes;

        static List<string> Flags(Daemon kubelet) =>
            [.. kubelet.Command.Where(flag => !AtRegistration.Any(name => flag.StartsWith(name, StringComparison.Ordinal)))];

        static string NameOf(string flag) => flag.Split('=')[0];
    }

    /// <exception cref="ClusterException">The kubelet did not become healthy; it has its old settings back.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var held = HostLock.Take(paths);
        var (flags, configuration) = (KubeletDaemon.Kept(paths, program), await File.ReadAllTextAsync(paths.KubeletConfig, cancel));
        // First, so that a run that is killed here still finds this host's files to differ.
        if (HostIdentity.IsControlPlane(paths))
        {
            using var admin = ClientFactory.Create(Kubeconfig ?? paths.Kubeconfig("admin.conf"), "ballast");
            await StoreAsync(admin, cancel);
        }
        try
        {
            await RestartAsync(Wanted(), Configuration(), cancel);
        }
        catch (ClusterException failed)
        {
            await RestartAsync(flags, configuration, cancel);
            throw new ClusterException($"{failed.Message}; it has its old settings back, and is healthy again");
        }
    }

    private async Task RestartAsync(Daemon kubelet, string configuration, CancellationToken cancel)
    {
        AtomicFile.Write(paths.KubeletConfig, configuration, AtomicFile.Secret);
        KubeletDaemon.KeepFlags(kubelet, paths);
        await kubelet.RestartAsync(paths, time, cancel);
        using var api = ClientFactory.Create(Kubeconfig ?? paths.Kubeconfig("kubelet.conf"), "ballast");
        await new KubeletHealth(_host, api, time).WaitAsync(Timeout, cluster.PodNetworkDisabled ? TimeSpan.Zero : Timeout / 3, cancel);
    }

    private Daemon Wanted()
    {
        if (settings is null)
            return KubeletDaemon.Kept(paths, program);
        using var context = new PhaseContext(
            cluster,
            _host,
            new MachineRuntime(paths, steps).AsBefore(settings with { Runtime = null }),
            program,
            steps,
            time
        )
        {
            IsControlPlane = HostIdentity.IsControlPlane(paths),
        };
        return KubeletStartPhase.Daemon(context);
    }

    private string Configuration() =>
        SharedKubeletConfiguration.On(_host, SharedKubeletConfiguration.Default(cluster), HostPatches.KeptOn(paths));

    private Dictionary<string, string?> Fields(string text) =>
        ConfigurationFile
            .Parse(text, paths.KubeletConfig)
            .Document()
            .Entries()
            .ToDictionary(f => f.Key, f => f.Value.Value?.ToJsonString());
}
