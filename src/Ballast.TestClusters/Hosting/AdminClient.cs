using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Serving;

namespace Ballast.TestClusters.Hosting;

/// <summary>The cluster's own requests. They are plain JSON, because manifests have kinds that no model knows.</summary>
internal sealed class AdminClient : IDisposable
{
    public const string UserAgent = "ballast-test-cluster";

    private readonly X509Certificate2 _certificate;
    private readonly HttpClient _http;

    public AdminClient(Uri server, string authority, PemPair user, TimeSpan timeout)
    {
        _certificate = user.Load();
        var trust = ServerTrust.Of([X509Certificate2.CreateFromPem(authority)]);
        _http = new HttpTransport { Trust = trust, ClientCertificate = () => _certificate }.CreateClient(timeout);
        _http.BaseAddress = server;
        _http.DefaultRequestHeaders.TryAddWithoutValidation("User-Agent", UserAgent);
    }

    public static string PathOf(string apiVersion) =>
        apiVersion.Split('/', 2) is [var group, var version]
            ? $"/apis/{Uri.EscapeDataString(group)}/{Uri.EscapeDataString(version)}"
            : $"/api/{Uri.EscapeDataString(apiVersion)}";

    public static string PathOf(string apiVersion, string resource, string? ns, string name) =>
        $"{PathOf(apiVersion)}/{(ns is null ? "" : $"namespaces/{Uri.EscapeDataString(ns)}/")}{resource}/{Uri.EscapeDataString(name)}";

    /// <summary>The checks that fail; null if the server is ready.</summary>
    public async Task<string?> NotReadyBecauseAsync(CancellationToken cancel)
    {
        using var response = await _http.GetAsync("/readyz", cancel);
        return response.IsSuccessStatusCode ? null : await response.Content.ReadAsStringAsync(cancel);
    }

    /// <summary>Null if it is not found.</summary>
    public Task<JsonObject?> FindAsync(string path, CancellationToken cancel) =>
        SendAsync(HttpMethod.Get, path, null, HttpStatusCode.NotFound, cancel);

    public Task ApplyAsync(string path, JsonObject document, CancellationToken cancel) =>
        SendAsync(HttpMethod.Patch, $"{path}?fieldManager={UserAgent}&force=true&fieldValidation=Strict", document, null, cancel);

    /// <summary>Reads, changes and writes, until nobody has written in between.</summary>
    public async Task UpdateAsync(string path, Action<JsonObject> change, CancellationToken cancel)
    {
        JsonObject current;
        do
        {
            current = (await SendAsync(HttpMethod.Get, path, null, null, cancel))!;
            change(current);
        } while (await SendAsync(HttpMethod.Put, path, current, HttpStatusCode.Conflict, cancel) is null);
    }

    public async Task<string> RequestTokenAsync(string ns, string name, TimeSpan lifetime, CancellationToken cancel)
    {
        var request = new JsonObject { ["spec"] = new JsonObject { ["expirationSeconds"] = (long)lifetime.TotalSeconds } };
        var path = PathOf("v1", "serviceaccounts", ns, name) + "/token";
        return (string)(await SendAsync(HttpMethod.Post, path, request, null, cancel).ConfigureAwait(false))!["status"]!["token"]!;
    }

    public void Dispose()
    {
        _http.Dispose();
        _certificate.Dispose();
    }

    /// <summary>Null if the answer is <paramref name="expected"/>. Every other error is thrown, in the server's words.</summary>
    private async Task<JsonObject?> SendAsync(
        HttpMethod method,
        string path,
        JsonObject? body,
        HttpStatusCode? expected,
        CancellationToken cancel
    )
    {
        var mediaType = method == HttpMethod.Patch ? "application/apply-patch+yaml" : "application/json";
        using var request = new HttpRequestMessage(method, path);
        request.Content = body is null ? null : new ByteArrayContent(Documents.Encode(body)) { Headers = { ContentType = new(mediaType) } };
        using var response = await _http.SendAsync(request, cancel).ConfigureAwait(false);
        if (response.StatusCode == expected)
            return null;
        var text = await response.Content.ReadAsStringAsync(cancel).ConfigureAwait(false);
        var answer = text.StartsWith('{') ? JsonNode.Parse(text, null, JsonText.Stored)!.AsObject() : null;
        return response.IsSuccessStatusCode ? answer : throw new TestClusterException((string?)answer?["message"] ?? text.Trim());
    }
}
