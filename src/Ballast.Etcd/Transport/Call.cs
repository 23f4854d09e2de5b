using System.Buffers;
using Grpc.Core;

namespace Ballast.Etcd.Transport;

/// <summary>The cause of a call's failure if the member has certainly not begun to process it.</summary>
internal sealed class NotSentException(Exception cause) : Exception(cause.Message, cause);

/// <summary>One gRPC call, which is one stream of a connection. The connection's lock guards the properties that can be set.</summary>
internal abstract class Call(Connection connection, string path, CallOptions options) : IDisposable
{
    private CancellationTokenRegistration _cancellation;
    private Timer? _deadline;
    private byte[] _begun = [];
    private int _begunLength;

    public string Path => path;

    public Metadata? Metadata => options.Headers;

    public TimeSpan? TimeLeft => options.Deadline - DateTime.UtcNow is { } left ? (left > TimeSpan.Zero ? left : TimeSpan.Zero) : null;

    /// <summary>0 while nothing of it has been sent.</summary>
    public int Stream { get; set; }

    public ReadOnlyMemory<byte> Unsent { get; set; }

    /// <summary>Whether it waits for its turn to send.</summary>
    public bool IsQueued { get; set; }

    /// <summary>Whether more may follow <see cref="Unsent"/>.</summary>
    public bool SendsMore { get; init; }

    /// <summary>How much more the member lets it send, beyond the initial window of a stream.</summary>
    public long SendCredit { get; set; }

    /// <summary>Bytes that were received, and that the member has no new credit for yet.</summary>
    public int Unacknowledged { get; set; }

    /// <summary>Null until it has ended.</summary>
    public Status? Outcome { get; private set; }

    /// <summary>Whether messages wait for their reader. The member gets no credit then.</summary>
    public virtual bool HasBacklog => false;

    protected Connection Connection => connection;

    public void Start(byte[] request)
    {
        if (TimeLeft is { } left)
            _deadline = new(static call => ((Call)call!).GiveUp(StatusCode.DeadlineExceeded), this, left, Timeout.InfiniteTimeSpan);
        _cancellation = options.CancellationToken.UnsafeRegister(static call => ((Call)call!).Dispose(), this);
        connection.Send(this, request);
    }

    /// <summary>Takes the content of a data frame. Only the connection's reader calls it.</summary>
    public void Receive(ReadOnlyMemory<byte> data)
    {
        while (!data.IsEmpty)
        {
            if (_begunLength == 0 && Messages.LengthOf(data.Span) is var length && length <= data.Length)
            {
                Deliver(data[..length]);
                data = data[length..];
            }
            else
            {
                data = data[Collect(data.Span)..];
            }
        }
    }

    public void End(Status outcome)
    {
        Outcome = outcome;
        _ = _cancellation.Unregister();
        _deadline?.Dispose();
        Ended(outcome);
    }

    /// <summary>Cancels it, unless it has ended.</summary>
    public void Dispose() => GiveUp(StatusCode.Cancelled);

    protected abstract void Deliver(ReadOnlyMemory<byte> message);

    /// <summary>Runs under the connection's lock, so it must not run the caller's code.</summary>
    protected abstract void Ended(Status outcome);

    private void GiveUp(StatusCode code) => connection.GiveUp(this, new(code, ""));

    /// <summary>Adds to a message that spans frames. Returns how many bytes it took.</summary>
    private int Collect(ReadOnlySpan<byte> data)
    {
        var wanted = Messages.LengthOf(_begun.AsSpan(0, _begunLength));
        if (_begun.Length < wanted)
        {
            var larger = ArrayPool<byte>.Shared.Rent(wanted);
            _begun.AsSpan(0, _begunLength).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_begun);
            _begun = larger;
        }
        var taken = Math.Min(data.Length, wanted - _begunLength);
        data[..taken].CopyTo(_begun.AsSpan(_begunLength));
        _begunLength += taken;
        if (_begunLength == Messages.LengthOf(_begun.AsSpan(0, _begunLength)))
        {
            Deliver(_begun.AsMemory(0, _begunLength));
            ArrayPool<byte>.Shared.Return(_begun);
            (_begun, _begunLength) = ([], 0);
        }
        return taken;
    }
}
