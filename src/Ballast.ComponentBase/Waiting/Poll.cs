namespace Ballast.ComponentBase.Waiting;

/// <summary>Paces a loop that waits for something, until a deadline on the monotonic clock. The time runs from its creation.</summary>
/// <example>
/// <code>
/// var poll = new Poll(interval, timeout, time);
/// var problem = await poll.UntilHealthyAsync(() => FindProblemAsync(cancel), cancel);
/// if (problem is not null)
///     throw new ClusterException($"not ready {poll.Within}: {problem}");
/// </code>
/// </example>
public sealed class Poll(TimeSpan interval, TimeSpan timeout, TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();

    public TimeSpan Remaining => timeout - time.GetElapsedTime(_start);

    public bool IsOver => Remaining <= TimeSpan.Zero;

    /// <summary>For messages: <c>within 30 s</c>.</summary>
    public string Within => $"within {timeout.TotalSeconds:0} s";

    /// <summary>Waits for the next attempt; false at once if the time is over.</summary>
    public async Task<bool> NextAsync(CancellationToken cancel)
    {
        if (IsOver)
            return false;
        await Task.Delay(interval, time, cancel);
        return true;
    }

    /// <summary>Reads a state until it is the wanted one, or the time is over.</summary>
    /// <returns>The state that was read last.</returns>
    public async Task<T> ReadUntilAsync<T>(Func<Task<T>> read, Func<T, bool> isWanted, CancellationToken cancel)
    {
        while (true)
        {
            var state = await read();
            if (isWanted(state) || !await NextAsync(cancel))
                return state;
        }
    }

    /// <summary>Waits until a health check finds no problem.</summary>
    /// <returns>The problem that is left when the time is over; null if there is none.</returns>
    public Task<string?> UntilHealthyAsync(Func<Task<string?>> findProblem, CancellationToken cancel) =>
        ReadUntilAsync(findProblem, problem => problem is null, cancel);

    /// <summary>False if the condition does not hold in time.</summary>
    public Task<bool> UntilAsync(Func<Task<bool>> condition, CancellationToken cancel) => ReadUntilAsync(condition, holds => holds, cancel);

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, CancellationToken)"/>
    public Task<bool> UntilAsync(Func<bool> condition, CancellationToken cancel) => UntilAsync(() => Task.FromResult(condition()), cancel);
}
