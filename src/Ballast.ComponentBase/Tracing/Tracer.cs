using System.Diagnostics;
using Ballast.ComponentBase.Http;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Ballast.ComponentBase.Tracing;

/// <summary>
/// Sends a component's spans to a collector, by OTLP over gRPC. Every span that is started is sent, so sampling is up to the caller. Spans
/// wait in a bounded queue and are dropped when it is full: a dead collector delays no request.
/// </summary>
public sealed class Tracer : IDisposable
{
    private const string SourcePrefix = "ballast/";

    private readonly ActivitySource _source;
    private readonly TracerProvider _provider;

    /// <param name="service">OpenTelemetry's <c>service.name</c>.</param>
    /// <param name="instance">Its <c>service.instance.id</c>.</param>
    /// <param name="collector">From <see cref="ParseEndpoint"/>.</param>
    public Tracer(string service, string instance, Uri collector)
    {
        _source = new(SourcePrefix + service);
        _provider = Sdk.CreateTracerProviderBuilder()
            .AddSource(_source.Name)
            .SetSampler(new AlwaysOnSampler())
            .ConfigureResource(resource => resource.AddService(service, serviceInstanceId: instance))
            .AddOtlpExporter(otlp =>
            {
                otlp.Endpoint = collector;
                otlp.Protocol = OtlpExportProtocol.Grpc;
                otlp.HttpClientFactory = () => new HttpTransport().CreateClient(TimeSpan.FromMilliseconds(otlp.TimeoutMilliseconds));
            })
            .Build();
    }

    /// <summary>Null unless the text is <c>HOST:PORT</c>. As upstream, the connection has no TLS.</summary>
    public static Uri? ParseEndpoint(string text) =>
        Uri.TryCreate($"tcp://{text}", UriKind.Absolute, out var uri) && uri is { Port: > 0, PathAndQuery: "/", UserInfo: "", Fragment: "" }
            ? new UriBuilder(Uri.UriSchemeHttp, uri.Host, uri.Port).Uri
            : null;

    /// <summary>A span below the current one; null if the current work is not traced.</summary>
    public static Activity? StartChild(string name, ActivityKind kind = ActivityKind.Internal) =>
        Activity.Current is { IsStopped: false, Source: var source } && source.Name.StartsWith(SourcePrefix, StringComparison.Ordinal)
            ? source.StartActivity(name, kind)
            : null;

    /// <summary>Starts this component's outermost span, and makes it the current one.</summary>
    /// <param name="name">Of low cardinality.</param>
    /// <param name="parent">The default begins a new trace. With a trace ID alone, the span is a root of that trace.</param>
    /// <param name="start">When the work began.</param>
    public Activity? Start(string name, ActivityContext parent, DateTimeOffset start)
    {
        // At --v=6 ASP.NET makes an activity from the client's headers, which is neither trusted nor exported.
        Activity.Current = null;
        return _source.StartActivity(name, ActivityKind.Server, parent, startTime: start);
    }

    /// <summary>Sends the last spans, for at most 5 s.</summary>
    public void Dispose()
    {
        _provider.Dispose();
        _source.Dispose();
    }
}
