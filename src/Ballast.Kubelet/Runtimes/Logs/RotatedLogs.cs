using System.Globalization;

namespace Ballast.Kubelet.Runtimes.Logs;

/// <summary>The rotated parts of a log, named as upstream's kubelet names them: <c>0.log.20260101-120000</c>.</summary>
internal static class RotatedLogs
{
    public static string PathAt(string log, DateTimeOffset time) =>
        $"{log}.{time.UtcDateTime.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture)}";

    /// <summary>Oldest first.</summary>
    public static IReadOnlyList<string> Of(string log) =>
        Path.GetDirectoryName(log) is { } folder && Directory.Exists(folder)
            ? [.. Directory.EnumerateFiles(folder, Path.GetFileName(log) + ".2*").Order(StringComparer.Ordinal)]
            : [];
}
