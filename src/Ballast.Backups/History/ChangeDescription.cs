using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.ChangeLogs;
using Ballast.Client.Remediation;

namespace Ballast.Backups.History;

/// <summary>Says what a change of a key means.</summary>
internal sealed class ChangeDescription(Change change, StoredKey key)
{
    private const int FieldsInSummary = 3;

    /// <summary>Null for a creation, and if it is encrypted at rest.</summary>
    public JsonObject? Before { get; } = Parse(change.Values().Previous);

    public JsonObject? After { get; } = Parse(change.Values().Current);

    public HistoryEntry ToEntry(bool withDiff, bool showsSecrets)
    {
        var action =
            change.IsDelete ? "deleted"
            : change.Version == 1 ? "created"
            : "changed";
        var type = (After ?? Before)?.Kind.ToLowerInvariant() ?? key.Resource;
        var entry = new HistoryEntry(change.Time, change.Revision, action, key.Namespace, $"{type}/{key.Name}")
        {
            RecordedLate = change.IsLate,
            User = change.User.Length > 0 ? change.User : null,
            Manager = ManagersOf(After).Except(ManagersOf(Before)).OrderBy(manager => manager.Time).LastOrDefault().Name,
        };
        if (
            change.Values() is var (previous, current)
            && (StoredValue.KeyNameOf(current.Span) ?? StoredValue.KeyNameOf(previous.Span)) is not null
        )
            return entry with { Summary = "(encrypted at rest)" };
        if (key.Is("events") && After is not null)
            return OfEvent(entry, After);

        var fields = withDiff || action == "changed" ? FieldChange.Between(Before, After, showsSecrets) : [];
        entry = entry with { Diff = withDiff ? fields : null };
        return action != "changed" ? entry
            : key.Is("leases") ? entry with { Action = "leader", Summary = $"{HolderOf(Before)} → {HolderOf(After)}" }
            : NewRemediation() is { } done
                ? entry with
                {
                    Action = "remediation",
                    Object = done.Target,
                    Summary = $"{done.Kind}: {done.Reason}",
                }
            : After is { IsBeingDeleted: true } && Before is { IsBeingDeleted: false } ? entry with { Action = "deleting" }
            : entry with { Summary = fields is [] ? "metadata.managedFields" : Summarize(fields) };
    }

    private static string Summarize(IReadOnlyList<FieldChange> fields) =>
        string.Join(
            ", ",
            fields
                .OrderBy(field => field.Path.StartsWith("metadata.", StringComparison.Ordinal))
                .Take(FieldsInSummary)
                .Select(field =>
                    (Short(field.Before), Short(field.After)) is ({ } old, { } now) && old != now
                        ? $"{field.Path}: {old} → {now}"
                        : field.Path
                )
        ) + (fields.Count > FieldsInSummary ? $", and {fields.Count - FieldsInSummary} more" : "");

    private static string? Short(JsonNode? value) => value is JsonValue && $"{value}" is { Length: <= 40 } text ? text : null;

    private static JsonObject? Parse(ReadOnlyMemory<byte> value) => value.IsEmpty ? null : StoredValue.Parse(value);

    private static string HolderOf(JsonObject? lease) => (string?)lease?["spec"]?["holderIdentity"] is [_, ..] holder ? holder : "nobody";

    /// <summary>A write renews its manager's time.</summary>
    private static IEnumerable<(string? Name, string? Time)> ManagersOf(JsonObject? document) =>
        (document?.MetadataOrNull?["managedFields"] as JsonArray ?? [])
            .OfType<JsonObject>()
            .Select(m => (m.StringAt("manager"), m.StringAt("time")));

    private static HistoryEntry OfEvent(HistoryEntry entry, JsonObject said) =>
        entry with
        {
            Action = said.StringAt("type") == "Warning" ? "warning" : "event",
            Object = $"{$"{said["involvedObject"]?["kind"]}".ToLowerInvariant()}/{said["involvedObject"]?["name"]}",
            Manager = (string?)said["source"]?["component"] ?? said.StringAt("reportingComponent"),
            Summary = $"{said["reason"]}: {said["message"]}",
        };

    private RemediationAction? NewRemediation()
    {
        return key == new StoredKey("", "configmaps", RemediationLog.Namespace, RemediationLog.Name)
            ? ActionsIn(After).Except(ActionsIn(Before)).FirstOrDefault()
            : null;

        static IEnumerable<RemediationAction> ActionsIn(JsonObject? map) =>
            RemediationLog
                .In(new() { Data = (map?["data"] as JsonObject)?.ToDictionary(field => field.Key, field => $"{field.Value}") })
                .Actions;
    }
}
