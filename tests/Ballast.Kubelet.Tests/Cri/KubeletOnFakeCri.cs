using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Tests.Api;
using Ballast.Testing;
using Ballast.Testing.Events;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Cri;

/// <summary>A whole kubelet on a CRI runtime that a test controls.</summary>
public abstract class KubeletOnFakeCri : WholeKubelet
{
    private protected FakeCri Fake { get; set; } = null!;
    private protected CriRuntime Runtime { get; set; } = null!;
    private protected TimeSpan RequestTimeout { get; set; } = TimeSpan.FromMinutes(2);

    public override async ValueTask InitializeAsync()
    {
        Fake = await FakeCri.StartAsync(Folder["cri.sock"]);
        Fake.Images["image"] = new() { Id = "sha256:image", Size = 1000 };
        Runtime = Connect();
    }

    public override async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await StopAsync();
        await Runtime.DisposeAsync();
        await Fake.DisposeAsync();
        await base.DisposeAsync();
    }

    private protected CriRuntime Connect(Func<CriSettings, CriSettings>? change = null) =>
        new(
            new CriConnection(Fake.Socket, RequestTimeout),
            (change ?? (same => same))(new CriSettings("127.0.0.1", Folder["logs"], Folder["seccomp"], new PodDns([], ""))),
            _ => Task.CompletedTask,
            TimeProvider.System,
            NullLogger<CriRuntime>.Instance
        );

    /// <summary>Connects anew, so that the runtime is asked again who it is.</summary>
    private protected async Task ReconnectAsync(Func<CriSettings, CriSettings>? change = null)
    {
        await Runtime.DisposeAsync();
        Runtime = Connect(change);
        await Runtime.ReadyAsync(Cancel);
    }

    /// <param name="spec">In YAML.</param>
    private protected Task<V1Pod> CreateWithAsync(string spec) =>
        CreateAsync(pod => pod.Spec = k8s.KubernetesYaml.Deserialize<V1PodSpec>(spec) with { NodeName = "node-1" });

    private protected async Task<V1Pod> CreateAsync(Action<V1Pod>? change = null)
    {
        var pod = Build.Pod(isStatic: false);
        pod.Metadata.Uid = null;
        change?.Invoke(pod);
        return await Pods.CreateAsync(pod, Cancel);
    }

    /// <param name="spec">In YAML.</param>
    private protected Task<V1Pod> CreatePodAsync(string name, string spec) =>
        CreateAsync(pod =>
            (pod.Metadata.Name, pod.Spec) = (name, k8s.KubernetesYaml.Deserialize<V1PodSpec>(spec) with { NodeName = "node-1" })
        );

    private protected async Task<V1Pod> RunPodAsync(string name, string spec)
    {
        await CreatePodAsync(name, spec);
        return (await Until("default", name, IsReady, name))!;
    }

    /// <summary>The id of the container with this name that runs in the pod.</summary>
    private protected async Task<string> RunningAsync(string pod, string container = "app")
    {
        string? id = null;
        await Eventually.TrueAsync(() => (id = Find()) is not null, $"{container} of {pod}");
        return id!;

        string? Find() =>
            Fake
                .Containers.Values.Where(c => c.Config.Labels[CriLabels.PodName] == pod && c.Config.Metadata.Name == container)
                .FirstOrDefault(c => c.Status.State == global::Cri.V1.ContainerState.ContainerRunning)
                .Status?.Id;
    }

    private protected async Task<global::Cri.V1.ContainerConfig> ConfigAsync(string pod, string container = "app") =>
        Fake.Containers[await RunningAsync(pod, container)].Config;

    private protected ExpectedEvents Events => ExpectedEvents.In(Client);

    private protected Task UntilEventAsync(string reason, string text) => Events.UntilAsync($"* {reason} *{text}*");

    private protected Task UntilNodeAsync(Func<V1NodeStatus, bool> holds) =>
        Eventually.TrueAsync(
            async () => await Client.Resources<V1Node>().FindAsync(null, "node-1", Cancel) is { } node && holds(node.Status),
            "the node"
        );

    private protected Task<V1Pod?> UntilApp(Func<V1ContainerStatus, bool> holds, string what) =>
        Until("default", "pod", p => p?.Status?.ContainerStatuses is [var app] && holds(app), what);
}
