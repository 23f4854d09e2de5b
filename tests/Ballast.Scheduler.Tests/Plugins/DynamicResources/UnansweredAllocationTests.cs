using System.Net;
using Ballast.Client.Events;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.DynamicResources;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;
using NSubstitute;
using static Ballast.Scheduler.Tests.Plugins.DynamicResources.Devices;

namespace Ballast.Scheduler.Tests.Plugins.DynamicResources;

/// <summary>Node a has one device. The write that gives it to the claim "first" fails, and the claim "next" wants it too.</summary>
public sealed class UnansweredAllocationTests : IAsyncDisposable
{
    private const string Fits = "",
        Taken = "cannot allocate all claims !";

    private readonly FakeTimeProvider _time = new();
    private readonly Cluster _cluster = new();
    private readonly DynamicResourcesPlugin _plugin;

    public UnansweredAllocationTests() =>
        _plugin = new(_cluster.Client, _cluster.Informers, new ByModel(), Substitute.For<IEventRecorder>(), new(), _time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_device_is_not_given_out_again_while_the_watch_lags_behind_a_lost_answer()
    {
        await StartAsync();
        var resume = _cluster.Api.HoldWatches("resourceclaims");
        _cluster.Api.AfterRequest = LoseStatusWrite;

        await FailToBindAsync();

        Assert.Equal(Taken, Filter("next"));
        _cluster.Api.AfterRequest = null;
        var claims = _cluster.Client.Resources<Resourcev1ResourceClaim>();
        await claims.UpdateStatusAsync(await claims.GetAsync("default", "first", Cancel) with { Status = new() }, Cancel);
        resume();
        await Eventually.TrueAsync(() => Filter("next") == Fits, "the watch shows that the device is free");
    }

    [Fact]
    public async Task The_claim_itself_may_try_again_at_once()
    {
        await StartAsync();
        AnswerStatusWrites(HttpStatusCode.GatewayTimeout);

        await FailToBindAsync();

        Assert.Equal((Fits, Taken), (Filter("first"), Filter("next")));
    }

    [Fact]
    public async Task A_claim_that_would_be_written_before_it_does_not_get_its_device()
    {
        await StartAsync(Device("2", "large"));
        await CreateSeenAsync(Claim("any", Request()));
        await CreateSeenAsync(Claim("small", Request(selector: "small")));
        AnswerStatusWrites(HttpStatusCode.GatewayTimeout);

        await FailToBindAsync("any");

        Assert.Equal(Taken, Filter("small", "any"));
    }

    [Fact]
    public async Task The_device_is_free_in_the_end_if_nobody_tries_again()
    {
        await StartAsync();
        AnswerStatusWrites(HttpStatusCode.GatewayTimeout);
        await FailToBindAsync();

        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Equal(Taken, Filter("next"));
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(Fits, Filter("next"));
    }

    [Fact]
    public async Task A_scheduler_that_has_lost_its_watch_goes_on_holding_the_device()
    {
        var claims = _cluster.Informers.For<Resourcev1ResourceClaim>();
        await StartAsync();
        AnswerStatusWrites(HttpStatusCode.GatewayTimeout);
        await FailToBindAsync();
        _cluster.Api.Intercept = (_, _) => throw new HttpRequestException("no route");
        _cluster.Api.EndWatches(cleanly: false);
        await Eventually.TrueAsync(() => claims.IsInterrupted, "the watch is lost");

        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(Taken, Filter("next"));
    }

    [Fact]
    public async Task A_refusal_frees_the_device_at_once()
    {
        await StartAsync();
        AnswerStatusWrites(HttpStatusCode.Forbidden);

        await FailToBindAsync();

        Assert.Equal(Fits, Filter("next"));
    }

    private async Task StartAsync(params V1Device[] more)
    {
        await _cluster.CreateAsync(Class());
        await _cluster.CreateAsync(Slice("a", [Device("1"), .. more]));
        await _cluster.StartAsync();
        // After the start, so that the watch is open.
        await CreateSeenAsync(Claim("first", Request()));
        await CreateSeenAsync(Claim("next", Request()));
    }

    private async Task CreateSeenAsync(Resourcev1ResourceClaim claim)
    {
        await _cluster.CreateAsync(claim);
        await Eventually.TrueAsync(() => Filter(claim.Metadata.Name) == Fits, "the watch shows the claim");
    }

    private async Task FailToBindAsync(string claim = "first")
    {
        var (state, pod) = (new CycleState(), Pod("p", claim).Info());
        Assert.Null(_plugin.PreFilter(state, pod, Make.Snapshot([])));
        Assert.Null(_plugin.Reserve(state, pod, "a"));
        await Assert.ThrowsAnyAsync<Exception>(() => _plugin.PreBindAsync(state, pod, "a", Cancel));
        _plugin.Unreserve(state, pod, "a");
    }

    private void AnswerStatusWrites(HttpStatusCode code) =>
        _cluster.Api.Intercept = (request, _) => Task.FromResult(IsStatusWrite(request) ? new HttpResponseMessage(code) : null);

    private static void LoseStatusWrite(HttpRequestMessage request)
    {
        if (IsStatusWrite(request))
            throw new HttpRequestException("the answer is lost");
    }

    private static bool IsStatusWrite(HttpRequestMessage request) =>
        request.Method == HttpMethod.Put && request.RequestUri!.AbsolutePath.EndsWith("/status", StringComparison.Ordinal);

    private string Filter(params string[] claims) => Make.Filter(_plugin, Pod("q", claims), Make.Snapshot([Make.Node("a")]));
}
