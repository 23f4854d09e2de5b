using Ballast.Testing;

namespace Ballast.Kubelet.Tests.Cri;

/// <summary>A pod that shows as ended is replaced, so nothing of it may run.</summary>
public sealed class FinalPhaseTests : KubeletOnFakeCri
{
    [Fact]
    public async Task A_pod_whose_container_is_in_an_unknown_state_fails_only_when_its_sandbox_has_stopped()
    {
        Run(Runtime);
        await RunPodAsync("pod", "{restartPolicy: Never, containers: [{name: app, image: image}]}");
        Fake.BeforeCall = method =>
        {
            if (method == "StopPodSandbox")
                throw new Grpc.Core.RpcException(new(Grpc.Core.StatusCode.Unknown, "the shim does not answer"));
        };

        Fake.Containers[await RunningAsync("pod")].Status.State = global::Cri.V1.ContainerState.ContainerUnknown;

        Assert.Equal("Running", (await UntilApp(app => !app.Ready, "its loss"))!.Status.Phase);
        Fake.BeforeCall = null;
        await Until("default", "pod", pod => pod?.Status.Phase == "Failed", "its end");
    }

    /// <summary>The control plane fails the pods of a node that it has given up on. The node may still come back.</summary>
    [Fact]
    public async Task A_pod_that_has_failed_in_the_API_is_stopped_and_never_reported_as_running_again()
    {
        await CreateAsync();
        Run(Runtime);
        await UntilApp(app => app.Ready, "its start");
        var undone = false;
        Server.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.AbsolutePath.EndsWith("/pods/pod/status", StringComparison.Ordinal))
                undone |= (await request.Content!.ReadAsStringAsync(cancel)).Contains("\"phase\":\"Running\"", StringComparison.Ordinal);
            return null;
        };

        await Pods.MergePatchAsync("default", "pod", new { status = new { phase = "Failed", reason = "NodeLost" } }, Cancel, "status");

        var pod = await UntilApp(app => undone || app.State.Terminated is not null, "its end");
        Assert.Equal((false, "Failed", "NodeLost"), (undone, pod!.Status.Phase, pod.Status.Reason));
    }
}
