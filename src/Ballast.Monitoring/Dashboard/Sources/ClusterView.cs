using Ballast.Admin.Status;
using Ballast.Backups.History;
using Ballast.Monitoring.Observations;

namespace Ballast.Monitoring.Dashboard.Sources;

/// <summary>Everything that the dashboard knows at one moment.</summary>
/// <param name="Survey">The last result of <c>ballast status</c>, which is seconds old.</param>
/// <param name="Live">The survey, corrected by probes and watches.</param>
internal sealed record ClusterView(ClusterStatus Survey, ClusterStatus Live)
{
    /// <summary>When the survey began.</summary>
    public DateTimeOffset SurveyedAt { get; init; }

    /// <summary>Null if the endpoint has never answered.</summary>
    public Answer? Endpoint { get; init; }

    /// <summary>By host.</summary>
    public IReadOnlyDictionary<string, Traffic> Traffic { get; init; } = new Dictionary<string, Traffic>();

    public Fact<BackupHistory> Backups { get; init; } = new(null, "not read yet");

    /// <summary>Oldest first, without the values of Secrets.</summary>
    public Fact<IReadOnlyList<HistoryEntry>> History { get; init; } = new([]);

    public IReadOnlyList<LastDrill> Drills { get; init; } = [];

    public IReadOnlyList<RecentEvent> Events { get; init; } = [];
}
