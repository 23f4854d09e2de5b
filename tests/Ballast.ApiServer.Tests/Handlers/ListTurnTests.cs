using Ballast.ApiServer.Handlers;

namespace Ballast.ApiServer.Tests.Handlers;

public sealed class ListTurnTests
{
    [Fact]
    public async Task A_request_is_not_queued_behind_all_lists_that_came_before_it()
    {
        var (count, done) = (100 * Environment.ProcessorCount, 0);
        using var allAreQueued = new ManualResetEventSlim();
        var lists = Enumerable.Range(0, count).Select(_ => ListAsync()).ToList();

        var doneBefore = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        ThreadPool.QueueUserWorkItem(result => result.SetResult(Volatile.Read(ref done)), doneBefore, preferLocal: false);
        allAreQueued.Set();

        await Task.WhenAll(lists);
        Assert.InRange(await doneBefore.Task, 0, count / 2);

        async Task ListAsync()
        {
            await ListTurn.NextAsync();
            allAreQueued.Wait(TestContext.Current.CancellationToken);
            // As long as a list's chunk takes. The thread of the other request may have to wait for a processor meanwhile.
            Thread.Sleep(10);
            Interlocked.Increment(ref done);
        }
    }
}
