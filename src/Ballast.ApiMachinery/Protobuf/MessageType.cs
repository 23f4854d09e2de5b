using System.Collections.Concurrent;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Protobuf;

/// <summary>
/// A built-in type as the latest version of Kubernetes declares it, read from its line in <c>fields.txt</c> on first use:
/// <code>
/// core.v1.EnvVar 1:name:string 2:value:string? 3:valueFrom:*EnvVarSource?
/// </code>
/// A field is <c>number:name:type</c>. Before the type, <c>*</c> is a pointer, <c>[]</c> a list and <c>{}</c> a map. A <c>?</c> after it
/// is Go's <c>omitempty</c>. The order is that of upstream's JSON.
/// </summary>
internal sealed class MessageType
{
    private static readonly Dictionary<string, Lazy<MessageType>> Table = Load();
    private static readonly ConcurrentDictionary<string, MessageType?> BySchema = new();

    private readonly Dictionary<int, MessageField> _byNumber;
    private readonly byte[][] _names;
    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> _positions;

    private MessageType(string line)
    {
        var words = line.Split(' ');
        Name = words[0];
        IsOneOf = words is [_, "oneof", ..];
        var declared = words.Skip(IsOneOf ? 2 : 1).Select(word => MessageField.Parse(word, Name[..Name.LastIndexOf('.')])).ToArray();
        _byNumber = declared.ToDictionary(f => f.Number);
        Fields = [.. declared.SelectMany(Flatten)];
        _names = [.. Fields.Select(f => Encoding.UTF8.GetBytes(f.Name))];
        AlwaysWritten = Fields.Count(f => !f.OmitsEmpty);
        _positions = Enumerable.Range(0, Fields.Length).ToDictionary(i => Fields[i].Name).GetAlternateLookup<ReadOnlySpan<char>>();
    }

    public static IEnumerable<string> Names => Table.Keys;

    public string Name { get; }

    /// <summary>JSON has the value of one field in place of the message: a schema, say, or a list of schemas.</summary>
    public bool IsOneOf { get; }

    /// <summary>The fields that JSON shows, those of inlined messages included.</summary>
    public MessageField[] Fields { get; }

    /// <summary>How many of <see cref="Fields"/> JSON shows even when they are empty.</summary>
    public int AlwaysWritten { get; }

    public static MessageType Named(string name) => Table[name].Value;

    /// <summary>Null if the kind is not built in.</summary>
    public static MessageType? Of(GroupVersionKind kind) =>
        kind switch
        {
            ("", "v1", "Status") => Named("meta.v1.Status"),
            ("", "v1", "RangeAllocation") => Named("core.v1.RangeAllocation"),
            ("meta.k8s.io", _, "PartialObjectMetadata") => Named("meta.v1.PartialObjectMetadata"),
            _ => SchemaCatalog.BuiltIn.NameOf(kind) is { } schema
                ? BySchema.GetOrAdd(schema, static name => Table.GetValueOrDefault(string.Join('.', name.Split('.')[^3..]))?.Value)
                : null,
        };

    public MessageField? Find(int number) => _byNumber.GetValueOrDefault(number);

    /// <summary>The field's index in <see cref="Fields"/>, or -1.</summary>
    public int PositionOf(ReadOnlySpan<char> name) => _positions.TryGetValue(name, out var position) ? position : -1;

    /// <summary>Without hashing, if the field comes after <paramref name="previous"/>, as in every stored object. Otherwise -1.</summary>
    public int PositionAfter(int previous, ReadOnlySpan<byte> name)
    {
        for (var position = previous + 1; position < _names.Length; position++)
            if (name.SequenceEqual(_names[position]))
                return position;
        return -1;
    }

    /// <summary>For a <see cref="IsOneOf"/> message: the field that holds a JSON object, or else the other one.</summary>
    public MessageField? Choice(bool isObject) => Array.Find(Fields, f => (f.Shape == FieldShape.Pointer) == isObject);

    private static IEnumerable<MessageField> Flatten(MessageField outer) =>
        outer.Name.Length > 0
            ? [outer]
            : outer.Message.Fields.Select(f => outer.Number == 0 ? f with { Number = 0 } : f with { Within = [outer.Number, .. f.Within] });

    private static Dictionary<string, Lazy<MessageType>> Load()
    {
        using var stream = typeof(MessageType).Assembly.GetManifestResourceStream("Ballast.ApiMachinery.Protobuf.fields.txt")!;
        using var reader = new StreamReader(stream);
        return reader
            .ReadToEnd()
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .ToDictionary(line => line.Split(' ', 2)[0], line => new Lazy<MessageType>(() => new(line)));
    }
}
