using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>Removes the tracking finalizer from pods whose Job is gone. Otherwise they could never be deleted.</summary>
internal sealed class AbandonedPods
{
    private readonly ResourceClient<V1Pod> _client;
    private readonly ResourceClient<V1Job> _jobClient;
    private readonly Informer<V1Job> _jobs;
    private readonly Informer<V1Pod> _pods;
    private readonly ControllerLoop<ObjectKey> _loop;

    public AbandonedPods(ControllerContext context)
    {
        _client = context.Client.Resources<V1Pod>();
        _jobClient = context.Client.Resources<V1Job>();
        _jobs = context.Informers.For<V1Job>();
        _pods = context.Informers.For<V1Pod>();
        _loop = context.Loop<ObjectKey>("job_orphan_pod", SyncAsync);
        var byController = _pods.ByController;
        _pods.AddHandler(Look, (_, pod) => Look(pod));
        _jobs.AddHandler(deleted: job =>
        {
            foreach (var pod in byController[job])
                Look(pod);
        });
    }

    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync(1, cancel);

    private void Look(V1Pod pod)
    {
        if (IsCandidate(pod))
            _loop.Queue.Add(ObjectKey.Of(pod));
    }

    private bool IsCandidate(V1Pod pod) =>
        pod.IsTracked && pod.Metadata.ControllerReference is null or { Kind: "Job" } && _jobs.Store.OwnerOf(pod) is null;

    private async Task SyncAsync(ObjectKey key, CancellationToken cancel)
    {
        if (_pods.Store.Get(key) is not { } pod || !IsCandidate(pod))
            return;
        // The cache may be behind.
        if (
            pod.Metadata.ControllerReference is { } owner
            && await _jobClient.FindAsync(key.Namespace, owner.Name, cancel) is { } job
            && job.Metadata.Uid == owner.Uid
        )
        {
            return;
        }
        await _client.ReleaseAsync(pod, cancel, unchanged: true); // a Job may adopt it at this moment
    }
}
