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

    private readonly HostPaths _paths = wanted.Host.Paths;

    /// <summary>An administrator's kubeconfig to use in place of the host's own, for a host of <c>up</c>.</summary>
    public string? Kubeconfig { get; init; }

    private UnconfirmedChange Change => new(wanted.Host, wanted.Kubelet!, time);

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
        return changes is [] && KubeletDaemon.HasUnreadConfiguration(_paths)
            ? [new(ChangeKind.KubeletSetting, "it has not read its configuration yet") { Component = "kubelet" }]
            : changes;
    }

    /// <summary>The change then waits in the host's journal, for <see cref="ConfirmAsync"/> or an undo.</summary>
    /// <exception cref="ClusterException">The kubelet did not become healthy; it has its old settings back.</exception>
    public async Task RunAsync(ISteps steps, CancellationToken cancel)
    {
        using var held = HostLock.Take(_paths);
        if (Plan().Count > 0)
            await RestartAsync(steps, cancel);
    }

    /// <summary>Only now are the settings stored, so that no node joins with some that were rolled back.</summary>
    public async Task ConfirmAsync(CancellationToken cancel)
    {
        using var held = HostLock.Take(_paths);
        if (HostIdentity.IsControlPlane(_paths))
        {
            using var admin = ClientFactory.Create(Kubeconfig ?? _paths.Kubeconfig("admin.conf"), "ballast");
            await StoreAsync(admin, cancel);
        }
        Change.Confirm();
    }

    private async Task RestartAsync(ISteps steps, CancellationToken cancel)
    {
        var change = Change;
        change.Begin();
        try
        {
            foreach (var file in Files.Where(file => file.Text != File.ReadAllText(file.Path)))
                change.Journal.Write(file.Path, file.Text, file.Mode, isWorking: false);
            await wanted.Kubelet!.RestartAsync(_paths, time, cancel);
            await AwaitHealthAsync(cancel);
        }
        catch (ClusterException failed)
        {
            var undone = await change.PutBackAsync(RolloutScope.OfHostAlone(wanted.Host, time), steps, cancel);
            if ((undone.ManifestError ?? await ChangeFailure.OfAsync(() => AwaitHealthAsync(cancel), cancel)) is { } error)
                throw new ClusterException($"{failed.Message}; it is not well with its old settings either: {error}");
            change.Journal.Close();
            throw new ClusterException($"{failed.Message}; it has its old settings back, and is healthy again");
        }
    }

    private async Task AwaitHealthAsync(CancellationToken cancel)
    {
        using var api = ClientFactory.Create(Kubeconfig ?? _paths.Kubeconfig("kubelet.conf"), "ballast");
        var networkTimeout = wanted.Cluster.PodNetworkDisabled ? TimeSpan.Zero : Timeout / 3;
        await new KubeletHealth(wanted.Host, api, time).WaitAsync(Timeout, networkTimeout, cancel);
    }
}
