using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ControllerManager.Ownership;
using k8s.Autorest;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.CronJobs;

/// <summary>Creates and deletes CronJobs' Jobs, and records events on the CronJob.</summary>
internal sealed class JobControl(ControllerContext context)
{
    private readonly ResourceClient<V1Job> _jobs = context.Client.Resources<V1Job>();
    private readonly Histogram _skew = context.Metrics.Histogram(
        "cronjob_controller_job_creation_skew_duration_seconds",
        "Time from when a Job was due to its creation.",
        (1, 10)
    );

    /// <summary>The Job as the server has it; null if it is gone.</summary>
    public async Task<V1Job?> FindAsync(V1CronJob cronJob, V1ObjectReference reference, CancellationToken cancel) =>
        await _jobs.FindAsync(cronJob.Metadata.NamespaceProperty, reference.Name, cancel) is { } job && job.Metadata.Uid == reference.Uid
            ? job
            : null;

    /// <returns>
    /// The Job for that time, even if it was there already; null if its name is someone else's, or the namespace is going away.
    /// </returns>
    public async Task<V1Job?> CreateAsync(V1CronJob cronJob, DateTime due, CancellationToken cancel)
    {
        var wanted = ScheduledJob.At(cronJob, due);
        try
        {
            var job = await _jobs.CreateAsync(wanted, cancel);
            _skew.Observe((context.Now - due).TotalSeconds);
            context.Events.Event(cronJob, EventType.Normal, "SuccessfulCreate", $"Created job {job.Metadata.Name}");
            return job;
        }
        catch (HttpOperationException e) when (e.IsAlreadyExists)
        {
            var known = await _jobs.FindAsync(cronJob.Metadata.NamespaceProperty, wanted.Metadata.Name, cancel);
            return known?.Metadata.IsControlledBy(cronJob) == true ? known : null;
        }
        catch (HttpOperationException e) when (e.IsNamespaceTerminating)
        {
            return null;
        }
        catch (HttpOperationException e)
        {
            context.Events.Event(cronJob, EventType.Warning, "FailedCreate", $"Error creating job: {e.ApiMessage}");
            throw;
        }
    }

    /// <summary>Deletes a Job, and its pods with it.</summary>
    public async Task DeleteAsync(V1CronJob cronJob, string name, string uid, CancellationToken cancel)
    {
        try
        {
            if (await _jobs.TryDeleteAsync(cronJob.Metadata.NamespaceProperty, name, uid, cancel, PropagationPolicy.Background))
                context.Events.Event(cronJob, EventType.Normal, "SuccessfulDelete", $"Deleted job {name}");
        }
        catch (HttpOperationException e)
        {
            context.Events.Event(cronJob, EventType.Warning, "FailedDelete", $"Deleted job: {e.ApiMessage}");
            throw;
        }
    }
}
