using System.Buffers;
using System.Diagnostics;
using System.Net;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Handlers;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Tracing;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Server;

/// <summary><c>--tracing-config-file</c> (KEP-647): decides which requests are traced, and which trace each belongs to.</summary>
internal sealed class RequestTracing : IDisposable
{
    private const int Million = 1_000_000;

    /// <summary>As long as Kestrel waits for a handshake.</summary>
    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(10);

    private readonly Tracer _tracer;
    private readonly int _ratePerMillion;
    private readonly TimeProvider _time;

    /// <exception cref="UsageException">The file cannot be read, or is wrong.</exception>
    public RequestTracing(string path, IPAddress instance, ComponentContext context)
    {
        var file = new FlagFile("tracing-config-file", path);
        (var collector, _ratePerMillion) = file.Load(text => file.Parse(text, Read, context));
        _tracer = new("apiserver", instance.ToString(), collector);
        _time = context.Time;
    }

    /// <summary>Looks at a connection's ClientHello before TLS takes over.</summary>
    public async Task NoteConnectionAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var accepted = _time.GetUtcNow();
        var input = connection.Transport.Input;
        try
        {
            using var deadline = new CancellationTokenSource(HelloTimeout, _time);
            var sent = (await input.ReadAtLeastAsync(ConnectionTrace.PrefixLength, deadline.Token)).Buffer;
            if (ConnectionTrace.Of(sent.Slice(0, Math.Min(sent.Length, ConnectionTrace.PrefixLength)).ToArray()) is { } trace)
                connection.Features.Set(new Connection(_tracer, trace, accepted));
            input.AdvanceTo(sent.Start);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            return; // The client has sent nothing, or has left.
        }
        await next(connection);
    }

    /// <summary>Starts the span of a request that arrived <paramref name="age"/> ago; null if it is not sampled.</summary>
    public Activity? Begin(ApiRequest request, UserInfo? user, TimeSpan age)
    {
        var arrived = _time.GetUtcNow() - age;
        var connection = request.Http.Features.Get<Connection>();
        var isFirst = connection?.NoteRequest(arrived) == true;
        var caller = CallerOf(request.Http, user);
        if (!(caller?.TraceFlags.HasFlag(ActivityTraceFlags.Recorded) ?? Random.Shared.Next(Million) < _ratePerMillion))
            return null;

        // Only the first request waited for the connection. Later ones link to it, or one trace would grow for days.
        var opening = connection?.Opening;
        var parent = caller ?? (isFirst ? opening : null);
        var span = _tracer.Start("KubernetesAPI", parent ?? default, arrived);
        if (opening is { } link && link != parent)
            span?.AddLink(new(link));
        return span?.AddEvent(new("authenticated"));
    }

    public static void End(Activity? span, ApiRequest request)
    {
        if (span is null)
            return;
        var http = request.Http;
        var info = request.Info;
        if (request.IsServed)
            span.DisplayName = $"{info.Verb} {info.Resource}/{info.Subresource}".TrimEnd('/');
        span.SetTag("http.request.method", Short(http.Request.Method))
            .SetTag("url.path", Short(info.Path))
            .SetTag("http.response.status_code", http.Response.StatusCode)
            .SetTag("user_agent.original", Short(http.Request.Headers.UserAgent))
            .SetTag("audit-id", Short(http.Response.Headers["Audit-Id"]))
            .SetStatus(http.Response.StatusCode >= 500 ? ActivityStatusCode.Error : ActivityStatusCode.Unset)
            .Dispose();

        static string? Short(string? text) => text?[..Math.Min(text.Length, 512)];
    }

    public void Dispose() => _tracer.Dispose();

    /// <summary>As upstream, only privileged clients can ask for a trace. Anyone else could flood the collector.</summary>
    private static ActivityContext? CallerOf(HttpContext http, UserInfo? user) =>
        ActivityContext.TryParse(http.Request.Headers.TraceParent, http.Request.Headers.TraceState, isRemote: true, out var caller)
        && user?.Groups.Any(group => group is "system:masters" or "system:monitoring") == true
            ? caller
            : null;

    private static (Uri Collector, int RatePerMillion) Read(ConfigurationField document)
    {
        var read = document.OfKind("TracingConfiguration", FlagFile.ServerVersions).As<TracingConfiguration>();
        if (read.SamplingRatePerMillion is < 0 or > Million)
            document["samplingRatePerMillion"].Refuse($"{read.SamplingRatePerMillion} is not between 0 and {Million}");
        var collector = Tracer.ParseEndpoint(read.Endpoint);
        if (collector is null)
            document["endpoint"].Refuse($"\"{read.Endpoint}\" is not HOST:PORT");
        document.File.Check(problems => new FormatException(problems));
        return (collector!, read.SamplingRatePerMillion);
    }

    internal sealed record TracingConfiguration
    {
        public string Endpoint { get; init; } = "localhost:4317";

        public int SamplingRatePerMillion { get; init; }
    }

    /// <summary>Shared by the concurrent requests of one connection.</summary>
    private sealed class Connection(Tracer tracer, ActivityContext trace, DateTimeOffset accepted)
    {
        private Lazy<ActivityContext?>? _opening;

        /// <summary>The span from accepting the connection to its first request. It is only sent if a sampled request needs it.</summary>
        public ActivityContext? Opening => _opening?.Value;

        /// <summary>True for the first request.</summary>
        public bool NoteRequest(DateTimeOffset arrived) =>
            _opening is null && Interlocked.CompareExchange(ref _opening, new(() => Report(arrived)), null) is null;

        private ActivityContext? Report(DateTimeOffset firstRequest)
        {
            using var span = tracer.Start("accept connection", trace, accepted)?.SetEndTime(firstRequest.UtcDateTime);
            return span?.Context;
        }
    }
}
