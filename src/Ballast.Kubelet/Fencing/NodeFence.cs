using Ballast.Client.Fencing;

namespace Ballast.Kubelet.Fencing;

/// <summary>
/// Keeps the watchdog, and the file for the next kubelet, in step with what <see cref="SelfFence"/> decides. Safe for concurrent use.
/// </summary>
internal sealed class NodeFence
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);

    private readonly IWatchdog? _watchdog;
    private readonly TimeProvider _time;
    private readonly TaskCompletionSource _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new(); // Guards the two fields below, and the watchdog.
    private readonly SelfFence _fence;
    private TaskCompletionSource _armed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="watchdog">Null if the host has none. It then makes no promise.</param>
    public NodeFence(IWatchdog? watchdog, TimeProvider time, ILogger logger)
    {
        _watchdog = watchdog;
        _time = time;
        _fence = new SelfFence(time);
        if (watchdog is null)
            return;

        var kept = CheckpointFile.Read<string[], FencingPromise[]>(Checkpoint, Parse, logger);
        if (kept is null || kept.Length == 0)
            return;
        _fence.Resume(kept);
        _armed.SetResult();

        static FencingPromise[] Parse(string[] texts) => [.. texts.Select(FencingPromise.Parse).OfType<FencingPromise>()];
    }

    /// <summary>Is complete while there is a promise to keep.</summary>
    public Task Armed => Read(_ => _armed.Task);

    private string Checkpoint => Path.Combine(_watchdog!.Folder, "promises.json");

    public T Read<T>(Func<SelfFence, T> read)
    {
        lock (_lock)
            return read(_fence);
    }

    /// <summary>For news that leaves the watchdog as it is: permits, and the confirmation of a promise.</summary>
    public void Update(Action<SelfFence> news)
    {
        lock (_lock)
            news(_fence);
    }

    /// <summary>Completes when a pod of the API may have its volumes mounted and its containers started.</summary>
    public async Task PassAsync(string pod, CancellationToken cancel)
    {
        await _found.Task.WaitAsync(cancel);
        while (!Read(fence => fence.MayStart(pod)))
            await Task.Delay(PollEvery, _time, cancel);
    }

    /// <param name="promise">What the Node has, by a consistent read.</param>
    public void Found(FencingPromise? promise)
    {
        if (promise is not null)
            Update(fence => fence.Found(promise));
        _found.SetResult();
    }

    /// <exception cref="IOException">There is no watchdog.</exception>
    public Task PrepareAsync(CancellationToken cancel)
    {
        if (_watchdog is null)
            throw new IOException("it is in a container, or its kubelet was not set up by Ballast, so it has no watchdog");
        return _watchdog.PrepareAsync(cancel);
    }

    /// <summary>True if the promise may be written now.</summary>
    public bool Propose(FencingPromise promise)
    {
        lock (_lock)
        {
            if (_fence.MustStop)
                return false;
            if (_fence.Promises.Count == 0)
                _watchdog!.Set(FencingTimes.Reset / 2);
            _fence.Propose(promise);
            _armed.TrySetResult();
            CheckpointFile.Write(Checkpoint, _fence.Promises.Select(kept => $"{kept}"));
            return true;
        }
    }

    public void SetWatchdog()
    {
        lock (_lock)
        {
            if (_fence.WatchdogTimeout is { } timeout)
                _watchdog!.Set(timeout);
        }
    }

    /// <inheritdoc cref="SelfFence.Withdrawn"/>
    public void Withdrawn() => Release(fence => fence.Withdrawn());

    /// <summary>Nothing runs of these pods. If they are all that were promised, the watchdog stops.</summary>
    public void Stopped(IReadOnlyList<string> pods) =>
        Release(fence =>
        {
            if (!fence.Pods.Except(pods).Any())
                fence.Stopped();
        });

    private void Release(Action<SelfFence> change)
    {
        lock (_lock)
        {
            change(_fence);
            if (_fence.Promises.Count > 0 || !_armed.Task.IsCompleted)
                return;
            _armed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _watchdog!.Stop();
            File.Delete(Checkpoint);
        }
    }
}
