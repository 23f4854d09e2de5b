using System.Buffers;
using System.Buffers.Binary;
using Ballast.ApiMachinery.Protobuf;
using Ballast.Bench.Load.Api;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>Lists and watches as client-go does: a broken watch resumes, and an expired one lists again.</summary>
/// <param name="api">The node's connection.</param>
/// <param name="path">A collection, with its selector.</param>
/// <param name="onObject">Gets each protobuf message.</param>
internal sealed class Reflector(ApiConnection api, string path, Action<ReadOnlySpan<byte>> onObject)
{
    private static readonly Backoff Delays = new(TimeSpan.FromMilliseconds(800), TimeSpan.FromSeconds(30));

    private string _version = "0";
    private bool _mustList = true;
    private int _failures;

    public bool IsWatching { get; private set; }

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                if (_mustList)
                    await ListAsync(stop);
                await WatchAsync(stop);
            }
            catch (Exception failure) when (Retry.IsTransient(failure))
            {
                _failures++;
            }
            IsWatching = false;
            await Task.Delay(Delays.After(Math.Max(1, _failures), Random.Shared), stop);
        }
    }

    private async Task ListAsync(CancellationToken stop)
    {
        var list = await api.ExchangeAsync(
            HttpMethod.Get,
            $"{path}&resourceVersion={_version}",
            default,
            "",
            ProtobufObject.MediaType,
            stop
        );
        (_version, _mustList) = (WireObject.ReadList(WireObject.Unwrap(list), onObject), false);
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        var watch = $"{path}&watch=true&allowWatchBookmarks=true&resourceVersion={_version}";
        await using var events = await api.OpenAsync(watch, ProtobufObject.MediaType, stop);
        (IsWatching, _failures) = (true, 0);
        var header = new byte[sizeof(int)];
        while (await events.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, stop) == header.Length)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(header);
            using var frame = MemoryPool<byte>.Shared.Rent(length);
            await events.ReadExactlyAsync(frame.Memory[..length], stop);
            Handle(frame.Memory.Span[..length]);
        }
    }

    private void Handle(ReadOnlySpan<byte> watchEvent)
    {
        var type = WireObject.EventType(watchEvent);
        if (type == "ERROR")
        {
            _mustList = true;
            return;
        }
        var message = WireObject.EventObject(watchEvent);
        _version = WireObject.Version(message);
        if (type is "ADDED" or "MODIFIED")
            onObject(message);
    }
}
