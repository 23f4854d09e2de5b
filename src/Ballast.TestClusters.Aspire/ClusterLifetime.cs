using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Logging;

namespace Ballast.TestClusters.Aspire;

/// <summary>Starts a resource's cluster, tells the app host how it goes, and ends it with the app host.</summary>
internal sealed class ClusterLifetime(TestClusterResource resource, TestClusterOptions options) : IAsyncDisposable, IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private Task _starting = Task.CompletedTask;

    public Task StartAsync(InitializeResourceEvent host, CancellationToken cancel) => _starting = RunAsync(host, cancel);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        if (resource.Started.Task.IsCompletedSuccessfully)
            await (await resource.Started.Task.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private async Task RunAsync(InitializeResourceEvent host, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, _stop.Token);
        try
        {
            await host.Eventing.PublishAsync(new BeforeResourceStartedEvent(resource, host.Services), either.Token);
            await ReportAsync(now => now with { State = KnownResourceStates.Starting });
            var log = options.Log ?? (entry => host.Logger.LogInformation("{Entry}", entry));
            var cluster = await TestCluster.StartAsync(options with { Log = log }, either.Token);
            resource.Started.SetResult(cluster);
            await host.Eventing.PublishAsync(new ConnectionStringAvailableEvent(resource, host.Services), either.Token);
            await ReportAsync(now =>
                now with
                {
                    State = KnownResourceStates.Running,
                    StartTimeStamp = DateTime.UtcNow,
                    Properties = [.. now.Properties, new(CustomResourceKnownProperties.Source, cluster.KubeconfigPath)],
                }
            );
        }
        catch (Exception failure)
        {
            resource.Started.TrySetException(failure);
            if (either.IsCancellationRequested)
                return;
            host.Logger.LogError("The cluster failed to start: {Reason}", failure.Message);
            await ReportAsync(now => now with { State = KnownResourceStates.FailedToStart });
        }

        Task ReportAsync(Func<CustomResourceSnapshot, CustomResourceSnapshot> change) =>
            host.Notifications.PublishUpdateAsync(resource, change);
    }
}
