using System.Text;
using Ballast.Bench.Load.Workloads;
using Ballast.Etcd;

namespace Ballast.Bench.Load.Objects;

/// <summary>Copies of a stored pod or node, written straight into etcd: through the API that would take minutes.</summary>
internal static class StoredCopies
{
    /// <summary>The original's number. Those from here on have the same length, so a copy is changed without being decoded.</summary>
    public const int First = 1_000_000;

    private const int PerTransaction = 100;

    /// <param name="pause">After each transaction. No flow control protects running servers from these writes.</param>
    public static async Task CopyAsync(
        IKeyValues etcd,
        string prefix,
        string uid,
        int count,
        int nodes,
        CancellationToken cancel,
        TimeSpan pause = default
    )
    {
        var stored = await etcd.GetAsync(prefix + First, cancel) ?? throw new WorkloadException($"etcd has no {prefix}{First}");
        var original = Encoding.Latin1.GetString(stored.Value.Span);
        await Parallel.ForEachAsync(
            Enumerable.Range(1, count - 1).Chunk(PerTransaction),
            new ParallelOptions { MaxDegreeOfParallelism = pause == default ? 4 : 1, CancellationToken = cancel },
            async (numbers, stop) =>
            {
                var copies = Array.ConvertAll(numbers, i => new KeyRevision(prefix + (First + i), 0, Copy(i)));
                await etcd.PutIfModRevisionAsync(copies[0].Key, 0, copies[0].NewValue!.Value, 0, stop, copies[1..]);
                await Task.Delay(pause, stop);
            }
        );

        byte[] Copy(int i) =>
            Encoding.Latin1.GetBytes(
                original
                    .Replace(uid, Guid.NewGuid().ToString(), StringComparison.Ordinal)
                    .Replace($"pod-{First}", $"pod-{First + i}", StringComparison.Ordinal)
                    .Replace($"node-{First}", $"node-{First + i % nodes}", StringComparison.Ordinal)
            );
    }
}
