using System.Collections.Concurrent;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Apply.Plans;
using Ballast.ComponentBase.Waiting;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Maintenance;

/// <summary>Asks the control planes about a host while they reboot in turn. The host itself is asked last. Thread-safe.</summary>
internal sealed class ControlPlaneAgents(ClusterMachines machines, Survey survey, IApplyProgress progress, TimeProvider time)
{
    private static readonly TimeSpan LongestRequest = TimeSpan.FromMinutes(10);

    private readonly ConcurrentBag<string> _back = [];

    /// <summary>By a control plane's clock, which is what judges whether a host is overdue.</summary>
    public DateTimeOffset Now => time.GetUtcNow() + Planes.First().ClockAhead;

    private IEnumerable<SurveyedHost> Planes =>
        survey.Hosts.Where(host =>
            host.Role == ClusterFileRole.ControlPlane && (host.Facts?.IsFinished == true || _back.Contains(host.Name))
        );

    public void NoteBack(string host) => _back.Add(host);

    /// <returns>What still speaks against the verdict after the timeout; null if it holds.</returns>
    public async Task<string?> ObjectionAsync(SurveyedHost host, HostVerdict verdict, TimeSpan timeout, CancellationToken cancel)
    {
        var poll = new Poll(TimeSpan.FromSeconds(1), timeout, time);
        var objection = await poll.ReadUntilAsync(() => AskAsync(Planes, host, Request(), cancel), answer => answer == "", cancel);
        return objection == "" ? null : objection;

        AwaitHost Request() => new(host.Address, verdict, poll.Remaining < LongestRequest ? poll.Remaining : LongestRequest);
    }

    /// <summary>An alert too many is no reason to stop.</summary>
    /// <param name="duration">Null to end the silences.</param>
    public async Task SilenceAsync(SurveyedHost host, TimeSpan? duration, CancellationToken cancel)
    {
        var addresses = survey.Hosts.SelectMany(other => other.Facts?.Monitoring.State?.Monitors ?? []).ToHashSet();
        var zone = host.IsNode ? MaintenancePlanner.ZoneOf(host) : null;
        var silenced = new SilencedHost(host.Name, host.Address, host.IsNode, host.Role == ClusterFileRole.Worker, zone);
        try
        {
            if (addresses.Count > 0)
                await AskAsync(Planes.Where(plane => addresses.Contains(plane.Address)), host, new SilenceHost(silenced, duration), cancel);
        }
        catch (ClusterException failed)
        {
            progress.Warn(
                host.Name,
                $"its alerts {(duration is null ? "stay silenced for a while" : "are not silenced")}: {failed.Message}"
            );
        }
    }

    private async Task<T> AskAsync<T>(IEnumerable<SurveyedHost> planes, SurveyedHost about, Request<T> request, CancellationToken cancel)
        where T : notnull
    {
        List<string> errors = [];
        foreach (var plane in planes.OrderBy(plane => plane.Name == about.Name))
        {
            try
            {
                return await machines.Agents[plane.Name].AskAsync(request, cancel);
            }
            catch (Exception failed) when (failed is IOException or ClusterException)
            {
                errors.Add($"{plane.Name}: {failed.Message}");
            }
        }
        throw new ClusterException(string.Join("; ", errors.DefaultIfEmpty("no control plane can be asked")));
    }
}
