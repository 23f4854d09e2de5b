using System.Diagnostics.CodeAnalysis;
using Grpc.Core;

namespace Ballast.Etcd.Transport;

/// <summary>
/// One HTTP/2 connection to a member, from the dial to its first failure. Calls that begin while the thread pool is busy leave in one
/// write, and one reader hands out the answers. Nothing is sent before the member's settings have come. Safe for concurrent use.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "It ends itself. The source has no timer and no parent: nothing is held.")]
internal sealed class Connection : IThreadPoolWorkItem
{
    private const int RefusedStream = 0x7;

    /// <summary>Streams have odd numbers of 31 bits.</summary>
    private const int MostCalls = 1_000_000_000;

    // etcd drops clients that ping more often than every 5 s, or without a call on the connection.
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(2);
    private const int TicksUntilPing = 3;
    private const int TicksForPong = 2;

    /// <summary>Guards all below, and the calls.</summary>
    private readonly Lock _gate = new();
    private readonly Streams _streams;
    private readonly CancellationTokenSource _closed = new();
    private Stream? _wire;
    private Exception? _failure;
    private bool _isWriting;
    private int _reserved = 1;
    private int _silentTicks;
    private int? _pingedAtTick;
    private bool _awaitsAnswer;

    /// <summary>Of a block that goes on in the next frame. Only the reader uses it.</summary>
    private (Frame First, byte[] Bytes) _headers;

    private Connection(Uri member) => _streams = new(member);

    /// <summary>Begins to dial. The caller may start one call.</summary>
    public static Connection Open(Uri member, Func<CancellationToken, Task<Stream>> dial, TimeSpan timeout, CancellationToken closing)
    {
        var connection = new Connection(member);
        // Without the caller's context, which the connection outlives.
        ThreadPool.UnsafeQueueUserWorkItem(opened => _ = opened.RunAsync(dial, timeout, closing), connection, preferLocal: false);
        return connection;
    }

    /// <summary>Whether the caller may start a call. If not, it needs a new connection.</summary>
    public bool TryReserve() => Volatile.Read(ref _failure) is null && Interlocked.Increment(ref _reserved) < MostCalls;

    public void Send(Call call, byte[] message)
    {
        lock (_gate)
        {
            if (call.Outcome is not null)
                return;
            if (call.Stream == 0 && _failure is not null)
            {
                _streams.End(call, NotSent(_failure), reset: false);
                return;
            }
            _streams.Queue(call, message);
            _awaitsAnswer = true;
            Flush();
        }
    }

    /// <summary>Ends the call here, unless it has ended. The member may still carry it out.</summary>
    public void GiveUp(Call call, Status why)
    {
        lock (_gate)
        {
            _streams.End(call, why, reset: true);
            Flush();
        }
    }

    /// <summary>Lets the member send more, once the call has taken <paramref name="bytes"/>, or its reader a message.</summary>
    public void Acknowledge(Call call, int bytes)
    {
        lock (_gate)
        {
            _streams.Acknowledge(call, bytes);
            Flush();
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = WriteAsync();

    private static Status NotSent(Exception cause) => new(StatusCode.Unavailable, cause.Message, new NotSentException(cause));

    private async Task RunAsync(Func<CancellationToken, Task<Stream>> dial, TimeSpan timeout, CancellationToken closing)
    {
        using var onClosing = closing.UnsafeRegister(_ => Close(new IOException("the client is closed")), null);
        using var dialLimit = new Timer(_ => CloseUnlessReady(timeout), null, timeout, Timeout.InfiniteTimeSpan);
        using var keepAlive = new Timer(_ => KeepAlive(), null, Tick, Tick);
        try
        {
            var wire = await dial(_closed.Token).ConfigureAwait(false);
            _ = _closed.Token.UnsafeRegister(_ => wire.Dispose(), null); // which ends its read and its write
            lock (_gate)
            {
                _wire = wire;
                Flush();
            }
            await ReadAsync(wire).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Close(failure); // the calls report it
        }
    }

    private async Task ReadAsync(Stream wire)
    {
        var buffer = new byte[2 * (Frame.HeaderLength + Frame.MaxPayload)];
        for (var kept = 0; ; )
        {
            var read = await wire.ReadAsync(buffer.AsMemory(kept)).ConfigureAwait(false);
            if (read == 0)
                throw new IOException("the member closed the connection");
            ReadOnlyMemory<byte> unread = buffer.AsMemory(0, kept + read);
            while (Frame.TryTake(ref unread, out var frame))
                Handle(frame);
            unread.CopyTo(buffer);
            kept = unread.Length;
            lock (_gate)
            {
                (_silentTicks, _pingedAtTick, _awaitsAnswer) = (0, null, false);
                Flush();
            }
        }
    }

    private void Handle(in Frame frame)
    {
        // Messages are decoded outside the lock: a page of a list has megabytes.
        Call? call;
        lock (_gate)
            call = _streams.Find(frame.Stream);
        if (frame.Type == FrameType.Data)
            call?.Receive(frame.Content);
        lock (_gate)
        {
            switch (frame.Type)
            {
                case FrameType.Data:
                    _streams.Acknowledge(call, frame.Payload.Length);
                    if (call is not null && frame.Has(Frame.EndStream))
                        _streams.End(call, new(StatusCode.Internal, "the answer has no status"), reset: true);
                    break;
                case FrameType.Headers or FrameType.Continuation when call is not null:
                    HandleHeaders(call, frame);
                    break;
                case FrameType.Reset when call is not null:
                    var reset = new IOException($"the member reset the call with code {frame.NumberAt(0)}");
                    var isRefused = frame.NumberAt(0) == RefusedStream;
                    _streams.End(call, isRefused ? NotSent(reset) : new(StatusCode.Unavailable, reset.Message), reset: false);
                    break;
                case FrameType.Settings when !frame.Has(Frame.Ack):
                    _streams.Configure(frame.Payload.Span);
                    break;
                case FrameType.WindowUpdate when call is not null || frame.Stream == 0:
                    _streams.Credit(call, frame.NumberAt(0));
                    break;
                case FrameType.Ping when !frame.Has(Frame.Ack):
                    _streams.Ping(Frame.Ack, frame.Payload.Span);
                    break;
                case FrameType.GoAway:
                    Fail(new IOException("the member is shutting the connection down"), lastProcessed: frame.NumberAt(0));
                    break;
            }
        }
    }

    private void HandleHeaders(Call call, in Frame frame)
    {
        var (first, block) = (frame, frame.Content);
        if (frame.Type == FrameType.Continuation)
            (first, block) = (_headers.First, (byte[])[.. _headers.Bytes, .. frame.Payload.Span]);
        if (!frame.Has(Frame.EndHeaders))
        {
            _headers = (first, block.ToArray());
            return;
        }
        var headers = HeaderBlock.Read(block.Span);
        if (first.Has(Frame.EndStream) || headers.HttpStatus != 200)
            _streams.End(call, headers.Outcome, reset: !first.Has(Frame.EndStream) || call.SendsMore || !call.Unsent.IsEmpty);
    }

    /// <summary>At the end of the pool's queue, so that all that can run now has added its calls by then.</summary>
    private void Flush()
    {
        if (_isWriting || _wire is null || !_streams.HasOutput)
            return;
        _isWriting = true;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private async Task WriteAsync()
    {
        try
        {
            while (true)
            {
                ReadOnlyMemory<byte> frames;
                lock (_gate)
                {
                    frames = _streams.TakeOutput();
                    if (!(_isWriting = !frames.IsEmpty))
                        return;
                }
                await _wire!.WriteAsync(frames).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            Close(failure); // the calls report it
        }
    }

    /// <summary>It counts ticks, not time, so that a process that was frozen does not blame the member.</summary>
    private void KeepAlive()
    {
        lock (_gate)
        {
            _silentTicks++;
            if (_silentTicks - _pingedAtTick >= TicksForPong)
                Close(new IOException("the member did not answer a ping"));
            else if (_streams.IsIdle && (_failure is not null || _reserved >= MostCalls))
                Close(new IOException("the connection was replaced"));
            else if (_silentTicks >= TicksUntilPing && _pingedAtTick is null && (_awaitsAnswer || !_streams.IsIdle))
            {
                _pingedAtTick = _silentTicks;
                _streams.Ping(0, stackalloc byte[8]);
                Flush();
            }
        }
    }

    private void CloseUnlessReady(TimeSpan timeout)
    {
        lock (_gate)
        {
            if (!_streams.IsConfigured)
                Close(new TimeoutException($"no connection within {timeout.TotalSeconds} s"));
        }
    }

    private void Close(Exception cause)
    {
        lock (_gate)
        {
            Fail(cause, lastProcessed: int.MaxValue);
            foreach (var call in _streams.All())
                _streams.End(call, new(StatusCode.Unavailable, cause.Message, cause), reset: false);
        }
        _ = _closed.CancelAsync();
    }

    /// <summary>Takes no more calls, and ends those that the member has not got or will not process.</summary>
    private void Fail(Exception cause, int lastProcessed)
    {
        _failure ??= cause;
        foreach (var call in _streams.All().Where(call => call.Stream == 0 || call.Stream > lastProcessed))
            _streams.End(call, NotSent(cause), reset: false);
    }
}
