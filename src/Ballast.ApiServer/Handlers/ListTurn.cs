using System.Runtime.CompilerServices;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// Like <see cref="Task.Yield"/>, but only a few lists at a time stand in the thread pool's queue. The others wait beside it, so a Lease
/// is not queued behind the lists of a thousand nodes. A turn lasts until the list's next wait, so a slow client holds up nobody.
/// </summary>
internal readonly struct ListTurn : INotifyCompletion
{
    private static readonly TaskFactory Turns = new(
        CancellationToken.None,
        TaskCreationOptions.HideScheduler | TaskCreationOptions.DenyChildAttach,
        TaskContinuationOptions.None,
        new ConcurrentExclusiveSchedulerPair(TaskScheduler.Default, Environment.ProcessorCount, maxItemsPerTask: 1).ConcurrentScheduler
    );

    public bool IsCompleted => false;

    public static ListTurn NextAsync() => default;

    public ListTurn GetAwaiter() => this;

    public void OnCompleted(Action continuation) => _ = Turns.StartNew(continuation);

    public void GetResult() { }
}
