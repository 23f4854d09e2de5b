using Ballast.Client.Informers;
using Ballast.Client.Remediation;
using k8s.Models;

namespace Ballast.ControllerManager;

/// <summary>Exports the <see cref="RemediationLog"/>. Not every process that heals is scraped, or lives long enough.</summary>
internal static class RemediationMetrics
{
    public static void Expose(SharedInformerFactory informers, ControllerMetrics metrics, TimeProvider time)
    {
        var maps = informers.For<V1ConfigMap>(RemediationLog.Scope).Store;
        metrics.Total("ballast_remediations_total", "Actions that the cluster began to heal itself.", "kind", () =>
            RemediationKind.All.Select(kind => new Sample(Log().Totals.GetValueOrDefault(kind.Name), kind.Name))
        );
        metrics.Gauge("ballast_remediation_rate_limited", "1 while this kind has reached its limit.", ["kind"], () =>
            RemediationKind.All.Select(kind => new Sample(Log().IsExhausted(kind, time.GetUtcNow()) ? 1 : 0, kind.Name))
        );
        metrics.Gauge("ballast_remediation_paused", "1 while self-healing is paused.", [], () =>
            [new Sample(Log().PauseAt(time.GetUtcNow()) is null ? 0 : 1)]
        );
        metrics.Gauge("ballast_job_deferred_seconds", "For how long one of Ballast's own jobs has been put off.", ["kind", "host"], () =>
            Log().DeferredAt(time.GetUtcNow()).Select(job => new Sample((time.GetUtcNow() - job.Since).TotalSeconds, job.Kind, job.Host))
        );

        RemediationLog Log() => RemediationLog.In(maps.List().SingleOrDefault());
    }
}
