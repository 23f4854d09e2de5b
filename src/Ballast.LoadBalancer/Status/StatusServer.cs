using System.Net;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Metrics;
using Ballast.ComponentBase.Serving;
using Ballast.LoadBalancer.VirtualAddresses;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.LoadBalancer.Status;

/// <summary>
/// Plain HTTP: <c>/</c> for people, <c>/status</c> (JSON), <c>/watch</c> (that JSON as a line for each change), <c>/metrics</c>,
/// <c>/healthz</c>, <c>/livez</c>, and <c>/readyz</c>, green while any server is ready. <c>/readyz/bgp</c> is the probe of BIRD.
/// </summary>
/// <param name="hasDeparted">Whether the balancer is stopping, and has sent its clients away.</param>
internal sealed class StatusServer(
    IPEndPoint endpoint,
    StatusReport report,
    Func<bool> hasDeparted,
    CollectorRegistry registry,
    ILoggerFactory logs
)
{
    /// <summary>In the answers of <c>/readyz</c>, <c>true</c> or <c>false</c>. Other balancers cannot send their clients away.</summary>
    public const string DepartedHeader = "Ballast-Departed";

    private PlainServer? _server;

    /// <summary>Null without BGP.</summary>
    public BgpMonitor? Bgp { get; init; }

    /// <summary>Null until it is started.</summary>
    public IPEndPoint? Endpoint => _server?.Endpoint;

    /// <exception cref="UsageException">The address cannot be bound.</exception>
    public async Task StartAsync() => _server = await PlainServer.StartAsync(endpoint, HandleAsync, logs);

    public ValueTask StopAsync() => _server?.DisposeAsync() ?? default;

    private Task HandleAsync(HttpContext context) =>
        context.Request.Path.Value switch
        {
            "/" => Answer(context, report.Html(), type: "text/html; charset=utf-8"),
            "/status" => Answer(context, JsonCodec.Web.Serialize(report.Current), type: "application/json; charset=utf-8"),
            "/watch" => WatchAsync(context),
            "/readyz" => AnswerReadyz(context),
            "/readyz/bgp" when Bgp is not null => Bgp.Problem is { } problem
                ? Answer(context, problem, StatusCodes.Status500InternalServerError)
                : Answer(context, "ok"),
            "/healthz" or "/livez" => Answer(context, "ok"),
            "/metrics" => MetricsEndpoint.ServeAsync(context, registry),
            _ => Answer(context, "404 page not found\n", StatusCodes.Status404NotFound),
        };

    private async Task WatchAsync(HttpContext context)
    {
        context.Response.ContentType = "application/jsonl";
        await foreach (var status in report.WatchAsync(context.RequestAborted))
            await context.Response.WriteAsync(JsonCodec.Web.Serialize(status) + "\n", context.RequestAborted);
    }

    private Task AnswerReadyz(HttpContext context)
    {
        var departed = hasDeparted();
        context.Response.Headers[DepartedHeader] = departed ? "true" : "false";
        return departed ? Answer(context, "it is shutting down", StatusCodes.Status500InternalServerError)
            : report.AnyReady ? Answer(context, "ok")
            : Answer(context, "no server is ready", StatusCodes.Status500InternalServerError);
    }

    private static Task Answer(
        HttpContext context,
        string text,
        int code = StatusCodes.Status200OK,
        string type = "text/plain; charset=utf-8"
    )
    {
        context.Response.StatusCode = code;
        context.Response.ContentType = type;
        return context.Response.WriteAsync(text);
    }
}
