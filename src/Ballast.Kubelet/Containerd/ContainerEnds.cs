using Ballast.Kubelet.Runtimes.Cri;
using Grpc.Core;

namespace Ballast.Kubelet.Containerd;

/// <summary>Hears from containerd that some container or sandbox has ended. Which one, and how, is left to the next relist.</summary>
/// <param name="heard">Also called when the subscription breaks, since containerd itself has probably ended then.</param>
internal sealed class ContainerEnds(CriConnection connection, Action heard, ILogger logger)
{
    /// <summary>Not <c>/tasks/exit</c>, which also follows each exec probe. A task is deleted right after it has ended.</summary>
    private static readonly string[] Topics = ["/tasks/delete", "/containers/delete"];

    private volatile bool _isRefused;

    /// <summary>Complete unless it is subscribed.</summary>
    public Task Subscription { get; private set; } = Task.CompletedTask;

    public void EnsureSubscribed(CancellationToken cancel)
    {
        if (Subscription.IsCompleted && !_isRefused)
            Subscription = ListenAsync(cancel);
    }

    private async Task ListenAsync(CancellationToken cancel)
    {
        var filters = Topics.Select(topic => $"namespace==\"{ContainerdClient.Namespace}\",topic==\"{topic}\"");
        try
        {
            using var call = new ContainerdClient(connection).Events.Subscribe(new() { Filters = { filters } }, cancellationToken: cancel);
            while (await call.ResponseStream.MoveNext(cancel))
                heard();
        }
        catch (RpcException e) when (e.StatusCode is not (StatusCode.Unavailable or StatusCode.Cancelled or StatusCode.Internal))
        {
            _isRefused = true;
            logger.LogInformation("containerd reports no events, so its containers are listed every second: {Error}", e.Status.Detail);
        }
        catch (RpcException)
        {
            // The relist says what is wrong with it.
        }
        heard();
    }
}
