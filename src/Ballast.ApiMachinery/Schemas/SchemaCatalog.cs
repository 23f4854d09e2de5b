using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Schemas;

/// <summary>
/// The schemas of the built-in types, by upstream's names (<c>io.k8s.api.apps.v1.Deployment</c>). Made at build time; at run time only the
/// list of names is read at once, a type when it is first asked for.
/// </summary>
public sealed class SchemaCatalog
{
    private const string Since = "x-since";

    private static readonly Lazy<SchemaCatalog> Loaded = new(Load);
    private static readonly ConcurrentDictionary<int, SchemaCatalog> Older = new();

    private readonly Dictionary<string, (int Offset, int Length)> _segments = [];
    private readonly Dictionary<GroupVersionKind, string> _kinds = [];
    private readonly int _minor = int.MaxValue;
    private readonly ConcurrentDictionary<string, Schema> _schemas = new();

    private SchemaCatalog() { }

    private SchemaCatalog(SchemaCatalog all, int minor) => (_segments, _kinds, _minor) = (all._segments, all._kinds, minor);

    /// <summary>With the fields of every version.</summary>
    public static SchemaCatalog BuiltIn => Loaded.Value;

    /// <summary>Without the fields that came after Kubernetes 1.<paramref name="minor"/>.</summary>
    public static SchemaCatalog Of(int minor) => Older.GetOrAdd(minor, static minor => new(BuiltIn, minor));

    /// <summary>The schema of every object's <c>metadata</c>.</summary>
    public static Schema ObjectMeta => BuiltIn["io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"];

    public IEnumerable<string> Names => _segments.Keys;

    /// <exception cref="KeyNotFoundException">No built-in type has that name.</exception>
    public Schema this[string name] => TryGet(name, out var schema) ? schema : throw new KeyNotFoundException($"no schema {name}");

    public bool TryGet(string name, [NotNullWhen(true)] out Schema? schema)
    {
        if (_schemas.TryGetValue(name, out schema))
            return true;
        if (!_segments.TryGetValue(name, out var segment))
            return false;
        // No version differs in these, and ObjectMeta is recognized by its instance.
        if (this != BuiltIn && name.StartsWith("io.k8s.apimachinery.", StringComparison.Ordinal))
            schema = _schemas.GetOrAdd(name, BuiltIn[name]);
        else
            schema = _schemas.GetOrAdd(name, static (key, at) => at.Catalog.Read(key, at.Segment), (Catalog: this, Segment: segment));
        return true;
    }

    /// <summary>The schema of a kind; null if the kind is not built in.</summary>
    public Schema? Find(GroupVersionKind kind) => NameOf(kind) is { } name ? this[name] : null;

    /// <summary>The name of a kind's schema; null if the kind is not built in.</summary>
    public string? NameOf(GroupVersionKind kind) => _kinds.GetValueOrDefault(kind);

    private Schema Read(string name, (int Offset, int Length) segment)
    {
        using var file = Open();
        file.Position = segment.Offset;
        var text = new byte[segment.Length];
        file.ReadExactly(text);
        var source = JsonNode.Parse(text)!.AsObject();
        var fields = source["properties"] as JsonObject ?? [];
        foreach (var (field, schema) in fields.ToList())
        {
            if ((int?)schema![Since] > _minor)
                fields.Remove(field);
            schema.AsObject().Remove(Since);
        }
        return SchemaReader.Read(source, name, other => this[other]);
    }

    private static SchemaCatalog Load()
    {
        var catalog = new SchemaCatalog();
        using var file = Open();
        using var reader = new BinaryReader(file);
        var entries = new (string Name, string Kind, int Length)[reader.ReadInt32()];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = (reader.ReadString(), reader.ReadString(), reader.ReadInt32());
        var offset = (int)file.Position;
        foreach (var (name, kind, length) in entries)
        {
            catalog._segments.Add(name, (offset, length));
            offset += length;
            if (kind.Split('|') is [var group, var version, var kindName])
                catalog._kinds.Add(new(group, version, kindName), name);
        }
        return catalog;
    }

    private static Stream Open() =>
        typeof(SchemaCatalog).Assembly.GetManifestResourceStream("schemas.bin")
        ?? throw new InvalidOperationException("this build has no schemas");
}
