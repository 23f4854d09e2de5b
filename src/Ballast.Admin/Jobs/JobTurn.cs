using System.Security.Cryptography;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Client.LeaderElection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Admin.Jobs;

/// <summary>
/// The Lease <c>kube-system/ballast-job</c>, which lets one host at a time run a heavy job. It is not the <see cref="ChangeLock"/>'s Lease:
/// a job must not keep an operator's command out, and some commands wait for a backup while they hold that.
/// </summary>
internal static class JobTurn
{
    /// <param name="wait">How long to wait for another host's job.</param>
    /// <param name="work">Its token fires if the turn is lost.</param>
    /// <exception cref="JobDeferredException">The turn was not to be had.</exception>
    public static async Task HoldAsync(
        ApiClient api,
        string kind,
        string host,
        TimeSpan wait,
        TimeProvider time,
        Func<CancellationToken, Task> work,
        CancellationToken cancel
    )
    {
        // It names no process, so that a holder that is frozen loses the turn as one that is dead does.
        var holder = $"{kind} of {host} ({RandomNumberGenerator.GetHexString(8, lowercase: true)})";
        var lease = new LeaseLock(api, "kube-system", ClusterObjects.JobLease, holder);
        var hasBegun = false;
        // The lock would wait for as long as a Lease says that it lasts, and anybody may have written that.
        using var deadline = new CancellationTokenSource(wait + 2 * ChangeLock.Duration, time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancel, deadline.Token);
        try
        {
            await new ChangeLock(lease, new LoggedSteps(NullLogger.Instance), time, wait).RunAsync(
                async (_, lost) =>
                {
                    deadline.CancelAfter(Timeout.InfiniteTimeSpan);
                    hasBegun = true;
                    await work(lost);
                    return true;
                },
                waiting.Token
            );
        }
        catch (Exception held) when (!hasBegun && held is OperationCanceledException or ClusterException { Code: MessageCodes.Locked })
        {
            cancel.ThrowIfCancellationRequested();
            throw new JobDeferredException("another host has its turn", $"kubectl get lease -n kube-system {ClusterObjects.JobLease}")
            {
                IsRoutine = true,
            };
        }
        catch (ClusterException refused) when (!hasBegun)
        {
            throw new JobDeferredException($"its turn cannot be taken: {refused.Message}", "ballast status");
        }
    }
}
