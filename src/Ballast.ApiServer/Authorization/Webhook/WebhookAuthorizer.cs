using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.Cel;
using Ballast.ComponentBase.Caching;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.ApiServer.Authorization.Webhook;

/// <summary>Asks a webhook about the requests that meet its match conditions. Answers are cached; failures are not.</summary>
internal sealed class WebhookAuthorizer(string name, WebhookSettings settings, ComponentContext context) : IAuthorizer, IRuleResolver
{
    private const string Prefix = "apiserver_authorization_";
    private static readonly Counter Calls = Metrics.CreateCounter(
        Prefix + "webhook_evaluations_total",
        "Calls of webhooks.",
        "name",
        "result"
    );
    private static readonly Histogram Durations = Metrics.CreateHistogram(
        Prefix + "webhook_duration_seconds",
        "Latency of webhooks.",
        "name",
        "result"
    );
    private static readonly Counter FailedOpen = Metrics.CreateCounter(
        Prefix + "webhook_evaluations_fail_open_total",
        "Failures that left the decision to the next authorizer.",
        "name",
        "result"
    );
    private static readonly Counter Excluded = Metrics.CreateCounter(
        Prefix + "match_condition_exclusions_total",
        "Requests that match conditions kept from a webhook.",
        "type",
        "name"
    );

    private readonly KubeconfigWebhook _webhook = new(WebhookKubeconfig.Load(settings.ConnectionInfo.KubeConfigFile, context), context.Time)
    {
        Timeout = settings.Timeout,
    };
    private readonly Func<JsonElement, CelValue>[] _conditions =
    [
        .. settings.MatchConditions.Select(c => IdentityExpressions.Request.Compile(c.Expression)),
    ];
    private readonly ExpiringCache<(AuthorizationDecision, string)> _answers = new(8192, context.Time);
    private readonly TokenBucket _complaints = new(perSecond: 0.1, burst: 1, context.Time);

    public async ValueTask<(AuthorizationDecision Decision, string Reason)> AuthorizeAsync(
        AuthorizationAttributes attributes,
        CancellationToken cancel
    )
    {
        var spec = AccessReviewSpec.Of(attributes);
        var question = spec.ToJsonString();
        if (_answers.TryGet(question, out var known))
            return known;

        using var request = JsonDocument.Parse(question);
        var results = Array.ConvertAll(_conditions, condition => condition(request.RootElement));
        // A condition that is false wins over one that cannot be evaluated.
        if (results.Contains(CelValue.False))
        {
            Excluded.WithLabels("Webhook", name).Inc();
            return (AuthorizationDecision.NoOpinion, "");
        }
        if (Array.FindIndex(results, result => result.Kind != CelKind.Bool) is >= 0 and var wrong)
            return Failed($"matchConditions[{wrong}]: {(results[wrong].IsError ? results[wrong].AsError : "must evaluate to bool")}");
        return await AskAsync(spec, question, cancel);
    }

    public ValueTask<UserRules> RulesForAsync(UserInfo user, string ns, CancellationToken cancel) =>
        new(new UserRules([], ["webhook authorizer does not support user rule resolution"], Incomplete: true));

    private async Task<(AuthorizationDecision, string)> AskAsync(JsonObject spec, string question, CancellationToken cancel)
    {
        var started = context.Time.GetTimestamp();
        var result = "canceled";
        var version = settings.SubjectAccessReviewVersion;
        try
        {
            var status = await _webhook.ReviewAsync(
                $"authorization.k8s.io/{version}",
                "SubjectAccessReview",
                AccessReviewSpec.ForWebhook(spec, version),
                cancel
            );
            result = "success";
            var decision =
                status.Bool("denied") == true ? AuthorizationDecision.Deny
                : status.Bool("allowed") == true ? AuthorizationDecision.Allow
                : AuthorizationDecision.NoOpinion;
            var (isCached, lifetime) =
                decision == AuthorizationDecision.Allow
                    ? (settings.CacheAuthorizedRequests, settings.AuthorizedTTL)
                    : (settings.CacheUnauthorizedRequests, settings.UnauthorizedTTL);
            if (isCached)
                _answers.Set(question, (decision, status.Text("reason")), lifetime);
            return (decision, status.Text("reason"));
        }
        catch (WebhookUnavailableException failure)
        {
            result = failure.InnerException is OperationCanceledException ? "timeout" : "error";
            if (settings.FailurePolicy != "Deny")
                FailedOpen.WithLabels(name, result).Inc();
            return Failed(failure.Message);
        }
        finally
        {
            Calls.WithLabels(name, result).Inc();
            Durations.WithLabels(name, result).Observe(context.Time.GetElapsedTime(started).TotalSeconds);
        }
    }

    private (AuthorizationDecision, string) Failed(string why)
    {
        if (_complaints.TryTake())
            context.Logs.CreateLogger("Authorization").LogError("The authorization webhook {Name} has failed: {Error}", name, why);
        return (
            settings.FailurePolicy == "Deny" ? AuthorizationDecision.FailedClosed : AuthorizationDecision.Failed,
            $"authorization webhook \"{name}\": {why}"
        );
    }
}
