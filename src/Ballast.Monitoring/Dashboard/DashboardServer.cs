using System.Net.Sockets;
using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Admin.Status;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Ballast.Monitoring.Dashboard.Content;
using Ballast.Monitoring.Dashboard.Sources;
using Ballast.Monitoring.Doctor;

namespace Ballast.Monitoring.Dashboard;

/// <summary><c>ballast dashboard</c>: one live, read-only page about a cluster.</summary>
/// <remarks>
/// It has to work without the API, so it is not a pod, and has a password in place of a TokenReview. It shows commands and never runs them,
/// so a stolen session cannot change the cluster.
/// </remarks>
/// <param name="serving">Where to listen, and with which certificate.</param>
/// <param name="password">What people sign in with.</param>
/// <param name="listening">Called once the page can be opened.</param>
public sealed class DashboardServer(SecureServing serving, string password, ComponentContext context, Action listening)
{
    private static readonly TimeSpan PublishEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>Watches a cluster and serves its page, until cancelled.</summary>
    /// <param name="hostSet">Finds the cluster. It is called repeatedly, because hosts come and go.</param>
    /// <exception cref="ClusterException">There is no such cluster, or the address cannot be used.</exception>
    public async Task RunAsync(Func<IHostSet> hostSet, CancellationToken cancel)
    {
        var (monitor, page) = await WatchAsync(hostSet, context, cancel);
        await ServeAsync(page, () => monitor.RunAsync(cancel), cancel);
    }

    /// <summary>Serves what <see cref="PublishAsync"/> writes on another machine, until cancelled.</summary>
    /// <param name="newest">The last line that was not empty; null if that is out of date.</param>
    public Task RelayAsync(Func<string?> newest, CancellationToken cancel) =>
        ServeAsync(
            () => newest() is { } line ? JsonCodec.Default.Deserialize<Page>(line) : null,
            () => Task.Delay(Timeout.Infinite, cancel).ContinueWith(_ => { }, TaskScheduler.Default),
            cancel
        );

    /// <summary>Writes a cluster's page as lines: an empty one if nothing has changed, none while it is out of date.</summary>
    public static async Task PublishAsync(Func<IHostSet> hostSet, ComponentContext context, TextWriter lines, CancellationToken cancel)
    {
        var (monitor, page) = await WatchAsync(hostSet, context, cancel);
        var monitoring = monitor.RunAsync(cancel);
        var last = "";
        for (; !monitoring.IsCompleted; await Task.Delay(PublishEvery, context.Time, cancel))
        {
            if (page() is not { } current)
                continue;
            var line = JsonCodec.Default.Serialize(current);
            await lines.WriteLineAsync(line == last ? "" : line, cancel);
            last = line;
        }
        await monitoring;
    }

    private static async Task<(ClusterMonitor, Func<Page?>)> WatchAsync(
        Func<IHostSet> hostSet,
        ComponentContext context,
        CancellationToken cancel
    )
    {
        var time = context.Time;
        var found = hostSet();
        var remedies = new Remedies(Distribution.Ballast, found.Flags, found.Inventory is not null);
        var first = await new StatusReader(found.StatusSource, time).ReadAsync(cancel);
        var monitor = new ClusterMonitor(hostSet, first, time, context.Logs.CreateLogger("Dashboard"));
        return (monitor, () => monitor.View() is { } view ? Page.Of(view, remedies, time.GetUtcNow()) : null);
    }

    private async Task ServeAsync(Func<Page?> page, Func<Task> work, CancellationToken cancel)
    {
        using var handler = new DashboardHandler(page, new(password, context.Time), context.Time, cancel);
        await using var server = serving.Build(context.Logs, handler.HandleAsync);
        try
        {
            await server.StartAsync(cancel);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            throw new ClusterException($"cannot listen on {serving.Address}:{serving.Port}: {e.GetBaseException().Message}")
            {
                Hint = "choose another with --bind-address or --secure-port",
            };
        }
        var working = work();
        listening();
        await working;
    }
}
