using System.Collections.Concurrent;
using Ballast.Admin;
using Ballast.Apply.Machines;

namespace Ballast.Apply.Operations;

/// <summary>
/// The dashboard's page as the control planes see it. All of them send it, so that another's is there at once when the one that is shown
/// stops answering.
/// </summary>
public sealed class MachineDashboard(ClusterMachines machines, TimeProvider time)
{
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<Machine, (string Page, long At)> _pages = [];
    private readonly ConcurrentDictionary<Machine, HostAnswer<bool>> _failures = [];
    private readonly TaskCompletionSource _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Null while no control plane sends one.</summary>
    public string? Page =>
        machines
            .ControlPlanes.Select(host => _pages.GetValueOrDefault(host))
            .FirstOrDefault(sent => sent.Page is not null && time.GetElapsedTime(sent.At) < Fresh)
            .Page;

    /// <summary>Runs <paramref name="serve"/> from the first page on, and keeps the page current until that ends.</summary>
    /// <exception cref="ClusterException">No control plane sends a first page.</exception>
    public async Task RunAsync(Func<Task> serve, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var following = Task.WhenAll(machines.ControlPlanes.Select(host => FollowAsync(host, stop.Token)));
        try
        {
            await _first.Task.WaitAsync(cancel);
            await serve();
        }
        finally
        {
            await stop.CancelAsync();
            await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowAsync(Machine host, CancellationToken cancel)
    {
        for (; ; await Task.Delay(Pause, time, cancel))
        {
            _failures[host] = await HostAnswer.OfAsync(host, ReadAsync, cancel);
            if (_failures.Count == machines.ControlPlanes.Count && !_first.Task.IsCompleted)
                _first.TrySetException(HostAnswer.Failure("no control plane can tell", machines.ControlPlanes.Select(h => _failures[h])));
        }
    }

    private async Task<bool> ReadAsync(Machine host, CancellationToken cancel)
    {
        var page = "";
        await host.Ballast.StreamAsync(["dashboard", "--pages"], Stream.Null, Take, cancel);
        throw new ClusterException($"{host.Name} has stopped sending");

        // An empty line says that the page still holds.
        void Take(string line)
        {
            _pages[host] = (page = line.Length > 0 ? line : page, time.GetTimestamp());
            _first.TrySetResult();
        }
    }
}
