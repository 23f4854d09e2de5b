using System.Buffers;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Handlers;

/// <summary>Writes the events of one watch, each as a whole frame. Flushing is up to the caller.</summary>
internal interface IWatchEncoder
{
    /// <summary>The Content-Type of the stream.</summary>
    string MediaType { get; }

    void Write(IBufferWriter<byte> output, in WatchEvent change);

    void WriteError(IBufferWriter<byte> output, StatusException failure);
}

/// <summary>One line of JSON for each event.</summary>
internal sealed class JsonWatchEncoder(IObjectView view) : IWatchEncoder
{
    // In one piece, because each write to a connection takes its locks.
    private static readonly byte[][] Starts =
    [
        .. Enum.GetValues<WatchEventType>()
            .Select(type => (byte[])[.. "{\"type\":\""u8, .. new WatchEvent(type, null, 0).TypeName, .. "\",\"object\":"u8]),
    ];

    public string MediaType => MediaTypes.Json;

    public void Write(IBufferWriter<byte> output, in WatchEvent change)
    {
        output.Write(Starts[(int)change.Type]);
        if (change.Object is { } stored)
            view.WriteWatched(output, stored);
        else
            view.WriteBookmark(output, change.Version, change.InitialEventsEnd);
        output.Write("}\n"u8);
    }

    public void WriteError(IBufferWriter<byte> output, StatusException failure)
    {
        output.Write("{\"type\":\"ERROR\",\"object\":"u8);
        output.Write(Documents.Encode(failure.ToDocument()));
        output.Write("}\n"u8);
    }
}
