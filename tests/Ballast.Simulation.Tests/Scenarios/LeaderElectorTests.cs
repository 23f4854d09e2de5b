using System.Net;
using Ballast.Client.LeaderElection;
using Ballast.Client.Remediation;
using Ballast.Client.Tests.LeaderElection;
using Ballast.Simulation.Tests.Worlds;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Simulation.Tests.Scenarios;

public sealed class LeaderElectorTests : Scenario
{
    private readonly Process _time;
    private readonly SharedRecord _record = new();
    private readonly CancellationTokenSource _stop = new();
    private Fate _fate = Fate.Answered;

    public LeaderElectorTests() => _time = NewProcess();

    [Fact]
    public async Task Takes_a_free_lock_and_renews_it()
    {
        var elector = Elector("a");
        var work = new Work();
        _ = Run(elector, work);
        await UntilAsync(() => work.IsRunning);
        var first = _record.Read().Record!;
        Assert.Equal(("a", 15, 0), (first.HolderIdentity, first.LeaseDurationSeconds, first.LeaderTransitions));
        await PassAsync(60);
        Assert.True(elector.MayAct);
        var later = _record.Read().Record!;
        Assert.Equal(first.AcquireTime, later.AcquireTime);
        Assert.True(later.RenewTime - first.RenewTime >= TimeSpan.FromSeconds(55));
    }

    [Fact]
    public async Task Releases_on_the_way_out_after_the_work_has_ended()
    {
        var work = new Work { EndsOnlyWhen = new() };
        var run = Run(Elector("a"), work);
        await UntilAsync(() => work.IsRunning);
        await _stop.CancelAsync();
        Assert.Equal("a", _record.Read().Record!.HolderIdentity);
        work.EndsOnlyWhen.SetResult();
        Assert.Equal(LeadershipEnd.Stopped, await run);
        Assert.Equal("", _record.Read().Record!.HolderIdentity);
        Assert.Equal(1, _record.Read().Record!.LeaseDurationSeconds);
    }

    [Fact]
    public async Task A_released_lock_is_taken_over_at_the_next_attempt()
    {
        _record.Write(new("gone", 15, _time.GetUtcNow(), _time.GetUtcNow(), 4), 0);
        var work = new Work();
        _ = Run(Elector("b"), work);
        await PassAsync(3);
        Assert.False(work.IsRunning);
        _record.Write(new("", 1, _time.GetUtcNow(), _time.GetUtcNow(), 4), 1);
        await PassAsync(5);
        await UntilAsync(() => work.IsRunning);
        Assert.Equal(5, _record.Read().Record!.LeaderTransitions);
    }

    [Theory]
    [InlineData(-86400)]
    [InlineData(0)]
    [InlineData(86400)]
    public async Task The_holders_clock_does_not_count_only_how_long_the_record_was_seen_unchanged(int skewSeconds)
    {
        var remote = _time.GetUtcNow().AddSeconds(skewSeconds);
        _record.Write(new("dead", 15, remote, remote, 0), 0);
        var work = new Work();
        _ = Run(Elector("b"), work);
        await PassAsync(14);
        Assert.False(work.IsRunning);
        await PassAsync(2);
        await UntilAsync(() => work.IsRunning);
    }

    [Fact]
    public async Task Expiry_counts_from_the_last_renewal_where_changes_are_heard_of()
    {
        var version = _record.Write(new("a", 15, _time.GetUtcNow(), _time.GetUtcNow(), 0), 0);
        var work = new Work();
        _ = Run(
            new(
                new FakeLock(_record, "b", () => _fate) { HearsOfChanges = true },
                LeaderElectionOptions.Default,
                "test",
                _time,
                new Random(1),
                NullLogger.Instance
            ),
            work
        );
        for (var renewals = 0; renewals < 4; renewals++)
        {
            await PassAsync(2);
            version = _record.Write(_record.Read().Record! with { RenewTime = _time.GetUtcNow() }, version);
        }
        await PassAsync(14);
        Assert.False(work.IsRunning);
        await PassAsync(1);
        await UntilAsync(() => work.IsRunning);
    }

    [Fact]
    public async Task A_process_that_was_stopped_for_too_long_may_not_act_when_it_goes_on()
    {
        var elector = Elector("a");
        var work = new Work();
        _ = Run(elector, work);
        await UntilAsync(() => work.IsRunning);
        _time.FrozenUntil = double.MaxValue;
        await PassAsync(9);
        Assert.True(elector.MayAct);
        await PassAsync(1);
        Assert.True(work.IsRunning); // nothing of it has run yet that could have noticed: the clock alone forbids
        Assert.False(elector.MayAct);
    }

    [Fact]
    public async Task A_leader_that_cannot_renew_may_not_act_from_the_renew_deadline_on_and_its_work_is_cancelled()
    {
        var elector = Elector("a");
        var work = new Work();
        var run = Run(elector, work);
        await UntilAsync(() => work.IsRunning);
        _fate = Fate.Lost;
        await PassAsync(9);
        Assert.True(elector.MayAct);
        await PassAsync(1);
        Assert.False(elector.MayAct);
        await PassAsync(1);
        Assert.Equal(LeadershipEnd.Lost, await run);
        Assert.False(work.IsRunning);
        Assert.Equal("a", _record.Read().Record!.HolderIdentity);
    }

    [Fact]
    public async Task Work_that_does_not_end_before_the_lease_does_is_reported()
    {
        var work = new Work { EndsOnlyWhen = new() };
        var run = Run(Elector("a"), work);
        await UntilAsync(() => work.IsRunning);
        _fate = Fate.Lost;
        await PassAsync(20);
        Assert.Equal(LeadershipEnd.StillActing, await run);
        work.EndsOnlyWhen.SetResult();
    }

    [Fact]
    public async Task A_renewal_whose_answer_was_lost_does_not_cost_the_leadership()
    {
        var elector = Elector("a");
        var work = new Work();
        _ = Run(elector, work);
        await UntilAsync(() => work.IsRunning);
        _fate = Fate.AnswerLost;
        await PassAsync(4);
        _fate = Fate.Answered;
        await PassAsync(30);
        Assert.True(elector.MayAct);
        Assert.Equal(0, _record.Read().Record!.LeaderTransitions);
    }

    [Fact]
    public async Task Answers_that_take_almost_half_the_renew_deadline_do_not_cost_the_leadership()
    {
        var slowLock = new FakeLock(_record, "a", () => _fate) { Latency = cancel => _time.DelayAsync(4.9, cancel) };
        var (elector, work) = (
            new LeaderElector(slowLock, LeaderElectionOptions.Default, "test", _time, new Random(1), NullLogger.Instance),
            new Work()
        );
        _ = Run(elector, work);
        await UntilAsync(() => work.IsRunning, seconds: 10);

        Assert.False(await World.RunUntilAsync(() => !elector.MayAct, seconds: 60));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    [InlineData("")]
    [InlineData(null)] // deleted, so nobody knows who has led
    public async Task A_leader_that_could_not_renew_works_again_only_if_nobody_else_has_led(string? holder)
    {
        var fakeLock = new FakeLock(_record, "a", () => _fate);
        var elector = new LeaderElector(fakeLock, LeaderElectionOptions.Default, "test", _time, new Random(1), NullLogger.Instance)
        {
            Resumes = true,
        };
        var work = new Work();
        var run = Run(elector, work);
        await UntilAsync(() => work.IsRunning);
        _fate = Fate.Lost;
        await PassAsync(60);
        Assert.Equal((false, false, false), (work.IsRunning, elector.MayAct, run.IsCompleted));
        Assert.Null(elector.Check(TimeSpan.Zero));

        var (record, version) = _record.Read();
        if (holder is null)
            _record.Delete();
        else
            _record.Write(record! with { HolderIdentity = holder }, version);
        _fate = Fate.Answered;
        await UntilAsync(() => work.IsRunning || run.IsCompleted, seconds: 2);

        Assert.Equal((holder == "a", holder), (elector.MayAct, _record.Read().Record?.HolderIdentity));
        if (holder != "a")
            Assert.Equal(LeadershipEnd.Lost, await run);
    }

    [Fact]
    public async Task A_process_that_was_paused_beyond_its_lease_gives_its_work_a_moment_to_stop_and_works_again()
    {
        var fakeLock = new FakeLock(_record, "a", () => _fate);
        var elector = new LeaderElector(fakeLock, LeaderElectionOptions.Default, "test", _time, new Random(1), NullLogger.Instance)
        {
            Resumes = true,
        };
        var (terms, stopped) = (0, 0);
        var run = elector.RunAsync(
            async term =>
            {
                Interlocked.Increment(ref terms);
                await Task.Delay(Timeout.Infinite, term).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await _time.DelayAsync(0.05, CancellationToken.None);
                Interlocked.Increment(ref stopped);
            },
            _stop.Token
        );
        await UntilAsync(() => terms == 1);
        await PassAsync(1);

        _fate = Fate.Lost;
        _time.FrozenUntil = World.Now + 17;
        await UntilAsync(() => stopped == 1, seconds: 18);
        _fate = Fate.Answered;
        await UntilAsync(() => terms > 1 || run.IsCompleted, seconds: 2);

        Assert.Equal(2, terms);
    }

    [Fact]
    public async Task A_leader_whose_lock_was_taken_stops()
    {
        var elector = Elector("a");
        var work = new Work();
        var run = Run(elector, work);
        await UntilAsync(() => work.IsRunning);
        var (record, version) = _record.Read();
        _record.Write(record! with { HolderIdentity = "b", LeaderTransitions = 1 }, version);
        await PassAsync(3);
        Assert.Equal(LeadershipEnd.Lost, await run);
        Assert.Equal("b", _record.Read().Record!.HolderIdentity);
    }

    [Fact]
    public async Task Work_that_fails_gives_the_lock_up_and_its_failure_on()
    {
        var run = Elector("a").RunAsync(_ => throw new InvalidOperationException("broken"), _stop.Token);
        await Assert.ThrowsAsync<InvalidOperationException>(() => run);
        Assert.Equal("", _record.Read().Record!.HolderIdentity);
    }

    [Fact]
    public void Times_that_do_not_fit_together_are_refused()
    {
        Assert.Equal(
            "leaseDuration must be greater than renewDeadline",
            (LeaderElectionOptions.Default with { LeaseDuration = TimeSpan.FromSeconds(10) }).Problem
        );
        Assert.Equal(
            "renewDeadline must be greater than retryPeriod*JitterFactor",
            (LeaderElectionOptions.Default with { RetryPeriod = TimeSpan.FromSeconds(9) }).Problem
        );
        Assert.Null(LeaderElectionOptions.Default.Problem);
    }

    [Theory]
    [InlineData(true, true, false, false, true)]
    [InlineData(false, true, false, false, false)] // upstream's component, whose writes are not fenced
    [InlineData(true, false, false, false, false)] // behind a firewall
    [InlineData(true, true, true, false, false)] // slow, or waiting for etcd
    [InlineData(true, true, false, true, false)] // only the link to this standby is broken
    public async Task A_leader_is_replaced_early_only_if_it_agreed_and_is_gone(
        bool agreed,
        bool accepted,
        bool accepts,
        bool renews,
        bool replaced
    )
    {
        var port = new IPEndPoint(IPAddress.Loopback, 10259);
        var version = _record.Write(new("a", 15, _time.GetUtcNow(), _time.GetUtcNow(), 0) { Endpoint = agreed ? port : null }, 0);
        var (work, probes) = (new Work(), 0);
        var standby = new LeaderElector(
            new FakeLock(_record, "b", () => _fate),
            LeaderElectionOptions.Default,
            "test",
            _time,
            new Random(1),
            NullLogger.Instance
        )
        {
            EarlyTakeover = new(port, (_, _) => Task.FromResult(probes++ == 0 ? accepted : accepts)),
        };
        _ = Run(standby, work);
        for (var second = 0; second < 8; second++)
        {
            await PassAsync(1);
            if (renews)
                version = _record.Write(_record.Read().Record! with { RenewTime = _time.GetUtcNow() }, version);
        }
        await UntilAsync(() => work.IsRunning == replaced);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_frozen_leader_is_replaced_early_or_if_the_gate_fails_when_its_lease_expires(bool gateFails)
    {
        var (port, work) = (new IPEndPoint(IPAddress.Loopback, 10259), new Work());
        _record.Write(new("a", 15, _time.GetUtcNow().AddHours(-1), _time.GetUtcNow(), 0) { Endpoint = port }, 0);
        var frozen = new FrozenTakeover(
            (_, _) => Task.FromResult(true),
            (_, _) => gateFails ? throw new HttpRequestException("forbidden") : Task.FromResult(RemediationDecision.Allowed),
            _time
        );
        var standby = new LeaderElector(
            new FakeLock(_record, "b", () => _fate),
            LeaderElectionOptions.Default,
            "test",
            _time,
            new Random(1),
            NullLogger.Instance
        )
        {
            EarlyTakeover = new(port, (_, _) => Task.FromResult(true)) { Frozen = frozen },
        };
        _ = Run(standby, work);
        await PassAsync(14);
        await UntilAsync(() => work.IsRunning != gateFails);
        await PassAsync(10);
        await UntilAsync(() => work.IsRunning);
    }

    private LeaderElector Elector(string identity) =>
        new(new FakeLock(_record, identity, () => _fate), LeaderElectionOptions.Default, "test", _time, new Random(1), NullLogger.Instance);

    private Task<LeadershipEnd> Run(LeaderElector elector, Work work) => elector.RunAsync(work.RunAsync, _stop.Token);

    private sealed class Work
    {
        private int _running;

        public bool IsRunning => Volatile.Read(ref _running) > 0;

        /// <summary>Where set, the work ignores its cancellation until then.</summary>
        public TaskCompletionSource? EndsOnlyWhen { get; init; }

        public async Task RunAsync(CancellationToken cancel)
        {
            Interlocked.Increment(ref _running);
            try
            {
                await (EndsOnlyWhen?.Task ?? Task.Delay(Timeout.Infinite, cancel));
            }
            catch (OperationCanceledException) { }
            finally
            {
                Interlocked.Decrement(ref _running);
            }
        }
    }
}
