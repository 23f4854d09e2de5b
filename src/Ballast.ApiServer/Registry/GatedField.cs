using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Registry;

/// <summary>A field, or some of its values, that only a feature gate allows. While the gate is off, it is dropped or refused.</summary>
/// <param name="Path">The steps from the root. <c>*</c> is each item of a list or value of a map, and <c>a|b</c> either field.</param>
internal sealed record GatedField(string[] Path)
{
    private readonly string[][] _names = [.. Path.Select(step => step.Split('|'))];
    private readonly byte[][] _quoted =
    [
        .. Path.Select(step => step.AsSpan().ContainsAny('*', '|') ? [] : Encoding.UTF8.GetBytes($"\"{step}\"")),
    ];

    /// <summary>Which values need the gate; null for all.</summary>
    public Func<JsonNode, bool>? When { get; init; }

    /// <summary>Reports the error; null to drop the field instead.</summary>
    public Action<Field>? Refusal { get; init; }

    /// <summary>Every write asks this, so it allocates nothing.</summary>
    public bool IsUsedIn(JsonNode? node, int step = 0)
    {
        if (node is null || step == Path.Length)
            return node is not null && (When?.Invoke(node) ?? true);
        if (Unopened.TryGet(node, out var text) && !MayBeIn(JsonMarshal.GetRawUtf8Value(text), step))
            return false;
        if (Path[step] != "*")
        {
            foreach (var name in _names[step])
                if (IsUsedIn((node as JsonObject)?[name], step + 1))
                    return true;
            return false;
        }
        for (var i = 0; i < ((node as JsonArray)?.Count ?? (node as JsonObject)?.Count); i++)
            if (IsUsedIn(node[i], step + 1))
                return true;
        return false;
    }

    /// <summary>The places where it is used.</summary>
    public IEnumerable<Field> UsesIn(JsonObject document, FieldErrors errors) =>
        Path.Aggregate<string, IEnumerable<Field>>([new(document, FieldPath.Root, errors)], (fields, step) =>
                step == "*"
                    ? fields.SelectMany(f => f.Items.Concat(f.Entries.Select(e => e.Field)))
                    : fields.SelectMany(f => step.Split('|').Select(name => f[name]))
            )
            .Where(field => IsUsedIn(field.Value, Path.Length));

    /// <summary>Searching a part's text costs less than opening it. A name can only hide behind an escape.</summary>
    private bool MayBeIn(ReadOnlySpan<byte> json, int firstStep)
    {
        for (var step = Path.Length - 1; step >= firstStep; step--)
            if (json.IndexOf(_quoted[step]) < 0)
                return json.IndexOf("\\u"u8) >= 0;
        return true;
    }
}
