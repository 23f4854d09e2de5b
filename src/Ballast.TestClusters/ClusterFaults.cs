using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.Waiting;
using Ballast.TestClusters.Hosting;
using Ballast.TestClusters.Injection;

namespace Ballast.TestClusters;

/// <summary>What goes wrong in real clusters, on demand.</summary>
public sealed class ClusterFaults
{
    private readonly ApiServerHost _server;
    private readonly HollowNodes _nodes;
    private readonly MovableClock _clock;

    internal ClusterFaults(ApiServerHost server, HollowNodes nodes, MovableClock clock)
    {
        _server = server;
        _nodes = nodes;
        _clock = clock;
    }

    /// <summary>
    /// Ends the API server as a crash does, and returns when a new one is ready at the same address. Connections break, and a watch that
    /// resumes may get 410. What is stored stays.
    /// </summary>
    /// <param name="downtime">How long connections are refused in between.</param>
    /// <param name="cancel">Ends the wait. The server may stay down then.</param>
    public Task RestartApiServerAsync(TimeSpan downtime = default, CancellationToken cancel = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(downtime, TimeSpan.Zero);
        return OwnContext.RunAsync(() => _server.RestartAsync(downtime, cancel));
    }

    /// <summary>Resets the watches that are open, as a proxy does that times out. They can resume.</summary>
    /// <param name="filter">Which of them; null for all.</param>
    /// <returns>How many were broken.</returns>
    public int BreakWatches(RequestFilter? filter = null) => _server.Injector.BreakWatches((filter ?? new()).Checked());

    /// <summary>
    /// Ends all watches and forgets the history, as a compaction does. A watch that resumes gets 410, and its client has to list again.
    /// </summary>
    /// <param name="cancel">Ends the wait.</param>
    public Task ExpireWatchesAsync(CancellationToken cancel = default) =>
        OwnContext.RunAsync(async () => _server.Injector.ExpireWatches(await _server.NewRevisionAsync(cancel)));

    /// <summary>Answers the next requests with an error, and does not carry them out.</summary>
    /// <param name="status">
    /// 409, 410, 429, 500, 503 or 504, each with the Status that a real server sends. 429 has <c>Retry-After: 1</c>, and a watch gets its
    /// 410 as an <c>ERROR</c> event.
    /// </param>
    /// <param name="filter">Which requests.</param>
    /// <param name="times">How many of them; <see cref="int.MaxValue"/> for all until the fault is disposed of.</param>
    public Fault Refuse(HttpStatusCode status, RequestFilter filter, int times = 1) =>
        FaultInjector.Statuses.Contains((int)status)
            ? _server.Injector.Add(new(filter.Checked().Matches, times, status))
            : throw new ArgumentOutOfRangeException(nameof(status), status, $"Use one of {string.Join(", ", FaultInjector.Statuses)}.");

    /// <summary>Carries out the next writes, and resets their requests instead of answering. A write that fails does not count.</summary>
    /// <param name="filter">Which writes.</param>
    /// <param name="times">How many of them.</param>
    public Fault LoseAnswer(RequestFilter filter, int times = 1) =>
        filter.Checked().Verb is "get" or "list" or "watch"
            ? throw new ArgumentException($"\"{filter.Verb}\" is not a write", nameof(filter))
            : _server.Injector.Add(new(request => !request.Info.IsReadOnly && filter.Matches(request), times, status: null));

    /// <summary>
    /// Gives a Lease to another holder, as if its leader had been paused for too long. The new holder never renews it, so it is free again
    /// after its duration.
    /// </summary>
    /// <param name="namespace">The Lease's namespace.</param>
    /// <param name="name">The Lease's name.</param>
    /// <param name="holder">The new <c>holderIdentity</c>.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="TestClusterException">There is no such Lease.</exception>
    public Task TakeLeaseAsync(string @namespace, string name, string holder = "another-leader", CancellationToken cancel = default) =>
        OwnContext.RunAsync(() =>
            _server.Admin.UpdateAsync(
                AdminClient.PathOf("coordination.k8s.io/v1", "leases", @namespace, name),
                lease =>
                {
                    var spec = lease["spec"] ??= new JsonObject();
                    var now = _clock.GetUtcNow().ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
                    (spec["holderIdentity"], spec["acquireTime"], spec["renewTime"]) = (holder, now, now);
                    spec["leaseTransitions"] = ((int?)spec["leaseTransitions"] ?? 0) + 1;
                },
                cancel
            )
        );

    /// <summary>
    /// Stops a node's heartbeats, as a power cut does. As in every cluster, it is not ready 50 s later, and its pods are evicted 5 minutes
    /// later, unless all nodes are down. <see cref="AdvanceClockAsync"/> shortens both waits.
    /// </summary>
    /// <param name="name">One of <see cref="TestCluster.Nodes"/>.</param>
    /// <param name="cancel">Ends the wait.</param>
    public Task KillNodeAsync(string name, CancellationToken cancel = default) => OwnContext.RunAsync(() => _nodes.KillAsync(name, cancel));

    /// <summary>Starts a node that was killed, and waits until it is ready.</summary>
    /// <param name="name">One of <see cref="TestCluster.Nodes"/>.</param>
    /// <param name="cancel">Ends the wait.</param>
    public Task StartNodeAsync(string name, CancellationToken cancel = default) =>
        OwnContext.RunAsync(() => _nodes.StartAsync(name, cancel));

    /// <summary>
    /// Moves <see cref="TestCluster.Clock"/> forward. Timestamps follow it, and what has become due happens right after: CronJobs start,
    /// deadlines pass, tokens and Events expire. Nodes that run stay ready.
    /// </summary>
    /// <param name="by">Up to ten years in all.</param>
    /// <param name="cancel">Ends the wait. The clock may have moved by a part then.</param>
    public Task AdvanceClockAsync(TimeSpan by, CancellationToken cancel = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(by, MovableClock.MaxOffset - _clock.Offset);
        return OwnContext.RunAsync(async () =>
        {
            foreach (var step in _nodes.StepsOf(by))
            {
                _clock.Advance(step);
                await _nodes.WaitForHeartbeatsAsync(cancel);
            }
        });
    }
}
