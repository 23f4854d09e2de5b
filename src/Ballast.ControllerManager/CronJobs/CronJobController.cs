using System.Globalization;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ControllerManager.Expectations;
using Ballast.ControllerManager.Jobs;
using Ballast.ControllerManager.Ownership;
using k8s.Models;

namespace Ballast.ControllerManager.CronJobs;

/// <summary>Creates a Job whenever a CronJob is due, and deletes old ones.</summary>
public sealed class CronJobController : ObjectController<V1CronJob>
{
    private const int ManyMissed = 100;

    /// <summary>Schedules follow the wall clock and timers do not: after a jump of the clock nothing is later than this.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMinutes(10);

    private readonly ControllerIndex<V1Job> _jobs;
    private readonly JobControl _control;
    private readonly ReplacedVersions<V1CronJob> _replaced;
    private readonly ScheduleChanges _changes = new();

    public CronJobController(ControllerContext context)
        : base(context, "cronjob", context.Options.ConcurrentCronJobSyncs)
    {
        _control = new JobControl(context);
        _replaced = new ReplacedVersions<V1CronJob>(context.Informers.For<V1CronJob>(), Queue);
        var jobs = WakeOn<V1Job>(job => Items.OwnerOf(job) is { } owner ? [ObjectKey.Of(owner)] : []);
        _jobs = new(jobs.Store);
    }

    private protected override void Forget(ObjectKey key)
    {
        _replaced.Forget(key);
        _changes.Forget(key);
    }

    private protected override async Task SyncAsync(V1CronJob cronJob, CancellationToken cancel)
    {
        if (_replaced.Contains(cronJob))
            return; // the version that the cache does not show yet triggers the next sync
        var changed = _changes.Note(cronJob, Context.Now);
        var jobs = _jobs[cronJob];
        var status = await ObserveAsync(cronJob, jobs, cancel);
        Exception? failure = null;
        if (cronJob.Metadata.DeletionTimestamp is null && cronJob.Spec.Suspend != true && ScheduleOf(cronJob) is { } schedule)
            (status, failure) = await StartAsync(cronJob, schedule, changed, status, cancel);
        if (!Json.Same(cronJob.Status ?? new(), status))
            _replaced.Replaced(cronJob, await Client.UpdateStatusAsync(cronJob with { Status = status }, cancel));
        if (cronJob.Metadata.DeletionTimestamp is null)
            await TruncateAsync(cronJob, jobs, cancel);
        if (failure is not null)
            throw failure;
    }

    /// <returns>The status, updated with the state of the previously active Jobs.</returns>
    private async Task<V1CronJobStatus> ObserveAsync(V1CronJob cronJob, IReadOnlyList<V1Job> jobs, CancellationToken cancel)
    {
        var status = cronJob.Status ?? new();
        var known = (status.Active ?? []).DistinctBy(a => a.Uid).ToDictionary(a => a.Uid ?? "");
        var active = new List<V1ObjectReference>();
        foreach (var job in jobs)
        {
            var wasActive = known.Remove(job.Metadata.Uid, out var reference);
            if (job.FinishedCondition is { } end)
            {
                if (wasActive)
                    Emit(cronJob, EventType.Normal, "SawCompletedJob", $"Saw completed job: {job.Metadata.Name}, condition: {end.Type}");
                if (end.Type == "Complete" && !(status.LastSuccessfulTime >= job.Status.CompletionTime))
                    status = status with { LastSuccessfulTime = job.Status.CompletionTime };
            }
            else if (wasActive)
                active.Add(reference!);
            else if (ScheduledJob.IsOne(job))
            {
                // Either the controller died right after creating it, or it was just replaced and the cache is behind.
                if (await _control.FindAsync(cronJob, ScheduledJob.ReferenceTo(job), cancel) is { Metadata.DeletionTimestamp: null })
                    active.Add(ScheduledJob.ReferenceTo(job));
            }
            else
                Emit(
                    cronJob,
                    EventType.Warning,
                    "UnexpectedJob",
                    $"Saw a job that the controller did not create or forgot: {job.Metadata.Name}"
                );
        }
        foreach (var missing in known.Values)
        {
            if (await _control.FindAsync(cronJob, missing, cancel) is not null)
                active.Add(missing); // the cache is behind
            else
                Emit(cronJob, EventType.Normal, "MissingJob", $"Active job went missing: {missing.Name}");
        }
        // In the order they had, so that nothing is written if nothing changed.
        var order = (status.Active ?? []).Select(a => a.Uid).ToList();
        return status with
        {
            Active =
                active.Count == 0 ? null : [.. active.OrderBy(a => (uint)order.IndexOf(a.Uid)).ThenBy(a => a.Name, StringComparer.Ordinal)],
        };
    }

    /// <summary>Null for one that can never be due; the reason is reported.</summary>
    private CronSchedule? ScheduleOf(V1CronJob cronJob)
    {
        var name = cronJob.Spec.TimeZone;
        var text = cronJob.Spec.Schedule ?? "";
        if (!IsKnown(name))
            return null;
        // The API refuses this form, but a cluster that came from upstream may still have it.
        if (text.Split(['=', ' '], 3) is ["TZ" or "CRON_TZ", var named, var rest])
        {
            Emit(
                cronJob,
                EventType.Warning,
                "UnsupportedSchedule",
                $"CRON_TZ or TZ used in schedule \"{text}\" is not officially supported, "
                    + "see https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details"
            );
            name = named;
            text = rest;
            if (!IsKnown(name))
                return null;
        }
        try
        {
            return name is null ? CronSchedule.Parse(text, Context.Time.LocalTimeZone) : CronSchedule.Parse(text, NamedZone.Find(name)!);
        }
        catch (FormatException e)
        {
            Emit(cronJob, EventType.Warning, "UnparseableSchedule", $"unparseable schedule: \"{cronJob.Spec.Schedule}\" : {e.Message}");
            return null;
        }

        bool IsKnown(string? zone)
        {
            if (zone is null || NamedZone.Find(zone) is not null)
                return true;
            Emit(cronJob, EventType.Warning, "UnknownTimeZone", $"invalid timeZone: \"{zone}\": unknown time zone {zone}");
            return false;
        }
    }

    /// <summary>Starts the last Job that is due, and requeues for the next one.</summary>
    private async Task<(V1CronJobStatus Status, Exception? Failure)> StartAsync(
        V1CronJob cronJob,
        CronSchedule schedule,
        DateTime? changed,
        V1CronJobStatus status,
        CancellationToken cancel
    )
    {
        var now = Context.Now;
        var since = status.LastScheduleTime ?? cronJob.Metadata.CreationTimestamp ?? Context.Now;
        if (schedule.Next(since, now) is { } next)
        {
            var sleep = next - Context.Now + TimeSpan.FromMilliseconds(100);
            Queue.AddAfter(ObjectKey.Of(cronJob), sleep < LongestSleep ? sleep : LongestSleep);
        }
        else
            Emit(cronJob, EventType.Warning, "InvalidSchedule", $"invalid schedule: {cronJob.Spec.Schedule} : that time never comes");
        if (schedule.Last(since, now) is not { } due || due < changed || IsTooLate(cronJob, schedule, since, due, now))
            return (status, null);
        var active = status.Active ?? [];
        if (active.Any(a => a.Name == ScheduledJob.NameAt(cronJob, due)))
            return (status with { LastScheduleTime = due }, null);
        if (cronJob.Spec.ConcurrencyPolicy == "Forbid" && active.Count > 0)
        {
            Emit(
                cronJob,
                EventType.Normal,
                "JobAlreadyActive",
                "Not starting job because prior execution is running and concurrency policy is Forbid"
            );
            return (status, null);
        }
        try
        {
            if (cronJob.Spec.ConcurrencyPolicy == "Replace")
            {
                foreach (var old in active)
                    await _control.DeleteAsync(cronJob, old.Name, old.Uid, cancel);
                status = status with { Active = active = [] };
            }
            return await _control.CreateAsync(cronJob, due, cancel) is { } job
                ? (status with { Active = [.. active, ScheduledJob.ReferenceTo(job)], LastScheduleTime = due }, null)
                : (status, null);
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            return (status, e);
        }
    }

    private bool IsTooLate(V1CronJob cronJob, CronSchedule schedule, DateTime since, DateTime due, DateTime now)
    {
        var deadline = cronJob.Spec.StartingDeadlineSeconds;
        if ((now - due).TotalSeconds > deadline)
        {
            Emit(
                cronJob,
                EventType.Warning,
                "MissSchedule",
                $"Missed scheduled time to start a job: {due.ToString("ddd, dd MMM yyyy HH:mm:ss", CultureInfo.InvariantCulture)} +0000"
            );
            return true;
        }
        var from = (now - since).TotalSeconds > deadline ? now.AddSeconds(-deadline.Value) : since;
        if (schedule.HasMoreThan(ManyMissed, from, now))
        {
            Emit(
                cronJob,
                EventType.Warning,
                "TooManyMissedTimes",
                "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew"
            );
        }
        return false;
    }

    /// <summary>Deletes the oldest of the finished Jobs, beyond the limits of history.</summary>
    private async Task TruncateAsync(V1CronJob cronJob, IReadOnlyList<V1Job> jobs, CancellationToken cancel)
    {
        var spec = cronJob.Spec;
        foreach (var (end, limit) in new[] { ("Complete", spec.SuccessfulJobsHistoryLimit), ("Failed", spec.FailedJobsHistoryLimit) })
        {
            var ended = jobs.Where(j => j.Metadata.DeletionTimestamp is null && j.FinishedCondition?.Type == end).ToList();
            var oldest = ended.OrderBy(j => j.Status.StartTime ?? DateTime.MaxValue).ThenBy(j => j.Metadata.Name, StringComparer.Ordinal);
            foreach (var old in oldest.Take(ended.Count - (limit ?? ended.Count)))
                await _control.DeleteAsync(cronJob, old.Metadata.Name, old.Metadata.Uid, cancel);
        }
    }

    private void Emit(V1CronJob cronJob, string type, string reason, string message) =>
        Context.Events.Event(cronJob, type, reason, message);
}
