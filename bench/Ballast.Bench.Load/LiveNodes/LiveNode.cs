using System.Diagnostics;
using System.Threading.Channels;
using Ballast.Admin.Setup;
using Ballast.ApiMachinery.Protobuf;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Objects;
using Ballast.Client;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Supervision;
using Ballast.LoadBalancer.Backends;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>
/// What a worker asks of the API, ours or upstream's, with a connection for its kubelet and one for kube-proxy. Ours follows
/// <c>docs/internals/node-budget.md</c>.
/// </summary>
internal sealed class LiveNode : IDisposable
{
    private const string Leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
    private const string Slices = "/apis/discovery.k8s.io/v1/endpointslices";
    private const string Networking = "/apis/networking.k8s.io/v1";
    private const string ConfigMaps = "/api/v1/namespaces/default/configmaps";
    private const string Protobuf = ProtobufObject.MediaType;

    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMinutes(5);

    // Only our kubelet asks for the server's version, reads its Node beside watching it, and reads its pods' ConfigMaps again.
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan VersionInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMinutes(2);

    private readonly Channel<string> _pendingPods = Channel.CreateUnbounded<string>();
    private readonly int _number;
    private readonly string _name;
    private readonly Slos<Timings> _timings;
    private readonly ControlPlanes _planes;
    private readonly string _kubeconfig;
    private readonly ApiConnection _api; // The kubelet's.
    private readonly ApiConnection _proxy;
    private readonly PeerEndpoint _peers = new();
    private readonly NodeBalancer? _local;
    private readonly Reflector[] _reflectors;
    private string _uid = "";
    private string? _leaseVersion;
    private long _renewedAt;

    public LiveNode(int number, ControlPlanes planes, Slos<Timings> timings)
    {
        (_number, _name, _timings, _planes) = (number, LiveObjects.NodeName(number), timings, planes);
        _kubeconfig = planes.Admit(HostFiles.NodeUser(_name));
        _local = planes.AreOurs ? new(_kubeconfig, planes, OnEjection) : null;
        _api = planes.Connect(_kubeconfig, PingAfter(ConnectionSettings.Kubelet), server => Server = server, _local);
        _proxy = planes.Connect(_kubeconfig, PingAfter(ConnectionSettings.KubeProxy), balancer: _local);
        _reflectors = [.. planes.AreOurs ? OurWatches() : UpstreamsWatches()];

        TimeSpan PingAfter(ConnectionSettings ours) => planes.AreOurs ? ours.KeepAlive!.PingAfter : TimeSpan.FromSeconds(30);
    }

    /// <summary>The number of the server that has its newest connection.</summary>
    public int Server { get; private set; }

    /// <summary>The controllers have given it a range for pods, and removed its taint.</summary>
    public bool IsSchedulable { get; private set; }

    public int Renewals { get; private set; }

    /// <summary>Only the node controller does that here.</summary>
    public int PodsMarkedNotReady { get; private set; }

    /// <summary>The TLS handshakes of its clients so far, and its open connections for health checks. Zero for upstream's.</summary>
    public (int OfClients, int OfChecks) Handshakes => _local is null ? default : (_local.Dials, _local.HealthConnections);

    public bool WasTakenForLost { get; private set; }

    /// <summary>Its Lease was late, and our controller manager left its pods alone because its kubelet vouched for them.</summary>
    public bool WasSpared { get; private set; }

    /// <summary>Its balancer has ejected one of the two servers that are only killed at the end.</summary>
    public bool HasEjectedSurvivor { get; private set; }

    /// <summary>How often its watches have had to begin with a list.</summary>
    public int Lists => _reflectors.Sum(watch => watch.Lists);

    /// <inheritdoc cref="Reflector.OpenedAt"/>
    public long LastWatchOpenedAt => _reflectors.Max(watch => watch.OpenedAt);

    private string OwnPods => $"/api/v1/pods?fieldSelector=spec.nodeName%3D{_name}";

    private string OwnNode => $"/api/v1/nodes?fieldSelector=metadata.name%3D{_name}";

    /// <summary>It has renewed its Lease after that timestamp, and all its watches are open.</summary>
    public bool IsBackSince(long timestamp) => _renewedAt > timestamp && Array.TrueForAll(_reflectors, watch => watch.IsWatching);

    public Task RegisterAsync(CancellationToken cancel) =>
        Retry.UntilDoneAsync(
            async attempt =>
            {
                await _api.EnsureAsync("/api/v1/nodes?fieldManager=kubelet", LiveObjects.Node(_number, _peers.Port), attempt);
                _uid = (string)(await _api.GetObjectAsync($"/api/v1/nodes/{_name}", attempt))["metadata"]!["uid"]!;
                await _api.EnsureAsync(Leases, LiveObjects.Lease(_name, _uid, version: ""), attempt);
            },
            cancel
        );

    public Task RunAsync(CancellationToken cancel)
    {
        List<Func<CancellationToken, Task>> loops =
        [
            stop => EveryAsync(RenewInterval, RenewLeaseAsync, stop),
            stop => EveryAsync(StatusInterval, ReportStatusAsync, stop),
            StartPodsAsync,
            _peers.RunAsync,
        ];
        foreach (var watch in _reflectors)
            loops.Add(watch.RunAsync);
        if (_local is not null)
        {
            loops.Add(_local.RunAsync);
            loops.Add(FollowRevocationsAsync);
            loops.Add(stop => ReadEveryAsync(VersionInterval, "/version", stop));
            loops.Add(stop => ReadEveryAsync(ReadInterval, $"/api/v1/nodes/{_name}", stop));
            loops.Add(stop => ReadEveryAsync(RefreshInterval, $"{ConfigMaps}/kube-root-ca.crt", stop));
        }
        return Supervisor.RunAsync(loops, cancel);
    }

    public void Dispose()
    {
        _api.Dispose();
        _proxy.Dispose();
        _peers.Dispose();
        _local?.Dispose();
    }

    private IEnumerable<Reflector> UpstreamsWatches() =>
        [
            new(_api, OwnPods, Reflector.ClientGo, OnPod),
            new(_api, OwnNode, Reflector.ClientGo, OnNode),
            .. Watches(
                _api,
                "/api/v1/services?fieldSelector=spec.clusterIP!%3DNone",
                $"{ConfigMaps}?fieldSelector=metadata.name%3Dkube-root-ca.crt",
                "/apis/storage.k8s.io/v1/csidrivers?",
                "/apis/node.k8s.io/v1/runtimeclasses?"
            ),
            .. Watches(
                _proxy,
                OwnNode,
                "/api/v1/services?fieldSelector=spec.clusterIP!%3DNone",
                $"{Slices}?labelSelector=!service.kubernetes.io/headless",
                $"{Networking}/servicecidrs?"
            ),
        ];

    private IEnumerable<Reflector> OurWatches() =>
        [
            new(_api, OwnPods, Reflector.Ours, OnPod),
            new(_api, OwnNode, Reflector.Ours, OnNode),
            .. Watches(_api, "/api/v1/services?"),
            .. Watches(
                _proxy,
                OwnNode,
                OwnPods,
                "/api/v1/nodes?outline=true",
                "/api/v1/services?",
                $"{Slices}?",
                $"{Networking}/servicecidrs?",
                $"{Networking}/networkpolicies?",
                "/api/v1/namespaces/kube-system/configmaps?fieldSelector=metadata.name%3Dkubeadm-config"
            ),
        ];

    private IEnumerable<Reflector> Watches(ApiConnection api, params string[] paths) =>
        paths.Select(path =>
            _planes.AreOurs ? new(api, path, Reflector.Ours, onObject: null) : new Reflector(api, path, Reflector.ClientGo, _ => { })
        );

    private void OnEjection(BackendAddress server) => HasEjectedSurvivor |= server != _planes.Addresses[0];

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

    private Task ReadEveryAsync(TimeSpan interval, string path, CancellationToken stop) =>
        EveryAsync(interval, cancel => Retry.UntilDoneAsync(attempt => _api.ExistsAsync(path, attempt), cancel), stop);

    private async Task FollowRevocationsAsync(CancellationToken stop)
    {
        for (var failures = 1; ; failures++)
        {
            try
            {
                await using var lines = await _api.OpenAsync($"{RevocationApi.Revocations}?{RevocationApi.Follow}=none", stop);
                failures = 1;
                await lines.CopyToAsync(Stream.Null, bufferSize: 256, stop);
            }
            catch (Exception failure) when (Retry.IsTransient(failure))
            {
                // It follows them again, at the next server.
            }
            await Task.Delay(Reflector.Ours.After(failures, Random.Shared), stop);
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
        _peers.AddPod(WireObject.Uid(pod));
        if (WireObject.PodPhase(pod) == "Pending")
            _pendingPods.Writer.TryWrite(WireObject.Name(pod));
        else if (pod.IndexOf("\n\u0005Ready\u0012\u0005False"u8) >= 0)
            PodsMarkedNotReady++;
    }

    private void OnNode(ReadOnlySpan<byte> node)
    {
        IsSchedulable = node.IndexOf("f:podCIDR"u8) >= 0 && node.IndexOf("node.kubernetes.io/not-ready"u8) < 0;
        WasTakenForLost |= node.IndexOf("NodeStatusUnknown"u8) >= 0;
        WasSpared |= node.IndexOf("NodeNotHeard"u8) >= 0;
    }
}
