using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Api;

/// <summary>The pods that the API server gives this node. Mirror pods are the kubelet's own, and not among them.</summary>
internal sealed class PodSource
{
    private readonly TaskCompletionSource _delivered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PodWorkers _workers;
    private readonly IRuntime _runtime;
    private readonly ILogger _logger;
    private readonly Lock _lock = new(); // Guards the field below.
    private Dictionary<string, V1Pod>? _held = []; // Until the runtime can tell what runs already.

    public PodSource(ApiClient api, string nodeName, PodWorkers workers, IRuntime runtime, TimeProvider time, ILoggerFactory logs)
    {
        _workers = workers;
        _runtime = runtime;
        _logger = logs.CreateLogger<PodSource>();
        Informer = new Informer<V1Pod>(
            api.Resources<V1Pod>(),
            new ListScope(FieldSelector: $"spec.nodeName={nodeName}"),
            time,
            logs.CreateLogger<Informer<V1Pod>>()
        );
        Informer.AddHandler(Update, (_, now) => Update(now), Remove);
    }

    /// <summary>Every pod of the node that the API has, mirror pods included. Handlers may be added until <see cref="RunAsync"/>.</summary>
    public Informer<V1Pod> Informer { get; }

    /// <summary>Completes once the workers have been given every pod of the first list.</summary>
    public Task Delivered => _delivered.Task;

    public async Task RunAsync(CancellationToken cancel)
    {
        var running = Informer.RunAsync(cancel);
        await _runtime.ReadyAsync(cancel);
        Release();
        await Informer.WaitForSyncAsync(cancel);
        _workers.EndOrphans(staticPods: false);
        _delivered.SetResult();
        await running;
    }

    private void Release()
    {
        lock (_lock)
        {
            _workers.Adopt(_runtime);
            foreach (var pod in _held!.Values)
                _workers.Update(pod);
            _held = null;
        }
    }

    private void Update(V1Pod pod)
    {
        if (!HasApiUid(pod))
            _logger.LogError("Ignoring API pod {Pod}: its uid is not a UUID", pod.Described);
        else if (!pod.IsMirror)
        {
            lock (_lock)
            {
                if (_held is null)
                    _workers.Update(pod);
                else
                    _held[pod.Metadata.Uid] = pod;
            }
        }
    }

    private void Remove(V1Pod pod)
    {
        if (!HasApiUid(pod))
            return;
        lock (_lock)
        {
            if (_held is null)
                _workers.Remove(pod.Metadata.Uid);
            else
                _held.Remove(pod.Metadata.Uid);
        }
    }

    /// <summary>
    /// Every API server assigns UUIDs. A static pod's uid is not one, so no pod of the API can pass for one that runs here.
    /// </summary>
    private static bool HasApiUid(V1Pod pod) => Guid.TryParseExact(pod.Metadata.Uid, "D", out _);
}
