using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.Etcd;

namespace Ballast.ApiServer.Server;

/// <summary>
/// <c>/debug/stored</c>: what etcd holds, a page at a time, and what this server makes of each object. Unlike a list, it goes on past a
/// value that cannot be read, has the kinds that are not served, and calls no webhook. Events are left out.
/// <code>
/// from      the "next" of the page before     revision  of the first page; default: the newest
/// since     no content for older objects      validate  true to validate each object
/// </code>
/// </summary>
/// <param name="root">What every key starts with: <c>/registry/</c>.</param>
internal sealed class StoredObjectsReport(IKeyValues etcd, string root, StorageFormat format, IResourceCatalog catalog, TimeProvider time)
{
    public const string Path = "/debug/stored";

    private const int PageSize = 250;

    public async Task ServeAsync(ApiRequest request)
    {
        // It shows Secrets, and roles for monitoring often allow every path.
        if (!request.User.Groups.Contains("system:masters"))
            throw StatusException.Forbidden(new("", Path), "", "only the group system:masters may read it");
        var query = request.Http.Request.Query;
        var revision = Number("revision");
        var since = Number("since");
        var validates = query["validate"] == "true";
        var page = await PageAsync(root + query["from"], revision, request.Cancel);
        var served = catalog.Definitions.Where(d => d.Virtual is null).ToLookup(d => d.StoragePrefix);
        var items = new JsonArray();
        foreach (var stored in page.KeyValues.Where(stored => !stored.Key.StartsWith($"{root}events/", StringComparison.Ordinal)))
        {
            request.Cancel.ThrowIfCancellationRequested();
            if (await ItemAsync(stored, served, stored.ModRevision > since, validates, request.Cancel) is { } item)
                items.Add((JsonNode)item);
        }
        var kinds =
            from definition in query["from"].Count == 0 ? catalog.Definitions : []
            from version in definition.Versions
            select (JsonNode)$"{new GroupVersion(definition.Group, version.Name)} {definition.Kind}";
        await Answer.DocumentAsync(
            request,
            200,
            new JsonObject
            {
                ["revision"] = revision > 0 ? revision : page.Revision,
                ["next"] = page.More ? page.KeyValues[^1].Key[root.Length..] + '\0' : null,
                ["kinds"] = new JsonArray([.. kinds]),
                ["items"] = items,
            }
        );

        long Number(string name) =>
            query[name].Count == 0 ? 0
            : long.TryParse(query[name], NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : throw StatusException.BadRequest($"the parameter \"{name}\" must be a revision");
    }

    private async Task<RangeResult> PageAsync(string from, long revision, CancellationToken cancel)
    {
        try
        {
            return await etcd.RangeAsync(new(from, KeyRange.PrefixEnd(root)), new(revision, PageSize), cancel);
        }
        catch (EtcdException failure)
        {
            throw failure.ToStorage();
        }
    }

    /// <summary>Null for a key that holds no object.</summary>
    private async Task<JsonObject?> ItemAsync(
        EtcdKeyValue stored,
        ILookup<string, ResourceDefinition> served,
        bool withContent,
        bool validates,
        CancellationToken cancel
    )
    {
        var key = stored.Key[root.Length..];
        if (key.Split('/') is not [var first, var second, ..] || first is "ranges" or "masterleases" or "peerserverleases" or "ballast")
            return null;
        var hasGroup = first.Contains('.', StringComparison.Ordinal);
        var prefix = hasGroup || served.Contains($"{first}/{second}") ? $"{first}/{second}" : first;
        var resource = served[prefix].FirstOrDefault()?.GroupResource ?? (hasGroup ? new(first, second) : new("", first));
        var item = new JsonObject
        {
            ["key"] = key,
            ["resource"] = resource.ToString(),
            ["name"] = key[Math.Min(prefix.Length + 1, key.Length)..],
            ["isServed"] = served.Contains(prefix),
            ["revision"] = stored.ModRevision,
        };
        if (!withContent && !validates)
            return item;
        try
        {
            var read = await new ValueCodec(root, resource, format).DecodeAsync(stored, cancel);
            var document = read.ToDocument();
            if (withContent)
                item["content"] = Convert.ToBase64String(read.Json.Span);
            if (validates && DefinitionFor(document, served[prefix]) is { } definition)
                Validate(item, document, definition);
        }
        catch (Exception unreadable) when (unreadable is StorageException { Error: StorageError.Corrupt } or JsonException)
        {
            // What is left of a kind that no server reads harms nobody.
            if (!served.Contains(prefix) && !hasGroup)
                return null;
            item["unreadable"] = unreadable.GetBaseException().Message;
        }
        return item;
    }

    /// <summary>A custom resource is judged in the version that it is stored in, since any other may need a webhook.</summary>
    private static ResourceDefinition? DefinitionFor(JsonObject document, IEnumerable<ResourceDefinition> definitions) =>
        definitions.FirstOrDefault(definition =>
            definition.Versions[0] is var version
            && (version.CustomSchema is null || document.ApiVersion == $"{definition.Group}/{version.Name}")
        );

    /// <summary>As an update that changes nothing, and as a new object. Both without admission.</summary>
    private void Validate(JsonObject item, JsonObject stored, ResourceDefinition definition)
    {
        var preparation = new WritePreparation(definition, time);
        var request = new ResourceRequest(UserInfo.ApiServer, stored.Namespace, stored.Name) { DryRun = true };
        item["updateErrors"] = ErrorsOf(() =>
        {
            var document = Copy();
            var old = TypedForm.Apply(Copy());
            preparation.DefaultUpdate(request, definition.Strategy, document, old);
            preparation.PrepareAndValidateUpdate(request, definition.Strategy, document, old);
        });
        item["createErrors"] = ErrorsOf(() =>
        {
            var document = Copy();
            preparation.DefaultCreate(request, document);
            preparation.ValidateCreate(request, document, preparation.PrepareCreate(request, document));
        });

        JsonObject Copy() => stored.DeepClone().AsObject();
    }

    /// <summary>The messages by field; null if the write would pass.</summary>
    private static JsonObject? ErrorsOf(Action write)
    {
        try
        {
            write();
            return null;
        }
        catch (StatusException refused) when (refused.Details.Objects("causes").Any())
        {
            return new(
                refused
                    .Details.Objects("causes")
                    .DistinctBy(cause => cause.Text("field"))
                    .Select(cause => KeyValuePair.Create(cause.Text("field"), (JsonNode?)cause.Text("message")))
            );
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // A client's write would fail in the same way, which is what the caller wants to know.
            return new() { [""] = failure.Message };
        }
    }
}
