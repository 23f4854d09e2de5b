using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Jobs;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.TtlAfterFinished;

/// <summary>Deletes Jobs, and their pods with them, <c>ttlSecondsAfterFinished</c> after they finished.</summary>
public sealed class TtlAfterFinishedController : IController
{
    private readonly Histogram _delays;
    private readonly ControllerContext _context;
    private readonly ResourceClient<V1Job> _client;
    private readonly Informer<V1Job> _jobs;
    private readonly ControllerLoop<ObjectKey> _loop;

    public TtlAfterFinishedController(ControllerContext context)
    {
        _context = context;
        _delays = context.Metrics.Histogram(
            "ttl_after_finished_controller_job_deletion_duration_seconds",
            "Time from when a Job expired to its deletion.",
            (0.1, 14)
        );
        _client = context.Client.Resources<V1Job>();
        _jobs = context.Informers.For<V1Job>();
        _loop = context.Loop<ObjectKey>("ttl_jobs_to_delete", SyncAsync);
        _jobs.AddHandler(Enqueue, (_, now) => Enqueue(now), gone => _loop.Queue.CancelDelay(ObjectKey.Of(gone)));
    }

    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync(_context.Options.ConcurrentTtlAfterFinishedSyncs, cancel);

    private void Enqueue(V1Job job)
    {
        if (Due(job) is not null)
            _loop.Queue.Add(ObjectKey.Of(job));
    }

    private async Task SyncAsync(ObjectKey key, CancellationToken cancel)
    {
        if (_jobs.Store.Get(key) is not { } known || Due(known) is not { } due)
            return;
        if (due > _context.Now)
        {
            _loop.Queue.AddAfter(key, due - _context.Now);
            return;
        }
        // The cache may be behind: somebody may have given it more time.
        if (
            await _client.FindAsync(key.Namespace, key.Name, cancel) is { } fresh
            && Due(fresh) <= _context.Now
            && await _client.TryDeleteAsync(key.Namespace, key.Name, fresh.Metadata.Uid, cancel, PropagationPolicy.Foreground)
        )
            _delays.Observe((_context.Now - due).TotalSeconds);
    }

    /// <summary>When the job is due for deletion; null if it has no limit, is not finished or is already being deleted.</summary>
    private static DateTime? Due(V1Job job) =>
        job.Metadata.DeletionTimestamp is null
        && job.Spec.TtlSecondsAfterFinished is { } ttl
        && job.FinishedCondition?.LastTransitionTime is { } finished
            ? finished.PlusSeconds(ttl)
            : null;
}
