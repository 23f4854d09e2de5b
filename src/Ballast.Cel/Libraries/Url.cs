using System.Globalization;
using System.Text;

namespace Ballast.Cel.Libraries;

/// <summary>A URL as Go's <c>net/url</c> reads it: absolute, or an absolute path.</summary>
internal sealed record Url(string Scheme, string Host, string Path, string Query)
{
    private const string Unreserved = "-_.~";

    /// <summary>Without the brackets of IPv6 addresses.</summary>
    public string Hostname => PortStart() is { } colon ? Host[..colon].Trim('[', ']') : Host.Trim('[', ']');

    public string Port => PortStart() is { } colon ? Host[(colon + 1)..] : "";

    /// <summary>As written, if that is a valid path; otherwise with illegal characters escaped.</summary>
    public string EscapedPath
    {
        get
        {
            if (Path.All(c => char.IsAsciiLetterOrDigit(c) || (Unreserved + "!$&'()*+,;=:@/[]%").Contains(c, StringComparison.Ordinal)))
                return Path;
            var escaped = new StringBuilder();
            foreach (var b in Encoding.UTF8.GetBytes(Unescape(Path, isQuery: false)!))
                if (char.IsAsciiLetterOrDigit((char)b) || (Unreserved + "$&+,/:;=@").Contains((char)b, StringComparison.Ordinal))
                    escaped.Append((char)b);
                else
                    escaped.Append(CultureInfo.InvariantCulture, $"%{b:X2}");
            return escaped.ToString();
        }
    }

    /// <summary>Returns null and an error message if the input is invalid.</summary>
    public static (Url? Url, string Problem) Parse(string text)
    {
        (Url?, string) Wrong(string problem) => (null, $"parse \"{text}\": {problem}");
        if (text.Length == 0)
            return Wrong("empty url");
        if (text.Any(c => c is < ' ' or '\x7f'))
            return Wrong("net/url: invalid control character in URL");
        var rest = text;
        var scheme = "";
        var colon = text.TakeWhile(c => char.IsAsciiLetterOrDigit(c) || c is '+' or '-' or '.').Count();
        if (colon < text.Length && text[colon] == ':' && (colon == 0 || char.IsAsciiLetter(text[0])))
        {
            if (colon == 0)
                return Wrong("missing protocol scheme");
            scheme = text[..colon].ToLowerInvariant();
            rest = text[(colon + 1)..];
        }
        if (!rest.StartsWith('/') && scheme.Length == 0)
            return Wrong("invalid URI for request");
        if (rest.IndexOf('#', StringComparison.Ordinal) is >= 0 and var hash)
            rest = rest[..hash];
        var query = "";
        if (rest.IndexOf('?', StringComparison.Ordinal) is >= 0 and var mark)
            (rest, query) = (rest[..mark], rest[(mark + 1)..]);
        // "mailto:x" has no path.
        if (!rest.StartsWith('/'))
            return (new(scheme, "", "", query), "");
        var host = "";
        if (scheme.Length > 0 && rest.StartsWith("//", StringComparison.Ordinal))
        {
            var end = rest.IndexOf('/', 2) is >= 0 and var slash ? slash : rest.Length;
            host = rest[2..end];
            rest = rest[end..];
            host = host[(host.LastIndexOf('@') + 1)..];
            if (HostProblem(host) is { } problem)
                return Wrong(problem);
        }
        return Unescape(rest, isQuery: false) is null ? Wrong("invalid URL escape") : (new(scheme, host, rest, query), "");
    }

    /// <summary>Keys and their values, unescaped; pairs with invalid escapes are skipped.</summary>
    public IEnumerable<IGrouping<string, string>> Parameters() =>
        Query
            .Split('&')
            .Where(p => p.Length > 0 && !p.Contains(';', StringComparison.Ordinal))
            .Select(p => p.Split('=', 2))
            .Select(p => (Key: Unescape(p[0], isQuery: true), Value: p.Length > 1 ? Unescape(p[1], isQuery: true) : ""))
            .Where(p => p.Key is not null && p.Value is not null)
            .GroupBy(p => p.Key!, p => p.Value!);

    public override string ToString() =>
        $"{(Scheme.Length > 0 ? Scheme + "://" : "")}{Host}{EscapedPath}{(Query.Length > 0 ? "?" + Query : "")}";

    private int? PortStart() => Host.LastIndexOf(':') is >= 0 and var colon && colon > Host.LastIndexOf(']') ? colon : null;

    private static string? HostProblem(string host)
    {
        var end = host.LastIndexOf(']');
        if (host.StartsWith('[') && end < 0)
            return "missing ']' in host";
        var colon = host.StartsWith('[') ? end + 1 : host.LastIndexOf(':');
        if (colon >= 0 && colon < host.Length && (host[colon] != ':' || host.AsSpan(colon + 1).IndexOfAnyExceptInRange('0', '9') >= 0))
            return $"invalid port \"{host[colon..]}\" after host";
        foreach (var character in host)
            if (
                character < '\x80'
                && !char.IsAsciiLetterOrDigit(character)
                && !(Unreserved + "!$&'()*+,;=:[]<>\"%").Contains(character, StringComparison.Ordinal)
            )
                return $"invalid character \"{character}\" in host name";
        return null;
    }

    /// <summary>Null if an escape is invalid.</summary>
    private static string? Unescape(string text, bool isQuery)
    {
        var bytes = new List<byte>();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '%')
            {
                var length = char.IsHighSurrogate(text[i]) && i + 1 < text.Length ? 2 : 1;
                bytes.AddRange(isQuery && text[i] == '+' ? " "u8.ToArray() : Encoding.UTF8.GetBytes(text.Substring(i, length)));
                i += length - 1;
                continue;
            }
            if (i + 2 >= text.Length || !char.IsAsciiHexDigit(text[i + 1]) || !char.IsAsciiHexDigit(text[i + 2]))
                return null;
            bytes.Add(Convert.ToByte(text.Substring(i + 1, 2), 16));
            i += 2;
        }
        return Encoding.UTF8.GetString([.. bytes]);
    }
}
