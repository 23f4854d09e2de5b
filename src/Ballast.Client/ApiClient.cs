using System.Net;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase;
using k8s;
using k8s.Authentication;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Client;

/// <summary>
/// A connection to the API. <see cref="Resources{T}()"/> has the verbs for each kind. Thread-safe; one per component is enough.
/// </summary>
/// <remarks>
/// Error responses are thrown as <see cref="HttpOperationException"/>, whose <see cref="ApiErrors"/> members say what went
/// wrong; a server that could not be reached is an <see cref="HttpRequestException"/>.
/// The package's own client is not used: it has thousands of methods, and every process would load them all at its start.
/// </remarks>
public sealed class ApiClient : IDisposable
{
    private readonly ServiceClientCredentials? _credentials;
    private readonly string? _serverName;

    /// <param name="config">Where the API is, and the credentials that go into headers.</param>
    /// <param name="transport">Sends the requests; disposed with the client.</param>
    /// <param name="userAgent">The component's name.</param>
    public ApiClient(KubernetesClientConfiguration config, HttpMessageHandler transport, string userAgent)
    {
        BaseUri = new(config.Host.TrimEnd('/') + "/");
        UserAgent = userAgent;
        _serverName = config.TlsServerName;
        _credentials = config switch
        {
            { TokenProvider: { } renewed } => new TokenCredentials(renewed),
            { AccessToken.Length: > 0 } => new TokenCredentials(config.AccessToken),
            { Username.Length: > 0 } => new BasicAuthenticationCredentials { UserName = config.Username, Password = config.Password },
            _ => null,
        };
        HttpClient = new HttpClient(transport) { Timeout = Timeout.InfiniteTimeSpan };
        HttpClient.DefaultRequestHeaders.TryAddWithoutValidation("User-Agent", userAgent);
    }

    /// <summary>Ends with a slash.</summary>
    public Uri BaseUri { get; }

    public string UserAgent { get; }

    /// <summary>The connections, with the client certificate but without credentials that go into headers.</summary>
    public HttpClient HttpClient { get; }

    public void Dispose() => HttpClient.Dispose();

    /// <summary>The verbs on a kind of the KubernetesClient package.</summary>
    public ResourceClient<T> Resources<T>()
        where T : class, IKubernetesObject<V1ObjectMeta> => new(this, KindOf<T>.Resource, KindOf<T>.Kind);

    /// <summary>As <see cref="Resources{T}()"/>, through the kind's beta if its <c>v1</c> came after <paramref name="version"/>.</summary>
    public ResourceClient<T> Resources<T>(KubernetesVersion version)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        version.BetaOf(KindOf<T>.Resource.Group, KindOf<T>.Resource.Resource) is { } beta
            ? new(this, KindOf<T>.Resource with { Version = beta }, KindOf<T>.Kind with { Version = beta })
            : Resources<T>();

    /// <summary>The verbs on any kind's metadata alone; the server leaves spec and status out of its answers.</summary>
    public ResourceClient<PartialObjectMetadata> MetadataOf(GroupVersionResource resource) => new(this, resource, kind: null);

    /// <summary>Sends one request and returns the successful response with its body unread.</summary>
    /// <exception cref="HttpRequestException">Among others: a name would escape its path segment.</exception>
    internal async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        HttpContent? body,
        string accept,
        CancellationToken cancel
    ) => await SendAsync(RequestOf(method, path, body, accept), cancel);

    private HttpRequestMessage RequestOf(HttpMethod method, string path, HttpContent? body, string accept)
    {
        var request = new HttpRequestMessage(method, UriOf(path)) { Version = HttpVersion.Version20, Content = body };
        request.Headers.TryAddWithoutValidation("Accept", accept);
        return request;
    }

    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        // The server's certificate is checked against this header.
        if (_serverName is { Length: > 0 })
            request.Headers.Host = _serverName;
        if (_credentials is not null)
            await _credentials.ProcessHttpRequestAsync(request, cancel);
        var response = await HttpClient.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
        if (response.IsSuccessStatusCode || (response.StatusCode == HttpStatusCode.NotModified && request.Headers.IfNoneMatch.Count > 0))
            return response;
        using (response)
        {
            var answer = await response.Content.ReadAsStringAsync(cancel);
            throw new HttpOperationException($"the server answered {(int)response.StatusCode} {response.StatusCode}: {answer}")
            {
                Request = new(request, ""),
                Response = new(response, answer),
            };
        }
    }

    /// <summary>GETs a path that is not a resource (discovery, /version) and reads its JSON.</summary>
    public async Task<T> GetAsync<T>(string path, CancellationToken cancel)
    {
        using var response = await SendAsync(HttpMethod.Get, path, null, "application/json", cancel);
        await using var stream = await Json.BufferAsync(response, cancel);
        return JsonCodec.Api.Deserialize<T>(stream)!;
    }

    /// <summary>Like <see cref="GetAsync"/>, and null if the path is not served.</summary>
    public async Task<T?> FindAsync<T>(string path, CancellationToken cancel)
        where T : class
    {
        try
        {
            return await GetAsync<T>(path, cancel);
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            return null;
        }
    }

    /// <summary>The document's entity tag; null if it has none. The server sends no body while that is <paramref name="known"/>.</summary>
    public async Task<string?> GetEntityTagAsync(string path, string accept, string? known, CancellationToken cancel)
    {
        var request = RequestOf(HttpMethod.Get, path, null, accept);
        if (known is not null)
            request.Headers.IfNoneMatch.Add(new(known));
        using var response = await SendAsync(request, cancel);
        return response.StatusCode == HttpStatusCode.NotModified ? known : response.Headers.ETag?.Tag;
    }

    /// <summary>GETs a path that serves text (/metrics, /readyz). The caller reads the body and disposes of the response.</summary>
    public Task<HttpResponseMessage> GetRawAsync(string path, CancellationToken cancel) =>
        SendAsync(HttpMethod.Get, path, null, "*/*", cancel);

    /// <summary>POSTs to a path that is not a resource. The caller reads the body and disposes of the response.</summary>
    public Task<HttpResponseMessage> PostRawAsync(string path, HttpContent body, CancellationToken cancel) =>
        SendAsync(HttpMethod.Post, path, body, "*/*", cancel);

    /// <summary>POSTs to a path that is not a resource, without a body.</summary>
    public async Task PostAsync(string path, CancellationToken cancel) =>
        (await SendAsync(HttpMethod.Post, path, null, "*/*", cancel)).Dispose();

    /// <summary>
    /// Names in a path may be untrusted. One like <c>..</c> could reach a resource that this client may access but the
    /// name's author may not.
    /// </summary>
    private Uri UriOf(string path)
    {
        var uri = new Uri(BaseUri, path);
        return uri.AbsolutePath.EndsWith(path.Split('?')[0], StringComparison.Ordinal)
            ? uri
            : throw new HttpRequestException($"the path \"{path}\" has a name in it that no object can have");
    }

    private static class KindOf<T>
    {
        public static readonly GroupVersionKind Kind;
        public static readonly GroupVersionResource Resource;

        static KindOf()
        {
            var entity = (KubernetesEntityAttribute?)Attribute.GetCustomAttribute(typeof(T), typeof(KubernetesEntityAttribute))
                ?? throw new InvalidOperationException($"{typeof(T)} is not a Kubernetes API kind");
            Kind = new(entity.Group, entity.ApiVersion, entity.Kind);
            // The package does not know the plural of a kind that shares its name with a nested type of another kind (ResourceClaim).
            var plural = string.IsNullOrEmpty(entity.PluralName) ? entity.Kind.ToLowerInvariant() + "s" : entity.PluralName;
            Resource = new(entity.Group, entity.ApiVersion, plural);
        }
    }
}
