using Ballast.ComponentBase.Waiting;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Volumes;

public sealed class AttachLimitTests : KubeletWithVolumes
{
    private const int Internal = 13;
    private const int ResourceExhausted = 8;

    private readonly MovableClock _clock = new();

    public AttachLimitTests() => Time = _clock;

    [Fact]
    public async Task The_limit_follows_a_driver_that_has_an_update_period()
    {
        await CreateAsync<V1CSIDriver>("{metadata: {name: disks}, spec: {}}");
        MaxVolumes = 5;
        await PassAsync(TimeSpan.FromMinutes(1));
        Assert.Single(Calls("NodeGetInfo"));

        await Client
            .Resources<V1CSIDriver>()
            .MergePatchAsync(null, "disks", """{"spec": {"nodeAllocatableUpdatePeriodSeconds": 10}}""", Cancel);
        await SkipUntilAsync(async () => await LimitAsync() == 5, "the first limit");

        (Failing, MaxVolumes) = ("NodeGetInfo", 3);
        var asked = Calls("NodeGetInfo").Count;
        await SkipUntilAsync(() => Task.FromResult(Calls("NodeGetInfo").Count > asked + 1), "further calls");
        Assert.Equal(5, await LimitAsync());
        Failing = null;
        await SkipUntilAsync(async () => await LimitAsync() == 3, "the second limit");
    }

    [Fact]
    public async Task A_pod_fails_when_the_node_has_had_no_room_for_its_volume_for_two_minutes()
    {
        MaxVolumes = 2;
        var started = _clock.GetTimestamp();
        await RefuseAttachmentAsync("nodeAllocatableUpdatePeriodSeconds: 86400", ResourceExhausted);

        await SkipUntilAsync(async () => (await StatusAsync())?.Phase == "Failed", "the rejection");

        Assert.True(_clock.GetElapsedTime(started) >= TimeSpan.FromMinutes(2));
        Assert.Equal("VolumeAttachmentLimitExceeded", (await StatusAsync())?.Reason);
        await Eventually.TrueAsync(async () => await LimitAsync() == 2, "the limit, long before its period is over");
        await InUseAsync(false);
    }

    [Theory]
    [InlineData("nodeAllocatableUpdatePeriodSeconds: 10", Internal, 3)]
    [InlineData("", ResourceExhausted, 3)]
    [InlineData("nodeAllocatableUpdatePeriodSeconds: 10", ResourceExhausted, 1)]
    public async Task Any_other_pod_waits_for_its_volume(string settings, int code, int minutes)
    {
        await RefuseAttachmentAsync(settings, code);
        await PassAsync(TimeSpan.FromMinutes(minutes));

        await ReportAttachedAsync();

        await SkipUntilAsync(async () => (await StatusAsync())?.Phase is "Running" or "Failed", "an outcome");
        Assert.Equal("Running", (await StatusAsync())?.Phase);
    }

    private async Task RefuseAttachmentAsync(string settings, int code)
    {
        await CreateAsync<V1CSIDriver>($$"""{metadata: {name: disks}, spec: { {{settings}} } }""");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await CreateAttachmentAsync();
        await StatusAsync<V1VolumeAttachment>(null, AttachmentName, $$"""{"attachError": {"errorCode": {{code}}, "message": "full"} }""");
        await PodAsync("a", Claim);
        await InUseAsync(true);
    }

    private async Task<V1PodStatus?> StatusAsync() => (await Pods.GetAsync("default", "a", Cancel)).Status;

    private async Task<int?> LimitAsync() =>
        (await Client.Resources<V1CSINode>().GetAsync(null, "node-1", Cancel)).Spec.Drivers.Single().Allocatable?.Count;

    private Task PassAsync(TimeSpan time) => _clock.SkipAsync(time, Task.Delay(time, _clock, Cancel));

    private Task SkipUntilAsync(Func<Task<bool>> holds, string what) =>
        _clock.SkipAsync(TimeSpan.FromHours(1), Eventually.TrueAsync(holds, what));
}
