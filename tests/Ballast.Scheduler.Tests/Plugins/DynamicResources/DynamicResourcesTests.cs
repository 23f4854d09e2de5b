using Ballast.Client.Events;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.DynamicResources;
using Ballast.Scheduler.Plugins.NodeResources;
using Ballast.Scheduler.Queue;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using static Ballast.Scheduler.Tests.Plugins.DynamicResources.Devices;

namespace Ballast.Scheduler.Tests.Plugins.DynamicResources;

public sealed class DynamicResourcesTests : IAsyncDisposable
{
    private const string None = "cannot allocate all claims !",
        Elsewhere = "resourceclaim not available on the node !";

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly Cluster _cluster = new();
    private readonly EventRecorder _events;
    private readonly DynamicResourcesPlugin _plugin;

    public DynamicResourcesTests()
    {
        _events = new(_cluster.Client, "default-scheduler", "", TimeProvider.System, NullLogger.Instance);
        _plugin = new(_cluster.Client, _cluster.Informers, new ByModel(), _events, new(), _time);
    }

    public async ValueTask DisposeAsync()
    {
        await _events.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    public static TheoryData<string, V1DeviceRequest[], string> Requests { get; } =
        new()
        {
            { "one of any", [Request()], " |  | " + None },
            { "two of any", [Request(count: 2)], $" | {None} | {None}" },
            { "more than there are", [Request(count: 4)], $"{None} | {None} | {None}" },
            { "a large one", [Request(selector: "large")], $" | {None} | {None}" },
            { "two large ones", [Request(count: 2, selector: "large")], $"{None} | {None} | {None}" },
            { "all, at least one", [Request(with: r => r.AllocationMode = "All")], " |  | " + None },
            { "all, and another", [Request(with: r => r.AllocationMode = "All"), Request("s")], $"{None} | {None} | {None}" },
            // The first request must leave the large one to the second.
            { "any, and a large one", [Request(), Request("s", selector: "large")], $" | {None} | {None}" },
            { "a large one or two small ones", [FirstOf("r", ("large", 1), ("small", 2))], $" | {None} | {None}" },
            { "a large one or a small one", [FirstOf("r", ("large", 1), ("small", 1))], " |  | " + None },
            { "two for an administrator", [Request(count: 2, with: r => r.AdminAccess = true)], $" | {None} | {None}" },
            { "all large ones or all small ones", [AllOf("large", "small")], " |  | " + None },
            { "all of a kind, and a large one", [AllOf("large", "small"), Request("s", selector: "large")], $" | {None} | {None}" },
            { "an unknown class", [Request(with: r => r.DeviceClassName = "none")], "request r: device class none does not exist" },
        };

    /// <summary>Node a has two small devices and a large one, node b a small one, node c none.</summary>
    [Theory]
    [MemberData(nameof(Requests), DisableDiscoveryEnumeration = true)]
    public async Task A_pod_runs_where_the_devices_are(string name, V1DeviceRequest[] requests, string expected)
    {
        await CreateDevicesAsync();
        await _cluster.CreateAsync(Claim("c", requests));
        await _cluster.StartAsync();
        Assert.True(expected == Filter(Pod("p", "c")), name + ": " + Filter(Pod("p", "c")));
    }

    [Fact]
    public async Task Says_which_claim_is_missing()
    {
        await _cluster.CreateAsync(
            Claim("leaving") with
            {
                Metadata = new()
                {
                    Name = "leaving",
                    NamespaceProperty = "default",
                    DeletionTimestamp = DateTime.UtcNow,
                },
            }
        );
        await _cluster.CreateAsync(Claim("strangers"));
        await _cluster.StartAsync();
        Assert.Equal("skipped", Filter(Make.Pod("p")));
        Assert.Equal("could not find v1.ResourceClaim \"default/none\"", Filter(Pod("p", "none")));
        Assert.Equal("resourceclaim \"leaving\" is being deleted", Filter(Pod("p", "leaving")));
        Assert.Equal("pod \"default/p\": ResourceClaim not created yet", Filter(FromTemplate()));
        Assert.Equal(
            "ResourceClaim default/strangers was not created for pod default/p (pod is not owner)",
            Filter(FromTemplate(new V1PodResourceClaimStatus { Name = "c", ResourceClaimName = "strangers" }))
        );
        Assert.Equal("skipped", Filter(FromTemplate(new V1PodResourceClaimStatus { Name = "c" })));
        Assert.NotNull(_plugin.PreEnqueue(new(Pod("p", "none"))));
        Assert.Null(_plugin.PreEnqueue(new(Make.Pod("p"))));
    }

    [Theory]
    [InlineData("model", null, $" | {None}")]
    [InlineData(null, "model", " | ")]
    [InlineData("unknown", null, $"{None} | {None}")]
    public async Task Constraints_bind_the_devices_of_a_claim_to_each_other(string? same, string? different, string expected)
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", Device("1", "large"), Device("2", "small"), Device("3", "small")));
        await _cluster.CreateAsync(Slice("b", Device("1", "large"), Device("2", "small")));
        var claim = Claim("c", Request("x"), Request("y"));
        claim.Spec.Devices.Constraints =
        [
            new()
            {
                MatchAttribute = same is null ? null : $"{Driver}/{same}",
                DistinctAttribute = different is null ? null : $"{Driver}/{different}",
            },
        ];
        await _cluster.CreateAsync(claim);
        await _cluster.StartAsync();
        Assert.Equal(expected, Make.Filter(_plugin, Pod("p", "c"), Make.Snapshot([Make.Node("a"), Make.Node("b")])));
    }

    [Fact]
    public async Task A_tainted_device_is_for_who_tolerates_it()
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", Device("1", with: d => d.Taints = [new() { Key = "broken", Effect = "NoSchedule" }])));
        await _cluster.CreateAsync(Slice("b", Device("1", with: d => d.Taints = [new() { Key = "broken", Effect = "None" }])));
        await _cluster.CreateAsync(Claim("any", Request()));
        await _cluster.CreateAsync(
            Claim("brave", Request(with: r => r.Tolerations = [new() { Key = "broken", OperatorProperty = "Exists" }]))
        );
        await _cluster.StartAsync();
        Assert.Equal($"{None} |  | {None}", Filter(Pod("p", "any")));
        Assert.Equal($" |  | {None}", Filter(Pod("p", "brave")));
    }

    [Fact]
    public async Task A_device_that_a_claim_has_is_gone_but_for_administrators()
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", Device("1")));
        await _cluster.CreateAsync(Allocated("user", "a", "1"));
        await _cluster.CreateAsync(Claim("any", Request()));
        await _cluster.CreateAsync(Claim("admin", Request(with: r => r.AdminAccess = true)));
        await _cluster.StartAsync();
        Assert.Equal($"{None} | {None} | {None}", Filter(Pod("p", "any")));
        Assert.Equal($" | {None} | {None}", Filter(Pod("p", "admin")));
        Assert.Equal($" | {Elsewhere} | {Elsewhere}", Filter(Pod("p", "user")));
    }

    [Fact]
    public async Task Devices_that_share_a_card_share_its_counters()
    {
        await _cluster.CreateAsync(Class());
        var slice = Slice("a", Part("whole", 4), Part("half", 2), Part("other-half", 2));
        slice.Spec.SharedCounters = [new() { Name = "card", Counters = Counters(4) }];
        await _cluster.CreateAsync(slice);
        await _cluster.CreateAsync(Claim("two", Request(count: 2)));
        await _cluster.CreateAsync(Claim("three", Request(count: 3)));
        await _cluster.StartAsync();
        Assert.Equal($" | {None} | {None}", Filter(Pod("p", "two")));
        Assert.Equal($"{None} | {None} | {None}", Filter(Pod("p", "three")));
    }

    [Fact]
    public async Task A_shared_device_is_given_out_until_it_is_used_up()
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", Device("1", with: d =>
                {
                    d.AllowMultipleAllocations = true;
                    d.Capacity = new Dictionary<string, V1DeviceCapacity>
                    {
                        ["memory"] = new()
                        {
                            Value = new("10Gi"),
                            RequestPolicy = new() { DefaultProperty = new("1Gi"), ValidValues = [new("1Gi"), new("4Gi"), new("8Gi")] },
                        },
                    };
                })));
        await _cluster.CreateAsync(Claim("twice", Memory("x", "3Gi"), Memory("y", "4Gi")));
        await _cluster.CreateAsync(Claim("thrice", Memory("x", "3Gi"), Memory("y", "4Gi"), Memory("z", "2Gi")));
        await _cluster.CreateAsync(Claim("too-much", Memory("x", "9Gi")));
        await _cluster.CreateAsync(Claim("little", Request(count: 10)));
        await _cluster.StartAsync();
        Assert.Equal($" | {None} | {None}", Filter(Pod("p", "twice")));
        Assert.Equal($"{None} | {None} | {None}", Filter(Pod("p", "thrice")));
        Assert.Equal($"{None} | {None} | {None}", Filter(Pod("p", "too-much")));
        Assert.Equal($" | {None} | {None}", Filter(Pod("p", "little")));
    }

    [Theory]
    [InlineData("whole", "")]
    [InlineData("half", None)]
    public async Task A_shared_part_of_a_card_takes_its_counters_once(string part, string expected)
    {
        var slice = Slice("a", Part("whole", 4) with { AllowMultipleAllocations = true }, Part("half", 2));
        slice.Spec.SharedCounters = [new() { Name = "card", Counters = Counters(4) }];
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(slice);
        await _cluster.CreateAsync(Claim("first", Request(selector: "whole")));
        await _cluster.CreateAsync(Claim("next", AllOf(part)));
        await _cluster.StartAsync();
        Reserve(new(Pod("p", "first")), "a");
        Assert.Equal($"{expected} | {None} | {None}", Filter(Pod("q", "next")));
    }

    [Fact]
    public async Task A_share_that_the_API_shows_before_its_write_is_answered_counts_once()
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", WithMemory("1", "2Gi") with { AllowMultipleAllocations = true }));
        await _cluster.CreateAsync(Claim("first", Memory("r", "1Gi")));
        await _cluster.CreateAsync(Claim("next", Memory("r", "1Gi")));
        await _cluster.StartAsync();
        var held = Reserve(new(Pod("p", "first")), "a").Read<PodDevices>().Held.Single();

        await _cluster.Client.Resources<Resourcev1ResourceClaim>().UpdateStatusAsync(held, TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(() => Filter(Pod("p", "first")) == $" | {Elsewhere} | {Elsewhere}", "the watch");

        Assert.Equal($" | {None} | {None}", Filter(Pod("q", "next")));
    }

    [Theory]
    [InlineData("ExactCount")]
    [InlineData("All")]
    public async Task A_request_for_capacity_passes_over_devices_that_have_less(string mode)
    {
        var request = Memory("r", "4Gi");
        request.Exactly.AllocationMode = mode;
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", Device("1"), WithMemory("2", "4Gi")));
        await _cluster.CreateAsync(Slice("b", WithMemory("1", "2Gi")));
        await _cluster.CreateAsync(Claim("c", request));
        await _cluster.StartAsync();
        Assert.Equal($" | {None} | {None}", Filter(Pod("p", "c")));
    }

    [Theory]
    [InlineData(32, "")]
    [InlineData(33, None)]
    public async Task A_claim_has_at_most_32_devices(int count, string expected)
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", [.. Enumerable.Range(0, 40).Select(i => Device($"d{i}"))]));
        await _cluster.CreateAsync(Claim("c", Request(count: count)));
        await _cluster.StartAsync();
        Assert.Equal($"{expected} | {None} | {None}", Filter(Pod("p", "c")));
    }

    [Theory]
    [InlineData(2, " |  | ")]
    [InlineData(3, $" | {None} | {None}")]
    public async Task A_request_for_all_devices_waits_only_for_the_pools_of_its_node(int slices, string expected)
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", Device("1")));
        foreach (var slice in new[] { Slice("b", Device("1")), Slice("c", Device("2")) })
        {
            (slice.Spec.Pool.Name, slice.Spec.Pool.ResourceSliceCount) = ("rack", slices);
            await _cluster.CreateAsync(slice);
        }
        await _cluster.CreateAsync(Claim("c", AllOf("small")));
        await _cluster.StartAsync();
        Assert.Equal(expected, Filter(Pod("p", "c")));
    }

    [Fact]
    public async Task A_pool_counts_as_its_newest_generation_has_it_and_only_when_that_is_complete()
    {
        await _cluster.CreateAsync(Class());
        var (old, newer) = (Slice("a", Device("1")), Slice("a", Device("2", "large")));
        newer.Metadata.Name = "newer";
        newer.Spec.Pool.Generation = 2;
        await _cluster.CreateAsync(old);
        await _cluster.CreateAsync(newer);
        var half = Slice("b", Device("1"));
        half.Spec.Pool.ResourceSliceCount = 2;
        await _cluster.CreateAsync(half);
        await _cluster.CreateAsync(Claim("small", Request(selector: "small")));
        await _cluster.CreateAsync(Claim("large", Request(selector: "large")));
        await _cluster.StartAsync();
        Assert.Equal($"{None} | {None} | {None}", Filter(Pod("p", "small")));
        Assert.Equal($" | {None} | {None}", Filter(Pod("p", "large")));
    }

    [Fact]
    public async Task A_search_without_end_is_given_up()
    {
        await _cluster.CreateAsync(Class());
        // No two are alike, but it takes all pairs of halves to find that out.
        await _cluster.CreateAsync(Slice("a", [.. Enumerable.Range(0, 60).Select(i => Device($"d{i}", $"m{i % 15}"))]));
        var claim = Claim("c", Request("x", 10), Request("y", 10));
        claim.Spec.Devices.Constraints = [new() { DistinctAttribute = $"{Driver}/model" }];
        await _cluster.CreateAsync(claim);
        var impatient = new DynamicResourcesPlugin(
            _cluster.Client,
            _cluster.Informers,
            new ByModel(),
            _events,
            new() { FilterTimeout = TimeSpan.FromMilliseconds(50) },
            TimeProvider.System
        );
        await _cluster.StartAsync();
        Assert.Equal("timed out trying to allocate devices !", Make.Filter(impatient, Pod("p", "c"), Make.Snapshot([Make.Node("a")])));
    }

    [Fact]
    public async Task The_time_limit_covers_the_selectors()
    {
        await CreateDevicesAsync();
        await _cluster.CreateAsync(Claim("c", Request()));
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMinutes(1) };
        var late = new DynamicResourcesPlugin(_cluster.Client, _cluster.Informers, new ByModel(), _events, new(), time);
        await _cluster.StartAsync();
        Assert.Equal("timed out trying to allocate devices !", Make.Filter(late, Pod("p", "c"), Make.Snapshot([Make.Node("a")])));
    }

    [Fact]
    public async Task Running_out_of_time_without_a_node_is_an_error_so_that_the_pod_is_retried()
    {
        await CreateDevicesAsync();
        await _cluster.CreateAsync(Claim("c", Request()));
        await _cluster.StartAsync();
        _time.AutoAdvanceAmount = TimeSpan.FromMinutes(1);
        var error = await Assert.ThrowsAsync<PluginException>(() => PostFilterAsync(Pod("p", "c")));
        Assert.Equal("node b: timed out trying to allocate devices", error.Message);
    }

    [Fact]
    public async Task The_time_limit_is_for_all_nodes_together_and_a_node_found_in_time_is_taken()
    {
        await CreateDevicesAsync();
        await _cluster.CreateAsync(Claim("c", Request()));
        await _cluster.StartAsync();
        var (state, pod) = (new CycleState(), Pod("p", "c").Info());
        Assert.Null(_plugin.PreFilter(state, pod, Make.Snapshot([])));
        Assert.Null(_plugin.Filter(state, pod, Make.Node("a").Info()));
        _time.Advance(TimeSpan.FromSeconds(11));
        Assert.NotNull(_plugin.Filter(state, pod, Make.Node("b").Info()));
        Assert.Null(_plugin.Reserve(state, pod, "a"));
    }

    [Fact]
    public async Task What_is_held_for_one_pod_is_not_there_for_the_next_until_it_is_let_go()
    {
        await CreateDevicesAsync();
        await _cluster.CreateAsync(Claim("c", Request()));
        await _cluster.CreateAsync(Claim("d", Request()));
        await _cluster.StartAsync();
        var pod = new PodInfo(Pod("p", "c"));
        var state = Reserve(pod, "b");
        Assert.Equal($" | {None} | {None}", Filter(Pod("q", "d")));
        Assert.Equal("resource claim default/c is in the process of being allocated", Filter(Pod("q", "c")));
        _plugin.Unreserve(state, pod, "b");
        Assert.Equal($" |  | {None}", Filter(Pod("q", "d")));
    }

    [Fact]
    public async Task Writes_down_the_devices_and_who_uses_them()
    {
        var gpu = Class();
        gpu.Spec.Config =
        [
            new()
            {
                Opaque = new() { Driver = Driver, Parameters = "{}" },
            },
        ];
        await _cluster.CreateAsync(gpu);
        await _cluster.CreateAsync(Slice("a", Device("1")));
        await _cluster.CreateAsync(Claim("c", FirstOf("r", ("large", 1), ("small", 1))));
        await _cluster.StartAsync();
        var pod = new PodInfo(Pod("p", "c"));
        Assert.Null(await _plugin.PreBindAsync(Reserve(pod, "a"), pod, "a", TestContext.Current.CancellationToken));

        var claim = await ClaimAsync("c");
        var device = Assert.Single(claim.Status.Allocation.Devices.Results);
        Assert.Equal(("r/small", Driver, "a", "1"), (device.Request, device.Driver, device.Pool, device.Device));
        var configuration = Assert.Single(claim.Status.Allocation.Devices.Config);
        Assert.Equal(("FromClass", "r/small"), (configuration.Source, Assert.Single(configuration.Requests)));
        var field = Assert.Single(Assert.Single(claim.Status.Allocation.NodeSelector.NodeSelectorTerms).MatchFields);
        Assert.Equal(("metadata.name", "a"), (field.Key, Assert.Single(field.Values)));
        var user = Assert.Single(claim.Status.ReservedFor);
        Assert.Equal(("pods", "p", "uid-p"), (user.Resource, user.Name, user.Uid));
        Assert.Contains("resource.kubernetes.io/delete-protection", claim.Metadata.Finalizers);
        Assert.Equal(0, claim.Status.Allocation.AllocationTimestamp!.Value.Ticks % TimeSpan.TicksPerSecond);
    }

    [Fact]
    public async Task Waits_for_devices_that_have_to_be_made_ready_and_gives_them_back_if_that_fails()
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(
            Slice("a", Device("1", with: d => (d.BindingConditions, d.BindingFailureConditions) = (["Attached"], ["Broken"])))
        );
        await _cluster.CreateAsync(Claim("c", Request()));
        await _cluster.StartAsync();
        var pod = new PodInfo(Pod("p", "c"));
        var state = Reserve(pod, "a");
        var binding = _plugin.PreBindAsync(state, pod, "a", TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(async () => (await ClaimAsync("c")).Status?.ReservedFor is { Count: 1 }, "the claim is reserved");
        Assert.False(binding.IsCompleted);

        var claim = await ClaimAsync("c");
        claim.Status.Devices =
        [
            new()
            {
                Driver = Driver,
                Pool = "a",
                Device = "1",
                Conditions =
                [
                    new()
                    {
                        Type = "Broken",
                        Status = "True",
                        Reason = "NoPower",
                        Message = "it is off",
                    },
                ],
            },
        ];
        await _cluster.Client.Resources<Resourcev1ResourceClaim>().UpdateStatusAsync(claim, TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(5));
                return binding.IsCompleted;
            },
            "it gives up"
        );
        Assert.Equal(
            "claim c binding failed: reason=NoPower, message=\"it is off\"",
            (await Assert.ThrowsAsync<PluginException>(() => binding)).Message
        );
        Assert.True((await ClaimAsync("c")).Status.ReservedFor is null or { Count: 0 });
    }

    [Fact]
    public async Task A_claim_that_nobody_uses_gets_other_devices_where_that_helps()
    {
        await CreateDevicesAsync();
        await _cluster.CreateAsync(Allocated("idle", "a", "1"));
        var busy = Allocated("busy", "a", "2");
        busy.Status.ReservedFor =
        [
            new()
            {
                Resource = "pods",
                Name = "x",
                Uid = "x",
            },
        ];
        await _cluster.CreateAsync(busy);
        await _cluster.StartAsync();
        Assert.Equal("no new claims to deallocate", await PostFilterAsync(Make.Pod("p")));
        Assert.Equal("still not schedulable", await PostFilterAsync(Pod("p", "busy")));
        Assert.Equal("deallocation of ResourceClaim completed", await PostFilterAsync(Pod("p", "idle")));
        Assert.Null((await ClaimAsync("idle")).Status?.Allocation);
        Assert.NotNull((await ClaimAsync("busy")).Status.Allocation);
    }

    [Fact]
    public async Task Waits_for_what_can_help()
    {
        await _cluster.CreateAsync(Claim("c"));
        await _cluster.StartAsync();
        var (pod, mine) = (new PodInfo(Pod("p", "c")), await ClaimAsync("c"));
        var other = Allocated("other", "a", "1");
        Assert.True(_plugin.Awaits(pod, new(ClusterEvents.ResourceClaim, Object: mine)));
        Assert.False(_plugin.Awaits(pod, new(ClusterEvents.ResourceClaim, OldObject: mine, Object: mine)));
        Assert.False(_plugin.Awaits(pod, new(ClusterEvents.ResourceClaim, Object: other)));
        Assert.True(_plugin.Awaits(pod, new(ClusterEvents.ResourceClaim, OldObject: other, Object: other with { Status = new() })));
        Assert.True(_plugin.Awaits(pod, new(ClusterEvents.ResourceSlice, Object: Slice("a"))));
        Assert.True(_plugin.Awaits(pod, new(ClusterEvents.DeviceClass, Object: Class())));
        Assert.False(_plugin.Awaits(pod, new(ClusterEvents.PodUpdated, Pod: new(Pod("p", "none")))));
    }

    [Fact]
    public async Task A_claim_that_loses_its_devices_while_they_are_made_ready_fails_the_binding()
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", Device("1", with: d => d.BindingConditions = ["Attached"])));
        await _cluster.CreateAsync(Claim("c", Request()));
        await _cluster.StartAsync();
        var (pod, cancel) = (new PodInfo(Pod("p", "c")), TestContext.Current.CancellationToken);
        var binding = _plugin.PreBindAsync(Reserve(pod, "a"), pod, "a", cancel);
        await Eventually.TrueAsync(async () => (await ClaimAsync("c")).Status?.ReservedFor is { Count: 1 }, "the claim is reserved");

        await _cluster
            .Client.Resources<Resourcev1ResourceClaim>()
            .UpdateStatusAsync((await ClaimAsync("c")) with { Status = new() }, cancel);

        await Eventually.TrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                return binding.IsCompleted;
            },
            "it gives up"
        );
        await Assert.ThrowsAsync<PluginException>(() => binding);
    }

    [Fact]
    public async Task A_second_attempt_does_not_reserve_a_claim_twice()
    {
        var (api, claims) = (_cluster.Client.Resources<Resourcev1ResourceClaim>(), _cluster.Informers.For<Resourcev1ResourceClaim>());
        var writer = new ClaimWriter(api, claims.Store, new(claims, _time), TimeSpan.Zero, _time);
        var claim = (await _cluster.CreateAsync(Claim("c", Request()))) with { Status = new() { Allocation = new() } };
        await _cluster.StartAsync();
        foreach (var isNew in (bool[])[true, false])
            await writer.ReserveAsync(claim, isNew, new(Pod("p", "c")), TestContext.Current.CancellationToken);
        Assert.Single((await ClaimAsync("c")).Status.ReservedFor);
    }

    [Fact]
    public async Task Devices_behind_an_extended_resource_count_in_the_score_of_NodeResourcesFit()
    {
        const string Gpu = "deviceclass.resource.kubernetes.io/gpu";
        await _cluster.CreateAsync(Class(selector: "small"));
        await _cluster.CreateAsync(Slice("a", Device("1"), Device("2"), Device("3"), Device("4", "large")));
        await _cluster.CreateAsync(Slice("b", Device("1"), Device("2")));
        await _cluster.CreateAsync(Allocated("taken", "a", "1"));
        await _cluster.StartAsync();
        var pod = new PodInfo(Make.Pod("p", "1", with: p => p.Spec.Containers[0].Resources.Requests[Gpu] = new("1")));
        var (state, snapshot) = (new CycleState(), Make.Snapshot(Nodes()));
        var fit = new FitPlugin(new() { ScoringStrategy = new() { Resources = [new(Gpu)] } });
        Assert.Null(_plugin.PreFilter(state, pod, snapshot));
        Assert.Equal([33L, 50, 0], Nodes().Select(n => fit.Score(state, pod, snapshot.Find(n.Name())!)));
    }

    private async Task CreateDevicesAsync()
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", Device("1", "large"), Device("2"), Device("3")));
        await _cluster.CreateAsync(Slice("b", Device("1")));
    }

    private static V1DeviceRequest AllOf(params string[] models)
    {
        var request = FirstOf("r", [.. models.Select(model => (model, 1L))]);
        return request with { FirstAvailable = [.. request.FirstAvailable.Select(a => a with { AllocationMode = "All", Count = null })] };
    }

    private static V1DeviceRequest Memory(string name, string amount) =>
        Request(name, with: r => r.Capacity = new() { Requests = new Dictionary<string, ResourceQuantity> { ["memory"] = new(amount) } });

    private static V1Device WithMemory(string name, string amount) =>
        Device(name, with: d => d.Capacity = new Dictionary<string, V1DeviceCapacity> { ["memory"] = new() { Value = new(amount) } });

    private static Dictionary<string, V1Counter> Counters(int slices) => new() { ["slices"] = new() { Value = new($"{slices}") } };

    private static V1Device Part(string name, int slices) =>
        Device(name, model: name, d => d.ConsumesCounters = [new() { CounterSet = "card", Counters = Counters(slices) }]);

    private static V1Node[] Nodes() => [Make.Node("a"), Make.Node("b"), Make.Node("c")];

    private string Filter(V1Pod pod) => Make.Filter(_plugin, pod, Make.Snapshot(Nodes()));

    private CycleState Reserve(PodInfo pod, string node)
    {
        var state = new CycleState();
        Assert.Null(_plugin.PreFilter(state, pod, Make.Snapshot([])));
        Assert.Null(_plugin.Reserve(state, pod, node));
        Assert.True(_plugin.NeedsPreBind(state, pod, node));
        return state;
    }

    /// <summary>Nodes b and c refuse the pod; node a is full.</summary>
    private async Task<string> PostFilterAsync(V1Pod pod)
    {
        var (state, info, snapshot) = (new CycleState(), new PodInfo(pod), Make.Snapshot(Nodes()));
        _plugin.PreFilter(state, info, snapshot);
        var statuses = new Dictionary<string, Status> { ["a"] = Status.Unschedulable("NodeResourcesFit", "Insufficient cpu") };
        foreach (var node in snapshot.Nodes.Where(n => n.Name != "a"))
            if (state.Find<PodDevices>() is not null && _plugin.Filter(state, info, node) is { } refusal)
                statuses[node.Name] = refusal;
        var result = await _plugin.PostFilterAsync(state, info, snapshot, statuses, TestContext.Current.CancellationToken);
        Assert.Null(result.NominatedNode);
        return result.Message;
    }

    private Task<Resourcev1ResourceClaim> ClaimAsync(string name) =>
        _cluster.Client.Resources<Resourcev1ResourceClaim>().GetAsync("default", name, TestContext.Current.CancellationToken);

    private static Resourcev1ResourceClaim Allocated(string name, string node, string device)
    {
        var claim = Claim(name, Request());
        claim.Status = new()
        {
            Allocation = new()
            {
                Devices = new()
                {
                    Results =
                    [
                        new()
                        {
                            Request = "r",
                            Driver = Driver,
                            Pool = node,
                            Device = device,
                        },
                    ],
                },
                NodeSelector = new()
                {
                    NodeSelectorTerms =
                    [
                        new()
                        {
                            MatchFields =
                            [
                                new()
                                {
                                    Key = "metadata.name",
                                    OperatorProperty = "In",
                                    Values = [node],
                                },
                            ],
                        },
                    ],
                },
            },
        };
        return claim;
    }

    private static V1Pod FromTemplate(params V1PodResourceClaimStatus[] statuses) => Make.Pod("p", with: p =>
        {
            p.Spec.ResourceClaims = [new() { Name = "c", ResourceClaimTemplateName = "t" }];
            p.Status.ResourceClaimStatuses = statuses;
        });
}
