using System.Collections.Immutable;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Waiting;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Discovery;

/// <summary>Serves discovery below <c>/api</c> and <c>/apis</c>, in the plain form and in the aggregated one.</summary>
/// <param name="catalog">What is served.</param>
/// <param name="extensions">What extension API servers serve.</param>
/// <param name="serverAddress">Where clients may find this server; <c>/api</c> says it.</param>
public sealed class DiscoveryEndpoints(IResourceCatalog catalog, Func<IReadOnlyList<ExtensionApi>> extensions, string serverAddress)
{
    private static readonly TimeSpan UntilEstablished = TimeSpan.FromSeconds(2);

    private volatile Listing? _listing;

    /// <summary>
    /// The names of CRDs to leave out. Clients take a listed CRD for established, and their update would conflict with the write of that
    /// condition.
    /// </summary>
    public Func<IReadOnlySet<string>> Unestablished { get; init; } = () => ImmutableHashSet<string>.Empty;

    /// <summary>Waits until this server has seen all earlier writes.</summary>
    public Func<Task> CatchUpAsync { get; init; } = () => Task.CompletedTask;

    /// <summary>All current discovery paths.</summary>
    public IEnumerable<string> Paths => Documents.Paths;

    private DiscoveryDocuments Documents
    {
        get
        {
            var served = catalog.Definitions;
            var hidden = Unestablished();
            var apis = extensions();
            if (_listing is { } known && known.Served == served && known.Hidden == hidden && known.Documents.Extensions.SequenceEqual(apis))
                return known.Documents;
            var documents = DiscoveryDocuments.Of(
                [.. served.Where(d => d.Conversion is null || !hidden.Contains($"{d.Resource}.{d.Group}"))],
                apis
            );
            _listing = new(served, hidden, documents);
            return documents;
        }
    }

    public async Task ServeAsync(ApiRequest request)
    {
        if (Unestablished() is { Count: > 0 } coming)
        {
            // The client may have just created a CRD, or read from another server that it is established.
            await new Poll(TimeSpan.FromMilliseconds(10), UntilEstablished, TimeProvider.System).UntilAsync(
                () => !coming.Overlaps(Unestablished()),
                request.Cancel
            );
            await CatchUpAsync();
        }
        await AnswerAsync(request);
    }

    private Task AnswerAsync(ApiRequest request)
    {
        if (!HttpMethods.IsGet(request.Http.Request.Method) && !HttpMethods.IsHead(request.Http.Request.Method))
            throw StatusException.MethodNotAllowed();
        var documents = Documents;
        var steps = request.Info.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (steps.Length == 1 && AggregatedVersion(request.Http.Request) is { } version)
            return AggregatedAsync(request, documents.Aggregated(isCore: steps[0] == "api", version), version);
        var document = steps switch
        {
            ["api"] => DiscoveryDocuments.CoreVersions(serverAddress),
            ["apis"] => documents.GroupList(),
            ["api", var v] => documents.Resources(new("", v)),
            ["apis", var group] => documents.GroupNamed(group),
            ["apis", var group, var v] => documents.Resources(new(group, v)),
            _ => null,
        };
        return document is null
            ? Answer.TextAsync(request, StatusCodes.Status404NotFound, "404 page not found\n")
            : Answer.DocumentAsync(
                request,
                StatusCodes.Status200OK,
                document,
                MediaTypes.Negotiate(request.Http.Request, shapes: false).Format
            );
    }

    private static async Task AggregatedAsync(ApiRequest request, (byte[] Json, string Hash) document, string version)
    {
        var response = request.Http.Response;
        var json = document.Json;
        var tag = $"\"{document.Hash}\"";
        response.Headers.ETag = tag;
        response.Headers.Vary = "Accept";
        if (request.Http.Request.Headers.IfNoneMatch == tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        Answer.Begin(request, StatusCodes.Status200OK, $"application/json;g=apidiscovery.k8s.io;v={version};as=APIGroupDiscoveryList");
        response.Headers.CacheControl = "public";
        response.ContentLength = json.Length;
        await response.Body.WriteAsync(json, request.Cancel);
    }

    /// <summary>The version of the aggregated form that the client prefers; null if it wants the plain form.</summary>
    private static string? AggregatedVersion(HttpRequest request)
    {
        foreach (var (type, parameters) in MediaTypes.Ordered(request.Headers.Accept.ToString()))
        {
            if (type is not (MediaTypes.Json or "*/*"))
                continue;
            if (!parameters.TryGetValue("as", out var form))
                return null;
            if (
                form == "APIGroupDiscoveryList"
                && parameters.GetValueOrDefault("g", "") == "apidiscovery.k8s.io"
                && parameters.GetValueOrDefault("v", "") is "v2" or "v2beta1"
            )
                return parameters["v"];
        }
        return null;
    }

    private sealed record Listing(IReadOnlyList<ResourceDefinition> Served, IReadOnlySet<string> Hidden, DiscoveryDocuments Documents);
}
