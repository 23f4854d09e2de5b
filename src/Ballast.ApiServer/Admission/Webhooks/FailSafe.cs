using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Ballast.ApiServer.Admission.Matching;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Registry;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Admission.Webhooks;

/// <summary>
/// Lets the requests of <see cref="RecoveryRules"/> bypass a webhook that cannot be reached, and reports that. A webhook that received the
/// review is bypassed only if it fails open, and so would let the request pass in the end: the client may have caused the failure.
/// </summary>
internal sealed class FailSafe(RecoveryRules rules, IResourceCatalog catalog, TimeProvider time, ILogger log)
{
    /// <summary>Well below the time that a leader has to renew its lease.</summary>
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan EventInterval = TimeSpan.FromMinutes(5);

    private readonly ConditionalWeakTable<Webhook, WebhookOutage> _outages = [];
    private readonly LeaseBudget _leases = new(time);
    private readonly ConditionalWeakTable<Webhook, StrongBox<long>> _reported = [];
    private readonly Channel<(Webhook, string)> _bypassed = Channel.CreateBounded<(Webhook, string)>(100);

    /// <summary>Calls the webhook. It has read the request by the time it returns its task, so the call may outlive the request.</summary>
    public delegate Task<WebhookVerdict> Review(TimeSpan? connectWithin, CancellationToken cancel);

    public async Task<WebhookVerdict> GuardAsync(Webhook webhook, AdmissionRequest request, Review review, CancellationToken cancel)
    {
        var outage = _outages.GetValue(webhook, _ => new(time));
        var isRecovery = await rules.CoverAsync(request, webhook, cancel);
        if (!isRecovery)
            return await CallAsync(cancel);
        if (outage.Reason is { } reason)
        {
            if (webhook.FailsOpen && outage.TryProbe())
                _ = FinishAsync(webhook, CallAsync(CancellationToken.None));
            return Bypass(webhook, request, reason);
        }
        try
        {
            // The client may give up before the webhook's timeout, and only that tells a slow webhook from a dead one.
            return await (webhook.FailsOpen ? WaitAsync(webhook, request, CallAsync(CancellationToken.None), cancel) : CallAsync(cancel));
        }
        catch (WebhookException failure) when (failure.IsUnreachable)
        {
            // One that fails open and refuses at once delays nobody.
            return webhook.FailsOpen && !failure.IsTimeout ? new(webhook) : Bypass(webhook, request, failure.Message);
        }

        async Task<WebhookVerdict> CallAsync(CancellationToken token)
        {
            var started = time.GetTimestamp();
            try
            {
                var verdict = await review(isRecovery ? ConnectWithin : null, token);
                outage.Answered();
                return verdict;
            }
            catch (WebhookException failure) when (isRecovery && failure.IsTimeout && (failure.IsUnreachable || webhook.FailsOpen))
            {
                outage.TimedOut(failure.IsUnreachable ? time.GetTimestamp() : started, failure.Message);
                throw;
            }
        }
    }

    /// <summary>Writes the events.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        await foreach (var (webhook, reason) in _bypassed.Reader.ReadAllAsync(cancel))
        {
            if (_reported.TryGetValue(webhook, out var last) && time.GetElapsedTime(last.Value) < EventInterval)
                continue;
            _reported.AddOrUpdate(webhook, new(time.GetTimestamp()));
            var state = webhook.FailsOpen ? "does not answer in time" : "is unreachable";
            var message = $"Webhook \"{webhook.Name}\" {state}. Requests that the cluster needs to recover bypass it: {reason}";
            await new ServerEvents(catalog, time, log).WarnAsync(webhook.Configuration, "WebhookBypassed", message, cancel);
        }
    }

    private async Task<WebhookVerdict> WaitAsync(
        Webhook webhook,
        AdmissionRequest request,
        Task<WebhookVerdict> call,
        CancellationToken cancel
    )
    {
        try
        {
            return await call.WaitAsync(_leases.NextWait(request), time, cancel);
        }
        catch (Exception left) when (left is TimeoutException or OperationCanceledException)
        {
            _ = FinishAsync(webhook, call);
            cancel.ThrowIfCancellationRequested();
            return Bypass(webhook, request, "a lease cannot wait any longer");
        }
    }

    /// <summary>Follows a call that no request waits for. The webhook's timeout ends it.</summary>
    private async Task FinishAsync(Webhook webhook, Task call)
    {
        try
        {
            await call;
        }
        catch (Exception failure)
        {
            log.LogWarning("Failed calling bypassed webhook {Webhook}: {Error}", webhook.Name, failure.Message);
        }
    }

    private WebhookVerdict Bypass(Webhook webhook, AdmissionRequest request, string reason)
    {
        WebhookMetrics.Bypassed(webhook, RecoveryRules.ResourceOf(request), time.GetUtcNow());
        _bypassed.Writer.TryWrite((webhook, reason));
        return new(webhook);
    }
}
