using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Controllers;

/// <summary>Runs tasks that must live and die together.</summary>
public static class Parts
{
    /// <summary>
    /// Runs the parts concurrently until all complete. The first failure is logged with the part's name, cancels the
    /// others and is rethrown.
    /// </summary>
    /// <param name="parts">
    /// Each part, with the name that operators know it by. Its token fires when it must stop; exceptions after that are ignored.
    /// </param>
    /// <param name="logger">Logs failures.</param>
    /// <param name="cancel">Stops all parts.</param>
    public static async Task RunAsync(
        IEnumerable<(string Name, Func<CancellationToken, Task> RunAsync)> parts,
        ILogger logger,
        CancellationToken cancel
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        ExceptionDispatchInfo? failure = null;
        await Task.WhenAll(parts.Select(RunOneAsync));
        failure?.Throw();

        async Task RunOneAsync((string Name, Func<CancellationToken, Task> RunAsync) part)
        {
            try
            {
                await part.RunAsync(stop.Token);
            }
            catch (Exception e) when (stop.IsCancellationRequested)
            {
                if (e is not OperationCanceledException)
                    logger.LogInformation("{Part} failed while stopping: {Message}", part.Name, e.ApiMessage);
            }
            catch (Exception e)
            {
                if (Interlocked.CompareExchange(ref failure, ExceptionDispatchInfo.Capture(e), null) is null)
                    logger.LogCritical(e, "{Part} failed, stopping the other parts", part.Name);
                await stop.CancelAsync();
            }
        }
    }
}
