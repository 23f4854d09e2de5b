using Ballast.Admin.Setup;
using Prometheus;

namespace Ballast.Backups.ChangeLogs.Recording;

/// <summary>Only a controller that records has these.</summary>
internal static class ChangeLogMetrics
{
    private static readonly Gauge Newest = Create("newest_timestamp_seconds", "Up to when the target has every change.");
    private static readonly Gauge Oldest = Create("oldest_timestamp_seconds", "How far back the cluster can be restored to any second.");
    private static readonly Gauge Bytes = Create("size_bytes", "Size of the change log in the target.");
    private static readonly Gauge Verdict = Create("last_verdict", "1 if the last replay of the log gave the next snapshot, else 0.");

    public static Gauge Spooled { get; } = Create("spooled_bytes", "Size of the segments that wait for the target.");

    public static void Reached(DateTimeOffset time) => Newest.SetToTimeUtc(time);

    public static void Show(ChangeLogStatus status, IEnumerable<StoredBackup> backups)
    {
        Bytes.Set(status.Bytes);
        if (status.Windows is [.., var newest])
            Oldest.SetToTimeUtc(newest.From);
        if (backups.Select(stored => stored.Proof?.ChangeLog).LastOrDefault(proof => proof is not null) is { } last)
            Verdict.Set(last.Proven ? 1 : 0);
    }

    private static Gauge Create(string name, string help) =>
        Metrics.CreateGauge($"ballast_change_log_{name}", help, new GaugeConfiguration { SuppressInitialValue = true });
}
