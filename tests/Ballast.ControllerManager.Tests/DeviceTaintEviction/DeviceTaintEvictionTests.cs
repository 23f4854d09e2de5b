using Ballast.ControllerManager.DeviceTaintEviction;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.DeviceTaintEviction;

[Collection(nameof(Idle))]
public sealed class DeviceTaintEvictionTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly Cluster _cluster;

    public DeviceTaintEvictionTests() => _cluster = new(_time);

    [Fact]
    public async Task A_pod_whose_device_is_tainted_is_deleted_and_says_why()
    {
        await RunAsync(tolerations: []);

        await TaintAsync("gpu-0", "NoSchedule");
        await TaintAsync("gpu-0", "NoExecute");

        var pod = await EvictedAsync();
        var condition = pod.Status.Conditions.Single(c => c.Type == "DisruptionTarget");
        Assert.Equal(
            ("DeletionByDeviceTaintManager", "Device Taint manager: deleting due to NoExecute taint"),
            (condition.Reason, condition.Message)
        );
        Assert.Equal("Normal DeviceTaintManagerEviction Marking for deletion Pod default/trainer", await _cluster.Events.SingleAsync("*"));
    }

    [Fact]
    public async Task A_toleration_with_seconds_puts_it_off_and_a_taint_that_goes_calls_it_off()
    {
        await RunAsync(new V1DeviceToleration { OperatorProperty = "Exists", TolerationSeconds = 60 });
        await TaintAsync("gpu-0", "NoExecute");
        _time.Advance(TimeSpan.FromSeconds(50));
        await Idle.WaitAsync();
        Assert.Null((await PodAsync()).Metadata.DeletionTimestamp);

        await TaintAsync("gpu-0", null);
        await _cluster.Events.UntilAsync("Normal DeviceTaintManagerEviction Cancelling deletion of Pod default/trainer");
        _time.Advance(TimeSpan.FromSeconds(50));
        await Idle.WaitAsync();
        Assert.Null((await PodAsync()).Metadata.DeletionTimestamp);

        await TaintAsync("gpu-0", "NoExecute");
        await EvictedAsync(() => _time.Advance(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task Other_devices_other_taints_and_slices_of_an_older_generation_do_not_matter()
    {
        await RunAsync(new V1DeviceToleration { Key = "maintenance", OperatorProperty = "Exists" });
        await TaintAsync("gpu-1", "NoExecute");
        await TaintAsync("gpu-0", "NoExecute", "maintenance");
        await TaintAsync("gpu-0", "NoExecute", "broken", generation: 0);
        await Idle.WaitAsync();
        Assert.Null((await PodAsync()).Metadata.DeletionTimestamp);

        await TaintAsync("gpu-0", "NoExecute", "broken", generation: 2);

        await EvictedAsync();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>A pod that runs with the device gpu-0.</summary>
    private async Task RunAsync(params V1DeviceToleration[] tolerations)
    {
        var pod = Make.Pod("trainer", "trainer");
        pod = pod with
        {
            Spec = pod.Spec with { NodeName = "node-1", ResourceClaims = [new() { Name = "device", ResourceClaimName = "gpu" }] },
        };
        pod = await _cluster.Client.Resources<V1Pod>().CreateAsync(pod, Cluster.Cancel);
        var device = new V1DeviceRequestAllocationResult
        {
            Driver = "gpu.example.com",
            Pool = "node-1",
            Device = "gpu-0",
            Request = "gpu",
            Tolerations = tolerations,
        };
        await _cluster
            .Client.Resources<Resourcev1ResourceClaim>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "gpu", NamespaceProperty = "default" },
                    Spec = new(),
                    Status = new()
                    {
                        Allocation = new() { Devices = new() { Results = [device] } },
                        ReservedFor =
                        [
                            new()
                            {
                                Resource = "pods",
                                Name = "trainer",
                                Uid = pod.Metadata.Uid,
                            },
                        ],
                    },
                },
                Cluster.Cancel
            );
        await TaintAsync("gpu-0", null);
        await _cluster.RunAsync(c => new DeviceTaintEvictionController(c));
    }

    /// <summary>Has the driver publish the device with that taint, each generation in a slice of its own.</summary>
    private async Task TaintAsync(string device, string? effect, string key = "broken", int generation = 1)
    {
        var taint = new V1DeviceTaint
        {
            Key = key,
            Effect = effect,
            TimeAdded = _time.GetUtcNow().UtcDateTime,
        };
        var slices = _cluster.Client.Resources<V1ResourceSlice>();
        var name = $"{device}-{generation}";
        var slice = new V1ResourceSlice
        {
            Metadata = new() { Name = name },
            Spec = new()
            {
                Driver = "gpu.example.com",
                Pool = new()
                {
                    Name = "node-1",
                    Generation = generation,
                    ResourceSliceCount = 1,
                },
                Devices = [new() { Name = device, Taints = effect is null ? [] : [taint] }],
            },
        };
        if (await slices.FindAsync(null, name, Cluster.Cancel) is null)
            await slices.CreateAsync(slice, Cluster.Cancel);
        else
            await slices.UpdateAsync(slice, Cluster.Cancel);
    }

    private Task<V1Pod> PodAsync() => _cluster.GetAsync<V1Pod>("trainer");

    private async Task<V1Pod> EvictedAsync(Action? meanwhile = null)
    {
        V1Pod? pod = null;
        await _cluster.UntilAsync(
            async () =>
            {
                meanwhile?.Invoke();
                return (pod = await PodAsync()).Metadata.DeletionTimestamp is not null;
            },
            "the eviction"
        );
        return pod!;
    }
}
