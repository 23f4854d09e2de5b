using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.History;

/// <summary>A line of the timeline.</summary>
/// <param name="Action">created, changed, deleting, deleted, event, warning, leader or remediation.</param>
/// <param name="Object"><c>deployment/web</c>. For an Event, what it is about.</param>
public sealed record HistoryEntry(DateTimeOffset Time, long Revision, string Action, string Namespace, string Object)
{
    /// <summary>It happened at some moment before <see cref="Time"/>, while nobody recorded.</summary>
    public bool RecordedLate { get; init; }

    /// <summary>As the API server has authenticated them; null if that is not known.</summary>
    public string? User { get; init; }

    /// <summary>The field manager, or an Event's source. A client chooses that itself.</summary>
    public string? Manager { get; init; }

    public string Summary { get; init; } = "";

    /// <summary>Null unless it was asked for.</summary>
    public IReadOnlyList<FieldChange>? Diff { get; init; }
}
