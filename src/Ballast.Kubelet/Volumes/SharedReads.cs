namespace Ballast.Kubelet.Volumes;

/// <summary>
/// Lets the pods of a node share the reads with which they refresh their volumes. Every pod mounts <c>kube-root-ca.crt</c>, so those
/// would be most of the node's requests. Safe for concurrent use.
/// </summary>
internal sealed class SharedReads(TimeProvider time)
{
    /// <summary>All pods refresh at the same tick, so this is long enough. Secrets should not stay in memory.</summary>
    public static readonly TimeSpan Kept = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new(); // Guards the field below.
    private readonly Dictionary<(Type Kind, string Name), Read> _reads = [];

    /// <param name="name">With the namespace.</param>
    /// <param name="after">
    /// The timestamp of the caller's own last read. Another pod's read from before that could take its files back to an older version.
    /// </param>
    /// <param name="read">It is not cancelled, because other pods may be waiting for it.</param>
    public Task<T> ReadAsync<T>(string name, long after, Func<Task<T>> read, CancellationToken cancel)
    {
        var key = (typeof(T), name);
        lock (_gate)
        {
            if (!_reads.TryGetValue(key, out var shared) || shared.BeganAt <= after)
            {
                shared = new Read(time.GetTimestamp(), read());
                _reads[key] = shared;
                _ = ForgetAsync(key, shared);
            }
            return ((Task<T>)shared.Result).WaitAsync(cancel);
        }
    }

    private async Task ForgetAsync((Type, string) key, Read read)
    {
        await Task.Delay(Kept, time);
        lock (_gate)
        {
            if (_reads.GetValueOrDefault(key) == read)
                _reads.Remove(key);
        }
    }

    private sealed record Read(long BeganAt, Task Result);
}
