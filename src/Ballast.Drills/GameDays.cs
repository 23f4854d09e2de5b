using Ballast.Admin;
using Ballast.Admin.Manifests;
using Ballast.Client;
using Ballast.Drills.Workloads;

namespace Ballast.Drills;

/// <summary>Runs a drill whenever it is due, until it is cancelled. Times that pass during a drill are not made up for.</summary>
/// <remarks>It is a process outside the cluster, and not a controller, because it has to outlive a cold start to repair it.</remarks>
public sealed class GameDays(BackupSchedule schedule, ISteps steps, TimeProvider time)
{
    /// <summary>The wall clock may be set while we wait.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    /// <param name="drill">Given the time at which it was due. If it cannot start, the next one is still tried.</param>
    /// <param name="cancel">Ends the schedule.</param>
    public async Task RunAsync(Func<DateTimeOffset, Task> drill, CancellationToken cancel)
    {
        while (true)
        {
            var due = schedule.NextDue(time.GetUtcNow());
            steps.Warn($"the next drill starts at {due:u}");
            while (due - time.GetUtcNow() is { Ticks: > 0 } left)
                await Task.Delay(left < LongestWait ? left : LongestWait, time, cancel);
            try
            {
                await drill(due);
            }
            catch (Exception failure) when (Outage.Explains(failure) && !cancel.IsCancellationRequested)
            {
                steps.Warn($"the drill of {due:u} was called off: {failure.ApiMessage}");
            }
        }
    }
}
