using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.OpenApi;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Discovery;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Aggregation;

/// <summary>An APIService that leads to an extension API server, and what this server last found out about it.</summary>
internal sealed class RemoteApiService(JsonObject apiService, ExtensionServer server, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan OpenApiInterval = TimeSpan.FromMinutes(1);

    private long _openApiRead;

    /// <summary>As last seen. Its spec never changes: another spec makes another instance.</summary>
    public JsonObject Document { get; set; } = apiService;

    /// <summary>Replaced only if it differs, because discovery and OpenAPI are rebuilt then.</summary>
    public ExtensionApi Api { get; private set; } =
        new(VersionOf(apiService), apiService.Long("spec", "groupPriorityMinimum") ?? 0, apiService.Long("spec", "versionPriority") ?? 0);

    public bool IsAvailable => Api.Resources is not null;

    public static GroupVersion VersionOf(JsonObject apiService) =>
        new(apiService.Text("spec", "group"), apiService.Text("spec", "version"));

    /// <summary>
    /// Until its own first check, this offers what its predecessor has found. Otherwise each change of the spec, such as a renewed
    /// <c>caBundle</c>, would take a working API out of discovery and OpenAPI for a moment.
    /// </summary>
    public void TakeOverFrom(RemoteApiService predecessor) =>
        Api = predecessor.Api with { GroupPriority = Api.GroupPriority, VersionPriority = Api.VersionPriority };

    /// <summary>Fails fast only if this server and the stored condition agree: either of them may be behind, or cut off.</summary>
    public Task ServeAsync(ApiRequest request) =>
        IsAvailable || Document.Condition("Available").Text("status") == "True"
            ? server.ForwardAsync(request)
            : Answer.TextAsync(request, 503, "service unavailable\n");

    /// <summary>Asks the server what it serves, and updates <see cref="Api"/>.</summary>
    /// <returns>For the <c>Available</c> condition.</returns>
    public async Task<(string Reason, string Message)> CheckAsync(CancellationToken cancel)
    {
        try
        {
            var found = Api with { Resources = Newest(Api.Resources, await server.DiscoverAsync(Api.Version, cancel)) };
            Update(found != Api || time.GetElapsedTime(_openApiRead) >= OpenApiInterval ? await WithOpenApiAsync(found, cancel) : found);
            return ("Passed", "all checks passed");
        }
        catch (Exception failure) when (!cancel.IsCancellationRequested)
        {
            Update(Api with { Resources = null });
            var service = ServiceReference.Read(Document.Object("spec", "service")!);
            return failure is NoEndpointsException none
                ? (none.Reason, $"{none.Message} in \"{service.Namespace}\"")
                : (
                    "FailedDiscoveryCheck",
                    $"failing or missing response from https://{service.Host}:{service.Port}/apis/{Api.Version}: "
                        + failure.GetBaseException().Message
                );
        }
    }

    private void Update(ExtensionApi found) => Api = found == Api ? Api : found;

    private async Task<ExtensionApi> WithOpenApiAsync(ExtensionApi api, CancellationToken cancel)
    {
        _openApiRead = time.GetTimestamp();
        return api with
        {
            // All of v2 is one document, which one malformed part would break for every client.
            OpenApiV2 = await ReadOpenApiAsync(
                "/openapi/v2",
                api.OpenApiV2,
                part => OpenApiV2Part.Protobuf(OpenApiV2.Merge(OpenApiV2.Document([], ""), part, api.Version)),
                cancel
            ),
            OpenApiV3 = await ReadOpenApiAsync($"/openapi/v3/apis/{api.Version}", api.OpenApiV3, check: null, cancel),
        };
    }

    private async Task<JsonObject?> ReadOpenApiAsync(string path, JsonObject? known, Action<JsonObject>? check, CancellationToken cancel)
    {
        try
        {
            var document = Newest(known, await server.GetAsync(path, cancel));
            if (document != known)
                check?.Invoke(document);
            return document;
        }
        catch (HttpRequestException none) when (none.StatusCode == System.Net.HttpStatusCode.NotFound)
        {
            return null;
        }
        catch (Exception failure) when (!cancel.IsCancellationRequested)
        {
            log.LogWarning("Loading {Path} of APIService {Name} failed: {Error}", path, Document.Name, failure.Message);
            return known;
        }
    }

    private static JsonObject Newest(JsonObject? known, JsonObject found) => JsonNode.DeepEquals(known, found) ? known! : found;
}
