using Ballast.Admin.Configuration;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Upgrades;

/// <summary>Gives a machine's kubelet the flags and the configuration that it would get if it joined now. Its pods go on running.</summary>
public sealed class KubeletChange(HostSpec wanted, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    /// <summary>A process's start is known only roughly.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    private readonly HostPaths _paths = wanted.Host.Paths;

    /// <summary>An administrator's kubeconfig to use in place of the host's own, for a host of <c>up</c>.</summary>
    public string? Kubeconfig { get; init; }

    private List<RenderedFile> Files => [.. new HostRenderer(wanted).KubeletFiles()];

    /// <summary>For a kubelet that keeps its flags.</summary>
    public static KubeletChange To(ClusterConfiguration cluster, Host host, string program, string? kubeconfig, TimeProvider time) =>
        new(HostSpec.Read(cluster, host, program) with { Kubelet = KubeletDaemon.Kept(host.Paths, program) }, time)
        {
            Kubeconfig = kubeconfig,
        };

    /// <summary>Stores the configuration for the hosts that join later.</summary>
    private Task StoreAsync(ApiClient api, CancellationToken cancel) =>
        Retry.IdempotentAsync(
            () =>
                api.Resources<V1ConfigMap>()
                    .MergePatchAsync(
                        "kube-system",
                        SharedKubeletConfiguration.MapName,
                        SharedKubeletConfiguration.NewMap(wanted.Cluster, wanted.State.KubeletConfiguration),
                        cancel
                    ),
            cancel
        );

    /// <summary>The flags and fields that would change; empty for none.</summary>
    public IReadOnlyList<HostChange> Plan()
    {
        var changes = Files
            .SelectMany(file => HostDifference.Of(file, wanted.State))
            .Where(change => change.Remedy == Remedy.RestartKubelet)
            .ToList();
        return changes is [] && File.GetLastWriteTimeUtc(_paths.KubeletConfig) > KubeletDaemon.ProcessOn(_paths)?.StartedAt() + Tolerance
            ? [new(ChangeKind.KubeletSetting, "it has not read its configuration yet")]
            : changes;
    }

    /// <exception cref="ClusterException">The kubelet did not become healthy; it has its old settings back.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var held = HostLock.Take(_paths);
        var (old, files) = (
            KubeletDaemon.Kept(_paths, wanted.Program!),
            Files.ConvertAll(file => file with { Text = File.ReadAllText(file.Path) })
        );

        try
        {
            await RestartAsync(wanted.Kubelet!, Files, cancel);
        }
        catch (ClusterException failed)
        {
            await RestartAsync(old, files, cancel);
            throw new ClusterException($"{failed.Message}; it has its old settings back, and is healthy again");
        }
        // Last, so that no node joins with settings that were rolled back.
        if (HostIdentity.IsControlPlane(_paths))
        {
            using var admin = ClientFactory.Create(Kubeconfig ?? _paths.Kubeconfig("admin.conf"), "ballast");
            await StoreAsync(admin, cancel);
        }
    }

    private async Task RestartAsync(Daemon kubelet, List<RenderedFile> files, CancellationToken cancel)
    {
        files.ForEach(file => file.Write());
        await kubelet.RestartAsync(_paths, time, cancel);
        using var api = ClientFactory.Create(Kubeconfig ?? _paths.Kubeconfig("kubelet.conf"), "ballast");
        await new KubeletHealth(wanted.Host, api, time).WaitAsync(
            Timeout,
            wanted.Cluster.PodNetworkDisabled ? TimeSpan.Zero : Timeout / 3,
            cancel
        );
    }
}
