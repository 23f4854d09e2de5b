namespace Ballast.Kubelet.Tests.Cri;

/// <summary>The control plane fails the pods of a node that it has given up on. The node may still come back.</summary>
public sealed class FinalPhaseTests : KubeletOnFakeCri
{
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
