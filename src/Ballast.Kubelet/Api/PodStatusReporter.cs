using System.Collections.Concurrent;
using System.Globalization;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Client.Queues;
using Ballast.Kubelet.Allocations;
using Ballast.Kubelet.DynamicResources;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Volumes;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Kubelet.Api;

/// <summary>
/// Syncs pod status in the API with <see cref="PodStatuses"/>, and confirms the deletion of terminating pods once they have fully stopped.
/// </summary>
internal sealed class PodStatusReporter : IDisposable
{
    private const int Concurrency = 4;

    private readonly PodStatuses _statuses;
    private readonly VolumeManager? _volumes;
    private readonly DraManager? _claims;
    private readonly Informer<V1Pod> _pods;
    private readonly ResourceClient<V1Pod> _client;
    private readonly RateLimitingQueue<string> _queue;
    private readonly ConcurrentDictionary<string, V1Pod> _written = new(); // By our uid: the pod as the last patch left it.
    private readonly ILogger _logger;

    public PodStatusReporter(
        PodStatuses statuses,
        VolumeManager? volumes,
        ResourceManagers? resources,
        Informer<V1Pod> pods,
        ApiClient api,
        TimeProvider time,
        ILogger<PodStatusReporter> logger
    )
    {
        _statuses = statuses;
        _volumes = volumes;
        _pods = pods;
        _logger = logger;
        _client = api.Resources<V1Pod>();
        _queue = new RateLimitingQueue<string>("pod_status", time);
        statuses.Changed += _queue.Add;
        volumes?.Released += _queue.Add;
        resources?.Released += _queue.Add;
        _claims = resources?.Claims;
        // A status overwritten by someone else is corrected immediately.
        pods.AddHandler(changed: pod => _queue.Add(OwnUid(pod)));
        pods.Listed += ForgetWritten;
    }

    /// <summary>Whether the API has the phase of every pod.</summary>
    public bool HasReportedPhases => _statuses.All.All(e => Find(e.Pod) is not { } seen || seen.Status?.Phase == e.Status.Phase);

    public void Dispose()
    {
        _pods.Listed -= ForgetWritten;
        _queue.Dispose();
    }

    /// <summary>A list includes all earlier writes, unless the server's data was restored.</summary>
    private void ForgetWritten()
    {
        _written.Clear();
        foreach (var entry in _statuses.All)
            _queue.Add(entry.Pod.Metadata.Uid);
    }

    public Task RunAsync(CancellationToken cancel) => Task.WhenAll(Enumerable.Range(0, Concurrency).Select(_ => WorkAsync(cancel)));

    private async Task WorkAsync(CancellationToken cancel)
    {
        await _pods.WaitForSyncAsync(cancel);
        while (await _queue.GetAsync(cancel) is { Found: true, Item: var uid })
        {
            try
            {
                await ReportAsync(uid, cancel);
                _queue.Forget(uid);
            }
            catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
            {
                _queue.Forget(uid); // The pod was deleted or replaced; the watch will report it.
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                _logger.LogInformation("Failed to update status for pod, trying again {Uid}: {Error}", uid, e.ApiMessage);
                _queue.AddRateLimited(uid);
            }
            finally
            {
                _queue.Done(uid);
            }
        }
    }

    private async Task ReportAsync(string uid, CancellationToken cancel)
    {
        if (_statuses.Find(uid) is not { } entry || Find(entry.Pod) is not { } seen)
        {
            _written.TryRemove(uid, out _);
            return;
        }
        // The claims of a pod that has ended are given to others, so the API hears of that only once they are unprepared.
        var hasClaims = _claims?.Pods.Contains(uid) == true;
        var status =
            hasClaims && entry.Status.Phase is PodPhase.Succeeded or PodPhase.Failed
                ? entry.Status with
                {
                    Phase = seen.Status?.Phase,
                }
                : entry.Status;
        if (PodStatusPatch.Between(seen, seen.WithFinalPhase(status)) is { } patch)
        {
            seen = await _client.StrategicMergePatchAsync(
                seen.Metadata.NamespaceProperty,
                seen.Metadata.Name,
                patch.ToJsonString(),
                cancel,
                subresource: "status"
            );
            _written[uid] = seen;
        }
        // Once the pod is gone, its successor may mount the same volume, and its claim may be deleted.
        if (
            entry.Terminated
            && !entry.Pod.IsStatic
            && seen.Metadata.DeletionTimestamp is not null
            && !hasClaims
            && _volumes?.IsPublished(uid) != true
        )
            await ConfirmDeletionAsync(seen, cancel);
    }

    private Task ConfirmDeletionAsync(V1Pod pod, CancellationToken cancel) =>
        _client.DeleteAsync(
            pod.Metadata.NamespaceProperty,
            pod.Metadata.Name,
            new V1DeleteOptions
            {
                GracePeriodSeconds = 0,
                Preconditions = new V1Preconditions { Uid = pod.Metadata.Uid },
            },
            cancel
        );

    /// <summary>
    /// The API object for one of our pods: itself, or for a static pod its mirror. The newer of what was watched and what was written.
    /// </summary>
    private V1Pod? Find(V1Pod pod)
    {
        var watched = _pods.Store.Get(pod.Metadata.NamespaceProperty, pod.Metadata.Name);
        if (watched is null || OwnUid(watched) != pod.Metadata.Uid)
            return null;
        return
            _written.TryGetValue(pod.Metadata.Uid, out var written)
            && written.Metadata.Uid == watched.Metadata.Uid
            && Version(written) > Version(watched)
            ? written
            : watched;
    }

    private static string OwnUid(V1Pod pod) =>
        pod.Metadata.Annotations is { } annotations && annotations.TryGetValue(PodExtensions.MirrorAnnotation, out var hash)
            ? hash
            : pod.Metadata.Uid;

    private static ulong Version(V1Pod pod) => ulong.Parse(pod.Metadata.ResourceVersion, CultureInfo.InvariantCulture);
}
