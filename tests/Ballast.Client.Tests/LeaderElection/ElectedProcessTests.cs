using System.Net;
using System.Net.Sockets;
using Ballast.Client.LeaderElection;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Ballast.ComponentBase.Waiting;
using Ballast.Testing;
using Ballast.Testing.Api;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Client.Tests.LeaderElection;

public sealed class ElectedProcessTests : IDisposable
{
    private static readonly LeaderElectionConfiguration Elected = new(true, LeaderElectionOptions.Default, "kube-system", "test");
    private static readonly V1ConfigMap Map = new()
    {
        Metadata = new() { Name = "a", NamespaceProperty = "default" },
    };

    private readonly InMemoryApiServer _server = new();
    private readonly ApiClient _client;
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
    private readonly TaskCompletionSource _leads = new();

    public ElectedProcessTests() => _client = _server.CreateClient("tester");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_signal_ends_it_with_0_and_releases_the_lease()
    {
        await using var process = new ElectedProcess(Elected, _client, Context());
        var run = process.RunAsync(Server(process), LeadAsync, _stop.Token);
        await _leads.Task.WaitAsync(Cancel);
        Assert.NotEqual("", (await LeaseAsync())!.Spec.HolderIdentity);
        Assert.True(process.MayAct);
        await _stop.CancelAsync();
        Assert.Equal(0, await EndOf(run));
        Assert.Equal("", (await LeaseAsync())!.Spec.HolderIdentity);
    }

    [Fact]
    public async Task Without_an_election_it_works_at_once_and_under_no_lease()
    {
        await using var process = new ElectedProcess(Elected with { Enabled = false }, _client, Context());
        var run = process.RunAsync(Server(process), LeadAsync, _stop.Token);
        await _leads.Task.WaitAsync(Cancel);
        Assert.Equal((true, null, "ping"), (process.MayAct, process.Fence, process.Health.Name));
        await _stop.CancelAsync();
        Assert.Equal(0, await EndOf(run));
        Assert.Null(await LeaseAsync());
    }

    [Fact]
    public async Task A_lost_lease_ends_it_with_1()
    {
        await using var process = new ElectedProcess(Elected, _client, Context());
        var run = process.RunAsync(
            Server(process),
            async term =>
            {
                await RefusedWriteAsync(process.Fence!);
                await LeadAsync(term);
            },
            _stop.Token
        );
        Assert.Equal(1, await EndOf(run));
        Assert.False(process.MayAct);
    }

    [Fact]
    public async Task A_renewal_that_hangs_is_sent_a_second_time_and_not_cancelled_before_that_is_answered()
    {
        var clock = new MovableClock();
        await using var process = new ElectedProcess(Elected, _client, Context(clock));
        var run = process.RunAsync(Server(process), LeadAsync, _stop.Token);
        await _leads.Task.WaitAsync(Cancel);
        var (first, wasCancelled) = ((CancellationToken?)null, new TaskCompletionSource<bool>());
        _server.Intercept = async (request, cancel) =>
        {
            if (request.Method == HttpMethod.Put && first is null)
                await Task.Delay(Timeout.Infinite, (first = cancel).Value);
            else if (request.Method == HttpMethod.Put)
                wasCancelled.TrySetResult(first!.Value.IsCancellationRequested);
            return null;
        };

        await clock.SkipAsync(TimeSpan.FromSeconds(4), wasCancelled.Task.WaitAsync(Patience.Seconds(20), Cancel));

        Assert.False(await wasCancelled.Task);
        await _stop.CancelAsync();
        Assert.Equal(0, await EndOf(run));
    }

    [Fact]
    public async Task Work_that_does_not_end_with_the_lease_is_ended_with_the_process()
    {
        var code = new TaskCompletionSource<int>();
        var brief = Elected with { Options = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(0.9), TimeSpan.FromSeconds(0.5)) };
        await using var process = new ElectedProcess(brief, _client, Context()) { Exit = code.SetResult };
        var goesOn = new TaskCompletionSource();
        var run = process.RunAsync(
            Server(process),
            async _ =>
            {
                await RefusedWriteAsync(process.Fence!);
                await goesOn.Task;
            },
            _stop.Token
        );
        Assert.Equal(1, await EndOf(code.Task));
        goesOn.SetResult();
        Assert.Equal(1, await EndOf(run));
    }

    [Fact]
    public async Task Work_that_fails_ends_it_and_leaves_the_lease_to_the_next()
    {
        await using var process = new ElectedProcess(Elected, _client, Context());
        var run = process.RunAsync(Server(process), _ => throw new InvalidOperationException("a fault"), _stop.Token);
        Assert.Equal("a fault", (await Assert.ThrowsAsync<InvalidOperationException>(() => EndOf(run))).Message);
        Assert.Equal("", (await LeaseAsync())!.Spec.HolderIdentity);
    }

    [Fact]
    public async Task Where_it_cannot_serve_it_does_not_work()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        await using var process = new ElectedProcess(Elected, _client, Context());
        var run = process.RunAsync(Server(process, ((IPEndPoint)taken.LocalEndpoint).Port), LeadAsync, _stop.Token);
        await Assert.ThrowsAsync<UsageException>(() => EndOf(run));
    }

    [Fact]
    public async Task A_leader_that_stands_still_is_not_healthy()
    {
        var clock = new Clock(new FakeTimeProvider(DateTimeOffset.UnixEpoch));
        await using var process = new ElectedProcess(Elected, _client, Context(clock));
        Assert.Equal("leaderElection", process.Health.Name);
        var run = process.RunAsync(Server(process), LeadAsync, _stop.Token);
        await _leads.Task.WaitAsync(Cancel);
        clock.Missed = TimeSpan.FromSeconds(34);
        Assert.Null(await process.Health.Check(Cancel));
        clock.Missed = TimeSpan.FromSeconds(36);
        Assert.Equal("failed election to renew leadership on lease kube-system/test", await process.Health.Check(Cancel));
        clock.Missed = TimeSpan.Zero;
        await _stop.CancelAsync();
        await EndOf(run);
    }

    [Fact]
    public async Task It_agrees_to_an_early_takeover_until_a_server_ignores_its_fence()
    {
        var port = new IPEndPoint(IPAddress.Loopback, 10259);
        var standby = new LeaseLock(_client, "kube-system", "test", "standby");
        await using var process = new ElectedProcess(Elected, _client, Context(), port);
        var run = process.RunAsync(Server(process), LeadAsync, _stop.Token);
        await _leads.Task.WaitAsync(Cancel);
        Assert.Equal(port, (await standby.GetAsync(Cancel))!.Endpoint);

        await _server.CreateClient("tester", process.Fence).Resources<V1ConfigMap>().CreateAsync(Map, Cancel);

        await Eventually.TrueAsync(async () => (await standby.GetAsync(Cancel))!.Endpoint is null, "it no longer agrees");
        await _stop.CancelAsync();
        await EndOf(run);
    }

    [Fact]
    public async Task An_earlier_holders_agreement_does_not_bind_the_next()
    {
        var lease = new LeaseLock(_client, "kube-system", "test", "a");
        await lease.CreateAsync(
            new("a", 15, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch, 0) { Endpoint = new(IPAddress.Loopback, 1) },
            Cancel
        );
        await _client.Resources<V1Lease>().MergePatchAsync("kube-system", "test", new { spec = new { holderIdentity = "b" } }, Cancel);
        Assert.Null((await lease.GetAsync(Cancel))!.Endpoint);
    }

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
        _stop.Dispose();
    }

    private static Task<int> EndOf(Task<int> run) => run.WaitAsync(Patience.Seconds(60), Cancel);

    private async Task LeadAsync(CancellationToken term)
    {
        _leads.TrySetResult();
        await Task.Delay(Timeout.Infinite, term);
    }

    /// <summary>As when a server knows already that somebody else leads.</summary>
    private async Task RefusedWriteAsync(WriteFence fence)
    {
        _server.Intercept = (request, _) =>
            Task.FromResult(
                !request.Headers.Contains(WriteFence.LeaseHeader)
                    ? null
                    : new HttpResponseMessage(HttpStatusCode.PreconditionFailed)
                    {
                        Content = new StringContent(
                            """{"kind":"Status","apiVersion":"v1","message":"somebody else leads","reason":"LeaseLost","code":412}"""
                        ),
                    }
            );
        var leader = _server.CreateClient("tester", fence);
        await Assert.ThrowsAsync<HttpOperationException>(() => leader.Resources<V1ConfigMap>().CreateAsync(Map, Cancel));
    }

    private Task<V1Lease?> LeaseAsync() => _client.Resources<V1Lease>().FindAsync("kube-system", "test", Cancel);

    private static ComponentContext Context(TimeProvider? time = null) => new(NullLoggerFactory.Instance, time ?? TimeProvider.System);

    private static ComponentServer Server(ElectedProcess process, int port = 0) =>
        new(
            new SecureServing(IPAddress.Loopback, port, SecureServing.CertificateFrom("", "", "tester", IPAddress.Loopback, Context())),
            [process.Health],
            _ => Task.CompletedTask
        );

    /// <summary>A clock that has gone on while the process stood still: no timer has fired for the time it missed.</summary>
    private sealed class Clock(FakeTimeProvider inner) : TimeProvider
    {
        public TimeSpan Missed { get; set; }

        public override long TimestampFrequency => inner.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => inner.GetUtcNow() + Missed;

        public override long GetTimestamp() => inner.GetTimestamp() + (long)(Missed.TotalSeconds * TimestampFrequency);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            inner.CreateTimer(callback, state, dueTime, period);
    }
}
