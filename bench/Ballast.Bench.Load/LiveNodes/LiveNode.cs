using System.Diagnostics;
using System.Threading.Channels;
using Ballast.Admin.Setup;
using Ballast.ApiMachinery.Protobuf;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Objects;
using Ballast.ComponentBase.Supervision;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>What a kubelet and a kube-proxy ask of the API, at upstream's intervals, over one connection.</summary>
internal sealed class LiveNode : IDisposable
{
    private const string Leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
    private const string Protobuf = ProtobufObject.MediaType;

    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMinutes(5);

    private readonly Channel<string> _pendingPods = Channel.CreateUnbounded<string>();
    private readonly int _number;
    private readonly string _name;
    private readonly Slos<Timings> _timings;
    private readonly ApiConnection _api;
    private readonly Reflector[] _reflectors;
    private string _uid = "";
    private string? _leaseVersion;
    private long _renewedAt;

    public LiveNode(int number, ControlPlanes planes, Slos<Timings> timings)
    {
        (_number, _name, _timings) = (number, LiveObjects.NodeName(number), timings);
        _api = planes.Connect(HostFiles.NodeUser(_name), server => Server = server);
        _reflectors =
        [
            new(_api, $"/api/v1/pods?fieldSelector=spec.nodeName%3D{_name}", OnPod),
            new(_api, $"/api/v1/nodes?fieldSelector=metadata.name%3D{_name}", OnNode),
            new(_api, "/api/v1/services?fieldSelector=spec.clusterIP!%3DNone", _ => { }),
            new(_api, "/apis/discovery.k8s.io/v1/endpointslices?labelSelector=!service.kubernetes.io/headless", _ => { }),
        ];
    }

    /// <summary>The number of the server that has its newest connection.</summary>
    public int Server { get; private set; }

    /// <summary>The controllers have given it a range for pods, and removed its taint.</summary>
    public bool IsSchedulable { get; private set; }

    public int Renewals { get; private set; }

    public bool WasTakenForLost { get; private set; }

    /// <summary>It has renewed its Lease after that timestamp, and all its watches are open.</summary>
    public bool IsBackSince(long timestamp) => _renewedAt > timestamp && Array.TrueForAll(_reflectors, watch => watch.IsWatching);

    public Task RegisterAsync(CancellationToken cancel) =>
        Retry.UntilDoneAsync(
            async attempt =>
            {
                await _api.EnsureAsync("/api/v1/nodes?fieldManager=kubelet", LiveObjects.Node(_number), attempt);
                _uid = (string)(await _api.GetObjectAsync($"/api/v1/nodes/{_name}", attempt))["metadata"]!["uid"]!;
                await _api.EnsureAsync(Leases, LiveObjects.Lease(_name, _uid, version: ""), attempt);
            },
            cancel
        );

    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync(
            [
                stop => EveryAsync(RenewInterval, RenewLeaseAsync, stop),
                stop => EveryAsync(StatusInterval, ReportStatusAsync, stop),
                StartPodsAsync,
                .. _reflectors.Select(watch => (Func<CancellationToken, Task>)watch.RunAsync),
            ],
            cancel
        );

    public void Dispose() => _api.Dispose();

    private async Task EveryAsync(TimeSpan interval, Func<CancellationToken, Task> act, CancellationToken stop)
    {
        // Multiples of the golden ratio spread any number of nodes evenly over the interval.
        await Task.Delay(interval * (_number * 0.618033988749895 % 1), stop);
        using var timer = new PeriodicTimer(interval);
        do await act(stop);
        while (await timer.WaitForNextTickAsync(stop));
    }

    private async Task RenewLeaseAsync(CancellationToken stop)
    {
        _timings.Lease.Begin(_name);
        await Retry.UntilDoneAsync(
            async attempt =>
            {
                var version = _leaseVersion ?? await ExchangeAsync(HttpMethod.Get, default, attempt);
                _leaseVersion = null;
                _leaseVersion = await ExchangeAsync(HttpMethod.Put, LiveObjects.Encode(LiveObjects.Lease(_name, _uid, version)), attempt);
            },
            stop
        );
        _timings.Lease.End(_name);
        _renewedAt = Stopwatch.GetTimestamp();
        Renewals++;

        async Task<string> ExchangeAsync(HttpMethod method, ReadOnlyMemory<byte> body, CancellationToken cancel)
        {
            var lease = await _api.ExchangeAsync(
                method,
                $"{Leases}/{_name}?timeout=10s",
                body,
                body.IsEmpty ? "" : Protobuf,
                Protobuf,
                cancel
            );
            return WireObject.Version(WireObject.Unwrap(lease));
        }
    }

    private Task ReportStatusAsync(CancellationToken stop) => PatchStatusAsync($"/api/v1/nodes/{_name}", LiveObjects.NodeStatus(), stop);

    private async Task StartPodsAsync(CancellationToken stop)
    {
        await foreach (var pod in _pendingPods.Reader.ReadAllAsync(stop))
        {
            await PatchStatusAsync($"{LiveObjects.Pods}/{pod}", LargePods.Running, stop);
            _timings.PodStart.End(pod);
        }
    }

    private Task PatchStatusAsync(string path, byte[] patch, CancellationToken stop) =>
        Retry.UntilDoneAsync(
            attempt =>
                _api.ExchangeAsync(
                    HttpMethod.Patch,
                    $"{path}/status?fieldManager=kubelet",
                    patch,
                    LargePods.StrategicMergePatch,
                    Protobuf,
                    attempt
                ),
            stop
        );

    private void OnPod(ReadOnlySpan<byte> pod)
    {
        if (WireObject.PodPhase(pod) == "Pending")
            _pendingPods.Writer.TryWrite(WireObject.Name(pod));
    }

    private void OnNode(ReadOnlySpan<byte> node)
    {
        IsSchedulable = node.IndexOf("f:podCIDR"u8) >= 0 && node.IndexOf("node.kubernetes.io/not-ready"u8) < 0;
        WasTakenForLost |= node.IndexOf("NodeStatusUnknown"u8) >= 0;
    }
}
