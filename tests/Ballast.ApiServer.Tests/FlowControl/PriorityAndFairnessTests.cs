using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Bootstrap;
using Ballast.ApiServer.FlowControl;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Tests.Groups;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ApiServer.Tests.FlowControl;

public sealed class PriorityAndFairnessTests : IDisposable
{
    private const string Lease = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/l";
    private const long MiB = 1 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly RecordedLog _log = new();
    private readonly PriorityAndFairness _server;

    public PriorityAndFairnessTests() =>
        _server = new(new(Seats: 600, MemoryBudget: 256, TimeSpan.FromSeconds(15)), new BareChain(), new(_log, _time));

    [Theory]
    [InlineData("root", "system:masters", "/api/v1/pods", "exempt")]
    [InlineData("jane", "", "/readyz/etcd", "probes")]
    [InlineData("system:kube-scheduler", "", Lease, "system-leader-election")]
    [InlineData("system:node:a", "system:nodes", "/api/v1/nodes/a/status", "system-node-high")]
    [InlineData("system:node:a", "system:nodes", "/api/v1/pods", "system-nodes")]
    [InlineData("system:serviceaccount:kube-system:a", "system:serviceaccounts", "/api/v1/pods", "kube-system-service-accounts")]
    [InlineData("system:serviceaccount:kube-system2:a", "system:serviceaccounts", Lease, "service-accounts")]
    [InlineData("jane", "", "/api/v1/pods", "global-default")]
    public void The_default_schemas_sort_requests(string user, string group, string path, string schema) =>
        Assert.Equal(schema, SchemaOf(Request(user, group, path)));

    [Fact]
    public void The_mandatory_objects_count_even_if_they_are_deleted()
    {
        _server.Configure([], []);
        Assert.Equal(("exempt", "catch-all"), (SchemaOf(Request("root", "system:masters")), SchemaOf(Request("jane"))));
    }

    [Fact]
    public void A_busy_level_borrows_seats_and_the_lender_gets_them_back()
    {
        Flood("");
        var before = Executing("global-default");
        NextPeriod();
        Assert.InRange(Executing("global-default"), 4 * before, 600);

        Flood("system:serviceaccounts");
        Assert.InRange(Executing("workload-low"), 24, 30);
        NextPeriod();
        Assert.InRange(Executing("workload-low"), 245 * 4 / 5, 600);

        void Flood(string group) =>
            _ = Enumerable.Range(0, 1000).Select(i => _server.AdmitAsync(Request($"user-{i}", group)).AsTask()).ToList();

        int Executing(string level) =>
            _server.Levels.Single(l => l.Name == level).Seats.Claims().Count(c => c.State == ClaimState.Executing);

        void NextPeriod()
        {
            _time.Advance(TimeSpan.FromSeconds(5));
            _server.AdjustLimits();
        }
    }

    [Fact]
    public async Task A_thousand_lists_of_100_MB_keep_to_the_budget_and_hold_up_nobody_else()
    {
        var flood = Enumerable.Range(0, 1000).Select(i => ListAsync(Request($"greedy-{i / 10}"), 100 * MiB)).ToList();

        Assert.Equal(2, flood.Count(list => list.IsCompletedSuccessfully));
        Assert.True(ListAsync(Request("kubernetes-admin"), 5 * MiB).IsCompletedSuccessfully);
        Assert.True(ListAsync(Request("system:kube-scheduler"), 100 * MiB).IsCompletedSuccessfully);
        Assert.StartsWith(
            "Priority level global-default is out of memory for lists. Its heaviest user is \"greedy-0\"",
            _log.Lines.First()
        );

        _time.Advance(TimeSpan.FromSeconds(15));
        var refusal = await Assert.ThrowsAsync<StatusException>(() => flood[^1]);
        Assert.Equal((429, 1), (refusal.Code, refusal.RetryAfterSeconds));
    }

    [Fact]
    public async Task Utilization_is_weighted_by_time()
    {
        var level = Utilization.OfLevel("measured", _time);
        level.Publish(new(Seats: 10, NominalSeats: 4, QueuePlaces: 100));
        _time.Advance(TimeSpan.FromMicroseconds(3));
        level.Add(new(Waiting: 1, WaitingSeats: 3, Executing: 1, ExecutingSeats: 5));
        _time.Advance(TimeSpan.FromMicroseconds(1));
        level.Publish(default);

        var metrics = await ExportedMetrics.ReadAsync();
        const string Seats = "apiserver_flowcontrol_priority_level_seat_utilization_bucket{priority_level=\"measured\",phase=\"executing\"";
        Assert.Contains(Seats + ",le=\"0.4\"} 3000\n", metrics);
        Assert.Contains(Seats + ",le=\"0.5\"} 4000\n", metrics);
        Assert.Contains("apiserver_flowcontrol_demand_seats_sum{priority_level=\"measured\"} 2000\n", metrics);
    }

    [Fact]
    public async Task A_write_is_sampled_with_the_watches_that_it_may_wake()
    {
        // Metrics are shared by the whole process, so this test has a schema of its own.
        var schema = BuiltIns.Yaml(
            "{metadata: {name: sampled}, spec: {matchingPrecedence: 1, priorityLevelConfiguration: {name: exempt}}}"
        );
        schema["spec"]!["rules"] = DefaultFlowControl
            .All.Single(o => o.Document.Name == "catch-all" && o.Resource == FlowControlObjects.Schemas)
            .Document["spec"]!["rules"]!.DeepClone();
        _server.Configure([schema], []);
        foreach (var path in (string[])["pods", "namespaces/a/pods", "namespaces/b/pods", "secrets"])
            await _server.AdmitAsync(Request("jane", "", $"/api/v1/{path}?watch=1"));
        var write = Request("jane", "", "/api/v1/namespaces/a/pods/web");
        write.Info = write.Info with { Verb = "update" };

        await _server.AdmitAsync(write);

        Assert.Contains(
            "watch_count_samples_sum{priority_level=\"exempt\",flow_schema=\"sampled\"} 2\n",
            await ExportedMetrics.ReadAsync()
        );
    }

    [Fact]
    public async Task A_watch_that_never_reads_its_initial_events_loses_its_share()
    {
        await ListAsync(Request("stalled", "", "/api/v1/pods?watch=1"), 200 * MiB);
        _time.Advance(TimeSpan.FromSeconds(10));
        var next = ListAsync(Request("jane"), 200 * MiB);
        Assert.False(next.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(5));
        await next.WaitAsync(Patience.Seconds(60), TestContext.Current.CancellationToken);
    }

    public void Dispose() => _log.Dispose();

    private async Task ListAsync(ApiRequest request, long bytes) =>
        await (await _server.AdmitAsync(request))!.ReserveMemoryAsync(bytes, request.Cancel);

    private string SchemaOf(ApiRequest request) => _server.Classify(request.User, request.Info).Name;

    private static ApiRequest Request(string user, string group = "", string path = "/api/v1/pods")
    {
        var http = BareChain.Get(path);
        return new(http) { User = UserInfo.Authenticated(user, group), Info = RequestInfo.Parse(http.Request) };
    }
}
