using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Fencing;
using Ballast.Client.Nodes;
using Ballast.Kubelet.Fencing;
using Ballast.Kubelet.Volumes;
using Ballast.Simulation.Tests.Worlds;
using Ballast.Testing.Api;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Simulation.Tests.Scenarios;

/// <summary>The kubelet's side, against a host that only pretends to have a watchdog, pods and a peer.</summary>
public sealed class NodeFenceTests : Scenario
{
    private const string Pod = "uid-1";

    private readonly Process _time;
    private readonly InMemoryApiServer _server = new() { Delays = Testing.Delays.None };
    private readonly ApiClient _api;
    private readonly Machine _host;
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private NodeFence _fence = null!;

    public NodeFenceTests()
    {
        (_api, _time) = (_server.CreateClient(), NewProcess());
        _host = new(_time);
        World.Every(0.1, () => _host.WasReset |= _time.GetUtcNow() >= _host.Deadline);
    }

    [Fact]
    public async Task A_node_without_the_API_goes_on_while_its_peer_grants_permits_and_stops_its_pods_when_it_does_not()
    {
        await PromiseAsync();
        LoseApi();
        await PassAsync(60);
        Assert.Equal((true, false), (_host.Runs, _host.WasReset));

        _host.Grants = false;
        await PassAsync(8);
        Assert.True(_host.Runs);
        await PassAsync(5);
        Assert.Equal((false, false, null), (_host.Runs, _host.WasReset, _host.Deadline));
        Assert.False(_fence.PassAsync(Pod, Cancel).IsCompleted);
    }

    [Fact]
    public async Task A_node_whose_peer_is_gone_goes_on_by_its_lease()
    {
        await PromiseAsync();
        _host.Grants = false;
        await PassAsync(40);
        Assert.Equal((true, false), (_host.Runs, _host.WasReset));
    }

    [Fact]
    public async Task The_watchdog_ends_pods_that_the_kubelet_cannot_stop()
    {
        await PromiseAsync();
        LoseApi();
        (_host.Grants, _host.RuntimeHangs) = (false, true);
        await PassAsync(FencingTimes.Reset.TotalSeconds);
        Assert.True(_host.WasReset);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_kubelet_may_restart_with_or_without_the_API(bool hasApi)
    {
        await PromiseAsync();
        if (!hasApi)
            LoseApi();
        await StopAsync();
        Assert.Equal(hasApi, _host.Deadline is null);

        Start();
        await PassAsync(30);
        Assert.Equal((true, false, true), (_host.Runs, _host.WasReset, _host.Deadline is not null));
    }

    [Fact]
    public async Task A_stopping_kubelet_withdraws_its_promise_although_the_Node_has_just_changed()
    {
        await PromiseAsync();
        var patches = 0;
        _server.Intercept = async (request, cancel) =>
        {
            if (request.Method == HttpMethod.Patch && Interlocked.Increment(ref patches) == 1)
                await _api.Resources<V1Node>().MergePatchAsync(null, "node", """{"spec": {"unschedulable": true}}""", cancel);
            return null;
        };

        await StopAsync();

        Assert.Equal((null, null, true), (Stored, _host.Deadline, _host.Runs));
    }

    [Theory]
    [InlineData(FencingMarks.Fenced)]
    [InlineData(FencingMarks.OutOfService)]
    public async Task A_node_that_boots_and_finds_itself_fenced_starts_none_of_those_pods_and_says_when_it_is_clean(string key)
    {
        var node = NewNode();
        node.SetAnnotation(FencingPromise.Annotation, $"{new FencingPromise("1", FencingMarks.PeersOf(node), [Pod])}");
        node.Spec.Taints =
        [
            new()
            {
                Key = key,
                Value = FencingMarks.SelfFenced,
                Effect = "NoSchedule",
            },
        ];
        await _api.Resources<V1Node>().CreateAsync(node, Cancel);
        _host.RuntimeHangs = true;
        Start();
        var start = _fence.PassAsync(Pod, Cancel);
        await _fence.PassAsync("another", Cancel);
        await PassAsync(5);
        Assert.False(start.IsCompleted);
        Assert.NotNull(Stored);

        _host.RuntimeHangs = false;
        await UntilAsync(() => Stored is null, seconds: 5);
        Assert.False(_host.Runs);
    }

    [Fact]
    public async Task A_node_whose_peers_do_not_answer_promises_nothing_and_says_so()
    {
        await _api.Resources<V1Node>().CreateAsync(NewNode(), Cancel);
        _host.Grants = false;
        Start();
        await UntilAsync(() => !_host.Events.IsEmpty, seconds: 5);
        Assert.Contains("too few of its peers answer", _host.Events.First(), StringComparison.Ordinal);
        Assert.Equal((null, null), (Stored, _host.Deadline));
        await _fence.PassAsync(Pod, Cancel);
    }

    private static V1Node NewNode() =>
        new()
        {
            Metadata = new()
            {
                Name = "node",
                Annotations = new Dictionary<string, string> { [FencingMarks.PeersAnnotation] = "peer=192.0.2.2:10250" },
            },
            Spec = new(),
        };

    private async Task PromiseAsync()
    {
        await _api.Resources<V1Node>().CreateAsync(NewNode(), Cancel);
        Start();
        await UntilAsync(() => Stored is { Pods: [Pod] }, seconds: 5);
        await PassAsync(1);
    }

    private void Start()
    {
        _stop.Dispose();
        _stop = new();
        var (own, logger) = (new OwnNode(_api, "node", _time, NullLogger.Instance), NullLogger.Instance);
        var fence = _fence = new(_host, _time, logger);
        var guard = new FenceGuard(fence, _host, _host, RenewLease, _time, logger);
        var writer = new PromiseWriter(own, fence, guard, _host, _host, _time, logger);
        _running = Task.WhenAll(own.Informer.RunAsync(_stop.Token), guard.RunAsync(_stop.Token), writer.RunAsync(_stop.Token));

        void RenewLease()
        {
            if (_server.Intercept is null)
                fence.Update(f => f.Renewed(_time.GetTimestamp()));
        }
    }

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        await UntilAsync(() => _running.IsCompleted, seconds: 5);
    }

    private void LoseApi() => _server.Intercept = (_, _) => throw new HttpRequestException("no route to host");

    /// <summary>The in-memory API answers at once.</summary>
    private FencingPromise? Stored => FencingPromise.Of(_api.Resources<V1Node>().GetAsync(null, "node", Cancel).Result);

    private sealed class Machine(Process time) : IWatchdog, IFencedPods, IKubelets, IEventRecorder
    {
        public string Folder => time.World.Folder;

        public IReadOnlyList<string>? OptedIn => [Pod];

        public DateTimeOffset? Deadline { get; private set; }

        public bool WasReset { get; set; }

        public bool Runs { get; private set; } = true;

        public bool RuntimeHangs { get; set; }

        public bool Grants { get; set; } = true;

        public ConcurrentQueue<string> Events { get; } = [];

        public Task PrepareAsync(CancellationToken cancel) => Task.CompletedTask;

        public void Set(TimeSpan timeout) => Deadline = time.GetUtcNow() + timeout;

        public void Stop() => Deadline = null;

        public bool AreStopped(IReadOnlyList<string> pods) => !Runs;

        public async Task StopAsync(IReadOnlyList<string> pods, CancellationToken cancel)
        {
            while (RuntimeHangs)
                await Task.Delay(TimeSpan.FromSeconds(1), time, cancel);
            Runs = false;
        }

        public Task<bool?> RequestPermitAsync(KubeletAddress peer, CancellationToken cancel) =>
            Task.FromResult<bool?>(Grants ? true : null);

        public Task<ServingPods?> ServingPodsAsync(KubeletAddress node, CancellationToken cancel) => throw new NotSupportedException();

        public Task<bool> ProbeAsync(KubeletAddress node, TimeSpan timeout, CancellationToken cancel) => throw new NotSupportedException();

        public Task<bool?> ReachesAsync(KubeletAddress prober, KubeletAddress node, CancellationToken cancel) =>
            throw new NotSupportedException();

        public Task<TimeSpan?> SinceGrantedAsync(KubeletAddress peer, string node, bool withdraw, CancellationToken cancel) =>
            throw new NotSupportedException();

        public void Event(V1ObjectReference about, string type, string reason, string message, string? action = null) =>
            Events.Enqueue(message);

        public void Dispose() { }
    }
}
