using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.Backups.History;

namespace Ballast.Backups.Undo;

[JsonConverter(typeof(JsonStringEnumConverter<UndoAction>))]
public enum UndoAction
{
    Create,
    Revert,

    /// <summary>Delete and create, because a field is immutable.</summary>
    Replace,

    /// <summary>Only its owners, its field managers or its volume's policy are not as they were.</summary>
    Link,
    Delete,
    Skip,
}

/// <summary>What an undo does with one object, and afterwards how that went.</summary>
public sealed class UndoStep
{
    internal const string Manager = "ballast-undo";

    internal UndoStep(UndoAction action, ApiObject item) => (Action, Item) = (action, item);

    public UndoAction Action { get; }

    public string Namespace => Item.Id.Namespace ?? "";

    public string Object => Item.ToString();

    public string? Note { get; internal set; }

    /// <summary>What cannot come back, or why the step has failed.</summary>
    public string? Problem { get; internal set; }

    public bool Done { get; internal set; }

    public IReadOnlyList<FieldChange> Diff { get; internal init; } = [];

    /// <summary>As it was then; as it is now if it did not exist.</summary>
    internal ApiObject Item { get; }

    /// <summary>What the plan has seen under its name.</summary>
    internal ApiObject? Live { get; init; }

    internal JsonObject? Wanted { get; init; }

    internal RetainedVolume? Volume { get; init; }
}

/// <param name="Prune">Delete what was created since.</param>
/// <param name="Replace">Delete and create what differs in an immutable field.</param>
/// <param name="RemoveFinalizers">Of terminating objects that are to be created again.</param>
public sealed record UndoOptions(bool Prune = false, bool Replace = false, bool RemoveFinalizers = false, bool ShowSecrets = false)
{
    /// <summary>How long to wait without any progress.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);
}
