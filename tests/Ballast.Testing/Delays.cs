using System.Runtime.CompilerServices;
using Xunit;

namespace Ballast.Testing;

/// <summary>
/// What a busy machine does to a test now and then, done often: with <c>ballast test --delays</c>, fixtures hold back answers, watch
/// events and Events. Nothing is lost, and no stream is reordered. The seed repeats a fixture's delays, but not the threads' schedule.
/// </summary>
public sealed class Delays
{
    /// <summary>Several polls of <see cref="Eventually"/>, and far below the product's timeouts.</summary>
    private const int LongestMilliseconds = 30;

    private static int _pending;

    private readonly Random? _random;

    /// <param name="seed">Null for no delays.</param>
    public Delays(int? seed) => _random = seed is { } given ? new(given) : null;

    public static Delays None { get; } = new(null);

    /// <summary>Whether any fixture of this process holds something back.</summary>
    public static bool AnyPending => Volatile.Read(ref _pending) > 0;

    /// <summary>Other ones for each test, or all would be spared at the same steps.</summary>
    public static Delays OfThisRun() =>
        Environment.GetEnvironmentVariable("DELAYS") == "1"
            ? new((TestContext.Current.Test?.TestDisplayName ?? "").Aggregate(Seed.OfThisRun(), (hash, c) => unchecked((hash * 31) + c)))
            : None;

    /// <summary>Delays one call of three, so that the others overtake it.</summary>
    public Task NextAsync(CancellationToken cancel)
    {
        if (_random is null)
            return Task.CompletedTask;
        lock (_random)
            return _random.Next(3) == 0 ? WaitAsync(_random.Next(LongestMilliseconds) + 1, cancel) : Task.CompletedTask;
    }

    /// <summary>Delivers the next item of a stream. Its delay runs beside those of the earlier items, so they do not add up.</summary>
    /// <param name="earlier">What this method has returned for the item before.</param>
    /// <param name="deliver">Called before this method returns, unless something is held back.</param>
    public async Task DeliverAsync(Task earlier, Action deliver)
    {
        await NextAsync(CancellationToken.None);
        await earlier;
        deliver();
    }

    /// <summary>A backlog passes at once, or a busy stream would fall behind for ever.</summary>
    public async IAsyncEnumerable<T> DeliverAsync<T>(IAsyncEnumerable<T> stream, [EnumeratorCancellation] CancellationToken cancel)
    {
        await using var items = stream.GetAsyncEnumerator(cancel);
        while (true)
        {
            var next = items.MoveNextAsync();
            var isBacklog = next.IsCompleted;
            if (!await next)
                yield break;
            if (!isBacklog)
                await NextAsync(cancel);
            yield return items.Current;
        }
    }

    private static async Task WaitAsync(int milliseconds, CancellationToken cancel)
    {
        Interlocked.Increment(ref _pending);
        try
        {
            await Task.Delay(milliseconds, cancel);
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
        }
    }
}
