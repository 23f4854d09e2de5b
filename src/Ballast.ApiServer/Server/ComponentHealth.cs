using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Http;

namespace Ballast.ApiServer.Server;

/// <summary><c>componentstatuses</c>: the health of etcd and of the local scheduler and controller manager.</summary>
internal sealed class ComponentHealth : IComputedResource, IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, Func<CancellationToken, ValueTask<(bool Healthy, string Message, string Error)>>> _components;
    private readonly HttpClient _http;

    /// <param name="host">The address that this server listens on.</param>
    /// <param name="etcd">Null when etcd answers, else why not.</param>
    public ComponentHealth(IPAddress host, Func<CancellationToken, ValueTask<string?>> etcd)
    {
        // Their certificates may be self-signed. We send them nothing sensitive, and they only return "ok".
        _http = new HttpTransport { Trust = ServerTrust.Any }.CreateClient(Timeout);
        _components = new()
        {
            ["controller-manager"] = cancel => FindAsync(host, 10257, cancel),
            ["etcd-0"] = async cancel => await etcd(cancel) is { } failure ? (false, "", failure) : (true, "ok", ""),
            ["scheduler"] = cancel => FindAsync(host, 10259, cancel),
        };
    }

    public async Task<IReadOnlyList<JsonObject>> ListAsync(string ns, Func<StoredObject, bool> selects, CancellationToken cancel) =>
        await Task.WhenAll(_components.Select(c => CheckAsync(c.Key, c.Value, cancel)));

    public async Task<JsonObject?> GetAsync(string ns, string name, CancellationToken cancel) =>
        _components.TryGetValue(name, out var check) ? await CheckAsync(name, check, cancel) : null;

    public void Dispose() => _http.Dispose();

    private static async Task<JsonObject> CheckAsync(
        string name,
        Func<CancellationToken, ValueTask<(bool Healthy, string Message, string Error)>> check,
        CancellationToken cancel
    )
    {
        var (healthy, message, error) = await check(cancel);
        var condition = new JsonObject { ["type"] = "Healthy", ["status"] = healthy ? "True" : "False" };
        if (message.Length > 0)
            condition["message"] = message;
        if (error.Length > 0)
            condition["error"] = error;
        return new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ComponentStatus",
            ["metadata"] = new JsonObject { ["name"] = name },
            ["conditions"] = new JsonArray(condition),
        };
    }

    /// <summary>On hosts of Ballast a component shares this server's address. With kubeadm it listens on 127.0.0.1.</summary>
    private async ValueTask<(bool Healthy, string Message, string Error)> FindAsync(IPAddress host, int port, CancellationToken cancel)
    {
        if (host.Equals(IPAddress.Any) || host.Equals(IPAddress.IPv6Any))
            host = IPAddress.Loopback;
        var shared = await AskAsync(host, port, cancel);
        if (shared.Healthy || IPAddress.IsLoopback(host))
            return shared;
        return await AskAsync(IPAddress.Loopback, port, cancel) is { Healthy: true } local ? local : shared;
    }

    private async ValueTask<(bool Healthy, string Message, string Error)> AskAsync(IPAddress host, int port, CancellationToken cancel)
    {
        var url = new UriBuilder(Uri.UriSchemeHttps, host.ToString(), port, "/healthz").Uri;
        try
        {
            using var answer = await _http.GetAsync(url, cancel);
            return answer.IsSuccessStatusCode
                ? (true, await answer.Content.ReadAsStringAsync(cancel), "")
                : (false, $"HTTP probe failed with statuscode: {(int)answer.StatusCode}", "");
        }
        catch (HttpRequestException failure)
        {
            return (false, $"Get \"{url}\": {failure.Message}", "");
        }
        catch (TaskCanceledException) when (!cancel.IsCancellationRequested)
        {
            return (false, $"Get \"{url}\": context deadline exceeded", "");
        }
    }
}
