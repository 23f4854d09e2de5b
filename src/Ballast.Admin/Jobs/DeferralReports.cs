using Ballast.Client;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.Admin.Jobs;

/// <summary>
/// Keeps a host's jobs that are put off in the <see cref="RemediationLog"/>, where <c>status</c> and the alerts find them. A report that
/// fails is logged, and never fails the job.
/// </summary>
internal sealed class DeferralReports(Func<ApiClient> connect, string host, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RoutineFor = TimeSpan.FromMinutes(10);

    private readonly ObservedAges<string> _waiting = new(time);

    /// <inheritdoc cref="JobGate.IsElected"/>
    public bool IsElected { get; init; }

    public async Task ReportAsync(string kind, JobDeferredException deferred, CancellationToken cancel)
    {
        if (_waiting.Of(kind) < RoutineFor && deferred.IsRoutine)
            return;
        await ChangeAsync(
            kind,
            (known, now) =>
                // The reason has figures that change all the time, and the remedy has not.
                known?.Host == host
                && known.Remedy == deferred.Remedy
                && now - known.Time < DeferredJob.RefreshEvery
                    ? known
                    : new(kind, host, deferred.Message, deferred.Remedy, known?.Since ?? now, now),
            cancel
        );
    }

    /// <summary>The job has run, or is due no more.</summary>
    public Task ClearAsync(string kind, CancellationToken cancel)
    {
        _waiting.Forget(waiting => waiting == kind);
        return ChangeAsync(kind, (_, _) => null, cancel);
    }

    private async Task ChangeAsync(string kind, Func<DeferredJob?, DateTimeOffset, DeferredJob?> change, CancellationToken cancel)
    {
        try
        {
            using var api = connect();
            await JobGate.AskAsync(token => ChangeInAsync(api, token), time, cancel);
        }
        catch (JobDeferredException unavailable)
        {
            logger.LogWarning("Failed to report whether {Job} is put off: {Reason}", kind, unavailable.Message);
        }

        async Task<bool> ChangeInAsync(ApiClient api, CancellationToken token)
        {
            // Most clusters never have anything to report, and get no ConfigMap for that.
            if (Changed(await RemediationLog.ReadAsync(api, token)) is not null)
                await RemediationLog.ChangeAsync(api, Changed, token);
            return true;
        }

        RemediationLog? Changed(RemediationLog log)
        {
            var now = time.GetUtcNow();
            var known = log.DeferredAt(now).FirstOrDefault(IsOurs);
            if (change(known, now) is var wanted && wanted == known)
                return null;
            return log with { Deferred = [.. log.DeferredAt(now).Where(job => !IsOurs(job)), .. wanted is null ? [] : new[] { wanted }] };
        }

        bool IsOurs(DeferredJob job) => job.Kind == kind && (IsElected || job.Host == host);
    }
}
