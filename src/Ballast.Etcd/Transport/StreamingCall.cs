using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;

namespace Ballast.Etcd.Transport;

/// <summary>A watch or a snapshot. What its reader has not taken is bounded by the stream's window.</summary>
internal sealed class StreamingCall<TRequest, TResponse>(
    Connection connection,
    string path,
    CallOptions options,
    Marshaller<TResponse> marshaller
) : Call(connection, path, options), IAsyncStreamReader<TResponse>, IClientStreamWriter<TRequest>
    where TResponse : class
{
    private readonly Channel<TResponse> _received = Channel.CreateUnbounded<TResponse>();

    public override bool HasBacklog => _received.Reader.Count > 0;

    public TResponse Current { get; private set; } = null!;

    public WriteOptions? WriteOptions { get; set; }

    async Task<bool> IAsyncStreamReader<TResponse>.MoveNext(CancellationToken cancellationToken)
    {
        if (!await _received.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false) || !_received.Reader.TryRead(out var next))
            return Outcome is { StatusCode: not StatusCode.OK } failure ? throw new RpcException(failure) : false;
        Current = next;
        Connection.Acknowledge(this, 0);
        return true;
    }

    /// <summary>Queues the message. If it cannot be sent, the reader learns why.</summary>
    public Task WriteAsync(TRequest message)
    {
        Connection.Send(this, Messages.Encode((IMessage)message!));
        return Task.CompletedTask;
    }

    public Task CompleteAsync() => throw new NotSupportedException("a watch is ended by cancelling it");

    protected override void Deliver(ReadOnlyMemory<byte> message) => _received.Writer.TryWrite(Messages.Decode(marshaller, message));

    protected override void Ended(Status outcome) => _received.Writer.TryComplete();
}
