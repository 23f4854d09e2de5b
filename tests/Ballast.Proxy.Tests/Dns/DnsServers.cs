using System.Net;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Dns;
using Ballast.Proxy.Tests.Fixtures;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.Dns;

/// <summary>A node's DNS server. The machine's first resolver is dead; its second has the same Services under example.test.</summary>
public sealed class DnsServers : IAsyncLifetime
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TestApi _api = new();
    private readonly SharedInformerFactory _informers;
    private readonly DnsServer _outside;

    public DnsServers()
    {
        var context = new ComponentContext(NullLoggerFactory.Instance, TimeProvider.System);
        _informers = new(_api.Client, context.Time, context.Logs);
        var (catalog, address) = (new ServiceCatalog(_informers), IPAddress.Parse("127.0.0.55"));
        var (outside, inside) = (DnsNode.Options("example.test"), DnsNode.Options("cluster.local"));
        Isolated = new(new(outside, catalog), outside, () => [], context);
        _outside = new(outside.Listen, Isolated, context);
        Node = new(inside.Listen, new(new(inside, catalog), inside, () => [new(address, 1), _outside.Endpoint], context), context);
    }

    internal DnsServer Node { get; }

    /// <summary>That of example.test, which asks nobody else.</summary>
    internal NameResolver Isolated { get; }

    public async ValueTask InitializeAsync()
    {
        await _api.PutAsync<V1Service>("web", "spec: {clusterIPs: [10.96.0.5, 'fd02::5'], ports: [{name: http, port: 80}]}");
        foreach (var headless in new[] { "db", "empty", "many" })
            await _api.PutAsync<V1Service>(headless, "spec: {clusterIP: None}");
        await _api.PutAsync<V1EndpointSlice>(
            "db",
            """
            ports: [{name: sql, port: 5432}], endpoints: [
            {addresses: [10.244.1.2], hostname: db-0}, {addresses: [10.244.1.3]},
            {addresses: [10.244.1.4], hostname: db-2, conditions: {ready: false}}]
            """,
            labels: "kubernetes.io/service-name: db, service.kubernetes.io/headless: ''"
        );
        await _api.EndpointsAsync("many", string.Join(',', Enumerable.Range(1, 100).Select(i => $"{{addresses: [10.244.2.{i}]}}")));
        await _api.EndpointsAsync("web", "{addresses: [10.244.3.1]}, {addresses: [10.244.1.2]}");
        await _api.EndpointsAsync("web", "{addresses: ['fd01:1::']}", version: 6);
        await _api.PutAsync<V1Service>("huge", "spec: {clusterIP: None}");
        await _api.EndpointsAsync(
            "huge",
            string.Join(',', Enumerable.Range(0, 300).Select(i => $"{{addresses: [10.9.{i / 99}.{i % 99}]}}"))
        );
        await AliasAsync("crowd", "huge.default.svc.example.test");
        await AliasAsync("chain", "near.default.svc.cluster.local");
        await AliasAsync("onward", "inner.default.svc.example.test");
        await AliasAsync("inner", "web.default.svc.example.test");
        await AliasAsync("numeric", "192.0.2.1");
        await AliasAsync("near", "web.default.svc.cluster.local.");
        await AliasAsync("far", "web.default.svc.example.test");
        await AliasAsync("circle", "circle.default.svc.cluster.local");
        await AliasAsync("long", new string('x', 200));
        _informers.Start(_stop.Token);
        await _informers.WaitForSyncAsync(_stop.Token);
        _ = Task.WhenAll(Node.RunAsync(_stop.Token), _outside.RunAsync(_stop.Token));

        // Every answer is given while the API is away.
        _api.Server.Intercept = (_, _) => throw new HttpRequestException("nobody is there");
        _api.Server.EndWatches(cleanly: false);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _informers.Completion;
        Node.Dispose();
        _outside.Dispose();
        _api.Dispose();
        _stop.Dispose();
    }

    private Task AliasAsync(string name, string target) =>
        _api.PutAsync<V1Service>(name, $"spec: {{type: ExternalName, externalName: {target}}}");
}
