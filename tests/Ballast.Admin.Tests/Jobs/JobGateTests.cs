using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Jobs;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Client.LeaderElection;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Waiting;
using Ballast.Testing;
using Ballast.Testing.Api;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Admin.Tests.Jobs;

public sealed class JobGateTests : IAsyncLifetime
{
    private const long MiB = 1 << 20;

    private static readonly Job Proof = new(Job.Proof, TimeSpan.FromMinutes(10)) { Memory = 200 * MiB };
    private static readonly Job Snapshot = new(Job.Snapshot, TimeSpan.FromMinutes(10))
    {
        IsEssential = true,
        Disk = [("/", 100 * MiB)],
        Guarded = ["/"],
    };

    private readonly InMemoryApiServer _server = new();
    private readonly MovableClock _time = new();
    private readonly ApiClient _api;
    private long _memory = 1000 * MiB;
    private long _disk = 1000 * MiB;

    public JobGateTests() => _api = _server.CreateClient();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The server in memory creates nothing on an apply.</summary>
    public async ValueTask InitializeAsync()
    {
        var metadata = new V1ObjectMeta { NamespaceProperty = RemediationLog.Namespace, Name = RemediationLog.Name };
        await _api.Resources<V1ConfigMap>().CreateAsync(new() { Metadata = metadata }, Cancel);
    }

    public ValueTask DisposeAsync()
    {
        _api.Dispose();
        _server.Dispose();
        return default;
    }

    [Fact]
    public async Task Three_hosts_that_begin_together_run_one_at_a_time()
    {
        var running = 0;

        var seen = await Task.WhenAll(Enumerable.Range(1, 3).Select(host => Gate($"cp{host}").RunAsync(Proof, WorkAsync, Cancel)));

        Assert.Equal([1, 1, 1], seen);
        Assert.Empty(await DeferredAsync());

        async Task<int> WorkAsync(CancellationToken cancel)
        {
            var atOnce = Interlocked.Increment(ref running);
            await Task.Delay(300, cancel);
            Interlocked.Decrement(ref running);
            return atOnce;
        }
    }

    [Fact]
    public async Task Without_memory_a_proof_is_put_off_and_reported_until_it_runs_and_a_snapshot_is_taken()
    {
        _memory = 300 * MiB;

        await DeferredAsync(Proof, "it needs 200Mi of memory and leaves a reserve of 128Mi, but only 300Mi are free");
        Assert.True(await RunAsync(Snapshot));
        var first = Assert.Single(await DeferredAsync());
        Assert.Equal((Job.Proof, "cp1", "give this host more memory, or move pods off it"), (first.Kind, first.Host, first.Remedy));

        // Each of these gates is a new process.
        for (var minutes = 0; minutes < 60; minutes += 6)
        {
            _time.Advance(TimeSpan.FromMinutes(6));
            await DeferredAsync(Proof, "memory");
        }
        Assert.Equal(first.Since, Assert.Single(await DeferredAsync()).Since);

        _memory = 328 * MiB;
        Assert.True(await RunAsync(Proof));
        Assert.Empty(await DeferredAsync());
    }

    [Fact]
    public async Task The_report_of_a_host_that_is_gone_runs_out()
    {
        _memory = 0;
        await DeferredAsync(Proof, "memory");

        _time.Advance(TimeSpan.FromMinutes(16));

        Assert.Empty(await DeferredAsync());
    }

    [Fact]
    public async Task Not_even_a_snapshot_fills_the_disk()
    {
        _disk = 300 * MiB;

        await DeferredAsync(Snapshot, "it needs 100Mi on / and leaves a reserve of 256Mi");
        Assert.True(await RunAsync(Snapshot with { Disk = [("/proc", 100 * MiB)] }), "another disk is not guarded");
        Assert.Equal(long.MaxValue, DiskSpace.FreeOn("/proc"));
    }

    [Theory]
    [InlineData(3, 3, true)]
    [InlineData(3, 2, false)]
    [InlineData(5, 4, true)]
    [InlineData(5, 3, false)]
    [InlineData(2, 2, true)]
    [InlineData(1, 1, true)]
    public async Task None_runs_while_a_failure_has_used_up_the_quorums_spare_members(int voters, int healthy, bool runs)
    {
        var job = Proof with { Quorum = _ => Task.FromResult(new QuorumSize(voters, healthy)) };

        if (runs)
            Assert.True(await RunAsync(job));
        else
            await DeferredAsync(job, $"only {healthy} of {voters} etcd members answer");
    }

    [Fact]
    public async Task A_pause_holds_a_proof_but_no_snapshot_and_a_quarantine_holds_neither()
    {
        await RemediationLog.ChangeAsync(_api, log => log with { Pause = new(null, "new switches") }, Cancel);
        await DeferredAsync(Proof, "self-healing is paused (new switches)");
        Assert.True(await RunAsync(Snapshot));

        await RemediationLog.ChangeAsync(_api, log => log with { Pause = new(null, Quarantine.Reason) }, Cancel);
        Assert.True(await RunAsync(Proof));
    }

    [Fact]
    public async Task Without_an_API_a_snapshot_is_taken_and_a_proof_waits()
    {
        _server.Intercept = (_, _) => throw new HttpRequestException("connection refused");

        Assert.True(await RunAsync(Snapshot));
        await DeferredAsync(Proof, "the cluster cannot be asked");
        Assert.True(await Gate("cp1").MayBePausedAsync(Cancel));
    }

    [Theory]
    [InlineData("memory", "it was stopped when only 50Mi of memory were left")]
    [InlineData("quorum", "only 2 of 3 etcd members answer")]
    public async Task A_job_is_stopped_when_what_it_needs_runs_out(string what, string reason)
    {
        var (healthy, hasStopped) = (3, false);
        var job = Proof with { Quorum = _ => Task.FromResult(new QuorumSize(3, Volatile.Read(ref healthy))) };

        var deferred = await Assert.ThrowsAsync<JobDeferredException>(() => Gate("cp1").RunAsync(job, WorkAsync, Cancel));

        Assert.StartsWith(reason, deferred.Message, StringComparison.Ordinal);
        Assert.True(hasStopped);

        async Task<bool> WorkAsync(CancellationToken cancel)
        {
            (_memory, healthy) = what == "memory" ? (50 * MiB, 3) : (_memory, 2);
            _time.Advance(TimeSpan.FromSeconds(5));
            await Record.ExceptionAsync(() => Task.Delay(Timeout.Infinite, cancel));
            return hasStopped = true;
        }
    }

    [Fact]
    public async Task A_job_that_needed_more_than_its_estimate_is_not_begun_again_with_as_little()
    {
        var gate = Gate("cp1");
        await Assert.ThrowsAsync<JobDeferredException>(() => gate.RunAsync(Proof, TakeAllAsync, Cancel));
        _memory = 1000 * MiB;

        var again = await Assert.ThrowsAsync<JobDeferredException>(() => gate.RunAsync(Proof, TakeAllAsync, Cancel));

        Assert.StartsWith("it needs 1028Mi", again.Message, StringComparison.Ordinal);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.True(await gate.RunAsync(Proof, _ => Task.FromResult(true), Cancel));

        async Task<bool> TakeAllAsync(CancellationToken cancel)
        {
            _memory = 100 * MiB;
            await Task.Delay(Timeout.Infinite, cancel);
            return true;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_job_that_hangs_and_ignores_its_token_gives_its_turn_back_at_its_limit(bool isEssential)
    {
        var (begun, hang) = (new TaskCompletionSource(), new TaskCompletionSource<bool>());
        // The limit passes in real time. A jump of the clock could time out the release of the Lease, which would keep its holder.
        var job = (isEssential ? Snapshot : Proof) with { Limit = TimeSpan.FromSeconds(2) };
        var hanging = Gate("cp2").RunAsync(job, HangAsync, Cancel);
        await begun.Task;

        await Eventually.TrueAsync(async () => (await TurnAsync()).Length == 0, "the turn is free");

        Assert.True(await RunAsync(Proof));
        Assert.False(hanging.IsCompleted);
        hang.SetResult(true);
        Assert.Equal(isEssential, await Record.ExceptionAsync(() => hanging) is null);

        Task<bool> HangAsync(CancellationToken _)
        {
            begun.SetResult();
            return hang.Task;
        }
    }

    [Fact]
    public async Task The_turn_of_a_host_that_is_frozen_expires()
    {
        var frozen = new LeaseLock(_api, "kube-system", ClusterObjects.JobLease, "frozen");
        await frozen.CreateAsync(new("frozen", 30, _time.GetUtcNow(), _time.GetUtcNow(), 0), Cancel);

        var running = RunAsync(Proof);
        await AdvanceUntilAsync(() => Task.FromResult(running.IsCompleted), TimeSpan.FromSeconds(1));

        Assert.True(await running);
        Assert.True(_time.Offset >= TimeSpan.FromSeconds(15));
    }

    [Fact]
    public async Task A_Lease_that_claims_to_last_for_a_year_holds_up_no_snapshot()
    {
        var stuck = new LeaseLock(_api, "kube-system", ClusterObjects.JobLease, "stuck");
        await stuck.CreateAsync(new("stuck", 365 * 86400, _time.GetUtcNow(), _time.GetUtcNow(), 0), Cancel);

        var running = RunAsync(Snapshot);
        await AdvanceUntilAsync(() => Task.FromResult(running.IsCompleted), TimeSpan.FromSeconds(1));

        Assert.True(await running);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task A_new_leader_takes_back_what_its_predecessor_has_reported(bool isElected, int left)
    {
        await DeferredAsync(Proof with { Memory = long.MaxValue / 2 }, "memory");

        await Gate("cp2", isElected).RunAsync(Proof, _ => Task.FromResult(true), Cancel);

        Assert.Equal(left, (await DeferredAsync()).Count);
    }

    private JobGate Gate(string host, bool isElected = false) =>
        new(() => _server.CreateClient(), host, _time, NullLogger.Instance)
        {
            IsElected = isElected,
            Memory = new(() => Interlocked.Read(ref _memory), _time),
            FreeDisk = _ => _disk,
        };

    private Task<bool> RunAsync(Job job) => Gate("cp1").RunAsync(job, _ => Task.FromResult(true), Cancel);

    private async Task DeferredAsync(Job job, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<JobDeferredException>(() => RunAsync(job))).Message, StringComparison.Ordinal);

    private async Task<IReadOnlyList<DeferredJob>> DeferredAsync() =>
        (await RemediationLog.ReadAsync(_api, Cancel)).DeferredAt(_time.GetUtcNow());

    private async Task<string> TurnAsync() =>
        (await _api.Resources<V1Lease>().GetAsync("kube-system", ClusterObjects.JobLease, Cancel)).Spec.HolderIdentity ?? "";

    private Task AdvanceUntilAsync(Func<Task<bool>> isSo, TimeSpan step) =>
        Eventually.TrueAsync(
            () =>
            {
                _time.Advance(step);
                return isSo();
            },
            "the turn is free"
        );
}
