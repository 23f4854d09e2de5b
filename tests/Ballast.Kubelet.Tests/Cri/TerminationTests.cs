using System.Collections.Concurrent;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Cri;

/// <summary>The order in which the containers of a pod are stopped, and the time that each gets.</summary>
public sealed class TerminationTests : KubeletOnFakeCri
{
    private const string WithSidecars = """
        restartPolicy: Never
        initContainers:
        - {name: first, image: image, restartPolicy: Always, lifecycle: {preStop: {exec: {command: [drain]}}}}
        - {name: second, image: image, restartPolicy: Always}
        containers: [{name: app, image: image}]
        """;

    private readonly ConcurrentQueue<(string Name, long Seconds)> _stops = new();

    [Fact]
    public async Task A_sidecars_hook_runs_at_once_and_its_signal_comes_last()
    {
        await StartAsync(WithSidecars, _ => SpinWait.SpinUntil(() => !Fake.Commands.IsEmpty, TimeSpan.FromMinutes(1)));
        await Pods.DeleteAsync("default", "pod", new() { GracePeriodSeconds = 600 }, Cancel);
        await Until("default", "pod", pod => pod is null, "its end");
        Assert.Equal(["app", "second", "first"], _stops.Select(stop => stop.Name));
    }

    [Fact]
    public async Task A_pod_whose_work_is_done_stops_its_sidecars_last_one_first_and_only_then_has_ended()
    {
        using var mayEnd = new ManualResetEventSlim();
        await StartAsync(WithSidecars, _ => mayEnd.Wait(Patience.Seconds(60), Cancel));

        Fake.End(await RunningAsync("pod"), 0, "Completed");

        var ending = (await UntilApp(app => app.State.Terminated is not null, "the end of its work"))!.Status;
        Assert.Equal(("Running", "PodCompleted"), (ending.Phase, ending.Conditions.Single(c => c.Type == "Ready").Reason));
        mayEnd.Set();
        await Until("default", "pod", pod => pod!.Status.Phase == "Succeeded", "its end");
        Assert.Equal(["second", "first"], _stops.Select(stop => stop.Name));
    }

    [Fact]
    public async Task A_sidecar_gets_SIGTERM_although_the_application_has_used_up_the_grace_period()
    {
        await StartAsync(WithSidecars, name => SpinWait.SpinUntil(() => name != "app" || _stops.Count == 3, TimeSpan.FromMinutes(1)));
        await Pods.DeleteAsync("default", "pod", new() { GracePeriodSeconds = 1 }, Cancel);
        await Until("default", "pod", pod => pod is null, "its end");
        Assert.Equal([2, 2, 2], _stops.Select(stop => stop.Seconds));
    }

    [Fact]
    public async Task Without_a_grace_period_there_are_still_the_hook_and_two_seconds()
    {
        await StartAsync($"{WithSidecars}\nterminationGracePeriodSeconds: 0");
        await Pods.DeleteAsync("default", "pod", new() { GracePeriodSeconds = 0 }, Cancel);
        await Eventually.TrueAsync(() => Fake.Containers.IsEmpty, "its end");
        Assert.Equal([2, 2, 2], _stops.Select(stop => stop.Seconds));
        Assert.Equal(["drain"], Fake.Commands);
    }

    [Fact]
    public async Task A_deadline_has_its_event_and_ends_a_container_that_never_started()
    {
        Run(Runtime);
        await CreateWithAsync("{activeDeadlineSeconds: 1, containers: [{name: app, image: absent, imagePullPolicy: Never}]}");
        var pod = await UntilApp(app => app.State.Terminated is { ExitCode: 137, Reason: "ContainerStatusUnknown" }, "its end");
        Assert.Equal(("Failed", "DeadlineExceeded"), (pod!.Status.Phase, pod.Status.Reason));
        await UntilEventAsync("DeadlineExceeded", "Pod was active on the node longer than the specified deadline");
    }

    [Theory]
    [InlineData("")]
    [InlineData("restartPolicy: Always, startupProbe: {exec: {command: [started]}, initialDelaySeconds: 3600}")]
    public async Task A_container_that_was_never_due_goes_on_waiting_when_its_pod_is_deleted(string init)
    {
        Fake.BeforeStop = stop => Fake.End(stop.ContainerId, 0, "Completed");
        var app = await DeleteAsync(init, status => status.InitContainerStatuses[0].State.Running is not null);
        Assert.Equal("PodInitializing", app.Waiting?.Reason);
    }

    [Fact]
    public async Task A_container_that_was_due_after_a_sidecar_counts_as_killed_when_its_pod_is_deleted()
    {
        var app = await DeleteAsync("restartPolicy: Always", status => status.InitContainerStatuses[0].Started == true);
        Assert.Equal("ContainerStatusUnknown", app.Terminated?.Reason);
    }

    /// <returns>The last state of a container that cannot start, in a pod with one init container.</returns>
    private async Task<V1ContainerState> DeleteAsync(string init, Func<V1PodStatus, bool> when)
    {
        Run(Runtime);
        var spec = k8s.KubernetesYaml.Deserialize<V1PodSpec>(
            $$"""
            nodeName: node-1
            initContainers: [{name: init, image: image, {{init}} }]
            containers: [{name: app, image: absent, imagePullPolicy: Never}]
            """
        );
        await CreateAsync(pod => (pod.Metadata.Finalizers, pod.Spec) = (["example.com/kept"], spec));
        await Until("default", "pod", pod => pod!.Status?.InitContainerStatuses is not null && when(pod.Status), "its init container");
        await Pods.DeleteAsync("default", "pod", new() { GracePeriodSeconds = 600 }, Cancel);
        var ended = await Until("default", "pod", pod => pod!.Metadata.DeletionGracePeriodSeconds == 0, "its end");
        return ended!.Status.ContainerStatuses[0].State;
    }

    private async Task StartAsync(string spec, Action<string>? stopping = null)
    {
        Fake.BeforeStop = stop =>
        {
            var name = Fake.Containers[stop.ContainerId].Config.Metadata.Name;
            _stops.Enqueue((name, stop.Timeout));
            stopping?.Invoke(name);
        };
        Run(Runtime);
        await RunPodAsync("pod", spec);
    }
}
