using Ballast.Client;
using k8s.Autorest;

namespace Ballast.ControllerManager.RootCertificates;

/// <summary>The metrics of the two publishers of the root CA.</summary>
internal static class PublisherMetrics
{
    /// <summary>Counts and times a sync, by the HTTP status that it ended with.</summary>
    public static Func<string, CancellationToken, Task> Around(
        Func<string, CancellationToken, Task> sync,
        string publisher,
        ControllerContext context
    )
    {
        var syncs = context.Metrics.Counter($"{publisher}_sync_total", "Number of syncs.", "code");
        var durations = context.Metrics.Histogram($"{publisher}_sync_duration_seconds", "How long syncs took.", (0.001, 15), "code");
        return async (key, cancel) =>
        {
            var started = context.Time.GetTimestamp();
            var code = "200";
            try
            {
                await sync(key, cancel);
            }
            catch (Exception e)
            {
                code = e is HttpOperationException refusal ? $"{refusal.Code}" : "500";
                throw;
            }
            finally
            {
                syncs.WithLabels(code).Inc();
                durations.WithLabels(code).Observe(context.Time.GetElapsedTime(started).TotalSeconds);
            }
        };
    }
}
