using System.Collections.Concurrent;
using System.Net;
using Ballast.ControllerManager.HorizontalPodAutoscalers;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.HorizontalPodAutoscalers;

public sealed class HorizontalPodAutoscalerTests : IAsyncDisposable
{
    private static readonly V2MetricIdentifier Gets = new()
    {
        Name = "requests",
        Selector = new() { MatchLabels = new Dictionary<string, string> { ["verb"] = "GET" } },
    };

    private static readonly V2MetricSpec Queue = new()
    {
        Type = "External",
        External = new()
        {
            Metric = new() { Name = "queue" },
            Target = new() { Type = "AverageValue", AverageValue = new("10") },
        },
    };

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero));
    private readonly Cluster _cluster;
    private volatile int _replicas = 2;
    private volatile int _statusWrites;
    private volatile string _cpu = "500m";
    private volatile string? _external = "30";
    private volatile bool _hasSidecar;
    private volatile string? _unmeasured;
    private volatile string _customVersion = "v1beta2";
    private volatile Action _meanwhile = () => { };

    public HorizontalPodAutoscalerTests()
    {
        _cluster = new(_time);
        _cluster.Server.Intercept = AnswerAsync;
    }

    [Fact]
    public async Task Replicas_follow_the_pods_cpu_up_at_once_and_down_after_five_minutes()
    {
        await AddPodsAsync(2);
        await CreateAsync(Cpu(target: 25));
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));

        await _cluster.UntilAsync(() => Task.FromResult(_replicas == 4), "four replicas"); // 50 % where 25 % are wanted
        await _cluster.UntilAsync(async () => (await StatusAsync())?.DesiredReplicas == 4, "the status");
        await _cluster.Events.UntilAsync(
            "Normal SuccessfulRescale New size: 4; reason: cpu resource utilization (percentage of request) above target"
        );
        var status = (await StatusAsync())!;
        Assert.Equal((2, 50), (status.CurrentReplicas, status.CurrentMetrics[0].Resource.Current.AverageUtilization));
        Assert.Equal("500m", status.CurrentMetrics[0].Resource.Current.AverageValue.ToString());

        _cpu = "50m";
        await PassAsync(TimeSpan.FromMinutes(4));
        Assert.Equal(4, _replicas);
        await PassUntilAsync(() => Task.FromResult(_replicas == 1), "one replica");
    }

    [Fact]
    public async Task The_metric_that_asks_for_most_counts_and_one_that_is_silent_takes_nothing_away()
    {
        await AddPodsAsync(2);
        var scaler = Cpu(target: 50);
        await CreateAsync(scaler with { Spec = scaler.Spec with { Metrics = [.. scaler.Spec.Metrics, Queue] } });
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));
        await _cluster.UntilAsync(() => Task.FromResult(_replicas == 3), "three replicas"); // 30 in the queue, 10 for each

        (_external, _cpu) = (null, "1m");
        await PassAsync(TimeSpan.FromMinutes(10));

        await PassUntilAsync(
            async () =>
                (await StatusAsync())?.Conditions?.Any(c => c is { Type: "ScalingActive", Reason: "FailedGetExternalMetric" }) == true,
            "the condition"
        );
        Assert.Equal(3, _replicas);
        await _cluster.Events.UntilAsync(
            "Warning FailedComputeMetricsReplicas invalid metrics (1 invalid out of 2), first error is: failed to get queue external "
                + "metric value: failed to get queue external metric: unable to get external metric default/queue/nil: unable to fetch*"
        );
    }

    [Fact]
    public async Task A_target_whose_status_changes_while_metrics_are_read_is_scaled()
    {
        _meanwhile = () => _statusWrites = 1;
        Assert.Equal("True SucceededRescale", Condition(await SyncOnceAsync(Cpu(target: 25)), "AbleToScale"));
    }

    [Fact]
    public async Task A_target_is_found_though_its_reference_names_a_version_that_is_gone()
    {
        var scaler = Cpu(target: 25);
        scaler.Spec.ScaleTargetRef.ApiVersion = "apps/v1beta2";
        Assert.Equal(4, (await SyncOnceAsync(scaler)).DesiredReplicas);
    }

    [Fact]
    public void What_a_pod_does_not_request_as_a_whole_its_containers_may()
    {
        var pod = Make.Pod("web", "web");
        pod.Spec.Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["memory"] = new("1Gi") } };
        pod.Spec.Containers[0].Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("200m") } };
        pod.Spec.Containers.Add(new() { Name = "other" });
        Assert.Equal(200, new UtilizationTarget(50, [pod], "cpu", null).Assumed("web"));
    }

    [Fact]
    public async Task Who_scales_while_metrics_are_read_is_not_overruled()
    {
        await AddPodsAsync(2);
        await CreateAsync(Cpu(target: 25));
        _meanwhile = () => _replicas = 0;
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));
        await _cluster.Events.UntilAsync("*FailedRescale*");
        Assert.Equal(0, _replicas);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_target_that_somebody_set_to_zero_stays_there(int min)
    {
        _replicas = 0;
        await CreateAsync(OnQueue(min));
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));

        await _cluster.UntilAsync(
            async () =>
                (await StatusAsync())?.Conditions?.Any(c => c is { Type: "ScalingActive", Status: "False", Reason: "ScalingDisabled" })
                == true,
            "the condition"
        );
        Assert.Equal(0, _replicas);
    }

    [Fact]
    public async Task A_target_goes_to_zero_only_after_the_condition_is_stored_and_comes_back()
    {
        _external = "0";
        var (answer, conditions) = (_cluster.Server.Intercept!, new ConcurrentQueue<string>());
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (request.Method == HttpMethod.Put && request.RequestUri!.AbsolutePath.EndsWith("/scale", StringComparison.Ordinal))
                conditions.Enqueue(Condition((await StatusAsync())!, "ScaledToZero"));
            return await answer(request, cancel);
        };
        await CreateAsync(OnQueue(min: 0));
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));

        await PassUntilAsync(() => Task.FromResult(_replicas == 0), "no replica");
        Assert.Equal(["True ScaledToZero"], conditions);

        _external = "30";
        await PassUntilAsync(async () => Condition((await StatusAsync())!, "ScaledToZero") == "False NotScaledToZero", "it is back");
        Assert.Equal(3, _replicas);
    }

    [Fact]
    public async Task A_target_that_a_controller_without_the_gate_set_to_zero_comes_back()
    {
        _replicas = 0;
        await CreateAsync(OnQueue(min: 0) with { Status = new() { LastScaleTime = _time.GetUtcNow().UtcDateTime } });
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));

        await _cluster.UntilAsync(() => Task.FromResult(_replicas == 3), "three replicas");
    }

    [Fact]
    public void An_autoscaler_that_may_not_scale_to_zero_never_takes_a_zero_for_its_own() =>
        Assert.False(ScaledToZero.IsOwnDoing(OnQueue(min: 1) with { Status = new() { LastScaleTime = _time.GetUtcNow().UtcDateTime } }));

    [Fact]
    public async Task A_target_that_somebody_scaled_up_is_no_longer_the_autoscalers_zero()
    {
        _replicas = 3;
        await CreateAsync(OnQueue(min: 0) with { Status = new() { Conditions = [new() { Type = "ScaledToZero", Status = "True" }] } });
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));

        await _cluster.UntilAsync(
            async () => Condition((await StatusAsync())!, "ScaledToZero") == "False NotScaledToZero",
            "the condition"
        );
    }

    [Fact]
    public async Task A_target_that_the_autoscaler_set_to_zero_comes_back_when_the_minimum_is_raised()
    {
        _replicas = 0;
        var scaler = Cpu(target: 25);
        scaler.Status = new() { Conditions = [new() { Type = "ScaledToZero", Status = "True" }] };
        await CreateAsync(scaler);
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));

        await _cluster.UntilAsync(
            async () => Condition((await StatusAsync())!, "ScaledToZero") == "False NotScaledToZero",
            "the condition"
        );
        Assert.Equal(1, _replicas);
        Assert.All((await StatusAsync())!.Conditions, c => Assert.Equal(1, c.ObservedGeneration));
    }

    [Fact]
    public async Task Without_its_target_an_autoscaler_says_so_and_goes_on_trying()
    {
        var scaler = Cpu(target: 25);
        await CreateAsync(
            scaler with
            {
                Spec = scaler.Spec with
                {
                    ScaleTargetRef = new()
                    {
                        ApiVersion = "apps/v1",
                        Kind = "Nothing",
                        Name = "web",
                    },
                },
            }
        );
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));

        const string told = "Warning FailedGetScale no matches for kind \"Nothing\" in group \"apps\"";
        await _cluster.Events.UntilAsync(told);
        await _cluster.Events.UntilAsync(told, 2, meanwhile: () => PassAsync(TimeSpan.FromSeconds(15)));
    }

    [Fact]
    public async Task A_containers_resource_leaves_out_the_other_containers()
    {
        _hasSidecar = true;
        var target = new V2MetricTarget { Type = "Utilization", AverageUtilization = 40 };
        var source = new V2ContainerResourceMetricSource
        {
            Name = "cpu",
            Container = "app",
            Target = target,
        };

        var status = await SyncOnceAsync(By(new() { Type = "ContainerResource", ContainerResource = source }));

        var seen = status.CurrentMetrics[0].ContainerResource;
        Assert.Equal((3, "app", 50), (_replicas, seen.Container, seen.Current.AverageUtilization));
    }

    [Theory]
    [InlineData("v1beta2")]
    [InlineData("v1beta1")]
    public async Task A_metric_of_the_pods_is_averaged_in_the_version_that_the_adapter_serves(string version)
    {
        _customVersion = version;
        var target = new V2MetricTarget { Type = "AverageValue", AverageValue = new("10") };

        var status = await SyncOnceAsync(
            By(
                new()
                {
                    Type = "Pods",
                    Pods = new() { Metric = Gets, Target = target },
                }
            )
        );

        Assert.Equal((3, "15"), (_replicas, status.CurrentMetrics[0].Pods.Current.AverageValue.ToString()));
        await _cluster.Events.UntilAsync("Normal SuccessfulRescale New size: 3; reason: pods metric requests above target");
    }

    [Theory]
    [InlineData("networking.k8s.io/v1", "Ingress", "Value", 4, "30")] // twice the target
    [InlineData("v1", "Namespace", "AverageValue", 3, "20")] // 40 in all, 15 for each
    public async Task A_metric_of_an_object_is_compared_whole_or_by_replica(
        string apiVersion,
        string kind,
        string type,
        int replicas,
        string seen
    )
    {
        var source = new V2ObjectMetricSource
        {
            DescribedObject = new()
            {
                ApiVersion = apiVersion,
                Kind = kind,
                Name = "main",
            },
            Metric = Gets,
            Target = type == "Value" ? new() { Type = type, Value = new("15") } : new() { Type = type, AverageValue = new("15") },
        };

        var status = await SyncOnceAsync(By(new() { Type = "Object", ObjectProperty = source }));

        var current = status.CurrentMetrics[0].ObjectProperty.Current;
        Assert.Equal((replicas, seen), (_replicas, (type == "Value" ? current.Value : current.AverageValue).ToString()));
    }

    [Theory]
    [InlineData("530m", null, "0.05", 2)]
    [InlineData("530m", "0.05", null, 3)]
    [InlineData("750m", "0.6", null, 2)]
    [InlineData("250m", "0.6", null, 1)]
    [InlineData("250m", null, "0.6", 2)]
    public async Task Each_direction_may_have_a_tolerance_of_its_own(string cpu, string? up, string? down, int replicas)
    {
        _cpu = cpu;
        var scaler = Cpu(target: 50);
        scaler.Spec.Behavior = new() { ScaleUp = Rules(up), ScaleDown = Rules(down) };

        var status = await SyncOnceAsync(scaler);

        Assert.Equal((replicas, replicas), (status.DesiredReplicas, _replicas));

        static V2HPAScalingRules Rules(string? tolerance) =>
            new() { StabilizationWindowSeconds = 0, Tolerance = tolerance is null ? null : new ResourceQuantity(tolerance) };
    }

    [Theory]
    [InlineData(25, 10, 4, "False DesiredWithinRange")]
    [InlineData(25, 3, 3, "True TooManyReplicas")]
    [InlineData(10, 10, 4, "True ScaleUpLimit")]
    public async Task The_status_says_what_limits_the_replicas(int target, int max, int replicas, string limited)
    {
        var scaler = Cpu(target);
        scaler.Spec.MaxReplicas = max;

        var status = await SyncOnceAsync(scaler);

        Assert.Equal((replicas, limited), (_replicas, Condition(status, "ScalingLimited")));
    }

    [Fact]
    public async Task A_container_without_metrics_counts_as_idle_and_memory_is_shown_in_binary_units()
    {
        (_hasSidecar, _unmeasured) = (true, "web-1/app");
        var target = new V2MetricTarget { Type = "AverageValue", AverageValue = new("1000Ki") };
        var source = new V2ContainerResourceMetricSource
        {
            Name = "memory",
            Container = "app",
            Target = target,
        };

        var status = await SyncOnceAsync(By(new() { Type = "ContainerResource", ContainerResource = source }));

        Assert.Equal((3, "3000Ki"), (_replicas, $"{status.CurrentMetrics[0].ContainerResource.Current.AverageValue}"));
    }

    [Fact]
    public async Task A_second_autoscaler_of_the_same_pods_scales_nothing()
    {
        await SyncOnceAsync(Cpu(target: 50));
        var second = Cpu(target: 25);
        second.Metadata.Name = "second";
        await CreateAsync(second);

        await _cluster.UntilAsync(
            async () => (second = await _cluster.GetAsync<V2HorizontalPodAutoscaler>("second")).Status?.Conditions is not null,
            "its status"
        );

        Assert.Equal((2, "False AmbiguousSelector"), (_replicas, Condition(second.Status, "ScalingActive")));
        await _cluster.Events.UntilAsync(
            "Warning AmbiguousSelector pods by selector app=web are controlled by more than one HPA (e.g. default/second and default/web)"
        );
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static V2HorizontalPodAutoscaler OnQueue(int min)
    {
        var scaler = Cpu(target: 25);
        return scaler with { Spec = scaler.Spec with { MinReplicas = min, Metrics = [Queue] } };
    }

    /// <summary>A Deployment's scale, and the adapters of the metrics APIs.</summary>
    private async Task<HttpResponseMessage?> AnswerAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        switch (request.RequestUri!.AbsolutePath)
        {
            case "/apis/apps/v1/namespaces/default/deployments/web/scale":
                if (request.Method == HttpMethod.Put)
                {
                    var asked = KubernetesJson.Deserialize<V1Scale>(await request.Content!.ReadAsStringAsync(cancel));
                    if (asked.Metadata.ResourceVersion != $"{_replicas}.{_statusWrites}")
                        return new(HttpStatusCode.Conflict) { RequestMessage = request, Content = new StringContent("{}") };
                    _replicas = asked.Spec.Replicas ?? 0;
                }
                return Json(
                    request,
                    new V1Scale
                    {
                        Metadata = new()
                        {
                            Name = "web",
                            NamespaceProperty = "default",
                            ResourceVersion = $"{_replicas}.{_statusWrites}",
                        },
                        Spec = new() { Replicas = _replicas },
                        Status = new() { Replicas = _replicas, Selector = "app=web" },
                    }
                );
            case "/apis/metrics.k8s.io/v1beta1/namespaces/default/pods":
                _meanwhile();
                var pods = await _cluster.ListAsync<V1Pod>();
                return Json(
                    request,
                    new
                    {
                        items = pods.Select(p => new
                        {
                            metadata = new { name = p.Metadata.Name },
                            timestamp = _time.GetUtcNow().UtcDateTime,
                            window = "30s",
                            containers = p
                                .Spec.Containers.Where(c => $"{p.Metadata.Name}/{c.Name}" != _unmeasured)
                                .Select(c => new { name = c.Name, usage = new { cpu = c.Name == "app" ? _cpu : "1", memory = "3072000" } }),
                        }),
                    }
                );
            case "/apis/external.metrics.k8s.io/v1beta1/namespaces/default/queue" when _external is { } value:
                return Json(request, new { items = new[] { new { metricName = "queue", value } } });
            case "/apis/custom.metrics.k8s.io":
                return Json(request, new { versions = new[] { new { version = _customVersion } } });
            default:
                return CustomValues(Uri.UnescapeDataString(request.RequestUri.PathAndQuery)) is { } values
                    ? Json(request, new { items = values.Select(v => new { describedObject = new { name = v.Name }, value = v.Value }) })
                    : null;
        }
    }

    private (string Name, string Value)[]? CustomValues(string url) =>
        url.Replace($"/apis/custom.metrics.k8s.io/{_customVersion}/namespaces/default/", "", StringComparison.Ordinal) switch
        {
            "pods/*/requests?labelSelector=app=web&metricLabelSelector=verb=GET" => [("web-0", "10"), ("web-1", "20")],
            "ingresses.networking.k8s.io/main/requests?metricLabelSelector=verb=GET" => [("main", "30")],
            "metrics/requests?metricLabelSelector=verb=GET" => [("default", "40")],
            _ => null,
        };

    /// <summary>The status after the first sync, with two pods.</summary>
    private async Task<V2HorizontalPodAutoscalerStatus> SyncOnceAsync(V2HorizontalPodAutoscaler scaler)
    {
        await AddPodsAsync(2);
        await CreateAsync(scaler);
        await _cluster.RunAsync(c => new HorizontalPodAutoscalerController(c));
        await _cluster.UntilAsync(async () => (await StatusAsync())?.Conditions is not null, "the status");
        return (await StatusAsync())!;
    }

    private static string Condition(V2HorizontalPodAutoscalerStatus status, string type) =>
        status.Conditions.Where(c => c.Type == type).Select(c => $"{c.Status} {c.Reason}").Single();

    private static V2HorizontalPodAutoscaler By(V2MetricSpec metric)
    {
        var scaler = Cpu(target: 0);
        scaler.Spec.Metrics = [metric];
        return scaler;
    }

    private static HttpResponseMessage Json(HttpRequestMessage request, object body) =>
        new(HttpStatusCode.OK) { RequestMessage = request, Content = new StringContent(KubernetesJson.Serialize(body)) };

    private async Task PassAsync(TimeSpan time)
    {
        for (var passed = TimeSpan.Zero; passed < time; passed += TimeSpan.FromSeconds(15))
        {
            _time.Advance(TimeSpan.FromSeconds(15));
            await Task.Delay(20, Cluster.Cancel); // lets the sync end that is due now; what the test waits for is fake time
        }
    }

    /// <summary>The clock keeps moving, because a sync that is still under way sets its next timer only when it ends.</summary>
    private Task PassUntilAsync(Func<Task<bool>> holds, string what) =>
        _cluster.UntilAsync(
            async () =>
            {
                await PassAsync(TimeSpan.FromSeconds(15));
                return await holds();
            },
            what
        );

    private async Task AddPodsAsync(int count)
    {
        var started = _time.GetUtcNow().UtcDateTime.AddHours(-1);
        foreach (var i in Enumerable.Range(0, count))
        {
            var pod = Make.Pod($"web-{i}", "web");
            pod.Spec.Containers[0].Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("1") } };
            if (_hasSidecar)
                pod.Spec.Containers.Add(pod.Spec.Containers[0] with { Name = "sidecar" });
            var ready = new V1PodCondition
            {
                Type = "Ready",
                Status = "True",
                LastTransitionTime = started,
            };
            await CreateAsync(
                pod with
                {
                    Status = new()
                    {
                        Phase = "Running",
                        StartTime = started,
                        Conditions = [ready],
                    },
                }
            );
        }
    }

    private Task CreateAsync<T>(T item)
        where T : class, IKubernetesObject<V1ObjectMeta> => _cluster.Client.Resources<T>().CreateAsync(item, Cluster.Cancel);

    private async Task<V2HorizontalPodAutoscalerStatus?> StatusAsync() =>
        (await _cluster.GetAsync<V2HorizontalPodAutoscaler>("web")).Status;

    private static V2HorizontalPodAutoscaler Cpu(int target) =>
        new()
        {
            Metadata = new() { Name = "web", NamespaceProperty = "default" },
            Spec = new()
            {
                MinReplicas = 1,
                MaxReplicas = 10,
                ScaleTargetRef = new()
                {
                    ApiVersion = "apps/v1",
                    Kind = "Deployment",
                    Name = "web",
                },
                Metrics =
                [
                    new()
                    {
                        Type = "Resource",
                        Resource = new()
                        {
                            Name = "cpu",
                            Target = new() { Type = "Utilization", AverageUtilization = target },
                        },
                    },
                ],
            },
        };
}
