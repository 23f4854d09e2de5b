using System.Net.Sockets;
using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Admin.Status;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Ballast.Monitoring.Dashboard.Content;
using Ballast.Monitoring.Dashboard.Sources;
using Ballast.Monitoring.Doctor;

namespace Ballast.Monitoring.Dashboard;

/// <summary><c>ballast dashboard</c>: one live, read-only page about a cluster.</summary>
/// <param name="hostSet">Finds the cluster. It is called repeatedly, because hosts come and go.</param>
/// <param name="serving">Where to listen, and with which certificate.</param>
/// <param name="password">What people sign in with.</param>
public sealed class DashboardServer(Func<IHostSet> hostSet, SecureServing serving, string password)
{
    /// <summary>Serves until cancelled.</summary>
    /// <param name="context">The log and the clock.</param>
    /// <param name="listening">Called once the page can be opened.</param>
    /// <param name="cancel">Stops it.</param>
    /// <exception cref="ClusterException">There is no such cluster, or the address cannot be used.</exception>
    public async Task RunAsync(ComponentContext context, Action listening, CancellationToken cancel)
    {
        var (time, found) = (context.Time, hostSet());
        var remedies = new Remedies(Distribution.Ballast, found.Flags, found.IsWhole);
        var first = await new StatusReader(found.StatusSource, time).ReadAsync(cancel);
        var monitor = new ClusterMonitor(hostSet, first, time, context.Logs.CreateLogger("Dashboard"));
        using var handler = new DashboardHandler(
            () => monitor.View() is { } view ? Page.Of(view, remedies, time.GetUtcNow()) : null,
            new(password, time),
            time,
            cancel
        );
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
        var monitoring = monitor.RunAsync(cancel);
        listening();
        await monitoring;
    }
}
