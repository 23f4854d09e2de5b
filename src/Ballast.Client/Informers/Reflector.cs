using System.Net;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Waiting;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Informers;

/// <summary>Lists once, then watches. A closed watch resumes from the last version seen, or relists if it cannot.</summary>
internal sealed class Reflector<T>(
    ResourceClient<T> client,
    ListScope scope,
    Func<ArraySegment<byte>, Received<T>> decode,
    TimeProvider time,
    Random random,
    ILogger logger
)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private static readonly TimeSpan ShortestWatch = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan TooShort = TimeSpan.FromSeconds(1);

    // Servers end a list after a minute, however much of it a busy client has read.
    private static readonly TimeSpan SlowList = TimeSpan.FromSeconds(20);

    // Servers send a bookmark two seconds before a watch ends. This is the shortest watch that gets one from upstream's.
    private static readonly TimeSpan ForABookmark = TimeSpan.FromSeconds(3);

    // Start with a short delay: behind a load balancer, another server is available as soon as one dies.
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));

    // As client-go's, for a server that is there and says that it has too much to do.
    private static readonly Backoff BusyRetries = new(TimeSpan.FromMilliseconds(800), TimeSpan.FromSeconds(30));
    private readonly FailureStreak _streak = new($"watch {client.Resource.GroupResource}", time);
    private int _busyAnswers;
    private int _failures;

    // The server opens the watch, and then fails to send its next event, for example without a conversion webhook.
    private bool _isStuck;
    private volatile bool _isInterrupted;

    private volatile CatchUp _next = CatchUp.New();

    /// <summary>The version up to which everything has been passed on; null before the first list. Set it to begin without one.</summary>
    public string? Version { get; set; }

    /// <summary>A list or watch has failed, and no watch has been opened since. Thread-safe.</summary>
    public bool IsInterrupted => _isInterrupted;

    /// <summary>Completes when everything that was written before this call has been passed on. Thread-safe.</summary>
    public async Task CatchUpAsync(CancellationToken cancel)
    {
        var catchUp = _next;
        await catchUp.Asked.CancelAsync();
        await catchUp.Done.Task.WaitAsync(cancel);
    }

    /// <summary>Continues until cancelled.</summary>
    /// <param name="replace">Receives each complete list.</param>
    /// <param name="apply">Receives each later change.</param>
    /// <param name="cancel">Stops it without throwing.</param>
    public async Task RunAsync(Action<ResourceList<Received<T>>> replace, Action<WatchEvent<Received<T>>> apply, CancellationToken cancel)
    {
        try
        {
            await ListAndWatchAsync(replace, apply, cancel);
        }
        catch (Exception) when (cancel.IsCancellationRequested)
        {
            // Also a request that failed just then, and would have been retried.
        }
        finally
        {
            _streak.End();
        }
    }

    private async Task ListAndWatchAsync(
        Action<ResourceList<Received<T>>> replace,
        Action<WatchEvent<Received<T>>> apply,
        CancellationToken cancel
    )
    {
        CatchUp? catchUp = null;
        var wasForbidden = false;
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            try
            {
                if (catchUp is null && _next.Asked.IsCancellationRequested)
                {
                    catchUp = _next;
                    _next = CatchUp.New();
                }
                if (Version is null || (catchUp is not null && !await TryReachAsync(await client.CurrentVersionAsync(scope, cancel))))
                {
                    var asked = time.GetTimestamp();
                    var list = await client.ListEachAsync(scope, decode, cancel, isLate: () => time.GetElapsedTime(asked) > SlowList);
                    replace(list);
                    Version = list.Metadata.ResourceVersion;
                    _isStuck = false;
                }
                catchUp?.Done.SetResult();
                catchUp = null;
                var started = time.GetTimestamp();
                // Watches of many informers should not all end in the same second.
                var timeout = ShortestWatch * (1 + random.NextDouble());
                using var watch = CancellationTokenSource.CreateLinkedTokenSource(cancel, _next.Asked.Token);
                await foreach (var change in client.WatchEachAsync(scope, Version, timeout, decode, watch.Token, Opened))
                    Take(change);
                if (time.GetElapsedTime(started) < TooShort)
                    await Task.Delay(Retries.After(++_failures, random), time, cancel);
                else
                    Progressed();
            }
            catch (OperationCanceledException) when (catchUp is null && _next.Asked.IsCancellationRequested)
            {
                // The watch was ended to catch up.
            }
            catch (WatchExpiredException e)
            {
                logger.LogInformation("Watch of {Resource} cannot resume ({Message}): relisting", client.Resource, e.Message);
                Version = null;
                await Task.Delay(Retries.After(++_failures, random), time, cancel);
            }
            catch (Exception e)
                when (!cancel.IsCancellationRequested
                    && (e.IsApiFailure || e is OperationCanceledException or WatchFailedException or System.Text.Json.JsonException)
                )
            {
                _isInterrupted = true;
                _isStuck = e is WatchFailedException { Status.Code: (int)HttpStatusCode.InternalServerError };
                // The informers of a deleted CRD are stopped only at the next discovery.
                if (e is HttpOperationException { Response.StatusCode: HttpStatusCode.NotFound })
                    _streak.End();
                else
                    _streak.Failed(e.ApiMessage);
                // A JSON error is a line cut short by a dying server; the version reached so far is good.
                logger.LogInformation("List or watch of {Resource} was interrupted, retrying: {Message}", client.Resource, e.ApiMessage);
                // A server that has just appeared may get its roles any moment. The wait for the server must not count against that.
                var isForbidden = e is HttpOperationException { IsForbidden: true };
                if (isForbidden && !wasForbidden)
                    _failures = 0;
                wasForbidden = isForbidden;
                _busyAnswers = IsBusy(e) ? _busyAnswers + 1 : 0;
                await Task.Delay(
                    _busyAnswers > 0 ? BusyRetries.After(_busyAnswers, random) : Retries.After(++_failures, random),
                    time,
                    cancel
                );
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                // Our own bug. Readers of the store would not notice that it had stopped updating.
                logger.LogError(e, "List or watch of {Resource} failed, listing again", client.Resource);
                _streak.Failed(e.Message);
                Version = null;
                await Task.Delay(Retries.After(++_failures, random), time, cancel);
            }
        }

        // Costs only what was missed. A list of 150,000 pods would take longer than the rest of a failover.
        async Task<bool> TryReachAsync(long current)
        {
            await using var changes = client.WatchEachAsync(scope, Version!, ForABookmark, decode, cancel).GetAsyncEnumerator(cancel);
            while (ResourceVersions.Parse(Version) < current && await changes.MoveNextAsync())
                Take(changes.Current);
            return ResourceVersions.Parse(Version) >= current;
        }

        void Take(WatchEvent<Received<T>> change)
        {
            if (change.Type != WatchEventType.Bookmark)
                apply(change);
            Version = change.Object.Metadata.ResourceVersion;
            Progressed();
        }
    }

    private void Opened()
    {
        _isInterrupted = false;
        if (!_isStuck)
            _streak.End();
    }

    private void Progressed()
    {
        _failures = _busyAnswers = 0;
        _isStuck = false;
        _streak.End();
    }

    private static bool IsBusy(Exception failure) =>
        failure is HttpOperationException { Response.StatusCode: HttpStatusCode.TooManyRequests or HttpStatusCode.GatewayTimeout };

    private sealed record CatchUp(CancellationTokenSource Asked, TaskCompletionSource Done)
    {
        public static CatchUp New() => new(new(), new(TaskCreationOptions.RunContinuationsAsynchronously));
    }
}
