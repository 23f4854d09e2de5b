using System.Diagnostics;
using Ballast.Testing;

namespace Ballast.ControllerManager.Tests;

/// <summary>
/// For tests that assert that nothing has happened. With the API in memory, all that controllers do is work of the thread pool, so they are
/// idle exactly when it is. The classes of this collection have the process to themselves.
/// </summary>
[CollectionDefinition(nameof(Idle), DisableParallelization = true)]
public sealed class Idle
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Ends when every watch event is delivered, and every worker waits for a key or a timer.</summary>
    public static Task WaitAsync()
    {
        Assert.Equal(nameof(Idle), TestContext.Current.TestCollection?.TestCollectionDisplayName);
        var idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            var waited = Stopwatch.StartNew();
            while (!IsIdle())
            {
                if (
                    waited.Elapsed > Patience.Of(Timeout)
                    && idle.TrySetException(new TimeoutException("the controllers never came to rest"))
                )
                    return;
                Thread.Sleep(1);
            }
            idle.SetResult();
        }).Start();
        return idle.Task;
    }

    /// <summary>Work is delayed, queued, running or completed, so it cannot slip between these reads.</summary>
    private static bool IsIdle()
    {
        var (completed, queued) = (ThreadPool.CompletedWorkItemCount, ThreadPool.PendingWorkItemCount);
        if (Delays.AnyPending)
            return false;
        ThreadPool.GetMaxThreads(out var all, out _);
        ThreadPool.GetAvailableThreads(out var free, out _);
        return queued == 0 && free == all && ThreadPool.CompletedWorkItemCount == completed;
    }
}
