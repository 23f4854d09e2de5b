using Ballast.Testing;
using Grpc.Core;

namespace Ballast.Kubelet.Tests.Cri;

public sealed class InterruptedCleanUpTests : KubeletOnFakeCri
{
    [Fact]
    public async Task A_pod_that_is_deleted_while_the_runtime_restarts_is_removed_afterwards()
    {
        var attempts = 0;
        Fake.BeforeCall = method =>
        {
            if (method == "RemovePodSandbox" && Interlocked.Increment(ref attempts) == 1)
                throw new RpcException(new(StatusCode.Unavailable, "down"));
        };
        await CreateAsync();
        Run(Runtime);
        await UntilApp(app => app.Ready, "its start");

        await Pods.DeleteAsync("default", "pod", new() { GracePeriodSeconds = 0 }, Cancel);

        await Eventually.TrueAsync(() => Fake.Sandboxes.IsEmpty, "the removal of its sandbox");
    }

    [Fact]
    public async Task A_sandbox_that_turns_up_after_its_pod_is_gone_is_removed()
    {
        await CreateAsync();
        Run(Runtime);
        await UntilApp(app => app.Ready, "its start");
        var late = Fake.Sandboxes.Values.Single().Clone();
        (late.Id, late.Metadata.Uid) = ("late", $"{Guid.NewGuid()}");
        late.Labels["io.kubernetes.pod.uid"] = late.Metadata.Uid;

        Fake.Sandboxes[late.Id] = late;

        await Eventually.TrueAsync(() => !Fake.Sandboxes.ContainsKey(late.Id), "its removal");
        Assert.Single(Fake.Sandboxes);
    }
}
