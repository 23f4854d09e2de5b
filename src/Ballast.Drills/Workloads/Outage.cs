using System.Data.Common;
using System.Net.Sockets;
using Ballast.Admin;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Drills.Workloads;

/// <summary>Tells the failures that a broken cluster causes from bugs of the drill, which are thrown.</summary>
internal static class Outage
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestLook = TimeSpan.FromSeconds(15);

    public static bool Explains(Exception e) =>
        e.IsApiFailure
        || e is SocketException or OperationCanceledException or WatchFailedException or EtcdException or DbException or ClusterException;

    /// <returns>Why the work failed; null if it did not.</returns>
    public static async Task<string?> OfAsync(
        Func<CancellationToken, Task> work,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        using var limit = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            await work(either.Token);
            return null;
        }
        catch (Exception failure) when (Explains(failure))
        {
            return failure is OperationCanceledException ? "no answer in time" : failure.GetBaseException().ApiMessage;
        }
    }

    /// <summary>Asks until nothing is wrong, or the timeout is over.</summary>
    /// <returns>What is still wrong; null if nothing is.</returns>
    public static async Task<string?> WaitOutAsync(
        Func<CancellationToken, Task<string?>> problem,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        for (var poll = new Poll(PollEvery, timeout, time); ; )
        {
            string? found = null;
            found = await OfAsync(async token => found = await problem(token), LongestLook, time, cancel) ?? found;
            if (found is null || !await poll.NextAsync(cancel))
                return found;
        }
    }
}
