using System.IO.Pipelines;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Handlers;

/// <summary>Keeps large lists from taking all of the server's memory and threads.</summary>
internal static class ListCost
{
    /// <summary>Reads a list, and returns it once the request has the memory to send it.</summary>
    /// <exception cref="ApiMachinery.Objects.StatusException">TooManyRequests.</exception>
    public static async Task<ObjectList> ReadWithinBudgetAsync(
        ApiRequest request,
        ResourceScope scope,
        AcceptedMedia media,
        Func<Task<ObjectList>> read
    )
    {
        var (list, reserved) = await TryAsync();
        await reserved;
        return list ?? await read();

        // A request that has to wait lets go of the list, and reads it again later. Otherwise the queue would take the memory.
        async Task<(ObjectList?, Task)> TryAsync()
        {
            var found = await read();
            var room = request.Ticket?.ReserveMemoryAsync(BytesOf(found.Objects) * Copies(request, scope, media), request.Cancel)
                ?? Task.CompletedTask;
            return (room.IsCompleted ? found : null, room);
        }
    }

    /// <summary>The initial events of a watch are a list too. Informers get theirs this way.</summary>
    public static async Task ReserveInitialEventsAsync(ApiRequest request, IObjectStore objects, WatchQuery watch)
    {
        if (request.Ticket is { } ticket && watch.SinceVersion is null && objects.Estimate(watch.Prefix).Count > 1)
            await ticket.ReserveMemoryAsync(await SizeAsync(), request.Cancel);

        async Task<long> SizeAsync() =>
            BytesOf(
                (
                    await objects.ListAsync(
                        new(watch.Prefix)
                        {
                            Predicate = watch.Predicate,
                            NodeName = watch.NodeName,
                            Consistency = ReadConsistency.Any,
                        },
                        request.Cancel
                    )
                ).Objects
            );
    }

    public static long BytesOf(IReadOnlyList<StoredObject> objects)
    {
        long bytes = 0;
        for (var i = 0; i < objects.Count; i++)
            bytes += objects[i].Json.Length;
        return bytes;
    }

    /// <summary>Flushes, and lets other requests have the thread. A list that compresses well never has to wait for its client.</summary>
    public static async ValueTask FlushAndYieldAsync(this PipeWriter output, CancellationToken cancel)
    {
        await output.FlushAsync(cancel);
        await ListTurn.NextAsync();
    }

    /// <summary>Stored bytes stay alive while they are sent. Other forms are built beside them, indented ones from a tree.</summary>
    private static int Copies(ApiRequest request, ResourceScope scope, AcceptedMedia media) =>
        media.Format == WireFormat.Yaml || Answer.WantsPretty(request.Http.Request) ? 8
        : media.Shape == ObjectShape.Full && scope.IsStoredForm ? 1
        : 2;
}
