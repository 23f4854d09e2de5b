using System.Globalization;
using System.IO.Pipelines;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// watch: one frame per event, until the client disconnects, the time is up, or the server drains. An event after a quiet moment goes out
/// at once. On a busy server, those that follow it closely go out together.
/// </summary>
/// <param name="responder">Creates the views.</param>
/// <param name="minimumTimeout">
/// A watch without a timeout of its own lasts this long to twice as long, so that watches do not all end at once.
/// </param>
/// <param name="compressesLists">A watch that begins with a streaming list is sent in gzip, if the client accepts that.</param>
internal sealed class WatchHandler(ObjectResponder responder, TimeSpan minimumTimeout, bool compressesLists, TimeProvider time)
{
    // As upstream, so that the client can resume from a recent version.
    private static readonly TimeSpan BookmarkBeforeEnd = TimeSpan.FromSeconds(2);

    // A client that has stopped reading must not hold up a shutdown.
    private static readonly TimeSpan LongestFinish = TimeSpan.FromSeconds(1);

    private readonly WatchPace _pace = new(time);

    public async Task WatchAsync(ApiRequest request, ResourceScope scope)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        if (media.Format == WireFormat.Yaml)
            throw StatusException.NotAcceptable([MediaTypes.Json + ";stream=watch"]);
        var options = ListOptions.Parse(request.Http.Request.Query, watch: true);
        if (request.Info.Name.Length > 0)
            options = options.ForName(request.Info.Name);
        request.Http.Features.Get<IWatchedConnection>()?.Watches(options.AllowWatchBookmarks);
        var lasts = TimeoutOf(options);
        var newest = await NewestAsync(scope, options, request.Cancel);
        var outline = Outline.For(request, scope, options);
        var query = QueryOf(scope, options, request.Info, newest) with
        {
            BookmarkAfter = options.AllowWatchBookmarks ? BookmarkTime(lasts) : null,
            Finish = request.Draining,
            Differs = outline is null ? null : outline.Differs,
        };
        var encoder = responder.WatchEncoderOf(request, scope, media);
        if (outline is not null)
            encoder = new OutlineEncoder(outline, encoder);

        await ListCost.ReserveInitialEventsAsync(request, scope.Store.Objects, query);
        using var timeout = new CancellationTokenSource(lasts, time);
        using var draining = request.Draining.UnsafeRegister(_ => timeout.CancelAfter(LongestFinish), null);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(request.Cancel, timeout.Token, scope.Definition.Outdated);
        Answer.Begin(request, 200, encoder.MediaType);
        var isCompressed = compressesLists && query.SendInitialEventsEnd && Answer.AcceptsGzip(request.Http.Request);
        var output = isCompressed ? Answer.CompressEachFlush(request.Http.Response) : request.Http.Response.BodyWriter;
        // Confirm the watch immediately, however late the first event comes.
        try
        {
            await output.FlushAsync(end.Token);
            await StreamAsync(request, scope, query, encoder, output, end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested || scope.Definition.Outdated.IsCancellationRequested) { }
        catch (StorageException failure) when (failure.Error == StorageError.SlowWatcher)
        {
            // Cut off, as upstream does: the client watches again from where it is.
        }
        catch (StorageException failure)
        {
            encoder.WriteError(output, ToStatus(scope, options, failure));
            await output.FlushAsync(request.Cancel);
        }
        // Kestrel sends the rest of a plain body by itself.
        if (isCompressed && output.UnflushedBytes > 0)
            await output.FlushAsync(request.Cancel);
    }

    private async Task StreamAsync(
        ApiRequest request,
        ResourceScope scope,
        WatchQuery query,
        IWatchEncoder encoder,
        PipeWriter output,
        CancellationToken cancel
    )
    {
        var ticket = request.Ticket;
        var sent = EndpointMetrics.WatchEvents.WithLabels(scope.Definition.Group, scope.Version.Name, scope.Definition.Resource);
        var sizes = EndpointMetrics.WatchEventSizes.WithLabels(scope.Definition.Group, scope.Version.Name, scope.Definition.Resource);
        await using var events = scope.Store.Objects.WatchAsync(query, cancel).GetAsyncEnumerator(cancel);
        var unsent = 0;
        var flushed = time.GetTimestamp() - time.TimestampFrequency;
        while (true)
        {
            var next = events.MoveNextAsync().AsTask();
            if (!next.IsCompleted && unsent > 0)
            {
                await FlushAsync(output, next, cancel);
                ticket?.Dispose(); // it has caught up, so the initial events are out
                ticket = null;
                sent.Inc(unsent);
                flushed = time.GetTimestamp();
                _pace.Sent(unsent, flushed);
                unsent = 0;
            }
            if (!await next)
                return;
            // Before it is written, not before it is flushed: Kestrel's HTTP/2 writer spins for as long as a stream holds bytes that are
            // not flushed.
            if (unsent == 0)
                await (request.WatchDelay?.Invoke(cancel) ?? _pace.WaitAsync(flushed, cancel));
            scope.Definition.Outdated.ThrowIfCancellationRequested();
            var before = output.CanGetUnflushedBytes ? output.UnflushedBytes : 0;
            encoder.Write(output, events.Current);
            if (output.CanGetUnflushedBytes)
                sizes.Observe(output.UnflushedBytes - before);
            unsent++;
            if (output.CanGetUnflushedBytes && output.UnflushedBytes > 64 * 1024)
                await output.FlushAsync(cancel);
        }
    }

    private static async Task FlushAsync(PipeWriter output, Task<bool> next, CancellationToken cancel)
    {
        try
        {
            await output.FlushAsync(cancel);
        }
        catch
        {
            await EndOf(next); // or the enumerator could not be disposed of
            throw;
        }
    }

    /// <summary>Waits for a step whose outcome nobody wants any more; the request's token ends it.</summary>
    private static async Task EndOf(Task<bool> step)
    {
        try
        {
            await step;
        }
        catch (Exception ended) when (ended is OperationCanceledException or StorageException)
        {
            // Any failure of its own is secondary to the one being sent to the client.
        }
    }

    private static StatusException ToStatus(ResourceScope scope, ListOptions options, StorageException failure) =>
        failure.Error == StorageError.Compacted
            ? StatusException.Expired(
                string.Create(CultureInfo.InvariantCulture, $"too old resource version: {options.Version} ({failure.Version})")
            )
            : failure.ToStatus(scope.Definition.GroupResource, "", options.Version);

    /// <summary>
    /// The start revision for a watch with no initial events and no version. Writes acknowledged before the request must
    /// not appear as events.
    /// </summary>
    private static async Task<long> NewestAsync(ResourceScope scope, ListOptions options, CancellationToken cancel)
    {
        if (options is not { SendInitialEvents: false, ResourceVersion.Length: 0 })
            return scope.Store.Objects.Revision;
        try
        {
            return (
                await scope.Store.Objects.ListAsync(new ListQuery("") { Consistency = ReadConsistency.Linearizable, Limit = 1 }, cancel)
            ).Version;
        }
        catch (StorageException failure)
        {
            throw ToStatus(scope, options, failure);
        }
    }

    private static WatchQuery QueryOf(ResourceScope scope, ListOptions options, RequestInfo info, long newest)
    {
        var objects = scope.Store.Objects;
        var prefix = ObjectSelection.Narrow(ReadHandlers.PrefixOf(scope, info), scope.Definition, options);
        var fresh = options.ResourceVersion.Length == 0 || objects.Revision < options.Version;
        return new(prefix, Since())
        {
            Predicate = ObjectSelection.Compile(scope.Definition, options),
            NodeName = ObjectSelection.NodeOf(scope.Definition, options),
            Bookmarks = options.AllowWatchBookmarks,
            SendInitialEventsEnd = options.SendInitialEvents == true && options.AllowWatchBookmarks,
            Consistency = fresh ? ReadConsistency.Linearizable : ReadConsistency.Any,
        };

        long? Since() =>
            options.SendInitialEvents switch
            {
                true => null,
                false when options.Version == 0 => newest,
                _ => options.Version == 0 ? null : options.Version,
            };
    }

    /// <summary>A watch of three seconds is made for its bookmark, by a new leader for one. It need not wait.</summary>
    private static TimeSpan? BookmarkTime(TimeSpan lasts) =>
        (lasts - BookmarkBeforeEnd) switch
        {
            { TotalSeconds: > 1 } later => later,
            { TotalSeconds: > 0 } => TimeSpan.Zero,
            _ => null,
        };

    private TimeSpan TimeoutOf(ListOptions options) =>
        options.TimeoutSeconds is > 0 and var seconds ? TimeSpan.FromSeconds(seconds) : minimumTimeout * (1 + Random.Shared.NextDouble());
}
