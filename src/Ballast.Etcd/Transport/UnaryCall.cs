using Grpc.Core;

namespace Ballast.Etcd.Transport;

/// <summary>A call with one answer.</summary>
internal sealed class UnaryCall<T>(Connection connection, string path, CallOptions options, Marshaller<T> marshaller)
    : Call(connection, path, options)
    where T : class
{
    private readonly TaskCompletionSource<T> _response = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private T? _message;

    public Task<T> Response => _response.Task;

    protected override void Deliver(ReadOnlyMemory<byte> message) => _message = Messages.Decode(marshaller, message);

    protected override void Ended(Status outcome)
    {
        if (outcome.StatusCode == StatusCode.OK && _message is not null)
        {
            _response.SetResult(_message);
            return;
        }
        _response.SetException(new RpcException(outcome.StatusCode == StatusCode.OK ? new(StatusCode.Internal, "no answer") : outcome));
        _ = Response.Exception; // observed here: a caller that has given up does not look
    }
}
