using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;

namespace Ballast.Kubelet.Configuration;

/// <summary>
/// Declares the kubelet's settings. Each is a flag, a field of the KubeletConfiguration, or both, and then the flag wins. Mistakes are
/// collected, each under the flag or in the line that it came from, so that one run names them all.
/// </summary>
internal sealed class Settings(FlagSet flags)
{
    private readonly List<Action<ConfigurationField>> _reads = [];
    private readonly List<string> _problems = [];
    private readonly List<string> _warnings = [];
    private readonly Dictionary<string, Func<JsonNode?>> _shown = [];

    public FlagSet Flags => flags;

    /// <param name="flag">Without the dashes; null if there is none.</param>
    /// <param name="field">Its path, with dots; null if there is none.</param>
    /// <param name="emptyIsUnset">kubeadm writes <c>""</c> for some fields that are not set.</param>
    public Setting<string> String(string? flag, string? field, string value, string help = "", bool emptyIsUnset = true) =>
        Add(flag is null ? null : flags.String(flag, value, help), field, value, f => TextOf(f) ?? (emptyIsUnset ? null : ""));

    public Setting<bool> Bool(string? flag, string? field, bool value, string help = "") =>
        Add(flag is null ? null : flags.Bool(flag, value, help), field, value, f => f.Flag());

    /// <param name="zeroIsUnset">For the fields of which Go cannot tell 0 from nothing.</param>
    public Setting<int> Int(string? flag, string? field, int value, string help = "", bool zeroIsUnset = false) =>
        Add(flag is null ? null : flags.Int(flag, value, help), field, value, f => zeroIsUnset ? NonZero(f, value) : f.Number());

    /// <param name="zeroIsUnset">kubeadm writes <c>0s</c> for every duration that is not set.</param>
    public Setting<TimeSpan> Duration(string? flag, string? field, TimeSpan value, string help = "", bool zeroIsUnset = true) =>
        Add(flag is null ? null : flags.Duration(flag, value, help), field, value, f =>
            f.Duration() is var d && zeroIsUnset && d == TimeSpan.Zero ? null : d
        );

    /// <param name="read">Puts a field that is not a list of words into the flag's form.</param>
    public Setting<IReadOnlyList<string>> List(
        string? flag,
        string? field,
        string help = "",
        Func<ConfigurationField, IEnumerable<string>>? read = null
    ) =>
        Add(flag is null ? null : flags.StringSlice(flag, [], help), field, [], f =>
            (read?.Invoke(f) ?? f.Items().Select(item => item.Text() ?? "")).ToList()
        );

    public Setting<IReadOnlyDictionary<string, string>> Map(string? flag, string? field, string help = "") =>
        Add(flag is null ? null : flags.Map(flag, help), field, new Dictionary<string, string>(), f =>
            f.Entries().ToDictionary(e => e.Key, e => e.Value.Text() ?? "")
        );

    /// <summary>Gives every setting its value. The flags must have been read.</summary>
    public void Load(ConfigurationField root) => _reads.ForEach(read => read(root));

    /// <returns>The warnings.</returns>
    /// <exception cref="UsageException">Names every mistake of the flags and the file.</exception>
    public IReadOnlyList<string> Check(ConfigurationFile file)
    {
        file.Check(ofFile => new UsageException(string.Join('\n', [.. _problems, ofFile])));
        return _problems.Count == 0 ? [.. _warnings, .. file.Warnings] : throw new UsageException(string.Join('\n', _problems));
    }

    /// <summary>Has <paramref name="read"/> called by <see cref="Load"/>, with the field at this path.</summary>
    public void OnLoad(string? field, Action<ConfigurationField?> read) =>
        _reads.Add(root => read(field?.Split('.').Aggregate(root, (parent, name) => parent[name])));

    /// <summary>Says what <see cref="InEffect"/> has at this path, in place of the setting's own value.</summary>
    public void Show(string field, Func<JsonNode?> value) => _shown[field] = value;

    /// <summary>The fields that have an effect, as a KubeletConfiguration has them. Empty ones are left out.</summary>
    public JsonObject InEffect()
    {
        JsonObject root = [];
        foreach (var (path, value) in _shown.OrderBy(field => field.Key, StringComparer.Ordinal))
        {
            if (value() is not { } node || node.ToJsonString() is "\"\"" or "[]" or "{}")
                continue;
            var names = path.Split('.');
            names[..^1].Aggregate<string, JsonNode>(root, (parent, name) => parent[name] ??= new JsonObject())[names[^1]] = node;
        }
        return root;
    }

    public void RefuseFlag(string? flag, string message) => _problems.Add($"--{flag}: {message}");

    public void WarnOfFlag(string? flag, string message) => _warnings.Add($"--{flag}: {message}");

    /// <summary>Earlier releases took the 0 at its word.</summary>
    private static int? NonZero(ConfigurationField field, int otherwise)
    {
        if (field.Number() is not 0 and var number)
            return number;
        field.Warn($"0 stands for the default, {otherwise}");
        return null;
    }

    /// <summary>No path can have this character, and .NET throws if one does.</summary>
    private static string? TextOf(ConfigurationField field)
    {
        if (field.Text()?.Contains('\0', StringComparison.Ordinal) != true)
            return field.Text();
        field.Refuse("must not have a NUL character");
        return null;
    }

    private Setting<T> Add<T>(Flag<T>? flag, string? path, T value, Func<ConfigurationField, object?> read)
    {
        var setting = new Setting<T>(this, flag?.Name, value);
        if (path is not null)
            Show(path, () => setting.Value is TimeSpan time ? GoDuration.Format(time) : JsonCodec.Default.SerializeToNode(setting.Value));
        OnLoad(path, field =>
        {
            var written = field is { IsSet: true } ? read(field) : null;
            if (flag is { IsSet: true })
            {
                setting.Value = flag.Value;
                setting.IsSet = true;
            }
            else if (written is not null)
            {
                setting.Value = (T)written;
                setting.IsSet = true;
                setting.Field = field;
            }
            else if (flag is null)
                setting.Field = field;
        });
        return setting;
    }
}

/// <summary>One of the <see cref="Settings"/>. It has its default until they are loaded.</summary>
internal sealed class Setting<T>(Settings settings, string? flag, T value)
{
    private readonly T _default = value;

    public T Value { get; set; } = value;

    public bool IsSet { get; set; }

    /// <summary>Where in the file it is; null if the flag counts.</summary>
    public ConfigurationField? Field { get; set; }

    /// <param name="message">What is wrong, and what would be right.</param>
    public void Refuse(string message)
    {
        if (Field is null)
            settings.RefuseFlag(flag, message);
        else
            Field.Refuse(message);
    }

    public void Warn(string message)
    {
        if (Field is null)
            settings.WarnOfFlag(flag, message);
        else
            Field.Warn(message);
    }

    /// <summary>The value if it <paramref name="holds"/>, else the default. For what earlier releases did not refuse.</summary>
    public T OrDefault(Func<T, bool> holds, string message)
    {
        if (holds(Value))
            return Value;
        Warn($"{message}, so the default applies");
        return _default;
    }

    /// <summary>The value, which is refused unless it <paramref name="holds"/>.</summary>
    public T Demand(Func<T, bool> holds, string message)
    {
        if (!holds(Value))
            Refuse(message);
        return Value;
    }

    /// <summary>The value as <paramref name="parse"/> reads it. A <see cref="FormatException"/> refuses it.</summary>
    public TResult? Parse<TResult>(Func<T, TResult> parse)
    {
        try
        {
            return parse(Value);
        }
        catch (FormatException wrong)
        {
            Refuse(wrong.Message);
            return default;
        }
    }
}
