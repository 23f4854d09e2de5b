using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.Nodes;

/// <summary>
/// Passes over all nodes twice a second, and runs the slow work that a pass begins: at most one task for a node, so that a node that does
/// not answer holds up no other.
/// </summary>
internal sealed class NodeTasks(TimeProvider time, ILogger logger)
{
    /// <summary>Each may have a few dozen sockets.</summary>
    private const int MostAtOnce = 256;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Task> _open = [];

    public async Task RunAsync(Action pass, CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                var next = Ticker.NextAsync(Period, time, cancel);
                foreach (var (node, _) in _open.Where(open => open.Value.IsCompleted).ToList())
                    _open.Remove(node);
                pass();
                await next;
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            await Task.WhenAll(_open.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Only from a pass. Does nothing while the node has a task.</summary>
    public void Open(string node, Func<Task> work, CancellationToken cancel)
    {
        if (_open.Count < MostAtOnce && !_open.ContainsKey(node))
            _open[node] = WorkAsync(node, work, cancel);
    }

    private async Task WorkAsync(string node, Func<Task> work, CancellationToken cancel)
    {
        try
        {
            await work();
        }
        catch (HttpOperationException e) when (e.IsConflict || e.IsNotFound)
        {
            // The node has changed meanwhile: the next pass sees how.
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            var isExpected = e.IsApiFailure;
            logger.LogWarning(isExpected ? null : e, "Could not look after node {Node}, trying again: {Message}", node, e.ApiMessage);
            await Task.Delay(AfterFailure, time, cancel);
        }
    }
}
