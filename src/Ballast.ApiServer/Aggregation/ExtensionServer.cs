using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Handlers.Connect;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Aggregation;

/// <summary>How this server introduces itself and its clients to extension API servers.</summary>
/// <param name="Certificate"><c>--proxy-client-cert-file</c>; null for none.</param>
/// <param name="Headers">The <c>--requestheader-*</c> flags.</param>
/// <param name="RejectsRedirects"><c>--aggregator-reject-forwarding-redirect</c>.</param>
internal sealed record ProxyIdentity(Func<X509Certificate2>? Certificate, RequestHeaderOptions Headers, bool RejectsRedirects);

/// <summary>The connections to the server behind one APIService.</summary>
internal sealed class ExtensionServer(JsonObject spec, BackendConnections connections, ProxyIdentity proxy)
{
    private const int MaxDocumentBytes = 16 * 1024 * 1024;
    private static readonly TimeSpan DocumentTimeout = TimeSpan.FromSeconds(5);
    private static readonly UserInfo Aggregator = new("system:kube-aggregator", ["system:masters"]);

    private readonly Lazy<HttpMessageHandler> _connections = new(() => connections.Open(spec, proxy.Certificate));

    /// <summary>Passes the request on and the answer back, watches and upgraded connections too.</summary>
    public async Task ForwardAsync(ApiRequest request)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            request.Cancel,
            request.Info.IsLongRunning ? request.Draining : default
        );
        try
        {
            using var http = new HttpMessageInvoker(As(request.User), disposeHandler: false);
            request.Http.Request.Headers["Audit-Id"] = request.Http.Response.Headers["Audit-Id"];
            await HttpForwarding.ForwardAsync(
                http,
                request.Http,
                Url(request.Info.Path, request.Http.Request.QueryString.Value),
                (answer, _) => Task.FromResult(proxy.RejectsRedirects ? HttpForwarding.RefusalOfRedirect(answer) : null),
                links: null,
                end.Token
            );
        }
        catch (OperationCanceledException)
            when (request.Draining.IsCancellationRequested && request.Info.IsLongRunning && request.Http.Response.HasStarted)
        {
            // As with this server's own watches, the client continues at another one.
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            throw StatusException.ServiceUnavailable($"error trying to reach service: {failure.Message}");
        }
    }

    /// <exception cref="HttpRequestException">The server did not answer with a JSON object in time.</exception>
    public async Task<JsonObject> GetAsync(string path, CancellationToken cancel, string accept = MediaTypes.Json)
    {
        using var http = new HttpClient(As(Aggregator), disposeHandler: false)
        {
            Timeout = DocumentTimeout,
            MaxResponseContentBufferSize = MaxDocumentBytes,
        };
        http.DefaultRequestHeaders.Accept.ParseAdd(accept);
        try
        {
            return JsonText.Parse(await http.GetByteArrayAsync(Url(path, ""), cancel)) as JsonObject
                ?? throw new FormatException("not a JSON object");
        }
        catch (Exception failure) when (failure is FormatException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            throw failure is FormatException
                ? new HttpRequestException(HttpRequestError.InvalidResponse, failure.Message)
                : new("context deadline exceeded");
        }
    }

    /// <summary>The APIResourceList of the version. A server that answers without one is asked for the aggregated form.</summary>
    /// <inheritdoc cref="GetAsync"/>
    public async Task<JsonObject> DiscoverAsync(GroupVersion version, CancellationToken cancel)
    {
        try
        {
            var list = await GetAsync($"/apis/{version}", cancel);
            return list.ContainsKey("resources") ? list : await FindAggregatedAsync(version, cancel) ?? list;
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.InvalidResponse)
        {
            if (await FindAggregatedAsync(version, cancel) is { } entry)
                return entry;
            throw;
        }
    }

    private async Task<JsonObject?> FindAggregatedAsync(GroupVersion version, CancellationToken cancel)
    {
        try
        {
            var groups = await GetAsync("/apis", cancel, "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList");
            return groups
                .Objects("items")
                .Where(group => group.Text("metadata", "name") == version.Group)
                .SelectMany(group => group.Objects("versions"))
                .FirstOrDefault(entry => entry.Text("version") == version.Version);
        }
        catch (HttpRequestException)
        {
            return null; // servers need not have this form
        }
    }

    private IdentityHandler As(UserInfo user) => new(user, proxy.Headers, _connections.Value);

    /// <summary>
    /// Every segment is escaped, so the server gets the path that was authorized. An endpoint takes the place of the host.
    /// </summary>
    private static Uri Url(string path, string? query) =>
        new UriBuilder(Uri.UriSchemeHttps, "service.invalid")
        {
            Path = string.Join('/', path.Split('/').Select(Uri.EscapeDataString)),
            Query = query,
        }.Uri;
}
