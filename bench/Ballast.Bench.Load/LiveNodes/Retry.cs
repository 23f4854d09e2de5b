using System.Net;
using System.Net.Sockets;
using Ballast.Bench.Load.Api;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>How a node outlasts a server's failure. What the attempts cost shows in the latencies.</summary>
internal static class Retry
{
    // Those of upstream's lease controller.
    private static readonly Backoff Delays = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(7));
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task UntilDoneAsync(Func<CancellationToken, Task> attempt, CancellationToken cancel)
    {
        for (var failures = 1; ; failures++)
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            deadline.CancelAfter(Timeout);
            try
            {
                await attempt(deadline.Token);
                return;
            }
            catch (Exception failure) when (IsTransient(failure))
            {
                await Task.Delay(Delays.After(failures), cancel);
            }
        }
    }

    public static bool IsTransient(Exception failure) =>
        failure
            is HttpRequestException
                or IOException
                or SocketException
                or OperationCanceledException
                or ApiException { Code: HttpStatusCode.Conflict or >= HttpStatusCode.TooManyRequests };
}
