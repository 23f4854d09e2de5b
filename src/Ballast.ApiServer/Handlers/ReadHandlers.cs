using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Serving;

namespace Ballast.ApiServer.Handlers;

/// <summary>get and list.</summary>
internal sealed class ReadHandlers(ObjectResponder responder)
{
    public async Task GetAsync(ApiRequest request, ResourceScope scope)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        var query = request.Http.Request.Query;
        if (query.Flag("export") == true)
            throw StatusException.BadRequest("the export parameter, deprecated since v1.14, is no longer supported");
        var asked = query["resourceVersion"].ToString();
        var version = ListOptions.ParseVersion(asked);
        var stored = await FindAsync(scope, request.Info, asked.Length > 0, version, request.Cancel);
        await responder.ObjectAsync(request, scope, media, 200, stored);
    }

    public async Task ListAsync(ApiRequest request, ResourceScope scope)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        var options = ListOptions.Parse(request.Http.Request.Query, watch: false);
        var prefix = PrefixOf(scope, request.Info);
        var query = QueryOf(scope, options, prefix);
        var outline = Outline.For(request, scope, options);
        await ListTurn.NextAsync();
        var list = await ListCost.ReadWithinBudgetAsync(request, scope, media, ReadAsync);
        var next = list.NextKey is { } key ? new ContinueToken(list.Version, key[prefix.Length..]).ToString() : "";
        var remaining = query.Predicate is null && next.Length > 0 ? list.Remaining : null;
        await responder.ListAsync(request, scope, media, list.Objects, new ListMeta(list.Version, next, remaining));

        async Task<ObjectList> ReadAsync()
        {
            var whole = await ListAsync(scope, options, query, request.Cancel);
            return outline is null ? whole : whole with { Objects = [.. whole.Objects.Select(outline.Of)] };
        }
    }

    /// <summary>All namespaces, or one.</summary>
    public static string PrefixOf(ResourceScope scope, RequestInfo info) =>
        scope.Definition.Namespaced && info.Namespace.Length > 0 ? info.Namespace + "/" : "";

    internal static async Task<StoredObject> FindAsync(
        ResourceScope scope,
        RequestInfo info,
        bool cached,
        long version,
        CancellationToken cancel
    )
    {
        var objects = scope.Store.Objects;
        var key = scope.KeyOf(info);
        try
        {
            var stored =
                version > 0
                    ? (
                        await objects.ListAsync(
                            new ListQuery(key)
                            {
                                Consistency = ReadConsistency.Any,
                                MinimumVersion = version,
                                Limit = 1,
                            },
                            cancel
                        )
                    ).Objects.FirstOrDefault(o => o.Key == key)
                    : await objects.GetAsync(key, cached ? ReadConsistency.Any : ReadConsistency.Linearizable, cancel);
            return stored ?? throw StatusException.NotFound(scope.Definition.GroupResource, info.Name);
        }
        catch (StorageException failure)
        {
            throw failure.ToStatus(scope.Definition.GroupResource, info.Name, version);
        }
    }

    private static ListQuery QueryOf(ResourceScope scope, ListOptions options, string prefix)
    {
        var query = new ListQuery(ObjectSelection.Narrow(prefix, scope.Definition, options))
        {
            Predicate = ObjectSelection.Compile(scope.Definition, options),
            NodeName = ObjectSelection.NodeOf(scope.Definition, options),
            Limit = options.Limit,
        };
        if (options.Continue.Length > 0)
        {
            if (options.ResourceVersion is not ("" or "0"))
                throw StatusException.BadRequest("specifying resource version is not allowed when using continue");
            var token = ContinueToken.Parse(options.Continue);
            return query with { StartKey = prefix + token.StartKey, ExactVersion = token.Version > 0 ? token.Version : null };
        }
        return (options.ResourceVersion, options.ResourceVersionMatch) switch
        {
            ("", _) => query,
            ("0", _) => query with { Consistency = ReadConsistency.Any },
            (_, "Exact") => query with { ExactVersion = options.Version },
            // Without a match a page is exact, and a whole list is not older: upstream's rules from before there was a choice.
            (_, "") when options.Limit > 0 => query with { ExactVersion = options.Version },
            _ => query with { Consistency = ReadConsistency.Any, MinimumVersion = options.Version },
        };
    }

    private static async Task<ObjectList> ListAsync(ResourceScope scope, ListOptions options, ListQuery query, CancellationToken cancel)
    {
        try
        {
            return await scope.Store.Objects.ListAsync(query, cancel);
        }
        catch (StorageException failure) when (failure.Error == StorageError.Compacted && options.Continue.Length > 0)
        {
            var token = ContinueToken.Parse(options.Continue);
            throw StatusException.ExpiredContinue(
                "The provided continue parameter is too old to display a consistent list result. You can start a new list without the "
                    + "continue parameter, or use the "
                    + "continue token in this response to retrieve the remainder of the results. Continuing with the provided token "
                    + "results in an inconsistent list - objects "
                    + "that were created, modified, or deleted between the time the first chunk was returned and now may show up in "
                    + "the list.",
                (token with { Version = -1 }).ToString()
            );
        }
        catch (StorageException failure)
        {
            throw failure.ToStatus(scope.Definition.GroupResource, "", options.Version);
        }
    }
}
