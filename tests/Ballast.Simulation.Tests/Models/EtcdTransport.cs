using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;
using Grpc.Core;

namespace Ballast.Simulation.Tests.Models;

/// <summary>Stands where the real etcd client has its gRPC channel to one member, and fails as that does.</summary>
/// <param name="hidesLostAnswers">The sabotage: a connection that breaks looks like one that was never opened.</param>
internal sealed class EtcdTransport(Process client, Channel channel, bool hidesLostAnswers) : CallInvoker
{
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    )
    {
        var over = CancellationTokenSource.CreateLinkedTokenSource(options.CancellationToken);
        return new(CallAsync<TResponse>(request, TimeoutOf(options), over), Task.FromResult(Metadata.Empty), () => default, () => [], End);

        void End()
        {
            over.Cancel();
            over.Dispose();
        }
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    ) => throw new NotSupportedException();

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    ) => throw new NotSupportedException();

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    ) => throw new NotSupportedException();

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    ) => throw new NotSupportedException();

    /// <summary>gRPC's deadlines are on the real clock. A server's are multiples of 2 s, so rounding takes that out.</summary>
    private static TimeSpan TimeoutOf(CallOptions options) =>
        options.Deadline is { } deadline
            ? TimeSpan.FromSeconds(Math.Max(2, 2 * Math.Ceiling((deadline - DateTime.UtcNow).TotalSeconds / 2)))
            : Timeout.InfiniteTimeSpan;

    private async Task<TResponse> CallAsync<TResponse>(object request, TimeSpan timeout, CancellationTokenSource over)
    {
        var isLate = false;
        using var deadline = client.CreateTimer(Expire, null, timeout, Timeout.InfiniteTimeSpan);
        try
        {
            return (TResponse)
                await channel.CallAsync((EtcdModel.Member member, CancellationToken _) => member.ServeAsync(request), over.Token);
        }
        catch (OperationCanceledException)
        {
            throw new RpcException(new(isLate ? StatusCode.DeadlineExceeded : StatusCode.Cancelled, ""));
        }
        catch (HttpRequestException broken)
        {
            var cause = hidesLostAnswers ? new(HttpRequestError.ConnectionError) : broken;
            throw new RpcException(new(StatusCode.Unavailable, broken.Message, cause));
        }

        void Expire(object? state)
        {
            isLate = true;
            over.Cancel();
        }
    }
}
