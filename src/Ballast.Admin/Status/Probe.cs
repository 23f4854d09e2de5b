namespace Ballast.Admin.Status;

/// <summary>What <c>status</c> asks of one part of a cluster, and how long it waits for the answer.</summary>
public static class Probe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    /// <summary>For clients with their own timeouts: long enough that only the probe's timeout applies.</summary>
    public static readonly TimeSpan ClientTimeout = 2 * Timeout;

    /// <summary>
    /// The timeout starts when the request is sent, so that local delays, such as starting on a busy machine, are not blamed on the peer.
    /// </summary>
    /// <exception cref="TimeoutException">There was no answer in time.</exception>
    public static async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> ask, TimeProvider time, CancellationToken cancel)
    {
        using var given = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            return await ask(given.Token).WaitAsync(Timeout, time, cancel);
        }
        catch (OperationCanceledException late) when (!cancel.IsCancellationRequested)
        {
            throw new TimeoutException(late.Message, late); // The client gave up first, as it does where it cannot connect.
        }
        finally
        {
            await given.CancelAsync(); // Nobody waits for a late answer.
        }
    }
}
