using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Text;
using Ballast.ApiMachinery.Protobuf;
using Ballast.Bench.Load.Api;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>Lists and watches as client-go does: a broken watch resumes, and an expired one lists again.</summary>
/// <param name="api">The node's connection.</param>
/// <param name="path">A collection, with its selector.</param>
/// <param name="delays">Between attempts.</param>
/// <param name="onObject">Gets each protobuf message. Without it, the objects come as JSON, which our components ask for.</param>
internal sealed class Reflector(ApiConnection api, string path, Backoff delays, Action<ReadOnlySpan<byte>>? onObject)
{
    public static readonly Backoff ClientGo = new(TimeSpan.FromMilliseconds(800), TimeSpan.FromSeconds(30));
    public static readonly Backoff Ours = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));

    private string _version = "0";
    private bool _mustList = true;
    private int _failures;

    public bool IsWatching { get; private set; }

    /// <summary>The timestamp at which its newest watch began.</summary>
    public long OpenedAt { get; private set; }

    public int Lists { get; private set; }

    private string MediaType => onObject is null ? Bench.Json : ProtobufObject.MediaType;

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
            await Task.Delay(delays.After(Math.Max(1, _failures), Random.Shared), stop);
        }
    }

    private async Task ListAsync(CancellationToken stop)
    {
        var list = await api.ExchangeAsync(HttpMethod.Get, $"{path}&resourceVersion={_version}", default, "", MediaType, stop);
        _version = onObject is null ? FirstVersionIn(list) : WireObject.ReadList(WireObject.Unwrap(list), onObject);
        _mustList = false;
        Lists++;
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        var seconds = RandomNumberGenerator.GetInt32(300, 600);
        var watch = $"{path}&watch=true&allowWatchBookmarks=true&timeoutSeconds={seconds}&resourceVersion={_version}";
        await using var events = await api.OpenAsync(watch, MediaType, stop);
        (OpenedAt, IsWatching, _failures) = (Stopwatch.GetTimestamp(), true, 0);
        await (onObject is null ? ReadLinesAsync(events, stop) : ReadFramesAsync(events, stop));
    }

    private async Task ReadLinesAsync(Stream events, CancellationToken stop)
    {
        var reader = PipeReader.Create(events, new(leaveOpen: true, useZeroByteReads: true));
        for (var isOver = false; !isOver; )
        {
            var read = await reader.ReadAsync(stop);
            var rest = read.Buffer;
            for (; rest.PositionOf((byte)'\n') is { } end; rest = rest.Slice(rest.GetPosition(1, end)))
            {
                var line = rest.Slice(0, end);
                HandleLine(line.IsSingleSegment ? line.FirstSpan : line.ToArray());
            }
            reader.AdvanceTo(rest.Start, rest.End);
            isOver = read.IsCompleted;
        }
        await reader.CompleteAsync();
    }

    private void HandleLine(ReadOnlySpan<byte> watchEvent)
    {
        if (watchEvent.StartsWith("{\"type\":\"ERROR\""u8))
            _mustList = true;
        else
            _version = FirstVersionIn(watchEvent);
    }

    /// <summary>Parsing the JSON would take processor time from the servers.</summary>
    private static string FirstVersionIn(ReadOnlySpan<byte> json)
    {
        var name = "\"resourceVersion\":\""u8;
        var value = json[(json.IndexOf(name) + name.Length)..];
        return Encoding.ASCII.GetString(value[..value.IndexOf((byte)'"')]);
    }

    private async Task ReadFramesAsync(Stream events, CancellationToken stop)
    {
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
            onObject!(message);
    }
}
