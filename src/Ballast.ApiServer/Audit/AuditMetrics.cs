using Prometheus;

namespace Ballast.ApiServer.Audit;

internal static class AuditMetrics
{
    public static Counter Events { get; } = Metrics.CreateCounter("apiserver_audit_event_total", "Audit events sent to the backends.");

    public static Counter Levels { get; } = Metrics.CreateCounter("apiserver_audit_level_total", "Audited requests, by level.", "level");

    public static Counter Errors { get; } = Metrics.CreateCounter("apiserver_audit_error_total", "Audit events that were lost.", "plugin");

    public static Counter Rejected { get; } =
        Metrics.CreateCounter("apiserver_audit_requests_rejected_total", "Requests refused because they could not be audited.");
}
