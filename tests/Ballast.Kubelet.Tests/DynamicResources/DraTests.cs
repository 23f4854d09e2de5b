using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Kubelet.DynamicResources;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;
using Google.Protobuf;
using k8s.Models;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Lister = global::PodResourcesLister.V1;
using Wire = global::Dra.V1;

namespace Ballast.Kubelet.Tests.DynamicResources;

/// <summary>A whole kubelet with a DRA driver that the test plays. It has one device for each of the requests one and two.</summary>
public sealed class DraTests : KubeletOnFakeCri
{
    private const string Driver = "gpu.example.com";

    private readonly ConcurrentQueue<string> _calls = new();
    private WebApplication? _driver;
    private string _service = "v1.DRAPlugin";
    private volatile string _error = "";

    private ResourceClient<Resourcev1ResourceClaim> Claims => Client.Resources<Resourcev1ResourceClaim>();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await (_driver?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [Theory]
    [InlineData("v1.DRAPlugin")]
    [InlineData("v1beta1.DRAPlugin")]
    public async Task A_claim_is_prepared_for_its_first_pod_and_unprepared_after_its_last(string service)
    {
        _service = service;
        V1Pod[] pods = [await PodAsync("all"), await PodAsync("part", request: "two")];
        await ClaimAsync(pods);
        await StartAsync();

        Assert.Equal(["gpu=one", "gpu=two"], await DevicesAsync("all"));
        Assert.Equal(["gpu=two"], await DevicesAsync("part"));
        using var connection = new PluginConnection(Folder["pod-resources/kubelet.sock"]);
        var listed = await new Lister.PodResourcesLister.PodResourcesListerClient(connection.Channel).GetAsync(
            new() { PodName = "all", PodNamespace = "default" },
            cancellationToken: Cancel
        );
        var claim = listed.PodResources.Containers.Single().DynamicResources.Single();
        Assert.Equal(("gpus", Driver, "one"), (claim.ClaimName, claim.ClaimResources[0].DriverName, claim.ClaimResources[0].DeviceName));
        Assert.Equal("share", claim.ClaimResources[0].ShareId);

        Fake.End(await RunningAsync("part"), 0, "Completed");
        await Until("default", "part", p => p!.Status.Phase == "Succeeded", "its end");
        Assert.Equal(["prepare"], _calls);
        var active = await new Lister.PodResourcesLister.PodResourcesListerClient(connection.Channel).ListAsync(
            new(),
            cancellationToken: Cancel
        );
        Assert.Equal("all", active.PodResources.Single().Name);

        // The last pod is deleted while the kubelet is down.
        await StopAsync();
        await Pods.DeleteAsync("default", "all", new() { GracePeriodSeconds = 0 }, Cancel);
        Run(Runtime);
        await Eventually.TrueAsync(() => new DraCheckpoint(Folder.Path).Read(NullLogger.Instance).Count == 0, "the release");
        Assert.Equal(["prepare", "unprepare"], _calls);
    }

    [Fact]
    public async Task The_API_hears_of_a_pods_end_only_once_its_claim_is_unprepared()
    {
        await ClaimAsync(await PodAsync("pod"));
        await StartAsync();
        await UntilApp(app => app.Ready, "its start");
        _error = "busy";

        Fake.End(await RunningAsync("pod"), 0, "Completed");
        await Eventually.TrueAsync(() => _calls.Count(call => call == "unprepare") > 3, "retries");

        Assert.Equal("Running", (await UntilApp(app => app.State.Terminated is not null, "its container's end"))!.Status.Phase);
        _error = "";
        await Until("default", "pod", p => p!.Status.Phase == "Succeeded", "its end");
    }

    [Fact]
    public async Task A_pod_waits_and_says_why_until_its_claim_is_prepared()
    {
        var pod = await PodAsync("pod");
        await ClaimAsync();
        Run(Runtime);
        await UntilEventAsync("FailedPrepareDynamicResources", "is not allowed to use ResourceClaim gpus");

        await ReserveAsync(pod);
        await UntilEventAsync("FailedPrepareDynamicResources", $"DRA driver {Driver} is not registered");

        _error = "no firmware";
        await ServeAsync();
        await UntilEventAsync("FailedPrepareDynamicResources", "failed for ResourceClaim gpus: no firmware");
        Assert.Empty(Fake.Sandboxes);

        _error = "";
        await Pods.MergePatchAsync("default", "pod", """{"metadata": {"labels": {"try": "now"}}}""", Cancel);
        await UntilApp(app => app.Ready, "its start");

        using var metrics = new MemoryStream();
        await Prometheus.Metrics.DefaultRegistry.CollectAndExportAsTextAsync(metrics, Cancel);
        foreach (var isError in new[] { "true", "false" })
            Assert.Contains(
                $$"""dra_operations_duration_seconds_count{operation_name="PrepareResources",is_error="{{isError}}"}""",
                Encoding.UTF8.GetString(metrics.ToArray()),
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task An_extended_resource_can_be_served_by_a_claim()
    {
        var pod = await CreatePodAsync("pod", "containers: [{name: app, image: image, resources: {limits: {example.com/gpu: 1}}}]");
        const string Status = """
            {"status": {"extendedResourceClaimStatus": {"resourceClaimName": "gpus",
              "requestMappings": [{"containerName": "app", "resourceName": "example.com/gpu", "requestName": "one"}]}}}
            """;
        await Pods.MergePatchAsync("default", "pod", Status, Cancel, "status");
        await ClaimAsync(pod);
        await StartAsync();

        Assert.Equal(["gpu=one"], await DevicesAsync("pod"));
    }

    [Theory]
    [InlineData("{}", "need containerd 1.7")]
    [InlineData("""{"enableCDI":false}""", "need enable_cdi")]
    public async Task A_containerd_that_would_drop_the_devices_starts_no_container(string settings, string message)
    {
        (Fake.Name, Fake.Settings) = ("containerd", settings);
        await ReconnectAsync();
        await ClaimAsync(await PodAsync("pod"));
        await StartAsync();

        await UntilEventAsync("Failed", message);
        Assert.Empty(Fake.Containers);
    }

    [Fact]
    public async Task The_slices_of_a_driver_that_stays_away_are_deleted()
    {
        var slices = Client.Resources<V1ResourceSlice>();
        foreach (var (name, node, driver) in new[] { ("old", "node-1", "old"), ("own", "node-1", Driver), ("other", "node-2", Driver) })
            await slices.CreateAsync(
                new()
                {
                    Metadata = new() { Name = name },
                    Spec = new() { NodeName = node, Driver = driver },
                },
                Cancel
            );
        var time = new FakeTimeProvider();
        var drivers = new DraDrivers(Client, new("node-1", [], "", new NoPodEvents(), time, NullLoggerFactory.Instance));
        using var stop = new CancellationTokenSource();
        var running = drivers.RunAsync(stop.Token);

        drivers.Update([new DraDriver(Driver, "", _service)]);
        await AfterTheDelayAsync("other", "own");
        drivers.Update([]);
        await AfterTheDelayAsync("other");

        await stop.CancelAsync();
        await running;

        Task AfterTheDelayAsync(params string[] left)
        {
            time.Advance(DraDrivers.WipingDelay);
            return Eventually.TrueAsync(
                async () => left.ToHashSet().SetEquals((await slices.ListAsync(new(), Cancel)).Items.Select(s => s.Name())),
                string.Join(' ', left)
            );
        }
    }

    [Fact]
    public async Task A_second_claim_is_prepared_although_the_first_is_already()
    {
        var first = await PodAsync("first");
        await ClaimAsync(first);
        await StartAsync();
        await RunningAsync("first");
        var second = await CreatePodAsync(
            "second",
            """
            resourceClaims: [{name: shared, resourceClaimName: gpus}, {name: own, resourceClaimName: more}]
            containers: [{name: app, image: image, resources: {claims: [{name: shared, request: one}, {name: own, request: two}]}}]
            """
        );
        await ReserveAsync(first, second);
        var status = (await Claims.GetAsync("default", "gpus", Cancel)).Status;
        await Claims.CreateAsync(
            new()
            {
                Metadata = new() { Name = "more", NamespaceProperty = "default" },
            },
            Cancel
        );
        await Claims.MergePatchAsync("default", "more", new { status }, Cancel, "status");

        await Pods.MergePatchAsync("default", "second", """{"metadata": {"labels": {"try": "now"}}}""", Cancel);

        Assert.Equal(["gpu=one", "gpu=two"], await DevicesAsync("second"));
    }

    [Fact]
    public async Task The_checkpoint_is_upstreams()
    {
        const string Data = """
            {"kind":"DRACheckpoint","apiVersion":"checkpoint.dra.kubelet.k8s.io/v1","ClaimInfoStateList":[{"ClaimUID":"c","ClaimName":"gpus",
            "Namespace":"default","PodUIDs":{"p":{}},"DriverState":{"a":{"Devices":null},"b":{"Devices":[
            {"PoolName":"pool","DeviceName":"one","ShareID":"share","RequestNames":null,"CDIDeviceIDs":["gpu=one"]}]}}}]}
            """;
        CheckpointFile.Write(Folder["dra_manager_state"], new { Data, Checksum = 1 });
        var checkpoint = new DraCheckpoint(Folder.Path);

        checkpoint.Write(checkpoint.Read(NullLogger.Instance));

        var written = JsonNode.Parse(await File.ReadAllTextAsync(Folder["dra_manager_state"], Cancel))!;
        var data = (string)written["Data"]!;
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Data), JsonNode.Parse(data)), data);
        Assert.Equal(DraCheckpoint.Crc32(data), (uint)written["Checksum"]!);
        Assert.Equal(0xCBF43926, DraCheckpoint.Crc32("123456789"));
    }

    private async Task<IEnumerable<string>> DevicesAsync(string pod) => (await ConfigAsync(pod)).CDIDevices.Select(d => d.Name);

    private Task<V1Pod> PodAsync(string name, string request = "") =>
        CreatePodAsync(
            name,
            $$"""
            restartPolicy: Never
            resourceClaims: [{name: own, resourceClaimName: gpus}]
            containers: [{name: app, image: image, resources: {claims: [{name: own, request: "{{request}}"}]} }]
            """
        );

    private async Task ClaimAsync(params V1Pod[] pods)
    {
        await Claims.CreateAsync(
            new()
            {
                Metadata = new() { Name = "gpus", NamespaceProperty = "default" },
            },
            Cancel
        );
        await ReserveAsync(pods);
    }

    private Task ReserveAsync(params V1Pod[] pods)
    {
        var allocation = new { devices = new { results = new[] { new { driver = Driver } } } };
        var status = new
        {
            allocation,
            reservedFor = pods.Select(p => new
            {
                resource = "pods",
                name = p.Name(),
                uid = p.Uid(),
            }),
        };
        return Claims.MergePatchAsync("default", "gpus", new { status }, Cancel, "status");
    }

    private async Task StartAsync()
    {
        await ServeAsync();
        Run(Runtime);
    }

    private Task ServeAsync()
    {
        Directory.CreateDirectory(Folder["plugins_registry"]);
        _driver = GrpcSocket.ServeStreams(Folder["plugins_registry/gpu.sock"], (path, request) =>
            new[] { Answer(path, request) }.ToAsyncEnumerable()
        );
        return _driver.StartAsync(Cancel);
    }

    private IMessage Answer(string path, byte[] request)
    {
        if (!path.StartsWith($"/k8s.io.kubelet.pkg.apis.dra.{_service}/", StringComparison.Ordinal))
            return path.EndsWith("/GetInfo", StringComparison.Ordinal)
                ? new PluginRegistration.V1.PluginInfo
                {
                    Type = "DRAPlugin",
                    Name = Driver,
                    SupportedVersions = { "v9.DRAPlugin", _service },
                }
                : new PluginRegistration.V1.RegistrationStatusResponse();
        var uid = Wire.ClaimsRequest.Parser.ParseFrom(request).Claims.Single().Uid;
        var prepares = path.EndsWith("/NodePrepareResources", StringComparison.Ordinal);
        _calls.Enqueue(prepares ? "prepare" : "unprepare");
        return prepares
            ? new Wire.NodePrepareResourcesResponse
            {
                Claims =
                {
                    [uid] = new() { Error = _error, Devices = { Device("one"), Device("two") } },
                },
            }
            : new Wire.NodeUnprepareResourcesResponse { Claims = { [uid] = new() { Error = _error } } };

        static Wire.Device Device(string name) =>
            new()
            {
                DeviceName = name,
                ShareId = "share",
                RequestNames = { name },
                CdiDeviceIds = { "gpu=" + name },
            };
    }
}
