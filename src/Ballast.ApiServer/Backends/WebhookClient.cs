using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Metrics;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Backends;

/// <summary>Posts reviews to one webhook and checks the envelope of its answers. Safe for concurrent use.</summary>
/// <param name="config">The webhook's <c>clientConfig</c>.</param>
/// <param name="timeout">For a whole call.</param>
/// <param name="connections">First used by the first call.</param>
internal sealed class WebhookClient(JsonObject config, TimeSpan timeout, BackendConnections connections, TimeProvider time)
{
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(30);

    private const int MaxAnswerBytes = 32 * 1024 * 1024;

    private static readonly TimeSpan SuspiciousDelay = TimeSpan.FromSeconds(2);

    private HttpClient? _http;

    /// <summary>Null if the webhook has a URL.</summary>
    public ServiceReference? Service { get; } = config.Object("service") is { } service ? ServiceReference.Read(service) : null;

    /// <summary>Finds the credentials for the webhook's URL; null to send none.</summary>
    public Func<Uri, ClientCredentials?>? Credentials { get; init; }

    /// <summary>As in the label of its series.</summary>
    public string Host => field ??= Uri.TryCreate(Url, UriKind.Absolute, out var url) ? url.Authority : "";

    private string Url =>
        field ??= Service is null
            ? WithSingleSlashes(config.Text("url"))
            : $"https://{Service.Host}:{Service.Port}{new PathString("/" + config.Text("service", "path").TrimStart('/'))}";

    /// <param name="kind">The review's kind.</param>
    /// <param name="request">The review's <c>request</c>; gets its <c>uid</c> here.</param>
    /// <param name="connectWithin">Gives up early if there is no connection by then; null waits for the whole timeout.</param>
    /// <param name="cancel">Ends the call.</param>
    /// <returns>The review's <c>response</c>.</returns>
    /// <exception cref="WebhookException">There was no usable response.</exception>
    public async Task<JsonObject> ReviewAsync(GroupVersionKind kind, JsonObject request, TimeSpan? connectWithin, CancellationToken cancel)
    {
        var uid = Guid.NewGuid().ToString();
        request.Insert(0, "uid", uid);
        var review = new JsonObject
        {
            ["kind"] = kind.Kind,
            ["apiVersion"] = kind.GroupVersion.ToString(),
            ["request"] = request,
        };
        var answer = await PostAsync(Documents.Encode(review), connectWithin ?? timeout, cancel);

        var response = answer.Object("response") ?? throw InvalidResponse("webhook response was absent");
        if (kind.Version == "v1beta1")
            return response;
        if (GroupVersion.Parse(answer.Text("apiVersion")).WithKind(answer.Text("kind")) is var answered && answered != kind)
            throw InvalidResponse($"expected webhook response of {kind}, got {answered}");
        return response.Text("uid") == uid
            ? response
            : throw InvalidResponse($"expected response.uid=\"{uid}\", got \"{response.Text("uid")}\"");
    }

    public static WebhookException InvalidResponse(string why) => new($"received invalid webhook response: {why}");

    private async Task<JsonObject?> PostAsync(byte[] review, TimeSpan connectWithin, CancellationToken cancel)
    {
        using var answering = new CancellationTokenSource(timeout, time);
        using var connecting = new CancellationTokenSource(connectWithin, time);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(cancel, answering.Token, connecting.Token);
        using var content = new ReviewContent(review, connecting) { Headers = { ContentType = new("application/json") } };
        var started = time.GetTimestamp();
        var url = $"{Url}?timeout={RequestDeadline.SecondsWithin(timeout, time)}s";
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(url)) { Content = content };
            var credentials = Credentials?.Invoke(request.RequestUri!);
            request.Headers.Authorization = credentials?.Authorization();
            var http = LazyInitializer.EnsureInitialized(ref _http, () =>
                new HttpClient(new RequestMetricsHandler(time, connections.Open(config, credentials?.Certificate)))
                {
                    MaxResponseContentBufferSize = MaxAnswerBytes,
                }
            );
            using var answer = await http.SendAsync(request, any.Token);
            var body = await answer.Content.ReadAsByteArrayAsync(any.Token);
            return answer.IsSuccessStatusCode ? JsonText.Parse(body) as JsonObject : throw Refusal(answer.StatusCode, body);
        }
        catch (Exception failure)
            when (failure
                    is HttpRequestException
                        or UriFormatException
                        or IOException
                        or UnauthorizedAccessException
                        or OperationCanceledException
            )
        {
            // If the host is gone, each idle connection to it would swallow one more request.
            if (content.WasSent && time.GetElapsedTime(started) >= SuspiciousDelay)
                _http = null;
            cancel.ThrowIfCancellationRequested();
            var isTimeout = failure is OperationCanceledException;
            var why = isTimeout ? "context deadline exceeded" : failure.GetBaseException().Message;
            throw new WebhookException($"failed to call webhook: Post \"{url}\": {why}")
            {
                IsUnreachable = !content.WasSent,
                IsTimeout = isTimeout,
            };
        }
        catch (FormatException failure)
        {
            throw InvalidResponse(failure.Message);
        }
    }

    /// <summary>As client-go does. envtest registers <c>https://host//path</c>, which Go's server would answer with a redirect.</summary>
    private static string WithSingleSlashes(string url) =>
        url.Split("://", 2) is [var scheme, var rest]
            ? $"{scheme}://{string.Join('/', rest.Split('/', StringSplitOptions.RemoveEmptyEntries))}{(rest.EndsWith('/') ? "/" : "")}"
            : url;

    private static WebhookException Refusal(HttpStatusCode code, byte[] body)
    {
        var text = System.Text.Encoding.UTF8.GetString(body, 0, Math.Min(body.Length, 256)).Trim();
        return new($"failed to call webhook: the server responded with the status code {(int)code}: \"{text}\"")
        {
            Code = Math.Min((int)code, 600),
        };
    }

    /// <summary>A body is asked for its bytes only once there is a connection.</summary>
    private sealed class ReviewContent(byte[] review, CancellationTokenSource connecting) : ByteArrayContent(review)
    {
        public bool WasSent { get; private set; }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            WasSent = true;
            connecting.CancelAfter(Timeout.InfiniteTimeSpan);
            return base.SerializeToStreamAsync(stream, context, cancellationToken);
        }
    }
}
