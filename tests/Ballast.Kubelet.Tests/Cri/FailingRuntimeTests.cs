using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Testing;
using Grpc.Core;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Tests.Cri;

/// <summary>The runtime fails for one pod, and works for the others.</summary>
public sealed class FailingRuntimeTests : KubeletOnFakeCri
{
    private const string Plain = "containers: [{name: app, image: image}]";

    [Fact]
    public async Task A_call_that_hangs_ends_with_an_event_and_is_made_again()
    {
        RequestTimeout = TimeSpan.FromSeconds(2);
        await ReconnectAsync();
        using var released = new ManualResetEventSlim();
        Fake.BeforeCall = method =>
        {
            if (method == "RunPodSandbox" && !released.IsSet && released.Wait(Patience.Seconds(60)))
                throw new RpcException(Status.DefaultCancelled);
        };
        Run(Runtime);
        await CreatePodAsync("pod", Plain);

        await UntilEventAsync("FailedCreatePodSandBox", "context deadline exceeded");
        await UntilNodeAsync(node => node.Conditions.Any(c => c is { Type: "PodSyncFailing", Status: "True" }));
        released.Set();
        await Until("default", "pod", IsReady, "its start");
    }

    [Fact]
    public async Task A_missing_socket_is_named()
    {
        using var connection = new CriConnection(Folder["missing.sock"]);

        var outage = await Assert.ThrowsAsync<RuntimeException>(() =>
            connection.Runtime.VersionAsync(new(), cancellationToken: Cancel).Answer(Cancel)
        );

        Assert.True(outage.IsOutage);
        Assert.Equal($"the container runtime does not answer: dial unix {connection.Socket}: no such file or directory", outage.Message);
    }

    [Fact]
    public void What_is_meant_to_take_long_is_not_cut_short()
    {
        object[] calls =
        [
            new Wire.CreateContainerRequest(),
            new Wire.RunPodSandboxRequest(),
            new Wire.StopContainerRequest { Timeout = 600 },
            new Wire.ExecSyncRequest(),
            new Wire.PullImageRequest(),
        ];
        Assert.Equal([2, 4, 12, null, null], calls.Select(call => new CriDeadlines(TimeSpan.FromMinutes(2)).LimitOf(call)?.TotalMinutes));
    }

    [Fact]
    public async Task A_container_whose_status_is_refused_is_not_started_twice_and_holds_up_no_other_pod()
    {
        Run(Runtime);
        await RunPodAsync("damaged", Plain);
        await RunPodAsync("pod", Plain);
        await StopAsync();
        var damaged = Fake.Unreadable = await RunningAsync("damaged");
        await ReconnectAsync().WaitAsync(Patience.Seconds(20), Cancel);
        Run(Runtime, options => options with { SyncPatience = TimeSpan.Zero });

        Fake.End(await RunningAsync("pod"), 1, "Error");

        await UntilApp(app => app.RestartCount == 1, "the other pod's restart");
        await UntilEventAsync("FailedSync", "its record is damaged");
        Assert.Equal((null, 3), (Runtime.Error, Fake.Containers.Count));
        Fake.Unreadable = null;
        Fake.End(damaged, 1, "Error");
        await Until("default", "damaged", pod => pod!.Status.ContainerStatuses[0].RestartCount == 1, "its restart");
    }

    [Fact]
    public async Task Attempts_that_never_started_are_removed_too()
    {
        var (starts, most) = (0, 0);
        Fake.BeforeCall = method =>
        {
            if (method != "StartContainer")
                return;
            (starts, most) = (starts + 1, Math.Max(most, Fake.Containers.Count));
            Fake.End(Fake.Containers.MaxBy(c => c.Value.Config.Metadata.Attempt).Key, 128, "StartError");
            throw new RpcException(new(StatusCode.Unknown, "executable file not found"));
        };
        Run(Runtime, options => options with { Containers = new() { MaxRestartPeriod = TimeSpan.FromMilliseconds(100) } });
        await CreatePodAsync("pod", Plain);

        await Eventually.TrueAsync(() => starts >= 6, "six attempts");
        Assert.Equal(3, most);
    }
}
