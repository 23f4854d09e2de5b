using Grpc.Core;

namespace Ballast.Kubelet.Tests.Cri;

public sealed class InterruptedStartTests : KubeletOnFakeCri
{
    [Fact]
    public async Task A_container_that_was_created_but_not_started_is_not_created_again()
    {
        Fake.BeforeCall = method =>
        {
            if (method == "StartContainer")
                throw new RpcException(new(StatusCode.Unavailable, "down"));
        };
        await CreateAsync(pod => pod.Spec.RestartPolicy = "Never");
        Run(Runtime);
        await UntilApp(app => app.State.Waiting?.Reason == "RunContainerError", "the failed start");
        await StopAsync();

        Fake.BeforeCall = null;
        Run(Runtime);

        var app = (await UntilApp(app => app.Ready, "its start"))!.Status.ContainerStatuses[0];
        Assert.Equal((0, null, 1), (app.RestartCount, app.LastState?.Terminated, Fake.Containers.Count));
    }
}
