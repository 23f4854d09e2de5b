using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Cri;

/// <summary>What runs again after kills, losses and reboots, and what the API hears of it.</summary>
public sealed class ContainerHistoryTests : KubeletOnFakeCri
{
    private const string Plain = "containers: [{name: app, image: image}]";
    private const string Init = "initContainers: [{name: init, image: image}]";
    private const string Probe = "{exec: {command: [check]}, periodSeconds: 1, failureThreshold: 1}";
    private const string Sidecar = $"initContainers: [{{name: side, image: image, restartPolicy: Always, startupProbe: {Probe}}}]";

    [Theory]
    [InlineData("Never")]
    [InlineData("OnFailure")]
    public async Task A_container_that_is_replaced_is_not_reported_as_ended_for_good(string policy)
    {
        using var mayGoOn = new ManualResetEventSlim();
        Run(Runtime);
        await RunPodAsync("pod", $"{Plain}\nrestartPolicy: {policy}");
        Fake.BeforeStop = stop => Fake.End(stop.ContainerId, 0, "Completed");
        Fake.CreateRefusal = () => mayGoOn.Wait(Patience.Seconds(60), Cancel) ? null : "too late";

        await Pods.StrategicMergePatchAsync("default", "pod", """{"spec": {"containers": [{"name": "app", "image": "new"}]}}""", Cancel);

        var between = (await UntilApp(app => app.State.Running is null, "its end"))!.Status;
        mayGoOn.Set();
        Assert.True(between is { Phase: "Running", ContainerStatuses: [{ State.Terminated: null, LastState.Terminated.ExitCode: 0 }] });
        await UntilApp(app => app is { RestartCount: 1, Ready: true }, "its successor");
    }

    [Theory]
    [InlineData("Never", false)]
    [InlineData("OnFailure", false)]
    [InlineData("OnFailure", true)]
    public async Task A_container_that_is_done_does_not_run_again_when_it_is_removed(string policy, bool failsFirst)
    {
        Run(Runtime);
        await RunPodAsync("pod", $"containers: [{{name: app, image: image}}, {{name: other, image: image}}]\nrestartPolicy: {policy}");
        if (failsFirst)
            Fake.End(await RunningAsync("pod"), 1, "Error");
        var done = await RunningAsync("pod");
        Fake.End(done, 0, "Completed");
        await UntilAsync(status => status.ContainerStatuses[0].State.Terminated?.ExitCode == 0);

        await RestartAsync(() => Fake.Containers.TryRemove(done, out _));
        await Pods.MergePatchAsync("default", "pod", """{"spec": {"activeDeadlineSeconds": 9999}}""", Cancel);
        await UntilAsync(status => status.ObservedGeneration == 2);
        Fake.End(await RunningAsync("pod", "other"), 0, "Completed");

        var ended = await UntilAsync(status => status.Phase == "Succeeded");
        Assert.Equal($"fake://{done}", ended.ContainerStatuses[0].ContainerID);
    }

    [Fact]
    public async Task A_sidecar_that_fails_its_first_startup_probe_is_restarted_in_a_pod_that_never_restarts()
    {
        Fake.Exec = () => Fake.Commands.Count == 1 ? 1 : 0;
        Run(Runtime);
        var pod = await RunPodAsync("pod", $"{Plain}\n{Sidecar}\nrestartPolicy: Never");
        Assert.Equal(1, pod.Status.InitContainerStatuses[0].RestartCount);
    }

    [Fact]
    public async Task The_next_kubelet_restarts_a_container_beside_a_sidecar_with_a_startup_probe()
    {
        Run(Runtime);
        await RunPodAsync("pod", $"{Plain}\n{Sidecar}");
        var first = await RunningAsync("pod");
        await RestartAsync(() => Fake.End(first, 1, "Error"));
        await UntilApp(app => app is { RestartCount: 1, Ready: true }, "its successor");
    }

    [Fact]
    public async Task After_a_reboot_a_pod_is_pending_while_its_init_container_runs()
    {
        await RunWithInitAsync();
        var app = await RunningAsync("pod");

        await RestartAsync(() =>
        {
            Fake.End(app, 255, "Unknown");
            Fake.Sandboxes.Values.Single().State = global::Cri.V1.PodSandboxState.SandboxNotready;
        });

        Assert.Equal("Pending", (await UntilAsync(status => status.InitContainerStatuses[0].State.Running is not null)).Phase);
    }

    [Fact]
    public async Task An_init_container_that_nobody_remembers_has_completed_if_the_application_runs()
    {
        var init = await RunWithInitAsync();
        await StopAsync();
        await Pods.MergePatchAsync("default", "pod", """{"status": {"initContainerStatuses": null}}""", Cancel, "status");

        await RestartAsync(() => Fake.Containers.TryRemove(init, out _));

        await UntilAsync(status => status is { Phase: "Running", InitContainerStatuses: [{ State.Terminated.Reason: "Completed" }] });
    }

    /// <returns>The id of the init container.</returns>
    private async Task<string> RunWithInitAsync()
    {
        Run(Runtime);
        await CreateWithAsync($"{Plain}\n{Init}");
        var init = await RunningAsync("pod", "init");
        Fake.End(init, 0, "Completed");
        await UntilApp(app => app.Ready, "its start");
        return init;
    }

    private async Task RestartAsync(Action meanwhile)
    {
        await StopAsync();
        meanwhile();
        await ReconnectAsync();
        Run(Runtime);
    }

    private async Task<V1PodStatus> UntilAsync(Func<V1PodStatus, bool> holds) =>
        (await Until("default", "pod", pod => holds(pod!.Status), "its status"))!.Status;
}
