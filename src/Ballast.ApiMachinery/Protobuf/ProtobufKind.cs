using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Protobuf;

/// <summary>
/// Writes objects of one built-in kind as protobuf. An object is encoded once, into a bare message. Answers, lists and watch events then
/// only put a few bytes in front of that message. Safe for concurrent use.
/// </summary>
public sealed class ProtobufKind
{
    private static readonly ConcurrentDictionary<GroupVersionKind, ProtobufKind> Known = new();

    [ThreadStatic]
    private static WireWriter? _head;

    private readonly MessageType _type;
    private readonly byte[] _envelope;
    private readonly byte[] _listEnvelope;

    private ProtobufKind(GroupVersionKind kind, MessageType type)
    {
        _type = type;
        _envelope = EnvelopeStart(kind);
        _listEnvelope = EnvelopeStart(kind with { Kind = kind.Kind + "List" });
    }

    /// <summary>The kind that errors have.</summary>
    public static ProtobufKind Status => Find(new("", "v1", "Status"))!;

    /// <summary>The same instance for the same kind; null if the kind is not built in.</summary>
    public static ProtobufKind? Find(GroupVersionKind kind) =>
        Known.GetValueOrDefault(kind) ?? (MessageType.Of(kind) is { } type ? Known.GetOrAdd(kind, new ProtobufKind(kind, type)) : null);

    /// <summary>The bare message of a JSON object. Fields that the kind does not have are left out.</summary>
    public byte[] Encode(ReadOnlySpan<byte> json) => MessageEncoder.Encode(json, _type);

    /// <summary>Writes a message in its envelope.</summary>
    public void WriteObject(IBufferWriter<byte> output, ReadOnlySpan<byte> message)
    {
        output.Write(_envelope);
        WriteItem(output, message);
    }

    /// <summary>Writes what comes before the items of a list. <see cref="WriteItem"/> must follow for each of them.</summary>
    /// <param name="output">Receives the bytes.</param>
    /// <param name="metadata">The list's <c>metadata</c>, as JSON.</param>
    /// <param name="items">The messages; a list starts with its size.</param>
    public void WriteListStart(IBufferWriter<byte> output, ReadOnlySpan<byte> metadata, IEnumerable<byte[]> items)
    {
        var meta = MessageEncoder.Encode(metadata, MessageType.Named("meta.v1.ListMeta"));
        var head = EmptyHead();
        head.Raw(_listEnvelope);
        head.Header(2, WireWriter.FieldSize(meta.Length) + items.Sum(item => WireWriter.FieldSize(item.Length)));
        head.Bytes(1, meta);
        output.Write(head.Written);
    }

    /// <summary>Writes a message as an item of a list.</summary>
    public static void WriteItem(IBufferWriter<byte> output, ReadOnlySpan<byte> message)
    {
        var head = EmptyHead();
        head.Header(2, message.Length);
        output.Write(head.Written);
        output.Write(message);
    }

    /// <summary>Writes one frame of a watch: its length in four bytes, then a <c>WatchEvent</c> with the object.</summary>
    public void WriteEvent(IBufferWriter<byte> output, ReadOnlySpan<byte> type, ReadOnlySpan<byte> message)
    {
        var size = _envelope.Length + WireWriter.FieldSize(message.Length);
        var head = EmptyHead();
        head.Bytes(1, type);
        head.Header(2, WireWriter.FieldSize(size));
        head.Header(1, size);
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), head.Written.Length + (int)size);
        output.Advance(sizeof(int));
        output.Write(head.Written);
        WriteObject(output, message);
    }

    private static WireWriter EmptyHead()
    {
        (_head ??= new()).Clear();
        return _head;
    }

    private static byte[] EnvelopeStart(GroupVersionKind kind)
    {
        var wire = new WireWriter();
        wire.Raw(ProtobufObject.Magic);
        var typeMeta = wire.Begin(1);
        wire.Text(1, kind.GroupVersion.ToString());
        wire.Text(2, kind.Kind);
        wire.End(typeMeta);
        return wire.ToArray();
    }
}
