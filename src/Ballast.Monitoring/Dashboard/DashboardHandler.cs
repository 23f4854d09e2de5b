using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Threading.RateLimiting;
using Ballast.ApiMachinery.Serialization;
using Ballast.Monitoring.Dashboard.Content;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Ballast.Monitoring.Dashboard;

/// <summary>The dashboard's HTTP interface. Only <c>/stream</c> says anything about the cluster, and nothing changes it.</summary>
internal sealed class DashboardHandler(Func<Page?> page, Sessions sessions, TimeProvider time, CancellationToken stopping) : IDisposable
{
    private const int MaxLoginBytes = 4096;

    /// <summary>With Trusted Types required and no policy allowed, the browser refuses to parse any string as HTML.</summary>
    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; "
        + "base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web)
        {
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            Converters = { JsonCodec.CamelCase<Health>() },
        }
    );

    /// <summary>By address, so that someone who guesses cannot lock the others out.</summary>
    private readonly PartitionedRateLimiter<IPAddress> _logins = PartitionedRateLimiter.Create<IPAddress, IPAddress>(address =>
        RateLimitPartition.GetFixedWindowLimiter(address, _ => new() { PermitLimit = 10, Window = TimeSpan.FromMinutes(1) })
    );

    public Task HandleAsync(HttpContext http)
    {
        var headers = http.Response.Headers;
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        var session = http.Request.Cookies[CookieName(http)] ?? "";
        return (http.Request.Method, http.Request.Path.Value) switch
        {
            ("GET", "/") => SendAsync(http, sessions.IsOpen(session) ? "index.html" : "login.html", "text/html"),
            ("GET", "/dashboard.css") => SendAsync(http, "dashboard.css", "text/css"),
            ("GET", "/dashboard.js") => SendAsync(http, "dashboard.js", "text/javascript"),
            ("GET", "/icon.svg") => SendAsync(http, "icon.svg", "image/svg+xml"),
            ("GET", "/stream") => sessions.IsOpen(session) ? StreamAsync(http, session) : RefuseAsync(http, 401, "Sign in first."),
            ("POST", _) when http.Request.Headers["Sec-Fetch-Site"] is [not "same-origin", ..] => RefuseAsync(
                http,
                403,
                "Forms of other sites are not accepted."
            ),
            ("POST", "/login") => LoginAsync(http),
            ("POST", "/logout") => LogoutAsync(http, session),
            _ => RefuseAsync(http, 404, "There is no such page."),
        };
    }

    public void Dispose() => _logins.Dispose();

    /// <summary>Browsers share cookies among the ports of a host, where several dashboards may run.</summary>
    private static string CookieName(HttpContext http) => $"__Host-ballast-{http.Request.Host.Port}";

    private async Task LoginAsync(HttpContext http)
    {
        using var attempt = _logins.AttemptAcquire(http.Connection.RemoteIpAddress ?? IPAddress.None);
        var secret = attempt.IsAcquired ? sessions.Open(await PasswordAsync(http)) : null;
        if (secret is not null)
            http.Response.Cookies.Append(
                CookieName(http),
                secret,
                new()
                {
                    Secure = true,
                    HttpOnly = true,
                    SameSite = SameSiteMode.Strict,
                    MaxAge = Sessions.Lifetime,
                }
            );
        http.Response.Redirect(
            secret is not null ? "/"
            : attempt.IsAcquired ? "/#wrong"
            : "/#wait"
        );
    }

    /// <summary>Empty if the request is not a small, valid form.</summary>
    private static async Task<string> PasswordAsync(HttpContext http)
    {
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaxLoginBytes;
        try
        {
            return http.Request.HasFormContentType ? $"{(await http.Request.ReadFormAsync(http.RequestAborted))["password"]}" : "";
        }
        catch (Exception malformed) when (malformed is InvalidDataException or IOException or NotSupportedException)
        {
            return "";
        }
    }

    private Task LogoutAsync(HttpContext http, string session)
    {
        sessions.Close(session);
        http.Response.Redirect("/");
        return Task.CompletedTask;
    }

    /// <summary>Server-sent events: the sections that changed, and the time at least once a second as a heartbeat.</summary>
    private async Task StreamAsync(HttpContext http, string session)
    {
        http.Response.ContentType = "text/event-stream";
        Dictionary<string, string> sent = [];
        long second = 0;
        using var timer = new PeriodicTimer(Tick, time);
        do
        {
            var now = time.GetUtcNow();
            // Without events, the browser says that it is out of date.
            if (page() is not { } current)
                continue;
            var sections = current.Sections.Where(Changed).ToDictionary();
            if (sections.Count == 0 && now.ToUnixTimeSeconds() == second)
                continue;
            second = now.ToUnixTimeSeconds();
            var message = Json.Serialize(new Update(current.Cluster, now, sections));
            await http.Response.WriteAsync($"data: {message}\n\n", http.RequestAborted);
        } while (await timer.WaitForNextTickAsync(http.RequestAborted) && sessions.IsOpen(session) && !stopping.IsCancellationRequested);

        bool Changed(KeyValuePair<string, Item[]> section)
        {
            var before = sent.GetValueOrDefault(section.Key);
            sent[section.Key] = Json.Serialize(section.Value);
            return sent[section.Key] != before;
        }
    }

    private static async Task SendAsync(HttpContext http, string asset, string type)
    {
        http.Response.ContentType = $"{type}; charset=utf-8";
        await using var content = typeof(DashboardHandler).Assembly.GetManifestResourceStream(typeof(DashboardHandler), $"Assets.{asset}")!;
        await content.CopyToAsync(http.Response.Body, http.RequestAborted);
    }

    private static Task RefuseAsync(HttpContext http, int code, string why)
    {
        http.Response.StatusCode = code;
        http.Response.ContentType = "text/plain";
        return http.Response.WriteAsync(why + "\n", http.RequestAborted);
    }

    internal sealed record Update(string Cluster, DateTimeOffset Now, Dictionary<string, Item[]> Sections);
}
