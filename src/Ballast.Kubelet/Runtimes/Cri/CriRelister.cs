using Prometheus;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>Brings the cache up to what the runtime lists, and reports the pods that have changed. One relist at a time.</summary>
internal sealed class CriRelister(CriConnection connection, CriCache cache, Action<string> podChanged)
{
    private readonly TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HashSet<string> _changed = []; // Pods that have yet to hear of it: a relist may break off.
    private volatile Dictionary<string, string> _unreadable = []; // Errors by pod uid. Replaced, never changed.
    private Prometheus.ITimer? _sinceRelist;

    /// <summary>Completes with the first relist.</summary>
    public Task Listed => _listed.Task;

    public bool HasStatusErrors => _unreadable.Count > 0;

    public string? StatusErrorOf(string podUid) => _unreadable.GetValueOrDefault(podUid);

    public async Task RelistAsync(CancellationToken cancel)
    {
        using var timer = CriMetrics.Relist.NewTimer();
        _sinceRelist?.ObserveDuration();
        _sinceRelist = CriMetrics.RelistInterval.NewTimer();
        // Something created during the relist is missing from the lists, but is not gone.
        var sandboxesBefore = cache.Sandboxes.ToList();
        var containersBefore = cache.Containers.ToList();
        var sandboxes = (await connection.Runtime.ListPodSandboxAsync(new(), cancellationToken: cancel).Answer(cancel))
            .Items.Where(s => s.Labels.ContainsKey(CriLabels.PodUid))
            .ToDictionary(s => s.Id);
        var containers = (await connection.Runtime.ListContainersAsync(new(), cancellationToken: cancel).Answer(cancel))
            .Containers.Where(c => c.Labels.ContainsKey(CriLabels.PodUid))
            .ToDictionary(c => c.Id);

        foreach (var gone in sandboxesBefore.Where(s => !sandboxes.ContainsKey(s.Id) && cache.RemoveSandbox(s.Id) is not null))
            _changed.Add(gone.Config.Uid);
        foreach (var gone in containersBefore.Where(c => !containers.ContainsKey(c.Id) && cache.RemoveContainer(c.Id) is not null))
            _changed.Add(gone.PodUid);
        await InspectAsync(sandboxes.Values, containers.Values, cancel);
        _listed.TrySetResult();
        foreach (var uid in _changed)
            podChanged(uid);
        _changed.Clear();
    }

    /// <summary>Reads the status of what is new or has changed. An error concerns only that pod, until the next relist.</summary>
    private async Task InspectAsync(
        IEnumerable<Wire.PodSandbox> sandboxes,
        IEnumerable<Wire.Container> containers,
        CancellationToken cancel
    )
    {
        Dictionary<string, string> unreadable = [];
        foreach (var s in sandboxes.Where(s => cache.FindSandbox(s.Id)?.Ready != (s.State == Wire.PodSandboxState.SandboxReady)))
            await NoteAsync(s.Labels[CriLabels.PodUid], cache.ReadSandboxAsync(s.Id, cancel));
        foreach (var c in containers.Where(c => cache.FindContainer(c.Id)?.State != CriStatuses.StateOf(c.State)))
            await NoteAsync(c.Labels[CriLabels.PodUid], cache.ReadContainerAsync(c.Id, c.PodSandboxId, cancel));
        _changed.UnionWith(unreadable.Keys.Except(_unreadable.Keys).Concat(_unreadable.Keys.Except(unreadable.Keys)));
        _unreadable = unreadable;

        async Task NoteAsync(string uid, Task read)
        {
            try
            {
                await read;
                _changed.Add(uid);
            }
            catch (RuntimeException e) when (!e.IsOutage)
            {
                unreadable[uid] = e.Message;
            }
        }
    }
}
