using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Http;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Handlers.Connect;

/// <summary>How this server connects to kubelets: their addresses, and its own client identity.</summary>
public sealed class KubeletConnection : IDisposable
{
    private const int DefaultPort = 10250;

    /// <summary>The API's in-cluster DNS name: every API server's certificate has this name, and no kubelet's.</summary>
    private const string ApiServerName = "kubernetes.default.svc";

    private readonly IResourceCatalog _catalog;
    private readonly IReadOnlyList<string> _addressTypes;
    private readonly HttpMessageInvoker _http;

    /// <param name="catalog">Where the Nodes are.</param>
    /// <param name="addressTypes"><c>--kubelet-preferred-address-types</c>, best first.</param>
    /// <param name="own">This server's address.</param>
    /// <param name="clientCertificate">Shown to kubelets; null for none. Asked on every new connection.</param>
    /// <param name="authorities">
    /// What kubelets' certificates are verified against; null if they are not. Asked on every new connection.
    /// </param>
    public KubeletConnection(
        IResourceCatalog catalog,
        IReadOnlyList<string> addressTypes,
        IPAddress own,
        Func<X509Certificate2>? clientCertificate,
        Func<X509Certificate2Collection>? authorities
    )
    {
        _catalog = catalog;
        _addressTypes = addressTypes;
        var trust = authorities is null ? ServerTrust.Any : ServerTrust.Current(() => ServerTrust.Of(authorities()));
        _http = Open(trust);
        Unverified = Open(ServerTrust.Any);

        HttpMessageInvoker Open(ServerTrust trusted) =>
            new(
                new HttpTransport
                {
                    Trust = trusted.Except(presented => IsApiServer(presented) ? "is an API server's, not a kubelet's" : null),
                    ClientCertificate = clientCertificate,
                    Connect = new ForwardConnections(own).ConnectAsync,
                    ConnectTimeout = TimeSpan.FromSeconds(10),
                    // Kubelets see a renewed certificate long before the old one expires.
                    ConnectionLifetime = TimeSpan.FromMinutes(5),
                }.CreateHandler()
            );
    }

    /// <summary>
    /// Sends a request to the kubelet of <paramref name="node"/>, and relays the response, unless <paramref name="refusal"/> turns it into
    /// an error.
    /// </summary>
    /// <param name="context">The request, and where the answer goes.</param>
    /// <param name="node">Its name.</param>
    /// <param name="path">The kubelet path, unescaped, without the leading slash.</param>
    /// <param name="query">The query string to send.</param>
    /// <param name="refusal">Null if every answer is passed on.</param>
    /// <param name="cancel">Ends both sides.</param>
    /// <exception cref="StatusException">NotFound: no such node. ServiceUnavailable: it cannot be reached.</exception>
    public async Task ForwardAsync(
        HttpContext context,
        string node,
        string path,
        QueryString query,
        Func<HttpResponseMessage, CancellationToken, Task<StatusException?>>? refusal,
        CancellationToken cancel
    ) => await HttpForwarding.ForwardAsync(_http, context, await LocateAsync(node, path, query, cancel), refusal, null, cancel);

    /// <summary>The client that kubelets accept.</summary>
    internal HttpMessageInvoker Http => _http;

    /// <summary>The same for any certificate but an API server's. Only logs may ask for it: they help to mend an expired one.</summary>
    internal HttpMessageInvoker Unverified { get; }

    /// <summary>Sends a request of this server's own to a URL from <see cref="LocateAsync"/>.</summary>
    internal Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
        HttpForwarding.SendAsync(_http, request, cancel);

    /// <summary>The URL of a path at the kubelet of <paramref name="node"/>.</summary>
    internal async Task<Uri> LocateAsync(string node, string path, QueryString query, CancellationToken cancel)
    {
        var store = _catalog.Find(new GroupResource("", "nodes")) ?? throw StatusException.PathNotFound();
        var stored = await store.Objects.FindAsync(node, cancel) ?? throw StatusException.NotFound(store.Definition.GroupResource, node);
        return TargetOf(stored.ToDocument()).Uri(path, query);
    }

    public void Dispose()
    {
        _http.Dispose();
        Unverified.Dispose();
    }

    private ForwardTarget TargetOf(JsonObject node)
    {
        var status = node["status"] as JsonObject;
        var addresses = (status?["addresses"] as JsonArray ?? []).OfType<JsonObject>().ToList();
        var address = _addressTypes
            .Select(type => addresses.FirstOrDefault(a => a.StringAt("type") == type)?.StringAt("address"))
            .FirstOrDefault(a => a is { Length: > 0 })
            ?? throw StatusException.ServiceUnavailable(
                $"no preferred addresses found; known addresses of node {node.Name}: "
                    + $"[{string.Join(' ', addresses.Select(a => a.StringAt("address")))}]"
            );
        var port = (status?["daemonEndpoints"]?["kubeletEndpoint"] as JsonObject)?.LongAt("Port") ?? DefaultPort;
        return new("https", address, port);
    }

    /// <summary>A node can claim any address, including one where this server's certificate grants more than kubelet access.</summary>
    private static bool IsApiServer(X509Certificate2 presented) =>
        presented.MatchesHostname(ApiServerName, allowWildcards: false, allowCommonName: false);
}
