using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using k8s.Models;

namespace Ballast.Kubelet.Probes;

/// <summary>The request of an <c>httpGet</c>, in a probe or in a hook.</summary>
/// <param name="purpose">For the user agent: <c>probe</c> or <c>lifecycle</c>.</param>
internal sealed class HttpAction(V1HTTPGetAction action, ProbeTarget target, string purpose)
{
    public const string PlainAnswer = "http: server gave HTTP response to HTTPS client";

    private const int MostRedirects = 10;

    private readonly string _address = GoText.HostPort(target.HostOr(action.Host), target.PortOf(action.Port));

    /// <summary>With its port, which <see cref="Uri"/> would leave out if it is the default.</summary>
    public string Url =>
        $"{action.Scheme?.ToLowerInvariant() ?? "http"}://{_address}{(action.Path is null or "" or ['/', ..] ? "" : "/")}{action.Path}";

    public string Address => _address;

    /// <summary>Follows redirects as long as they stay on the host. The body is left to be read.</summary>
    /// <exception cref="HttpRequestException">There is no answer; the message is upstream's.</exception>
    public async Task<HttpResponseMessage> SendAsync(HttpMessageInvoker http, CancellationToken cancel)
    {
        var named = Url;
        try
        {
            var url = new Uri(Url);
            for (var redirects = 0; redirects < MostRedirects; redirects++)
            {
                using var request = Request(url);
                var response = await http.SendAsync(request, cancel);
                if (LocalRedirect(response, url) is not { } next)
                    return response;
                url = next;
                named = next.ToString();
                response.Dispose();
            }
        }
        catch (Exception e) when (e is HttpRequestException or FormatException)
        {
            throw new HttpRequestException($"Get \"{named}\": {Reason(e)}", e);
        }
        throw new HttpRequestException($"Get \"{named}\": stopped after {MostRedirects} redirects");
    }

    /// <summary>The pod's headers replace the defaults of their names. An empty one leaves that default out.</summary>
    private HttpRequestMessage Request(Uri url)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, url);
        if (!target.IsOwnComponent)
        {
            request.Headers.ConnectionClose = true;
            request.Version = url.Scheme == "https" ? HttpVersion.Version20 : request.Version;
        }
        Dictionary<string, string> defaults = new(StringComparer.OrdinalIgnoreCase)
        {
            ["User-Agent"] = $"kube-{purpose}/1.36",
            ["Accept"] = "*/*",
        };
        var given = action.HttpHeaders ?? [];
        foreach (var header in given.Where(h => !string.IsNullOrEmpty(h.Value) || !defaults.ContainsKey(h.Name)))
        {
            if (header.Name.Equals("Host", StringComparison.OrdinalIgnoreCase))
                request.Headers.Host = header.Value;
            else if (!request.Headers.TryAddWithoutValidation(header.Name, header.Value))
                (request.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(header.Name, header.Value); // Content-Type
        }
        foreach (var (name, value) in defaults.ExceptBy(given.Select(h => h.Name), h => h.Key, StringComparer.OrdinalIgnoreCase))
            request.Headers.Add(name, value);
        return request;
    }

    private static Uri? LocalRedirect(HttpResponseMessage response, Uri from) =>
        (int)response.StatusCode is 301 or 302 or 303 or 307 or 308
        && response.Headers.Location is { } location
        && Uri.TryCreate(from, location, out var to)
        && to.Scheme is "http" or "https"
        && to.Host == from.Host
            ? to
            : null;

    private string Reason(Exception error) =>
        error.InnerException switch
        {
            SocketException socket => GoText.DialError(_address, socket),
            HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } => "EOF",
            IOException { InnerException: SocketException broken } => $"read tcp {_address}: read: {broken.Message.ToLowerInvariant()}",
            // What TLS makes of the letters "HTTP/".
            AuthenticationException tls when tls.Message.Contains("frame", StringComparison.Ordinal) => PlainAnswer,
            var other => (other ?? error).Message,
        };
}
