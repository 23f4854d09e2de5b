using Ballast.Admin;
using Ballast.Admin.Rollouts;
using Ballast.Client;
using Ballast.Drills.Scenarios;

namespace Ballast.Drills;

internal static class ScenarioLock
{
    /// <summary>
    /// As <see cref="ChangeLock.HoldAsync"/>. A scenario that <see cref="Scenario.LeavesChangeLock"/> is played once the lock was had, and
    /// given back.
    /// </summary>
    public static async Task<T> LockAsync<T>(
        this Scenario scenario,
        string kubeconfig,
        string command,
        ISteps steps,
        TimeProvider time,
        Func<WriteFence?, CancellationToken, Task<T>> play,
        CancellationToken cancel,
        TimeSpan timeout = default
    )
    {
        if (!scenario.LeavesChangeLock)
            return await ChangeLock.HoldAsync(kubeconfig, command, steps, time, play, cancel, timeout);
        await ChangeLock.HoldAsync(kubeconfig, command, steps, time, (_, _) => Task.FromResult(true), cancel, timeout);
        return await play(null, cancel);
    }
}
