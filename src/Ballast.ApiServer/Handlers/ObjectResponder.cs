using System.Buffers;
using System.IO.Pipelines;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// Answers reads and writes with objects, in the shape asked for. Stored bytes go out as they are: no tree is made of them.
/// </summary>
internal sealed class ObjectResponder(TimeProvider time)
{
    /// <summary>Sends one object.</summary>
    public async Task ObjectAsync(ApiRequest request, ResourceScope scope, AcceptedMedia media, int code, StoredObject stored)
    {
        if (request.AuditedBodies is { WantsResponse: true } audited)
            audited.Answered(scope.Encode(stored));
        if (media.Format == WireFormat.Protobuf)
        {
            await new ProtobufView(scope, media).ObjectAsync(request, code, stored);
            return;
        }
        if (media.Shape == ObjectShape.Full)
        {
            await Answer.JsonAsync(request, code, scope.Encode(stored), media.Format);
            return;
        }
        var body = new ArrayBufferWriter<byte>();
        ViewOf(request, scope, media).WriteObject(body, stored);
        await Answer.JsonAsync(request, code, body.WrittenMemory, media.Format);
    }

    /// <summary>Sends a list.</summary>
    public async Task ListAsync(
        ApiRequest request,
        ResourceScope scope,
        AcceptedMedia media,
        IReadOnlyList<StoredObject> objects,
        ListMeta meta
    )
    {
        if (request.AuditedBodies is { WantsResponse: true } audited)
        {
            audited.IsTruncated = ListCost.BytesOf(objects) > AuditedBodies.MaxList;
            audited.Answered(audited.IsTruncated ? default : await AssembleAsync(new FullView(scope), objects, meta, request.Cancel));
        }
        if (media.Format == WireFormat.Protobuf)
        {
            await new ProtobufView(scope, media).ListAsync(request, objects, meta);
            return;
        }
        var http = request.Http;
        var view = ViewOf(request, scope, media, objects);
        // Only stored bytes can go out as they are; other shapes and forms are put together first, which tells their size.
        if (!view.IsStoredForm || media.Format == WireFormat.Yaml || Answer.WantsPretty(http.Request))
        {
            await Answer.JsonAsync(request, 200, await AssembleAsync(view, objects, meta, request.Cancel), media.Format);
            return;
        }

        var size = ListCost.BytesOf(objects);
        await Answer.StreamAsync(request, MediaTypes.Json, size, output => WriteListAsync(output, view, objects, meta, request.Cancel));
    }

    public IWatchEncoder WatchEncoderOf(ApiRequest request, ResourceScope scope, AcceptedMedia media) =>
        media.Format == WireFormat.Protobuf ? new ProtobufView(scope, media) : new JsonWatchEncoder(ViewOf(request, scope, media));

    private IObjectView ViewOf(ApiRequest request, ResourceScope scope, AcceptedMedia media, IReadOnlyList<StoredObject>? list = null) =>
        media.Shape switch
        {
            ObjectShape.Table => new TableView(
                scope,
                media.ShapeVersion,
                TableView.ParseInclude(request.Http.Request.Query["includeObject"]),
                time
            )
            {
                Convertor = list is null ? scope.Version.Columns : scope.Version.Columns.ForList(list.Select(scope.Decode)),
            },
            ObjectShape.PartialObjectMetadata => new MetadataView(scope, media.ShapeVersion),
            _ => new FullView(scope),
        };

    private static async Task<ReadOnlyMemory<byte>> AssembleAsync(
        IObjectView view,
        IReadOnlyList<StoredObject> objects,
        ListMeta meta,
        CancellationToken cancel
    )
    {
        const int BytesBetweenYields = 128 * 1024;
        var body = new ArrayBufferWriter<byte>(4096);
        view.WriteListStart(body, meta);
        for (var (i, done) = (0, 0); i < objects.Count; i++)
        {
            cancel.ThrowIfCancellationRequested();
            view.WriteItem(body, objects[i], i == 0);
            if ((done += objects[i].Json.Length) < BytesBetweenYields)
                continue;
            done = 0;
            await ListTurn.NextAsync();
        }
        view.WriteListEnd(body, meta);
        return body.WrittenMemory;
    }

    private static async Task WriteListAsync(
        PipeWriter output,
        IObjectView view,
        IReadOnlyList<StoredObject> objects,
        ListMeta meta,
        CancellationToken cancel
    )
    {
        view.WriteListStart(output, meta);
        var pending = 0;
        for (var i = 0; i < objects.Count; i++)
        {
            view.WriteItem(output, objects[i], i == 0);
            pending += objects[i].Json.Length;
            if (pending < Answer.FlushEvery)
                continue;
            pending = 0;
            await output.FlushAndYieldAsync(cancel);
        }
        view.WriteListEnd(output, meta);
        output.Write("\n"u8);
        await output.FlushAsync(cancel);
    }
}
