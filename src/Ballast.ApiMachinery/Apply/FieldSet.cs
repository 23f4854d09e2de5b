using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Apply;

/// <summary>
/// A set of an object's fields, as <c>managedFields[].fieldsV1</c> writes it: a tree whose steps are <c>f:NAME</c> (a field), <c>k:{…}</c>
/// (a list's item by its keys), <c>v:…</c> (a set's value). A node can be in the set itself, and have others below it. Immutable; the
/// operations share what they do not change.
/// </summary>
public sealed class FieldSet
{
    private const string Self = ".";

    /// <summary>What a stored set is read from, level by level as far as an operation goes, and is written as again.</summary>
    private readonly JsonElement? _text;

    internal FieldSet(bool isMember, Dictionary<string, FieldSet> children)
    {
        IsMember = isMember;
        Steps = children;
        CancellationScope.ThrowIfCanceled(); // every set operation passes through here
    }

    private FieldSet(JsonElement text) => (_text, IsMember) = (text, text.TryGetProperty("."u8, out _));

    public static FieldSet Empty { get; } = new(false, []);

    /// <summary>The node itself and nothing below it.</summary>
    public static FieldSet Leaf { get; } = new(true, []);

    public bool IsEmpty => !IsMember && _text is null && Steps.Count == 0;

    /// <summary>Whether this node itself is a member of the set.</summary>
    public bool IsMember { get; }

    internal IReadOnlyDictionary<string, FieldSet> Children => Steps;

    private Dictionary<string, FieldSet> Steps => field ??= ReadSteps(_text!.Value);

    /// <summary>The set with one field in it: <c>FieldSet.Of("status")</c>, <c>FieldSet.Of("metadata", "name")</c>.</summary>
    public static FieldSet Of(params ReadOnlySpan<string> fields)
    {
        var set = Leaf;
        for (var i = fields.Length - 1; i >= 0; i--)
            set = new(false, new() { [FieldStep.Field(fields[i])] = set });
        return set;
    }

    /// <summary>Reads <c>fieldsV1</c>.</summary>
    public static FieldSet FromJson(JsonObject? fields) => fields is null ? Empty : Read(fields, isRoot: true);

    /// <summary>Reads a <c>fieldsV1</c> that a server has written, and that therefore needs no tidying.</summary>
    internal static FieldSet FromStored(JsonElement fields) => HasSteps(fields) ? new(fields) : Empty;

    /// <summary>Writes <c>fieldsV1</c>, its keys in order.</summary>
    public JsonObject ToJson() => JsonObject.Create(JsonEncoding.ToText(this, static (set, json) => set.WriteTo(json)))!;

    internal void WriteTo(Utf8JsonWriter json)
    {
        if (_text is { } text)
        {
            json.WriteRawValue(JsonMarshal.GetRawUtf8Value(text), skipInputValidation: true);
            return;
        }
        json.WriteStartObject();
        if (Steps.Count > 0)
        {
            if (IsMember)
            {
                json.WriteStartObject(Self);
                json.WriteEndObject();
            }
            var steps = new string[Steps.Count];
            Steps.Keys.CopyTo(steps, 0);
            steps.AsSpan().Sort(string.CompareOrdinal);
            foreach (var step in steps)
            {
                json.WritePropertyName(step);
                Steps[step].WriteTo(json);
            }
        }
        json.WriteEndObject();
    }

    internal FieldSet? Child(string step) => Steps.TryGetValue(step, out var child) ? child : null;

    public FieldSet Union(FieldSet other)
    {
        if (other.IsEmpty || IsSameAs(other))
            return this;
        if (IsEmpty)
            return other;
        Dictionary<string, FieldSet>? changed = null;
        foreach (var (step, theirs) in other.Steps)
        {
            var mine = Child(step);
            if ((mine?.Union(theirs) ?? theirs) is var both && both != mine)
                (changed ??= new(Steps))[step] = both;
        }
        return With(IsMember || other.IsMember, changed);
    }

    /// <summary>The union of many, each looked at once.</summary>
    public static FieldSet Union(IReadOnlyList<FieldSet> sets)
    {
        if (sets.Count < 2)
            return sets.Count == 0 ? Empty : sets[0];
        Dictionary<string, List<FieldSet>> children = [];
        foreach (var (step, child) in sets.SelectMany(s => s.Steps))
        {
            if (!children.TryGetValue(step, out var same))
                children[step] = same = [];
            same.Add(child);
        }
        return Make(sets.Any(s => s.IsMember), children.ToDictionary(c => c.Key, c => Union(c.Value)));
    }

    /// <summary>
    /// The fields in both. A leaf of <paramref name="other"/> also meets those below it, which were owned before its schema became atomic.
    /// </summary>
    public FieldSet Overlap(FieldSet other)
    {
        if (other.IsEmpty || IsEmpty)
            return Empty;
        if (other.Steps.Count == 0)
            return Leaf;
        Dictionary<string, FieldSet>? children = null;
        foreach (var (step, _) in Steps.Count <= other.Steps.Count ? Steps : other.Steps)
        {
            if (Child(step)?.Overlap(other.Child(step) ?? Empty) is { IsEmpty: false } both)
                (children ??= []).Add(step, both);
        }
        return Make(IsMember && other.IsMember, children);
    }

    /// <summary>Every field that has one of these below it.</summary>
    internal FieldSet Parents() =>
        Steps.Count == 0
            ? Empty
            : new(true, Steps.Where(step => step.Value.Steps.Count > 0).ToDictionary(step => step.Key, step => step.Value.Parents()));

    /// <summary>Without the fields of <paramref name="other"/>; their children stay.</summary>
    public FieldSet Difference(FieldSet other) => Without(other, recursive: false);

    /// <summary>Without the fields of <paramref name="other"/> and all that is below them.</summary>
    public FieldSet RecursiveDifference(FieldSet other) => Without(other, recursive: true);

    public bool SetEquals(FieldSet other) =>
        IsSameAs(other)
        || (
            IsMember == other.IsMember
            && Steps.Count == other.Steps.Count
            && Steps.All(c => other.Child(c.Key) is { } theirs && c.Value.SetEquals(theirs))
        );

    /// <summary>The fields as printed in messages: <c>.spec.template.spec.containers[name="a"].image</c>; in order.</summary>
    public IEnumerable<string> Paths() => Paths("");

    public override string ToString() => ToJson().ToJsonString();

    private FieldSet Without(FieldSet other, bool recursive)
    {
        if (other.IsEmpty || IsEmpty)
            return this;
        if (recursive && other.IsMember)
            return Empty;
        Dictionary<string, FieldSet>? changed = null;
        foreach (var (step, _) in Steps.Count <= other.Steps.Count ? Steps : other.Steps)
        {
            if (
                Child(step) is not { } mine
                || other.Child(step) is not { } theirs
                || (mine.Without(theirs, recursive) is var left && left == mine)
            )
                continue;
            changed ??= new(Steps);
            if (left.IsEmpty)
                _ = changed.Remove(step);
            else
                changed[step] = left;
        }
        return With(IsMember && !other.IsMember, changed);
    }

    /// <param name="changed">Null if the children stay as they are.</param>
    private FieldSet With(bool isMember, Dictionary<string, FieldSet>? changed) =>
        changed is null && isMember == IsMember ? this : Make(isMember, changed ?? Steps);

    private bool IsSameAs(FieldSet other) =>
        this == other || (_text is { } mine && other._text is { } theirs && Unopened.SameBytes(mine, theirs));

    private IEnumerable<string> Paths(string before)
    {
        if (IsMember)
            yield return before;
        foreach (var (step, child) in Steps.OrderBy(c => c.Key, StringComparer.Ordinal))
        {
            foreach (var path in child.Paths(before + FieldStep.Display(step)))
                yield return path;
        }
    }

    private static FieldSet Read(JsonObject json, bool isRoot)
    {
        if (json.Count == 0)
            return isRoot ? Empty : Leaf;
        Dictionary<string, FieldSet> children = new(json.Count);
        foreach (var (step, child) in json)
        {
            if (IsKnown(step))
                children[step] = child is JsonObject inner ? Read(inner, isRoot: false) : Leaf;
        }
        return new(json.ContainsKey(Self), children);
    }

    private static Dictionary<string, FieldSet> ReadSteps(JsonElement text)
    {
        Dictionary<string, FieldSet> children = new(text.GetPropertyCount());
        foreach (var child in text.EnumerateObject())
        {
            CancellationScope.ThrowIfCanceled();
            if (child.Name is var step && IsKnown(step))
                children[step] = HasSteps(child.Value) ? new(child.Value) : Leaf;
        }
        return children;
    }

    private static bool HasSteps(JsonElement text) => text.ValueKind == JsonValueKind.Object && text.GetPropertyCount() > 0;

    // Kinds of steps that are not known yet are skipped, as upstream does.
    private static bool IsKnown(string step) => step is ['f' or 'k' or 'v' or 'i', ':', _, ..];

    private static FieldSet Make(bool isMember, Dictionary<string, FieldSet>? children) =>
        children is { Count: > 0 } ? new(isMember, children)
        : isMember ? Leaf
        : Empty;
}
