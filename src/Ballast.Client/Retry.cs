using Ballast.ComponentBase.Waiting;
using k8s.Autorest;

namespace Ballast.Client;

/// <summary>Repeats writes of which only the caller knows that it is safe.</summary>
public static class Retry
{
    private const int Attempts = 5;

    /// <summary>
    /// Runs <paramref name="attempt"/> until it ends without a conflict, at most five times. Each run must read the object again.
    /// </summary>
    public static async Task<T> OnConflictAsync<T>(
        Func<CancellationToken, Task<T>> attempt,
        CancellationToken cancel,
        TimeProvider? time = null
    )
    {
        for (var n = 1; ; n++)
        {
            try
            {
                return await attempt(cancel);
            }
            catch (HttpOperationException e) when (e.IsConflict && n < Attempts)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(10), time ?? TimeProvider.System, cancel);
            }
        }
    }

    /// <summary>
    /// Sends a write again that was reset, or that the server failed, and that does no harm if it is applied twice. After a restore or a
    /// host's failure, the endpoint leads to API servers without etcd until it has ejected them.
    /// </summary>
    /// <param name="poll">When it is over, the last failure is thrown. Null for 30 seconds.</param>
    public static async Task IdempotentAsync(Func<Task> write, CancellationToken cancel, Poll? poll = null)
    {
        poll ??= new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(30), TimeProvider.System);
        while (true)
        {
            try
            {
                await write();
                return;
            }
            catch (Exception lost)
                when (lost is HttpRequestException { InnerException: IOException } || (lost is HttpOperationException e && e.Code >= 500))
            {
                if (!await poll.NextAsync(cancel))
                    throw;
            }
        }
    }
}
