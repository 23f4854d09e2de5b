using System.Net;
using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Serving;

/// <summary>
/// Tells load balancers whether this node has endpoints of a Service with <c>externalTrafficPolicy: Local</c>. For one caller at a time.
/// </summary>
internal sealed class HealthCheckPorts(Func<bool> proxyIsHealthy, ILoggerFactory logs)
{
    private readonly Dictionary<ObjectKey, Check> _wanted = [];
    private readonly Dictionary<IPEndPoint, PlainServer> _servers = [];
    private readonly HashSet<IPEndPoint> _busy = [];
    private volatile Dictionary<int, Check> _published = [];

    /// <summary>A port cannot be opened, and why. Raised once, not at every attempt.</summary>
    public event Action<ObjectKey, string>? Failed;

    public void Set(ObjectKey service, int port, int localEndpoints) => _wanted[service] = new(service, port, localEndpoints);

    public void Remove(ObjectKey service) => _wanted.Remove(service);

    /// <summary>Puts the changes into effect on these addresses. A port that is in use is tried again on the next call.</summary>
    public async Task ListenAsync(IReadOnlyList<IPAddress> addresses)
    {
        _published = _wanted.Values.DistinctBy(check => check.Port).ToDictionary(check => check.Port);
        var endpoints = (from port in _published.Keys from address in addresses select new IPEndPoint(address, port)).ToList();
        _busy.IntersectWith(endpoints);
        foreach (var endpoint in _servers.Keys.Except(endpoints).ToList())
        {
            await _servers[endpoint].DisposeAsync();
            _servers.Remove(endpoint);
        }
        foreach (var endpoint in endpoints.Where(e => !_servers.ContainsKey(e)))
        {
            try
            {
                _servers[endpoint] = await PlainServer.StartAsync(endpoint, AnswerAsync, logs);
            }
            catch (UsageException failure)
            {
                if (!_busy.Add(endpoint))
                    continue;
                var service = _published[endpoint.Port].Service;
                logs.CreateLogger<HealthCheckPorts>().LogError("No health check for {Service}: {Message}", service, failure.Message);
                Failed?.Invoke(service, failure.Message);
            }
        }
    }

    private Task AnswerAsync(HttpContext http)
    {
        var check = _published.GetValueOrDefault(http.Connection.LocalPort);
        var healthy = proxyIsHealthy();
        http.Response.Headers["X-Load-Balancing-Endpoint-Weight"] = $"{check.LocalEndpoints}";
        var details = new JsonObject
        {
            ["service"] = new JsonObject { ["namespace"] = check.Service.Namespace, ["name"] = check.Service.Name },
            ["localEndpoints"] = check.LocalEndpoints,
            ["serviceProxyHealthy"] = healthy,
        };
        return PlainServer.AnswerAsync(http, healthy && check.LocalEndpoints > 0, details);
    }

    private readonly record struct Check(ObjectKey Service, int Port, int LocalEndpoints);
}
