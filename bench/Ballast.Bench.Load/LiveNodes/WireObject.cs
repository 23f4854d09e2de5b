using Ballast.ApiMachinery.Protobuf;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>Reads single fields of protobuf objects. Decoding more would take processor time from the servers.</summary>
internal static class WireObject
{
    /// <summary>The message inside a <c>runtime.Unknown</c>.</summary>
    public static ReadOnlySpan<byte> Unwrap(ReadOnlySpan<byte> body) => WireReader.BytesAt(body[ProtobufObject.Magic.Length..], 2);

    public static string Name(ReadOnlySpan<byte> message) => WireReader.TextAt(Metadata(message), 1);

    public static string Uid(ReadOnlySpan<byte> message) => WireReader.TextAt(Metadata(message), 5);

    public static string Version(ReadOnlySpan<byte> message) => WireReader.TextAt(Metadata(message), 6);

    public static string PodPhase(ReadOnlySpan<byte> pod) => WireReader.TextAt(WireReader.BytesAt(pod, 3), 1);

    public static string EventType(ReadOnlySpan<byte> watchEvent) => WireReader.TextAt(watchEvent, 1);

    public static ReadOnlySpan<byte> EventObject(ReadOnlySpan<byte> watchEvent) =>
        Unwrap(WireReader.BytesAt(WireReader.BytesAt(watchEvent, 2), 1));

    /// <returns>The list's version.</returns>
    public static string ReadList(ReadOnlySpan<byte> list, Action<ReadOnlySpan<byte>> onItem)
    {
        for (var fields = new WireReader(list); fields.ReadTag(); )
        {
            if (fields.Number == 2)
                onItem(fields.ReadBytes());
            else
                fields.Skip();
        }
        return WireReader.TextAt(Metadata(list), 2);
    }

    private static ReadOnlySpan<byte> Metadata(ReadOnlySpan<byte> message) => WireReader.BytesAt(message, 1);
}
