using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Handlers.Connect;

/// <summary>The <c>proxy</c> of a resource: passes any request on, and keeps the client below the proxy's path.</summary>
internal abstract class ProxySubresource(string resource, HttpMessageInvoker http) : IConnectSubresource
{
    public bool TakesAnyMethod => true;

    public virtual bool NeedsCreate(HttpContext context) => false;

    public async Task ConnectAsync(HttpContext context, ResourceRequest request, JsonObject options, CancellationToken cancel)
    {
        var asked = context.Request;
        var path = ProxyTarget.PathIn(options);
        var target = await LocateAsync(request, path, asked.QueryString, cancel);
        var root = RootOf(request);
        // Relative links need the slash at the end.
        if (path.Length == 0 && asked is { Method: "GET" or "HEAD", Path.Value: not [.., '/'] } && !HttpUpgrade.IsRequested(context))
            context.Response.Redirect($"{root}/{asked.QueryString.ToUriComponent()}", permanent: true);
        else
            await HttpForwarding.ForwardAsync(http, context, target, null, new(root, target.Authority, asked.Host), cancel);
    }

    /// <summary>The URL of <paramref name="path"/> at the backend.</summary>
    protected abstract Task<Uri> LocateAsync(ResourceRequest request, string path, QueryString query, CancellationToken cancel);

    // Not taken from the request's path: it is written into pages, and must need no further escaping.
    private string RootOf(ResourceRequest request) =>
        $"/api/v1/{(request.Namespace.Length > 0 ? $"namespaces/{request.Namespace}/" : "")}{resource}/"
        + $"{string.Join(':', request.Name.Split(':').Select(Uri.EscapeDataString))}/proxy";
}

/// <summary><c>nodes/proxy</c>: the kubelet's own paths.</summary>
internal sealed class NodeProxy(KubeletConnection kubelets) : ProxySubresource("nodes", kubelets.Http)
{
    // The kubelet upgrades connections only for exec, attach and port-forward.
    public override bool NeedsCreate(HttpContext context) => HttpUpgrade.IsRequested(context);

    protected override Task<Uri> LocateAsync(ResourceRequest request, string path, QueryString query, CancellationToken cancel) =>
        kubelets.LocateAsync(ProxyTarget.Parse(request.Name).Name, path, query, cancel);
}

/// <summary><c>pods/proxy</c>: a port of the pod.</summary>
internal sealed class PodProxy(IResourceCatalog catalog, HttpMessageInvoker http) : ProxySubresource("pods", http)
{
    protected override async Task<Uri> LocateAsync(ResourceRequest request, string path, QueryString query, CancellationToken cancel)
    {
        var target = ProxyTarget.Parse(request.Name);
        var store = catalog.Find(new GroupResource("", "pods")) ?? throw StatusException.PathNotFound();
        var stored = await store.Objects.FindAsync($"{request.Namespace}/{target.Name}", cancel)
            ?? throw StatusException.NotFound(store.Definition.GroupResource, target.Name);
        var pod = stored.ToDocument();
        var address = (pod["status"] as JsonObject)?.StringAt("podIP") is { Length: > 0 } ip
            ? ip
            : throw StatusException.BadRequest("address not allowed");
        return new ForwardTarget(target.Scheme, address, PortOf(pod, target.Port)).Uri(path, query);
    }

    /// <summary>A number, or the name of one of the pod's ports; if none is asked for, the pod's first.</summary>
    internal static long PortOf(JsonObject pod, string asked)
    {
        if (long.TryParse(asked, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return number;
        var ports = ((pod["spec"] as JsonObject)?["containers"] as JsonArray ?? [])
            .OfType<JsonObject>()
            .SelectMany(c => c["ports"] as JsonArray ?? [])
            .OfType<JsonObject>();
        if (asked.Length == 0)
            return ports.FirstOrDefault()?.LongAt("containerPort") ?? 80;
        return ports.FirstOrDefault(p => p.StringAt("name") == asked)?.LongAt("containerPort")
            ?? throw StatusException.BadRequest($"invalid port \"{asked}\"");
    }
}

/// <summary><c>services/proxy</c>: a port of one of the Service's ready pods.</summary>
internal sealed class ServiceProxy(IResourceCatalog catalog, HttpMessageInvoker http) : ProxySubresource("services", http)
{
    protected override async Task<Uri> LocateAsync(ResourceRequest request, string path, QueryString query, CancellationToken cancel)
    {
        var target = ProxyTarget.Parse(request.Name);
        var services = catalog.Find(new GroupResource("", "services")) ?? throw StatusException.PathNotFound();
        var service = (
            await services.Objects.FindAsync($"{request.Namespace}/{target.Name}", cancel)
            ?? throw StatusException.NotFound(services.Definition.GroupResource, target.Name)
        ).ToDocument();
        var portName = PortNameOf(service, target.Port);
        var ready = await new ServiceResolver(catalog).ReadyAsync(new(request.Namespace, target.Name, 0), portName, cancel);
        foreach (var (address, port, pod) in ready.Shuffle())
        {
            if (
                pod.Text("namespace") == request.Namespace
                && await HasAddressAsync($"{request.Namespace}/{pod.Text("name")}", address, cancel)
            )
                return new ForwardTarget(target.Scheme, address, port).Uri(path, query);
        }
        throw StatusException.ServiceUnavailable($"no endpoints available for service \"{target.Name}\"");
    }

    /// <summary>Whoever may write endpoints could otherwise reach any host through this server.</summary>
    private async Task<bool> HasAddressAsync(string pod, string address, CancellationToken cancel) =>
        await catalog.Find(new GroupResource("", "pods"))!.Objects.GetAsync(pod, ReadConsistency.Any, cancel) is { } found
        && found.ToDocument().Object("status") is var status
        && (status.Text("podIP") == address || status.Objects("podIPs").Any(own => own.Text("ip") == address));

    /// <summary>Maps a service port number to its name, which the endpoints use.</summary>
    private static string PortNameOf(JsonObject service, string asked)
    {
        var ports = ((service["spec"] as JsonObject)?["ports"] as JsonArray ?? []).OfType<JsonObject>().ToList();
        var found =
            asked.Length == 0 && ports.Count == 1
                ? ports[0]
                : ports.FirstOrDefault(p =>
                    p.StringAt("name") == asked || p.LongAt("port")?.ToString(CultureInfo.InvariantCulture) == asked
                );
        return found is null
            ? throw StatusException.ServiceUnavailable($"no service port \"{asked}\" found for service \"{service.Name}\"")
            : found.StringAt("name") ?? "";
    }
}

/// <summary>The parsed name in a proxy path: <c>name</c>, <c>name:port</c> or <c>scheme:name:port</c>.</summary>
internal readonly record struct ProxyTarget(string Scheme, string Name, string Port)
{
    /// <summary>The path that a proxy's options ask for, without its leading slash.</summary>
    public static string PathIn(JsonObject options) => options.Text("path") is ['/', .. var rest] ? rest : options.Text("path");

    /// <exception cref="StatusException">BadRequest: the name has none of these forms.</exception>
    public static ProxyTarget Parse(string text) =>
        text.Split(':') switch
        {
            [var name] => new("http", name, ""),
            [var name, var port] => new("http", name, port),
            ["http" or "https" or "", var name, var port] => new(
                text.StartsWith("https:", StringComparison.Ordinal) ? "https" : "http",
                name,
                port
            ),
            _ => throw StatusException.BadRequest($"invalid proxy request \"{text}\""),
        };
}
