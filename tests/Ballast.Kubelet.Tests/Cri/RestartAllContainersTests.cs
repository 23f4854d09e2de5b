using k8s.Models;

namespace Ballast.Kubelet.Tests.Cri;

/// <summary>A sidecar has the rule, in a pod that would otherwise restart nothing. The fake ends a stopped container with 143.</summary>
public sealed class RestartAllContainersTests : KubeletOnFakeCri
{
    private const string Spec = """
        restartPolicy: Never
        initContainers:
        - name: watcher
          image: image
          restartPolicy: Always
          restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: NotIn, values: [0]}}]
        - {name: init, image: image}
        containers: [{name: app, image: image}]
        """;

    [Fact]
    public async Task An_application_that_is_killed_for_the_restart_does_not_end_the_pod()
    {
        await StartApplicationAsync();

        End("watcher", 42);

        await UntilAsync(p => p.Status.InitContainerStatuses is [{ RestartCount: 1 }, { RestartCount: 1, State.Running: not null }]);
        End("init", 0);
        await UntilAsync(p => p.Status.ContainerStatuses is [{ RestartCount: 1, Ready: true }]);
    }

    [Fact]
    public async Task An_init_container_that_is_killed_for_the_restart_does_not_end_the_pod()
    {
        await StartInitAsync();

        End("watcher", 42);

        await UntilAsync(p => p.Status.InitContainerStatuses is [{ RestartCount: 1 }, { RestartCount: 1, State.Running: not null }]);
    }

    [Theory]
    [InlineData(0, "Succeeded")]
    [InlineData(1, "Failed")]
    public async Task A_sidecar_that_is_stopped_after_the_application_restarts_nothing(int exitCode, string phase)
    {
        await StartApplicationAsync();

        End("app", exitCode);

        var pod = await UntilAsync(p => p.Status.Phase == phase);
        Assert.True(pod.Status.InitContainerStatuses[0] is { RestartCount: 0, State.Terminated.ExitCode: 143 });
        Assert.Contains(pod.Status.Conditions, c => c is { Type: "AllContainersRestarting", Status: "False" });
    }

    [Fact]
    public async Task A_kubelet_that_finds_both_ended_restarts_nothing_if_the_application_ended_first()
    {
        await StartApplicationAsync();
        await StopAsync();
        End("app", 0);
        End("watcher", 143);

        Run(Runtime);

        await UntilAsync(p => p.Status.Phase == "Succeeded");
    }

    private async Task StartInitAsync()
    {
        Run(Runtime);
        await CreatePodAsync("pod", Spec);
        await UntilAsync(p => p.Status.InitContainerStatuses is [_, { State.Running: not null }]);
    }

    private async Task StartApplicationAsync()
    {
        await StartInitAsync();
        End("init", 0);
        await UntilAsync(IsReady);
    }

    private async Task<V1Pod> UntilAsync(Func<V1Pod, bool> holds) =>
        (await Until("default", "pod", p => p?.Status is not null && holds(p), "the pod's status", TimeSpan.FromMinutes(1)))!;

    private void End(string container, int exitCode)
    {
        var running = Fake.Containers.Values.Single(c => c.Status.Metadata.Name == container && c.Status.FinishedAt == 0);
        Fake.End(running.Status.Id, exitCode, exitCode == 0 ? "Completed" : "Error");
    }
}
