using Ballast.ComponentBase.Metrics;
using Prometheus;

namespace Ballast.ApiServer.Admission.Webhooks;

/// <summary>Upstream's metrics of admission webhooks, and that of the fail-safe.</summary>
internal static class WebhookMetrics
{
    public static readonly ObjectSeries Series = new();

    private static readonly Histogram Duration = Series.Of(
        Metrics.CreateHistogram(
            "apiserver_admission_webhook_admission_duration_seconds",
            "Latency of admission webhooks in seconds.",
            ["name", "type", "operation", "rejected"],
            new() { Buckets = [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25] }
        ),
        "name"
    );
    private static readonly Counter Requests = Series.Of(
        Metrics.CreateCounter(
            "apiserver_admission_webhook_request_total",
            "Calls of admission webhooks.",
            ["name", "type", "operation", "code", "rejected"]
        ),
        "name"
    );
    private static readonly Counter Rejections = Series.Of(
        Metrics.CreateCounter(
            "apiserver_admission_webhook_rejection_count",
            "Requests that were rejected by an admission webhook, or because it failed.",
            ["name", "type", "operation", "error_type", "rejection_code"]
        ),
        "name"
    );
    private static readonly Counter FailOpen = Series.Of(
        Metrics.CreateCounter(
            "apiserver_admission_webhook_fail_open_count",
            "Requests that went on although an admission webhook failed.",
            ["name", "type"]
        ),
        "name"
    );
    private static readonly Counter FailSafe = Series.Of(
        Metrics.CreateCounter(
            "apiserver_admission_webhook_fail_safe_total",
            "Requests that bypassed an unreachable or silent admission webhook because the cluster needs them to recover.",
            ["name", "type", "resource"]
        ),
        "name"
    );
    private static readonly Gauge LastBypass = Series.Of(
        Metrics.CreateGauge(
            "apiserver_admission_webhook_fail_safe_last_timestamp_seconds",
            "When a request last bypassed an admission webhook.",
            ["name"]
        ),
        "name"
    );
    private static readonly Counter ConditionErrors = Series.Of(
        Metrics.CreateCounter(
            "apiserver_admission_match_condition_evaluation_errors_total",
            "Match conditions that could not be evaluated.",
            ["name", "kind", "type", "operation"]
        ),
        "name"
    );

    public static void Called(Webhook webhook, string operation, WebhookVerdict verdict, TimeSpan elapsed)
    {
        var rejected = verdict.Rejection is null ? "false" : "true";
        var code = $"{(verdict.HasFailed ? verdict.FailureCode : verdict.Rejection?.Code ?? 200)}";
        Duration.WithLabels(webhook.Name, TypeOf(webhook), operation, rejected).Observe(elapsed.TotalSeconds);
        Requests.WithLabels(webhook.Name, TypeOf(webhook), operation, code, rejected).Inc();
        if (verdict.Rejection is not null)
            Rejections
                .WithLabels(webhook.Name, TypeOf(webhook), operation, verdict.HasFailed ? "calling_webhook_error" : "no_error", code)
                .Inc();
        else if (verdict.HasFailed)
            FailOpen.WithLabels(webhook.Name, TypeOf(webhook)).Inc();
    }

    public static void Bypassed(Webhook webhook, string resource, DateTimeOffset now)
    {
        FailSafe.WithLabels(webhook.Name, TypeOf(webhook), resource).Inc();
        LastBypass.WithLabels(webhook.Name).Set(now.ToUnixTimeSeconds());
    }

    public static void ConditionFailed(Webhook webhook, string operation) =>
        ConditionErrors.WithLabels(webhook.Name, "webhook", TypeOf(webhook), operation).Inc();

    private static string TypeOf(Webhook webhook) => webhook.IsMutating ? "admit" : "validating";
}
