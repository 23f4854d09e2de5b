using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s;
using k8s.Models;

namespace Ballast.Client;

/// <summary>Reads a watch's body: one JSON document <c>{"type":…,"object":…}</c> per line.</summary>
internal static class WatchStream
{
    private static readonly (byte[] Start, WatchEventType Type)[] UsualStarts =
    [
        ("""{"type":"MODIFIED","object":"""u8.ToArray(), WatchEventType.Modified),
        ("""{"type":"ADDED","object":"""u8.ToArray(), WatchEventType.Added),
        ("""{"type":"DELETED","object":"""u8.ToArray(), WatchEventType.Deleted),
    ];

    public static async IAsyncEnumerable<WatchEvent<Received<T>>> ReadAsync<T>(
        Stream body,
        Func<ArraySegment<byte>, Received<T>> decode,
        [EnumeratorCancellation] CancellationToken cancel
    )
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var reader = PipeReader.Create(body, new(bufferSize: 16 * 1024));
        try
        {
            while (true)
            {
                var read = await reader.ReadAsync(cancel);
                var buffer = read.Buffer;
                while (buffer.PositionOf((byte)'\n') is { } end)
                {
                    var line = buffer.Slice(0, end);
                    if (!line.IsEmpty)
                        yield return Decode(line, decode);
                    buffer = buffer.Slice(buffer.GetPosition(1, end));
                }
                reader.AdvanceTo(buffer.Start, buffer.End);
                if (read.IsCompleted)
                    yield break;
            }
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    private static WatchEvent<Received<T>> Decode<T>(ReadOnlySequence<byte> line, Func<ArraySegment<byte>, Received<T>> decode)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var json = line.ToArray();
        // Servers write these two fields in this order, which spares a pass over the object. Any other form fails to decode here.
        foreach (var (start, usual) in UsualStarts)
        {
            if (
                json.AsSpan().StartsWith(start)
                && json[^1] == '}'
                && decode(new ArraySegment<byte>(json)[start.Length..^1]) is { Fault: null } item
            )
                return new(usual, item);
        }
        var frame = RawJson.Fields(json);
        var type = Json.Read<string>(frame["type"]);
        if (type == "ERROR")
        {
            var status = Json.Read<V1Status>(frame["object"]);
            throw status.Code == 410 ? new WatchExpiredException(status.Message ?? "") : new WatchFailedException(status);
        }
        return new(
            type switch
            {
                "ADDED" => WatchEventType.Added,
                "MODIFIED" => WatchEventType.Modified,
                "DELETED" => WatchEventType.Deleted,
                "BOOKMARK" => WatchEventType.Bookmark,
                _ => throw new JsonException($"watch event of unknown type \"{type}\""),
            },
            decode(frame["object"])
        );
    }
}
