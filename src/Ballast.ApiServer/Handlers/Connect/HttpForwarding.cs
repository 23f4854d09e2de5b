using System.Buffers;
using System.Net;
using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Ballast.ApiServer.Handlers.Connect;

/// <summary>Proxies a request and streams the response back, so that a followed log arrives line by line.</summary>
internal static class HttpForwarding
{
    private const string ForwardedUri = "X-Forwarded-Uri";

    // Hop-by-hop headers, and those meant only for this server: the backend must not see a client's credentials.
    private static readonly HashSet<string> NotPassedOn = new(StringComparer.OrdinalIgnoreCase)
    {
        "Host",
        "Connection",
        "Keep-Alive",
        "Proxy-Authenticate",
        "Proxy-Authorization",
        "Proxy-Connection",
        "TE",
        "Trailer",
        "Transfer-Encoding",
        "Upgrade",
        "Authorization",
        "Content-Length",
        "Accept-Encoding",
        "HTTP2-Settings",
    };

    // Identity headers. A pod that trusts this server would believe them.
    private static readonly string[] Identities = ["Impersonate-", "X-Remote-"];

    /// <param name="http">The client that sends the request.</param>
    /// <param name="context">The request, and where the answer goes.</param>
    /// <param name="target">The destination.</param>
    /// <param name="refusal">Converts a response that must not be forwarded into a Status; null to forward all.</param>
    /// <param name="links">Rewrites redirects and the links of pages; null to leave them.</param>
    /// <param name="cancel">Ends both sides.</param>
    /// <exception cref="StatusException">
    /// ServiceUnavailable: the other side cannot be reached; or what <paramref name="refusal"/> made.
    /// </exception>
    public static async Task ForwardAsync(
        HttpMessageInvoker http,
        HttpContext context,
        Uri target,
        Func<HttpResponseMessage, CancellationToken, Task<StatusException?>>? refusal,
        ProxyLinks? links,
        CancellationToken cancel
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), target) { Version = HttpVersion.Version11 };
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true)
            request.Content = new StreamContent(context.Request.Body);
        foreach (var (name, values) in context.Request.Headers)
        {
            if (
                NotPassedOn.Contains(name)
                || name.StartsWith(':')
                || Identities.Any(i => name.StartsWith(i, StringComparison.OrdinalIgnoreCase))
            )
                continue;
            if (!request.Headers.TryAddWithoutValidation(name, values.AsEnumerable()))
                request.Content?.Headers.TryAddWithoutValidation(name, values.AsEnumerable());
        }

        if (links is not null)
        {
            request.Headers.Remove(ForwardedUri);
            request.Headers.TryAddWithoutValidation(ForwardedUri, links.Root + target.AbsolutePath);
        }
        var upgrade = HttpUpgrade.IsRequested(context);
        if (upgrade)
            HttpUpgrade.Request(request, context.Request.Headers.Upgrade.ToString());

        using var answer = await SendAsync(http, request, cancel);
        if (refusal is not null && await refusal(answer, cancel) is { } refused)
            throw refused;
        if (upgrade && RefusalOfRedirect(answer) is { } redirect)
            throw redirect;
        // Only an upgrade that the backend accepted becomes a tunnel. Otherwise the client could go on as this server (CVE-2018-1002105).
        if (answer.StatusCode != HttpStatusCode.SwitchingProtocols)
            await CopyAsync(answer, context.Response, links, cancel);
        else if (upgrade)
            await HttpUpgrade.RelayAsync(context, answer, cancel);
        else
            throw StatusException.ServiceUnavailable("error trying to reach service: it switched protocols without being asked to");
    }

    /// <summary>A client would repeat its request, with its credentials, where the backend wants. Null for another answer.</summary>
    public static StatusException? RefusalOfRedirect(HttpResponseMessage answer) =>
        (int)answer.StatusCode is >= 300 and < 400 && answer.Headers.NonValidated.Contains("Location")
            ? StatusException.Denied(502, "InternalError", "the backend attempted to redirect this request, which is not permitted", null)
            : null;

    /// <summary>The start of an error's body, as text.</summary>
    public static async Task<string> ReadErrorAsync(HttpResponseMessage answer, CancellationToken cancel)
    {
        using var body = new StreamReader(await answer.Content.ReadAsStreamAsync(cancel));
        var text = new char[4096];
        return new string(text, 0, await body.ReadBlockAsync(text, cancel));
    }

    /// <exception cref="StatusException">ServiceUnavailable: the other side cannot be reached.</exception>
    public static async Task<HttpResponseMessage> SendAsync(HttpMessageInvoker http, HttpRequestMessage request, CancellationToken cancel)
    {
        try
        {
            return await http.SendAsync(request, cancel);
        }
        catch (HttpRequestException failure) when (failure.InnerException is not StatusException)
        {
            throw StatusException.ServiceUnavailable(
                $"error trying to reach service: {failure.InnerException?.Message ?? failure.Message}"
            );
        }
        catch (HttpRequestException failure) when (failure.InnerException is StatusException refused)
        {
            throw refused;
        }
        catch (OperationCanceledException timeout) when (timeout.InnerException is TimeoutException)
        {
            throw StatusException.ServiceUnavailable("error trying to reach service: the connection timed out");
        }
    }

    private static async Task CopyAsync(HttpResponseMessage answer, HttpResponse response, ProxyLinks? links, CancellationToken cancel)
    {
        CopyHeaders(answer, response, links);
        var page = links is not null && IsWholePage(answer) ? new HtmlRewriter(links.Rewrite) : null;
        if (page is not null)
            response.ContentLength = null;
        await using var body = await answer.Content.ReadAsStreamAsync(cancel);
        HttpUpgrade.AllowSlowReader(response.HttpContext);
        await response.Body.FlushAsync(cancel);
        while (true)
        {
            // A quiet log holds no buffer.
            _ = await body.ReadAsync(Memory<byte>.Empty, cancel);
            using var buffer = MemoryPool<byte>.Shared.Rent(16 * 1024);
            var read = await body.ReadAsync(buffer.Memory, cancel);
            var bytes = page?.Next(buffer.Memory.Span[..read]).AsMemory() ?? buffer.Memory[..read];
            if (!bytes.IsEmpty)
                await response.Body.WriteAsync(bytes, cancel);
            if (read == 0)
                return;
            await response.Body.FlushAsync(cancel);
        }
    }

    private static void CopyHeaders(HttpResponseMessage answer, HttpResponse response, ProxyLinks? links)
    {
        response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.Concat(answer.Content.Headers))
        {
            // Which web sites may read this server's answers is not for a pod to say.
            if (name.StartsWith("Access-Control-Allow-", StringComparison.OrdinalIgnoreCase))
                continue;
            if (!NotPassedOn.Contains(name) || name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase))
                response.Headers[name] = values.ToArray();
        }
        if (links is not null && response.Headers.Location is [{ } location])
            response.Headers.Location = links.Rewrite(location);
    }

    // No compression is asked for. A backend that compresses all the same keeps its links.
    private static bool IsWholePage(HttpResponseMessage answer) =>
        answer.StatusCode != HttpStatusCode.PartialContent
        && answer.Content.Headers.ContentEncoding.Count == 0
        && string.Equals(answer.Content.Headers.ContentType?.MediaType, "text/html", StringComparison.OrdinalIgnoreCase);
}
