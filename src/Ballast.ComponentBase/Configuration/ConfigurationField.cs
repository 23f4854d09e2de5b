using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Commands;

namespace Ballast.ComponentBase.Configuration;

/// <summary>
/// A place in a <see cref="ConfigurationFile"/>, whether or not the file has it. Asking for a field makes it known; its siblings that
/// nobody asks for are refused in the end. What is wrong is reported, and reads as if it were absent.
/// </summary>
public sealed class ConfigurationField
{
    private const int MostFieldsListed = 24;
    private const string StrayTag = "begins with !, which YAML drops as a tag: put the value in quotes";

    private readonly YamlSource _source;
    private readonly ConfigurationField? _parent;
    private Dictionary<string, ConfigurationField>? _fields;
    private ConfigurationField[]? _items;

    // Nothing more is said of a value that is unusable as a whole, nor of anything in it.
    private bool _isMuted;
    private bool _allowsUnknown;

    internal ConfigurationField(ConfigurationFile file, JsonNode? value, YamlSource source, bool isMuted = false)
    {
        File = file;
        Value = value;
        _source = source;
        _isMuted = isMuted;
        Path = "";
    }

    private ConfigurationField(ConfigurationField parent, string path, JsonNode? value, YamlSource? source)
        : this(parent.File, value, source ?? new(parent._source.Line)) => (_parent, Path) = (parent, path);

    public ConfigurationFile File { get; }

    /// <summary><c>apiServer.extraArgs[0].name</c>; empty for a document.</summary>
    public string Path { get; }

    /// <summary>As YAML types it; null if it is absent or null.</summary>
    public JsonNode? Value { get; }

    public bool IsSet => Value is not null;

    /// <summary>A scalar as it was written; null for anything else.</summary>
    internal string? Written => Value is JsonValue ? _source.Text : null;

    /// <inheritdoc cref="YamlSource.Span"/>
    internal Range? Span => _source.Span;

    private bool IsMuted => _isMuted || _parent is { IsMuted: true };

    private bool AllowsUnknown => _allowsUnknown || _parent is { AllowsUnknown: true };

    public ConfigurationField this[string name]
    {
        get
        {
            if (_fields is null && Value is not (null or JsonObject) && Written != "")
                Mistyped($"must have fields, such as \"{name}: …\"");
            _fields ??= [];
            if (!_fields.TryGetValue(name, out var field))
                _fields[name] = field = new(this, Below(name), (Value as JsonObject)?[name], _source.Fields?.GetValueOrDefault(name));
            return field;
        }
    }

    /// <summary>The entries of a map whose keys are the user's.</summary>
    public IReadOnlyList<(string Key, ConfigurationField Value)> Entries()
    {
        if (Value is not (null or JsonObject) && Written != "")
            Mistyped("must have fields, such as \"key: value\"");
        return [.. (Value as JsonObject ?? []).Select(entry => (entry.Key, this[entry.Key]))];
    }

    /// <param name="allowsEmpty">Lets a dash with nothing after it pass.</param>
    public IReadOnlyList<ConfigurationField> Items(bool allowsEmpty = false)
    {
        if (Value is not (null or JsonArray) && Written != "")
            Mistyped("must be a list, such as [a, b], or lines that begin with \"- \"");
        _items ??=
        [
            .. (Value as JsonArray ?? []).Select((item, i) => new ConfigurationField(this, $"{Path}[{i}]", item, _source.Items![i])),
        ];
        foreach (var empty in _items.Where(item => !item.IsSet && !allowsEmpty))
            empty.Mistyped("the item is empty: fill it in, or remove its dash");
        return _items;
    }

    /// <summary>Any scalar, as it was written: <c>8080</c> needs no quotes. Null if it is absent or empty.</summary>
    public string? Text() => (string?)TypedValues.Of(this, typeof(string)) is { Length: > 0 } text ? text : null;

    public bool? Flag() => (bool?)TypedValues.Of(this, typeof(bool));

    public int? Number() => (int?)(long?)TypedValues.Of(this, typeof(int));

    public TimeSpan? Duration() =>
        (string?)TypedValues.Of(this, typeof(TimeSpan)) is { } text && Flags.GoDuration.TryParse(text, out var duration) ? duration : null;

    /// <summary>Like <see cref="Text"/>, for a field that must be there. Empty if it is not.</summary>
    /// <param name="example">A value that would be right.</param>
    public string Required(string example)
    {
        if (Text() is { } text)
            return text;
        Mistyped($"is required, for example {example}");
        return "";
    }

    /// <summary>Null if it is absent, or none of the <paramref name="choices"/>.</summary>
    public string? OneOf(params IReadOnlyList<string> choices)
    {
        if (Text() is not { } text)
            return null;
        if (choices.Contains(text))
            return text;
        var listed = choices is [_, .., var last] ? $"{string.Join(", ", choices.SkipLast(1))} or {last}" : string.Concat(choices);
        Mistyped($"\"{text}\" is not supported: use {listed}");
        return null;
    }

    /// <summary>
    /// Reads the fields into the settable properties of a type, by their names in camel case or their <c>JsonPropertyName</c>. Properties
    /// can be scalars, <see cref="TimeSpan"/>, base64 bytes, lists, dictionaries, further such types, or a <see cref="JsonNode"/>.
    /// </summary>
    /// <param name="validate">Sees the fields that are known and of the right type.</param>
    public T As<T>(Func<JsonObject, IEnumerable<FieldError>>? validate = null)
        where T : class
    {
        var fields = TypedValues.Of(this, typeof(T)) as JsonObject ?? [];
        if (validate is not null && !IsMuted)
            Refuse(validate(fields));
        return TypedValues.Deserialize<T>(fields);
    }

    /// <summary>Checks <c>kind</c> and <c>apiVersion</c>. Of another kind of document, nothing more is said.</summary>
    public ConfigurationField OfKind(string kind, params IReadOnlyList<string> apiVersions)
    {
        if (Value is not JsonObject)
            Mistyped($"expected a document with apiVersion: {apiVersions[0]} and kind: {kind}");
        else if (this["kind"].Text() is var given && given != kind)
        {
            this["kind"].Refuse($"{(given is null ? "is missing" : $"is {given}")}; wanted is {apiVersions[0]}, kind {kind}");
            _isMuted = true;
        }
        else if (this["apiVersion"].Required(apiVersions[0]).Length > 0)
            _ = this["apiVersion"].OneOf(apiVersions);
        return this;
    }

    /// <summary>Accepts a field that does no harm, but has no effect. Warns of it unless it asks for nothing.</summary>
    /// <param name="why">Follows "has no effect: ".</param>
    /// <param name="defaults">The values, as JSON has them, that ask for nothing. If none are given, Go's zero values.</param>
    public void Ignore(string why, params IReadOnlyList<string> defaults)
    {
        if (!IsDefault(defaults))
            Warn($"has no effect: {why}");
        _allowsUnknown = true;
    }

    /// <summary>Like <see cref="Ignore"/>, for a field that must not go unheeded: another value is refused.</summary>
    public void Unsupported(string why, params IReadOnlyList<string> defaults)
    {
        if (!IsDefault(defaults))
            Refuse($"is not supported: {why}");
        _allowsUnknown = true;
    }

    /// <summary>Whether it is absent, empty, <c>0s</c>, or one of <paramref name="defaults"/>; without any, also 0 and false.</summary>
    public bool IsDefault(params IReadOnlyList<string> defaults) => TypedValues.IsDefault(Value, defaults);

    /// <summary>For text in which <c>!</c> means "not". If YAML has dropped that sign, it is a problem, and not only a warning.</summary>
    public ConfigurationField Negatable()
    {
        if (_source.HasStrayTag)
            Mistyped(StrayTag);
        return this;
    }

    /// <summary>Lets fields pass, here and below, that nobody asks for: they are for other programs.</summary>
    public ConfigurationField AllowUnknownFields()
    {
        _allowsUnknown = true;
        return this;
    }

    /// <param name="message">What is wrong, and what would be right. File, line and field are put before it.</param>
    public void Refuse(string message)
    {
        if (!IsMuted)
            File.Refuse(_source.Line, Path, message);
    }

    /// <summary>Reports the errors of a validation, whose paths start at this field.</summary>
    public void Refuse(IEnumerable<FieldError> errors)
    {
        foreach (var error in errors)
        {
            if (Locate(error.Field) is (var line, IsMuted: false))
                File.Refuse(line, Below(error.Field), error.Message);
        }
    }

    public void Warn(string message) => Warn("", message);

    /// <summary>Warns of what is at <paramref name="path"/>, which starts at this field.</summary>
    public void Warn(string path, string message)
    {
        if (Locate(path) is (var line, IsMuted: false))
            File.Warn(line, Below(path), message);
    }

    /// <summary>Refuses a value that is unusable as a whole. It is the last thing that is said of it.</summary>
    public void Mistyped(string message)
    {
        Refuse(message);
        _isMuted = true;
    }

    /// <summary>Stands for what this field refers to, if there is no such thing. Its problems have this field's line.</summary>
    internal ConfigurationField Missing() => new(this, "", null, null);

    internal void RefuseTheRest()
    {
        if (IsMuted)
            return;
        if (_source.HasStrayTag)
            Warn(StrayTag);
        if (_source.Replaces is { } earlier)
            (File.AllowsRepeatedKeys ? (Action<string>)Warn : Refuse)($"is also set in line {earlier}: remove one of the two");
        foreach (var (name, value) in Value as JsonObject ?? [])
        {
            var asked = _fields?.GetValueOrDefault(name);
            var field = asked ?? new(this, Below(name), value, _source.Fields!.GetValueOrDefault(name));
            // A field without a value asks for nothing.
            if (asked is null && _fields is not null && value is not null && !AllowsUnknown)
                field.Mistyped(Unknown(name, _fields.Keys));
            field.RefuseTheRest();
        }
        var list = Value as JsonArray ?? [];
        for (var i = 0; i < list.Count; i++)
            (_items?[i] ?? new(this, $"{Path}[{i}]", list[i], _source.Items![i])).RefuseTheRest();
    }

    internal static string Unknown(string name, IReadOnlyCollection<string> known)
    {
        if (name.Any(c => c is '\u00A0' or '\u200B'))
            return "unknown field: it has an invisible character, as text from a web page often has; type the line again";
        var nearest = known.FirstOrDefault(k => k.Equals(name, StringComparison.OrdinalIgnoreCase))
            ?? (name.Length < 100 ? CommandLine.Nearest(name, known) : null);
        return nearest is not null ? $"unknown field, did you mean {nearest}?"
            : known.Count <= MostFieldsListed
                ? $"unknown field; the fields here are {string.Join(", ", known.Order(StringComparer.Ordinal))}"
            : "unknown field: remove it, or check its indentation";
    }

    private string Below(string path) => Path.Length == 0 || path.Length == 0 || path[0] == '[' ? Path + path : $"{Path}.{path}";

    /// <summary>Follows <c>a.b[0][key]</c> as far as the file has it.</summary>
    private (long Line, bool IsMuted) Locate(string path)
    {
        var source = _source;
        var field = this;
        var isMuted = IsMuted;
        for (var rest = path; rest.Length > 0; )
        {
            var inBrackets = rest[0] == '[';
            var end = (inBrackets ? rest.IndexOf(']', StringComparison.Ordinal) : rest.IndexOfAny(['.', '['])) is > 0 and var at
                ? at
                : rest.Length;
            var step = rest[(inBrackets ? 1 : 0)..end];
            rest = rest[end..].TrimStart(']', '.');
            var index = source.Items is not null && int.TryParse(step, out var number) ? number : -1;
            field = index >= 0 ? field?._items?.ElementAtOrDefault(index) : field?._fields?.GetValueOrDefault(step);
            isMuted |= field is { _isMuted: true };
            if ((index >= 0 ? source.Items!.ElementAtOrDefault(index) : source.Fields?.GetValueOrDefault(step)) is not { } next)
                break;
            source = next;
        }
        return (source.Line, isMuted);
    }
}
