using Ballast.ControllerManager.CronJobs;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.CronJobs;

public sealed class CronJobTests : IAsyncDisposable
{
    private static readonly DateTimeOffset Start = new(2026, 3, 10, 9, 59, 30, TimeSpan.Zero);

    private readonly FakeTimeProvider _time = new(Start);
    private readonly Cluster _cluster;

    public CronJobTests() => _cluster = new(_time);

    [Fact]
    public async Task Every_time_has_its_job_named_after_it()
    {
        await StartAsync(Cron("0 11 * * *", zone: "Europe/Berlin"));
        await QuietAsync();
        Assert.Empty(await JobsAsync());
        _time.Advance(TimeSpan.FromSeconds(31));
        var status = await StatusAsync(s => s.Active?.Count == 1);
        var job = Assert.Single(await JobsAsync());
        Assert.Equal($"tick-{Start.AddSeconds(30).ToUnixTimeSeconds() / 60}", job.Metadata.Name);
        Assert.Equal(job.Metadata.Uid, status.Active[0].Uid);
        Assert.Equal("2026-03-10T11:00:00+01:00", job.Metadata.Annotations["batch.kubernetes.io/cronjob-scheduled-timestamp"]);
        Assert.Equal(("CronJob", true), (job.Metadata.OwnerReferences[0].Kind, job.Metadata.OwnerReferences[0].Controller));
        Assert.Equal(Start.AddSeconds(30).UtcDateTime, status.LastScheduleTime);
        await FinishAsync(job.Metadata.Name, "Complete");
        Assert.Equal(_time.GetUtcNow().UtcDateTime, (await StatusAsync(s => s.Active is null)).LastSuccessfulTime);
        await _cluster.Events.UntilAsync($"Normal SawCompletedJob Saw completed job: {job.Metadata.Name}, condition: Complete");
    }

    [Theory]
    [InlineData("Allow", 2, 2)]
    [InlineData("Forbid", 1, 1)]
    [InlineData("Replace", 1, 1)]
    public async Task The_policy_decides_what_happens_while_a_job_runs(string policy, int jobs, int active)
    {
        await StartAsync(Cron("* * * * *", policy));
        _time.Advance(TimeSpan.FromSeconds(31));
        await StatusAsync(s => s.Active?.Count == 1);
        var first = (await JobsAsync())[0].Metadata.Name;
        _time.Advance(TimeSpan.FromSeconds(60));
        if (policy == "Forbid")
            await _cluster.Events.UntilAsync(
                "Normal JobAlreadyActive Not starting job because prior execution is running and concurrency policy is Forbid"
            );
        else
            await StatusAsync(s => s.LastScheduleTime == Start.AddSeconds(90).UtcDateTime);
        Assert.Equal((jobs, active), ((await JobsAsync()).Count, (await StatusAsync(_ => true)).Active.Count));
        Assert.Equal(policy != "Replace", (await JobsAsync()).Any(j => j.Metadata.Name == first));
    }

    [Fact]
    public async Task Of_many_missed_times_the_last_is_made_up_for_within_the_deadline()
    {
        var (late, hopeless) = (Cron("* * * * *"), Cron("30 9 * * *", name: "hopeless"));
        hopeless.Spec.StartingDeadlineSeconds = 60;
        foreach (var cronJob in (V1CronJob[])[late, hopeless])
            await _cluster.Client.Resources<V1CronJob>().CreateAsync(cronJob, Cluster.Cancel);
        _time.Advance(TimeSpan.FromDays(1)); // nobody leads meanwhile
        await _cluster.RunAsync(c => new CronJobController(c));
        await StatusAsync(s => s.LastScheduleTime == Start.AddDays(1).AddSeconds(-30).UtcDateTime);
        await _cluster.Events.UntilAsync(
            "Warning TooManyMissedTimes too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew"
        );
        await _cluster.Events.UntilAsync("Warning MissSchedule Missed scheduled time to start a job: Wed, 11 Mar 2026 09:30:00 +0000");
        Assert.Single(await JobsAsync());
    }

    [Fact]
    public async Task Another_schedule_does_not_make_up_for_its_earlier_times()
    {
        await StartAsync(Cron("0 0 1 1 *"));
        await QuietAsync();
        _time.Advance(TimeSpan.FromHours(2)); // 11:59:30
        var change = new { spec = new { schedule = "TZ=UTC 0 * * * *" } }; // this form has an event, which shows that it was seen
        await _cluster.Client.Resources<V1CronJob>().MergePatchAsync("default", "tick", change, Cluster.Cancel);
        await _cluster.Events.UntilAsync("*UnsupportedSchedule*");

        await _cluster.UntilAsync(
            async () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return (await JobsAsync()).Count > 0;
            },
            "a Job"
        );

        Assert.Equal($"tick-{Start.AddHours(2).AddSeconds(30).ToUnixTimeSeconds() / 60}", (await JobsAsync())[0].Name());
    }

    [Fact]
    public async Task Suspended_it_starts_nothing()
    {
        var suspended = Cron("* * * * *", name: "suspended");
        suspended.Spec.Suspend = true;
        await StartAsync(suspended);
        await _cluster.Client.Resources<V1CronJob>().CreateAsync(Cron("* * * * *"), Cluster.Cancel);
        await QuietAsync();
        _time.Advance(TimeSpan.FromSeconds(31));
        await StatusAsync(s => s.Active?.Count == 1);
        Assert.All(await JobsAsync(), j => Assert.StartsWith("tick-", j.Metadata.Name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Old_jobs_go_beyond_the_limits()
    {
        var cronJob = Cron("0 0 1 1 *");
        (cronJob.Spec.SuccessfulJobsHistoryLimit, cronJob.Spec.FailedJobsHistoryLimit) = (2, 0);
        await StartAsync(cronJob);
        var owner = await _cluster.GetAsync<V1CronJob>("tick");
        for (var i = 0; i < 4; i++)
        {
            await _cluster.Client.Resources<V1Job>().CreateAsync(ScheduledJob.At(owner, Start.AddHours(i).UtcDateTime), Cluster.Cancel);
            await FinishAsync(ScheduledJob.NameAt(owner, Start.AddHours(i).UtcDateTime), i == 3 ? "Failed" : "Complete", Start.AddHours(i));
        }
        await _cluster.UntilAsync(async () => (await JobsAsync()).Count == 2, "the others to go");
        Assert.Equal([1, 2], (await JobsAsync()).Select(j => (j.Status.StartTime!.Value - Start.UtcDateTime).Hours));
    }

    [Fact]
    public async Task A_job_that_was_created_before_the_controller_died_is_no_second_one()
    {
        var cronJob = await _cluster.Client.Resources<V1CronJob>().CreateAsync(Cron("* * * * *", "Forbid"), Cluster.Cancel);
        _time.Advance(TimeSpan.FromSeconds(45));
        var job = await _cluster
            .Client.Resources<V1Job>()
            .CreateAsync(ScheduledJob.At(cronJob, Start.AddSeconds(30).UtcDateTime), Cluster.Cancel);
        await _cluster.RunAsync(c => new CronJobController(c));
        var status = await StatusAsync(s => s.LastScheduleTime is not null);
        Assert.Equal([job.Metadata.Uid], status.Active.Select(a => a.Uid));
        Assert.Single(await JobsAsync());
    }

    [Fact]
    public async Task An_active_job_that_is_deleted_is_missed_and_not_made_again()
    {
        await _cluster.Client.Resources<V1CronJob>().CreateAsync(Cron("* * * * *"), Cluster.Cancel);
        _time.Advance(TimeSpan.FromSeconds(31));
        await _cluster.RunAsync(c => new CronJobController(c));
        var job = (await StatusAsync(s => s.Active?.Count == 1)).Active[0].Name;
        await _cluster.Client.Resources<V1Job>().DeleteAsync("default", job, new() { PropagationPolicy = "Background" }, Cluster.Cancel);
        await _cluster.Events.UntilAsync($"Normal MissingJob Active job went missing: {job}");
        await StatusAsync(s => s.Active is null);
        Assert.Empty(await JobsAsync());
    }

    [Fact]
    public async Task Somebody_elses_job_from_its_template_is_not_one_of_its_times()
    {
        await StartAsync(Cron("0 0 1 1 *"));
        var manual = ScheduledJob.At(await _cluster.GetAsync<V1CronJob>("tick"), Start.UtcDateTime);
        manual.Metadata.Name = "by-hand";
        manual.Metadata.Annotations = new Dictionary<string, string> { ["cronjob.kubernetes.io/instantiate"] = "manual" };
        await _cluster.Client.Resources<V1Job>().CreateAsync(manual, Cluster.Cancel);
        await _cluster.Events.UntilAsync("Warning UnexpectedJob Saw a job that the controller did not create or forgot: by-hand");
        Assert.Null((await _cluster.GetAsync<V1CronJob>("tick")).Status?.Active);
    }

    [Fact]
    public async Task What_can_never_run_holds_up_nobody()
    {
        await StartAsync(Cron("never", name: "a"));
        await _cluster.Client.Resources<V1CronJob>().CreateAsync(Cron("* * * * *", name: "b", zone: "Mars/Olympus"), Cluster.Cancel);
        var absurd = Cron("0 0 31 2 *", name: "c");
        absurd.Spec.StartingDeadlineSeconds = long.MaxValue;
        await _cluster.Client.Resources<V1CronJob>().CreateAsync(absurd, Cluster.Cancel);
        await _cluster.Client.Resources<V1CronJob>().CreateAsync(Cron("* * * * *"), Cluster.Cancel);
        await _cluster.Events.UntilAsync("Warning UnknownTimeZone invalid timeZone: \"Mars/Olympus\": unknown time zone Mars/Olympus");
        await _cluster.Events.UntilAsync("Warning UnparseableSchedule unparseable schedule: \"never\" : *");
        await QuietAsync();
        _time.Advance(TimeSpan.FromSeconds(31));
        await StatusAsync(s => s.Active?.Count == 1);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static V1CronJob Cron(string schedule, string policy = "Allow", string name = "tick", string? zone = null) =>
        new()
        {
            Metadata = new() { Name = name, NamespaceProperty = "default" },
            Spec = new()
            {
                Schedule = schedule,
                TimeZone = zone,
                ConcurrencyPolicy = policy,
                JobTemplate = new() { Spec = Make.Job(name).Spec },
            },
        };

    private async Task StartAsync(V1CronJob cronJob)
    {
        await _cluster.RunAsync(c => new CronJobController(c));
        await _cluster.Client.Resources<V1CronJob>().CreateAsync(cronJob, Cluster.Cancel);
    }

    /// <summary>Until the controller has seen all there is: a Job that is none of its own tells.</summary>
    private async Task QuietAsync()
    {
        var probe = await _cluster.Client.Resources<V1CronJob>().CreateAsync(Cron("probe", name: "probe"), Cluster.Cancel);
        await _cluster.Events.UntilAsync("*\"probe\"*");
        await _cluster.Client.Resources<V1CronJob>().TryDeleteAsync("default", "probe", probe.Metadata.Uid, Cluster.Cancel);
    }

    private Task<IReadOnlyList<V1Job>> JobsAsync() => _cluster.ListAsync<V1Job>();

    private Task FinishAsync(string name, string type, DateTimeOffset? started = null)
    {
        var now = _time.GetUtcNow().UtcDateTime;
        var conditions = new[] { new { type, status = "True" } };
        var status = new
        {
            startTime = started?.UtcDateTime ?? now,
            completionTime = now,
            conditions,
        };
        return _cluster.Client.Resources<V1Job>().MergePatchAsync("default", name, new { status }, Cluster.Cancel, "status");
    }

    private async Task<V1CronJobStatus> StatusAsync(Func<V1CronJobStatus, bool> holds)
    {
        V1CronJobStatus? status = null;
        await _cluster.UntilAsync(
            async () => (status = (await _cluster.GetAsync<V1CronJob>("tick")).Status) is not null && holds(status),
            "the CronJob's status"
        );
        return status!;
    }
}
