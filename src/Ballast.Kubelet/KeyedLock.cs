using System.Collections.Concurrent;

namespace Ballast.Kubelet;

/// <summary>A lock for each key, which exists only while it is held.</summary>
internal sealed class KeyedLock
{
    private readonly ConcurrentDictionary<string, Holder> _held = new();

    public async Task<IDisposable> EnterAsync(string key, CancellationToken cancel)
    {
        var own = new Holder(_held, key);
        while (_held.GetOrAdd(key, own) is var holder && holder != own)
            await holder.Released.Task.WaitAsync(cancel);
        return own;
    }

    private sealed class Holder(ConcurrentDictionary<string, Holder> held, string key) : IDisposable
    {
        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose()
        {
            held.TryRemove(KeyValuePair.Create(key, this));
            Released.TrySetResult();
        }
    }
}
