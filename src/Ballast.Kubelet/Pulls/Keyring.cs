using System.IO.Enumeration;
using System.Text;
using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.Kubelet.Runtimes;

namespace Ballast.Kubelet.Pulls;

/// <summary>Credentials for a registry, and whose they are.</summary>
/// <param name="Owner">The Secret or service account that they come from; null for the node's own, which every pod may use.</param>
internal sealed record Login(RegistryCredentials Credentials, string? Owner);

/// <summary>Logins by the pattern of the repositories that they are for, matched as upstream does.</summary>
internal sealed class Keyring
{
    private const string DockerHub = "docker.io";

    // What `docker login` calls it.
    private const string DockerHubKey = "index.docker.io";

    private readonly List<(string Pattern, Login Login)> _logins = [];

    /// <summary>
    /// The host must have as many parts as the pattern, and each may be matched by a glob: <c>*.example.com</c>. The ports must be equal.
    /// The pattern's path is a prefix.
    /// </summary>
    /// <param name="repository">An image's whole name without its tag and digest.</param>
    public static bool Matches(string pattern, string repository)
    {
        var wanted = Split(pattern);
        var given = Split(repository);
        return wanted.Port == given.Port
            && given.Path.StartsWith(wanted.Path, StringComparison.Ordinal)
            && wanted.Host.Length == given.Host.Length
            && wanted.Host.Zip(given.Host).All(part => FileSystemName.MatchesSimpleExpression(part.First, part.Second, ignoreCase: false));
    }

    /// <param name="server">A pattern, or a URL as <c>docker login</c> writes it.</param>
    public void Add(string server, Login login)
    {
        var parts = server.Split("://", 2)[^1].Split('/', 2);
        var path = parts is [_, var rest] ? rest : "";
        if (path.StartsWith("v1/", StringComparison.Ordinal) || path.StartsWith("v2/", StringComparison.Ordinal))
            path = path[3..];
        _logins.Add((path.Length == 0 ? parts[0] : $"{parts[0]}/{path}", login));
    }

    /// <param name="json">A <c>config.json</c>, or the older <c>.dockercfg</c>, which is just its <c>auths</c>.</param>
    /// <exception cref="JsonException">It is something else.</exception>
    public void AddDockerConfig(ReadOnlySpan<byte> json, bool isOlder, string? owner)
    {
        var entries = isOlder
            ? JsonCodec.Web.Deserialize<Dictionary<string, Entry?>>(json)
            : JsonCodec.Web.Deserialize<Config>(json)?.Auths;
        foreach (var (server, entry) in entries ?? [])
        {
            if (Decode(entry?.Auth) is [var name, var secret])
                Add(server, new(new(name, secret), owner));
            else if (entry is { UserName.Length: > 0 })
                Add(server, new(new(entry.UserName, entry.Password ?? ""), owner));
        }
    }

    /// <summary>The logins for a repository, the most specific first.</summary>
    public IReadOnlyList<Login> For(string repository)
    {
        var found = _logins.Where(l => Matches(l.Pattern, repository)).OrderByDescending(l => l.Pattern, StringComparer.Ordinal).ToList();
        if (found.Count == 0 && repository.StartsWith(DockerHub + "/", StringComparison.Ordinal))
            found = _logins.FindAll(l => l.Pattern == DockerHubKey);
        return [.. found.Select(l => l.Login)];
    }

    private static (string[] Host, string Port, string Path) Split(string name)
    {
        var parts = name.Split('/', 2);
        var colon = parts[0].EndsWith(']') ? -1 : parts[0].LastIndexOf(':');
        var (host, port) = colon < 0 ? (parts[0], "") : (parts[0][..colon], parts[0][(colon + 1)..]);
        return (host.Split('.'), port, parts.ElementAtOrDefault(1) ?? "");
    }

    /// <summary><c>USER:PASSWORD</c> in base64, with or without padding.</summary>
    private static string[] Decode(string? auth)
    {
        var text = string.Concat((auth ?? "").Where(c => c != '=' && !char.IsWhiteSpace(c)));
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text.PadRight((text.Length + 3) / 4 * 4, '='), bytes, out var length)
            ? Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2)
            : [];
    }

    internal sealed record Config(Dictionary<string, Entry?>? Auths);

    internal sealed record Entry(string? UserName, string? Password, string? Auth);
}
