using System.Diagnostics;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission.Matching;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Backends;
using Ballast.ComponentBase.Tracing;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Admission.Webhooks;

/// <summary>Calls a webhook and applies its failure policy. It only reads the request, so calls may run in parallel.</summary>
/// <param name="failSafe">Null if it is turned off.</param>
/// <param name="log">For failed calls.</param>
internal sealed class WebhookCaller(FailSafe? failSafe, TimeProvider time, ILogger log)
{
    public async Task<WebhookVerdict> CallAsync(Webhook webhook, VersionedRequest request, CancellationToken cancel)
    {
        // The server admits a Service's IPAddress in a dry run, and then does store it.
        if (request.Attributes.Request is { DryRun: true, User: var user } && !webhook.SupportsDryRun && user != UserInfo.ApiServer)
            throw StatusException.BadRequest($"admission webhook \"{webhook.Name}\" does not support dry run");
        using var span = Tracer.StartChild("admission webhook", ActivityKind.Client)?.SetTag("webhook", webhook.Name);
        var started = time.GetTimestamp();
        var verdict = await DecideAsync(webhook, request, cancel);
        WebhookMetrics.Called(webhook, request.Request.Operation, verdict, time.GetElapsedTime(started));
        return verdict;
    }

    private async Task<WebhookVerdict> DecideAsync(Webhook webhook, VersionedRequest request, CancellationToken cancel)
    {
        try
        {
            return await (failSafe?.GuardAsync(webhook, request.Request, ReviewAsync, cancel) ?? ReviewAsync(null, cancel));
        }
        catch (WebhookException failure)
        {
            log.LogWarning(
                "Failed calling webhook, failing {Policy} {Webhook}: {Error}",
                webhook.FailsOpen ? "open" : "closed",
                webhook.Name,
                failure.Message
            );
            var rejection = StatusException.Internal($"failed calling webhook \"{webhook.Name}\": {failure.Message}");
            return new(webhook, Rejection: webhook.FailsOpen ? null : rejection) { FailureCode = failure.Code };
        }

        async Task<WebhookVerdict> ReviewAsync(TimeSpan? connectWithin, CancellationToken token)
        {
            var review = request.Request.Describe(request.Version);
            review["object"] = request.Object?.DeepClone();
            review["oldObject"] = request.OldObject?.DeepClone();
            return WebhookVerdict.Read(webhook, await webhook.Client.ReviewAsync(webhook.ReviewKind, review, connectWithin, token));
        }
    }
}
