using System.Buffers;
using System.Buffers.Binary;
using Grpc.Core;

namespace Ballast.Etcd.Transport;

/// <summary>The calls of a connection, their flow control, and the frames that wait to be written. No I/O; guarded by its owner.</summary>
internal sealed class Streams
{
    private const int DefaultWindow = 65_535;
    private const int StreamWindow = 4 << 20;

    /// <summary>Only the streams' windows limit the member, so a watch that is not read holds up no other call.</summary>
    private const int ConnectionWindow = 1 << 30;

    private const int BytesPerWrite = 32 * 1024;
    private const int Cancel = 0x8;

    private readonly bool _isSecure;
    private readonly string _authority;
    private readonly Dictionary<int, Call> _open = [];
    private readonly Queue<Call> _sending = [];
    private readonly ArrayBufferWriter<byte> _headers = new();
    private ArrayBufferWriter<byte> _output = new();
    private ArrayBufferWriter<byte> _taken = new();
    private int _nextStream = 1;
    private int _unacknowledged;
    private long _sendWindow = DefaultWindow;
    private long _initialSendWindow = DefaultWindow;
    private long _mostOpen = int.MaxValue;

    public Streams(Uri member)
    {
        (_isSecure, _authority) = (member.Scheme == Uri.UriSchemeHttps, member.Authority);
        _output.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        byte[] settings =
        [
            .. Encode(Setting.HeaderTableSize, 0),
            .. Encode(Setting.EnablePush, 0),
            .. Encode(Setting.InitialWindowSize, StreamWindow),
        ];
        Frame.Write(_output, FrameType.Settings, 0, 0, settings);
        Frame.Write(_output, FrameType.WindowUpdate, 0, ConnectionWindow - DefaultWindow);
    }

    private enum Setting : short
    {
        HeaderTableSize = 1,
        EnablePush = 2,
        MaxConcurrentStreams = 3,
        InitialWindowSize = 4,
    }

    /// <summary>Whether the member's settings have come.</summary>
    public bool IsConfigured { get; private set; }

    public bool IsIdle => _open.Count + _sending.Count == 0;

    /// <summary>False only if <see cref="TakeOutput"/> has nothing.</summary>
    public bool HasOutput => _output.WrittenCount + _sending.Count > 0;

    public Call? Find(int stream) => _open.GetValueOrDefault(stream);

    public Call[] All() => [.. _open.Values.Union(_sending)];

    public void Queue(Call call, byte[] message)
    {
        call.Unsent = call.Unsent.IsEmpty ? message : [.. call.Unsent.Span, .. message];
        if (!call.IsQueued)
            _sending.Enqueue(call);
        call.IsQueued = true;
    }

    /// <summary>Does nothing if the call has ended.</summary>
    /// <param name="reset">Tell the member, for which the stream is still open.</param>
    public void End(Call call, Status outcome, bool reset)
    {
        if (call.Outcome is not null)
            return;
        if (_open.Remove(call.Stream) && reset)
            Frame.Write(_output, FrameType.Reset, call.Stream, Cancel);
        call.End(outcome);
    }

    public void Configure(ReadOnlySpan<byte> settings)
    {
        for (; !settings.IsEmpty; settings = settings[6..])
        {
            var (setting, value) = (
                (Setting)BinaryPrimitives.ReadInt16BigEndian(settings),
                BinaryPrimitives.ReadUInt32BigEndian(settings[2..])
            );
            if (setting == Setting.MaxConcurrentStreams)
                _mostOpen = value;
            else if (setting == Setting.InitialWindowSize)
                _initialSendWindow = value;
        }
        Frame.Write(_output, FrameType.Settings, Frame.Ack, 0, []);
        IsConfigured = true;
    }

    /// <summary>The member lets a call send more; null for the connection.</summary>
    public void Credit(Call? call, int bytes)
    {
        if (call is null)
            _sendWindow += bytes;
        else
            call.SendCredit += bytes;
    }

    /// <summary>Counts received bytes, and renews a window that is half used. The call is null if it has ended.</summary>
    public void Acknowledge(Call? call, int bytes)
    {
        if ((_unacknowledged += bytes) >= ConnectionWindow / 2)
        {
            Frame.Write(_output, FrameType.WindowUpdate, 0, _unacknowledged);
            _unacknowledged = 0;
        }
        if (call is { Outcome: null } && (call.Unacknowledged += bytes) >= StreamWindow / 2 && !call.HasBacklog)
        {
            Frame.Write(_output, FrameType.WindowUpdate, call.Stream, call.Unacknowledged);
            call.Unacknowledged = 0;
        }
    }

    public void Ping(byte flags, ReadOnlySpan<byte> payload) => Frame.Write(_output, FrameType.Ping, flags, 0, payload);

    /// <summary>What may be sent now. It is valid until the next call of this method.</summary>
    public ReadOnlyMemory<byte> TakeOutput()
    {
        for (var left = IsConfigured ? _sending.Count : 0; left > 0 && _output.WrittenCount < BytesPerWrite; left--)
        {
            var call = _sending.Dequeue();
            if (call.IsQueued = call.Outcome is null && !TryWrite(call))
                _sending.Enqueue(call);
        }
        (_taken, _output) = (_output, _taken);
        _output.ResetWrittenCount();
        return _taken.WrittenMemory;
    }

    /// <summary>Writes as much of the call as the member allows. True if that was all.</summary>
    private bool TryWrite(Call call)
    {
        if (call.Stream == 0)
        {
            if (_open.Count >= _mostOpen)
                return false;
            _open.Add(call.Stream = _nextStream, call);
            _nextStream += 2;
            _headers.ResetWrittenCount();
            HeaderBlock.WriteRequest(_headers, _isSecure, _authority, call);
            Frame.Write(_output, FrameType.Headers, Frame.EndHeaders, call.Stream, _headers.WrittenSpan);
        }
        var window = Math.Min(_sendWindow, _initialSendWindow + call.SendCredit);
        if ((int)Math.Min(Math.Min(call.Unsent.Length, Frame.MaxPayload), window) is > 0 and var length)
        {
            var isLast = length == call.Unsent.Length && !call.SendsMore;
            Frame.Write(_output, FrameType.Data, isLast ? Frame.EndStream : default, call.Stream, call.Unsent.Span[..length]);
            call.Unsent = call.Unsent[length..];
            call.SendCredit -= length;
            _sendWindow -= length;
        }
        return call.Unsent.IsEmpty;
    }

    private static byte[] Encode(Setting setting, int value)
    {
        var bytes = new byte[6];
        BinaryPrimitives.WriteInt16BigEndian(bytes, (short)setting);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(2), value);
        return bytes;
    }
}
