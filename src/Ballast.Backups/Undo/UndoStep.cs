using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo;

[JsonConverter(typeof(JsonStringEnumConverter<UndoAction>))]
public enum UndoAction
{
    Create,
    Revert,

    /// <summary>Delete and create, because a field is immutable.</summary>
    Replace,

    /// <summary>Only its owners, its field managers or its volume's policy are not as they should be.</summary>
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

    internal bool WritesObject => Action is UndoAction.Create or UndoAction.Revert or UndoAction.Replace;

    internal bool Restores => WritesObject || Action == UndoAction.Link;

    /// <summary>As it was then; as it is now if it did not exist.</summary>
    internal ApiObject Item { get; }

    /// <summary>What the plan has seen under its name.</summary>
    internal ApiObject? Live { get; init; }

    /// <summary>The content to revert to.</summary>
    internal JsonObject? Reverted { get; init; }

    /// <summary>What to create. With a uid it is restored, and without one it is a copy.</summary>
    internal JsonObject? Created { get; init; }

    /// <summary>The volume whose data must be kept meanwhile, as it was last seen.</summary>
    internal ApiObject? Volume { get; init; }

    /// <summary>What must be back first, if the plan creates it.</summary>
    internal List<ObjectId> Needs { get; } = [];

    /// <summary>The uids of owners that it has gained since, and with which it would be deleted.</summary>
    internal List<string> Disowned { get; } = [];

    /// <summary>What the collector is about to take with an owner that is going, although this step needs it.</summary>
    internal List<(ApiObject Dependent, JsonObject Owner)> Spared { get; } = [];

    /// <summary>For a deletion that a controller carries out: the object whose step makes it do so.</summary>
    internal ObjectId? Cause { get; init; }

    /// <summary>The pods that go with a replaced StatefulSet, because they would block those of the old form.</summary>
    internal List<ApiObject> Displaced { get; } = [];

    internal void AddNote(string note) => Note = Note is null ? note : $"{Note}; {note}";
}

/// <param name="Prune">Delete what was created since.</param>
/// <param name="Replace">Delete and create what differs in an immutable field.</param>
/// <param name="RemoveFinalizers">Of terminating objects that are to be created again.</param>
public sealed record UndoOptions(bool Prune = false, bool Replace = false, bool RemoveFinalizers = false, bool ShowSecrets = false)
{
    /// <summary>Create copies, as any client could: with a new uid, and without a status.</summary>
    public bool NewUids { get; init; }

    /// <summary>How long to wait without any progress.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);
}
