using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Ballast.Kubelet.Tests.Probes;

/// <summary>What probes and hooks do to a pod.</summary>
public sealed class ProbedPodTests : KubeletOnFakeCri
{
    private const string Probe = "{exec: {command: [check]}, periodSeconds: 1, failureThreshold: 1}";

    [Fact]
    public async Task A_probe_sees_the_literal_variables_and_a_hook_none()
    {
        Run(Runtime);
        await RunPodAsync(
            "pod",
            """
            containers:
            - name: app
              image: image
              env: [{name: FOLDER, value: /data}, {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
              lifecycle: {postStart: {exec: {command: [mkdir, $(FOLDER)]}}}
              readinessProbe: {exec: {command: [test, $(FOLDER)/$(POD)/$(OTHER)]}}
            """
        );
        Assert.Equal(["mkdir $(FOLDER)", "test /data//$(OTHER)"], Fake.Commands.Take(2));
    }

    [Fact]
    public async Task A_probe_that_cannot_be_run_kills_nothing()
    {
        Fake.Exec = () => throw new RpcException(new(StatusCode.Unknown, "no such file"));
        Run(Runtime);
        await RunPodAsync("pod", $"containers: [{{name: app, image: image, livenessProbe: {Probe}}}]");

        await UntilEventAsync(
            "Unhealthy",
            "Liveness probe errored and resulted in unknown state: rpc error: code = Unknown desc = no such"
        );
        await Eventually.TrueAsync(() => Fake.Commands.Count > 3, "the next period");
        Assert.Single(Fake.Containers);
    }

    [Fact]
    public async Task A_redirect_to_another_host_passes_with_a_warning()
    {
        var (app, port) = await ProbeRunnerTests.ServeAsync(http =>
        {
            http.Response.Redirect("http://elsewhere.invalid/");
            return http.Response.WriteAsync("moved", http.RequestAborted);
        });
        await using var server = app;
        Run(Runtime);
        await RunPodAsync(
            "pod",
            $"containers: [{{name: app, image: image, readinessProbe: {{periodSeconds: 1, httpGet: {{host: 127.0.0.1, port: {port}}}}}}}]"
        );
        await UntilEventAsync("ProbeWarning", "Readiness probe warning: Probe terminated redirects, Response body: moved");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Readiness_goes_on_while_a_container_is_being_stopped(bool isDeleted)
    {
        using var mayEnd = new ManualResetEventSlim();
        Fake.BeforeStop = _ =>
        {
            Fake.Exec = () => 1;
            mayEnd.Wait(Patience.Seconds(60), Cancel);
        };
        Run(Runtime);
        await RunPodAsync("pod", $"containers: [{{name: app, image: image, readinessProbe: {Probe}}}]");

        await (isDeleted ? Pods.DeleteAsync("default", "pod", new() { GracePeriodSeconds = 30 }, Cancel) : (Task)ChangeImageAsync());

        await UntilApp(app => app is { Ready: false, State.Running: not null, RestartCount: 0 }, "its draining");
        mayEnd.Set();
    }

    [Theory]
    [InlineData("OnFailure", true)]
    [InlineData("Never", false)]
    public async Task A_container_that_the_kubelet_replaces_has_not_succeeded_by_obeying(string policy, bool byProbe)
    {
        Fake.BeforeStop = stop =>
        {
            Fake.Exec = () => 0;
            Fake.End(stop.ContainerId, 0, "Completed");
        };
        Run(Runtime);
        await RunPodAsync("pod", $"restartPolicy: {policy}\ncontainers: [{{name: app, image: image, livenessProbe: {Probe}}}]");

        if (byProbe)
            Fake.Exec = () => 1;
        else
            await ChangeImageAsync();

        var pod = await Until(
            "default",
            "pod",
            p => p!.Status is { Phase: not "Running" } or { ContainerStatuses: [{ RestartCount: 1 }] },
            "what follows"
        );
        Assert.Equal("Running", pod!.Status.Phase);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Nor_has_it_if_its_successor_cannot_start_at_once(bool byProbe)
    {
        Fake.BeforeStop = stop => Fake.End(stop.ContainerId, 0, "Completed");
        Run(Runtime);
        await RunPodAsync("pod", $"restartPolicy: OnFailure\ncontainers: [{{name: app, image: image, livenessProbe: {Probe}}}]");
        Fake.CreateRefusal = () => "not now";

        if (byProbe)
            Fake.Exec = () => 1;
        else
            Fake.Sandboxes.Values.Single().State = global::Cri.V1.PodSandboxState.SandboxNotready;

        var pod = await Until(
            "default",
            "pod",
            p => p!.Status is { Phase: not "Running" } or { ContainerStatuses: [{ State.Waiting: not null }] },
            "what follows"
        );
        Assert.Equal("Running", pod!.Status.Phase);
    }

    [Fact]
    public async Task A_failed_postStart_hook_kills_in_the_usual_way_and_its_events_quote_nothing()
    {
        Fake.Exec = () => 7;
        Run(Runtime);
        await CreateWithAsync(
            """
            restartPolicy: Never
            containers:
            - {name: app, image: image, lifecycle: {postStart: {exec: {command: [login, secret]}}, preStop: {exec: {command: [leave]}}}}
            """
        );

        await UntilEventAsync("Killing", "FailedPostStartHook");
        Assert.Equal("Warning FailedPostStartHook PostStartHook failed", await Events.SingleAsync("Warning FailedPostStartHook *"));
        Assert.Equal("Warning FailedPreStopHook PreStopHook failed", await Events.SingleAsync("Warning FailedPreStopHook *"));
        await Until("default", "pod", pod => pod?.Status?.Phase == "Failed", "its end");
    }

    private Task<k8s.Models.V1Pod> ChangeImageAsync() =>
        Pods.StrategicMergePatchAsync("default", "pod", """{"spec": {"containers": [{"name": "app", "image": "image:2"}]}}""", Cancel);
}
