using System.Globalization;
using System.Net;

namespace Ballast.ComponentBase.Http;

/// <summary>
/// <c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c> and <c>NO_PROXY</c> as Go reads them, so that one setting serves Ballast, containerd and kubectl.
/// .NET's own rules know no address ranges, and match names differently.
/// Unlike Go, <c>ALL_PROXY</c> stands in for either of the first two.
/// </summary>
public sealed class ProxyRules : IWebProxy, ICredentials
{
    private readonly Uri? _http;
    private readonly Uri? _https;
    private readonly Func<Uri, bool>[] _exceptions;

    /// <param name="variable">The value of an environment variable.</param>
    public ProxyRules(Func<string, string?> variable)
    {
        _http = Proxy("HTTP_PROXY");
        _https = Proxy("HTTPS_PROXY");
        const StringSplitOptions Entries = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;
        _exceptions = [.. Value("NO_PROXY").ToLowerInvariant().Split(',', Entries).Select(ParseException)];

        Uri? Proxy(string name) => ParseProxy(Value(name) is { Length: > 0 } own ? own : Value("ALL_PROXY"));

        string Value(string name) => variable(name) is { Length: > 0 } upper ? upper : variable(name.ToLowerInvariant()) ?? "";
    }

    public static ProxyRules OfEnvironment { get; } = new(Environment.GetEnvironmentVariable);

    ICredentials? IWebProxy.Credentials
    {
        get => this;
        set => throw new NotSupportedException("a proxy's credentials are part of its URL");
    }

    /// <summary>Null for a direct connection.</summary>
    public Uri? GetProxy(Uri destination) =>
        destination.IsLoopback || _exceptions.Any(matches => matches(destination)) ? null
        : destination.Scheme == Uri.UriSchemeHttps ? _https
        : _http;

    public bool IsBypassed(Uri host) => GetProxy(host) is null;

    NetworkCredential? ICredentials.GetCredential(Uri uri, string authType) =>
        new[] { _https, _http }.FirstOrDefault(p => p is { UserInfo.Length: > 0 } && p.Authority == uri.Authority)?.UserInfo.Split(':', 2)
            is [var user, .. var password]
            ? new(Uri.UnescapeDataString(user), Uri.UnescapeDataString(string.Concat(password)))
            : null;

    private static Uri? ParseProxy(string text) =>
        Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}", UriKind.Absolute, out var proxy)
            ? proxy
            : null;

    /// <summary><c>*</c>, a range, or an address or a name with an optional port.</summary>
    private static Func<Uri, bool> ParseException(string entry)
    {
        if (entry == "*")
            return _ => true;
        if (ParseRange(entry) is { } range)
            return url => AddressOf(url) is { } address && range.Contains(address);
        var (host, port) = SplitPort(entry);
        if (IPAddress.TryParse(host, out var excepted))
            return url => HasPort(url) && excepted.Equals(AddressOf(url));
        // "example.com" matches itself too; ".example.com" and "*.example.com" only what is below it.
        var suffix = "." + (host.StartsWith("*.", StringComparison.Ordinal) ? host[1..] : host).TrimStart('.');
        return url =>
            HasPort(url) && AddressOf(url) is null && (url.IdnHost == host || url.IdnHost.EndsWith(suffix, StringComparison.Ordinal));

        bool HasPort(Uri url) => port is null || port == url.Port;
    }

    private static IPNetwork? ParseRange(string entry) => IPNetwork.TryParse(entry, out var range) ? range : null;

    private static (string Host, int? Port) SplitPort(string entry)
    {
        var colon = entry.LastIndexOf(':');
        var hasPort = colon > 0 && (entry[colon - 1] == ']' || entry.IndexOf(':', StringComparison.Ordinal) == colon);
        return hasPort && int.TryParse(entry[(colon + 1)..], CultureInfo.InvariantCulture, out var port)
            ? (entry[..colon], port)
            : (entry, null);
    }

    private static IPAddress? AddressOf(Uri url) =>
        url.HostNameType is UriHostNameType.IPv4 or UriHostNameType.IPv6 ? IPAddress.Parse(url.IdnHost) : null;
}
