namespace Ballast.Backups.Targets;

/// <summary>A connection that is closed when no byte has moved, in either direction, for too long. A slow one may take any time.</summary>
internal sealed class StallGuard : Stream
{
    private readonly Stream _connection;
    private readonly TimeSpan _limit;
    private readonly ITimer _timer;
    private volatile bool _stalled;

    public StallGuard(Stream connection, TimeSpan limit, TimeProvider time)
    {
        _connection = connection;
        _limit = limit;
        _timer = time.CreateTimer(_ => Abort(), null, limit, Timeout.InfiniteTimeSpan);
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel = default)
    {
        try
        {
            var read = await _connection.ReadAsync(buffer, cancel);
            Moved();
            return _stalled ? throw Stall() : read;
        }
        catch (Exception closed) when (_stalled && closed is IOException or ObjectDisposedException)
        {
            throw Stall();
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancel = default)
    {
        // In pieces, because a write tells nothing of its progress until it has ended.
        const int Piece = 16 << 10;
        try
        {
            for (var at = 0; at < buffer.Length; at += Piece)
            {
                await _connection.WriteAsync(buffer.Slice(at, Math.Min(Piece, buffer.Length - at)), cancel);
                Moved();
            }
        }
        catch (Exception closed) when (_stalled && closed is IOException or ObjectDisposedException)
        {
            throw Stall();
        }
    }

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override void Write(byte[] buffer, int offset, int count) =>
        WriteAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override void Flush() => _connection.Flush();

    public override Task FlushAsync(CancellationToken cancel) => _connection.FlushAsync(cancel);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _timer.Dispose();
        _connection.Dispose();
        base.Dispose(disposing);
    }

    private void Moved() => _timer.Change(_limit, Timeout.InfiniteTimeSpan);

    private void Abort()
    {
        _stalled = true;
        _connection.Dispose();
    }

    private IOException Stall() => new($"no byte was sent or received for {_limit.TotalSeconds:0.#} s");
}
