namespace Ballast.ComponentBase.Waiting;

public static class TaskWaiting
{
    /// <summary>Waits for a task, which goes on after the timeout. Await the task itself for its result or its exception.</summary>
    /// <returns>Whether it has ended, in whatever way.</returns>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan timeout, TimeProvider time)
    {
        await task.WaitAsync(timeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return task.IsCompleted;
    }
}
