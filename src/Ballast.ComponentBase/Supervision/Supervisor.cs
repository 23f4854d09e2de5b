using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ComponentBase.Supervision;

/// <summary>
/// Runs the long-running tasks of a component, so that none can die while the rest looks healthy. A task that has nothing left to do may
/// end. One that throws fails the whole, unless it was told to stop.
/// </summary>
public sealed class Supervisor : IAsyncDisposable
{
    private readonly ILogger _logger;
    private readonly CancellationToken _cancel;
    private readonly CancellationTokenSource _stop;
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Task> _tasks = [];

    public Supervisor(ILogger logger, CancellationToken cancel = default)
    {
        _logger = logger;
        _cancel = cancel;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Stopping = _stop.Token;
    }

    /// <summary>Faults with the first failure, and never completes otherwise. The other tasks go on until they are stopped.</summary>
    public Task Failed => _failed.Task;

    /// <summary>The token that the tasks get.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Runs the tasks until all have ended. The first failure stops the others and is rethrown.</summary>
    public static async Task RunAsync(
        IEnumerable<(string Name, Func<CancellationToken, Task> RunAsync)> tasks,
        ILogger logger,
        CancellationToken cancel
    )
    {
        await using var supervisor = new Supervisor(logger, cancel);
        await Task.WhenAny(supervisor.Failed, Task.WhenAll(tasks.Select(task => supervisor.Start(task.Name, task.RunAsync))));
        if (supervisor.Failed.IsFaulted)
            await supervisor.Failed;
    }

    /// <summary>As above, inside a supervised task, whose name the failure is logged with.</summary>
    public static Task RunAsync(IEnumerable<Func<CancellationToken, Task>> tasks, CancellationToken cancel) =>
        RunAsync(tasks.Select(run => ("", run)), NullLogger.Instance, cancel);

    /// <summary>Not safe for concurrent use.</summary>
    /// <param name="name">What operators know the task by.</param>
    /// <param name="run">Its token fires when it must stop.</param>
    /// <returns>Completes when the task has ended, and never faults.</returns>
    public Task Start(string name, Func<CancellationToken, Task> run)
    {
        var task = ObserveAsync(name, run);
        _tasks.Add(task);
        return task;
    }

    /// <summary>Tells all tasks to stop, and waits until they have.</summary>
    public async Task StopAsync()
    {
        if (!_stop.IsCancellationRequested)
            await _stop.CancelAsync();
        await Task.WhenAll(_tasks);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task ObserveAsync(string name, Func<CancellationToken, Task> run)
    {
        try
        {
            await run(Stopping);
        }
        // A task may hear of the stop through the outer token before ours has fired.
        catch (Exception e) when (_stop.IsCancellationRequested || _cancel.IsCancellationRequested)
        {
            if (e is not OperationCanceledException)
                _logger.LogInformation("{Task} failed while stopping: {Message}", name, e.Message);
        }
        catch (Exception e)
        {
            _logger.LogCritical(e, "{Task} failed, stopping the other parts", name);
            _failed.TrySetException(e);
        }
    }
}
