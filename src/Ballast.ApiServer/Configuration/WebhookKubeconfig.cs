using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;

namespace Ballast.ApiServer.Configuration;

/// <summary>A kubeconfig that describes a webhook: its cluster is the webhook, and its user is this server.</summary>
internal sealed class WebhookKubeconfig
{
    private static readonly string[] Unsupported = ["insecure-skip-tls-verify", "proxy-url", "exec", "auth-provider"];

    private readonly string _folder;
    private readonly string? _serverName;
    private readonly string? _tokenFile;
    private readonly AuthenticationHeaderValue? _credential;

    private WebhookKubeconfig(string path, ComponentContext context)
    {
        _folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        var file = YamlBody.Parse(File.ReadAllText(path)).Value as JsonObject ?? [];
        var current = Named(file, "context", file.StringAt("current-context"));
        var (cluster, user) = (Named(file, "cluster", current.StringAt("cluster")), Named(file, "user", current.StringAt("user")));
        if (Array.Find(Unsupported, field => (cluster[field] ?? user[field])?.ToString() is not (null or "" or "false")) is { } unsupported)
            throw new FormatException($"{unsupported} is not supported; use certificate-authority, and a client certificate or a token");
        if (!Uri.TryCreate(cluster.StringAt("server"), UriKind.Absolute, out var url) || url.Scheme is not ("https" or "http"))
            throw new FormatException("current-context must lead to a cluster whose server is a URL like https://HOST/PATH");

        Url = url;
        Client = OutboundHttps.Client(Pem(cluster, "certificate-authority"), Identity(user, context));
        _serverName = cluster.StringAt("tls-server-name");
        // Credentials are never sent in the clear.
        if (url.Scheme == "https")
            (_tokenFile, _credential) = (PathOf(user, "tokenFile"), Credential(user));
    }

    public Uri Url { get; }

    public HttpClient Client { get; }

    /// <exception cref="FormatException">The file, or one that it names, cannot be used.</exception>
    public static WebhookKubeconfig Load(string path, ComponentContext context)
    {
        try
        {
            return new(path, context);
        }
        catch (Exception e)
            when (e
                    is IOException
                        or UnauthorizedAccessException
                        or StatusException
                        or CryptographicException
                        or ArgumentException
                        or FormatException
            )
        {
            throw new FormatException($"cannot use the kubeconfig {path}: {e.Message}", e);
        }
    }

    /// <exception cref="UsageException">The file, or one that it names, cannot be used.</exception>
    public static WebhookKubeconfig FromFlag(string flag, string path, ComponentContext context) =>
        new ConfigurationFile(flag, path).Load(_ => Load(path, context));

    public HttpRequestMessage Post(ReadOnlyMemory<byte> json) =>
        new(HttpMethod.Post, Url)
        {
            Content = new ReadOnlyMemoryContent(json) { Headers = { ContentType = new("application/json") } },
            Headers =
            {
                Host = _serverName,
                Authorization = _tokenFile is null ? _credential : new("Bearer", File.ReadAllText(_tokenFile).Trim()),
            },
        };

    private static JsonObject Named(JsonObject file, string what, string? name) =>
        (file[what + "s"] as JsonArray)?.OfType<JsonObject>().FirstOrDefault(e => (e.StringAt("name") ?? "") == (name ?? ""))?[what]
            as JsonObject
        ?? [];

    private static AuthenticationHeaderValue? Credential(JsonObject user)
    {
        if (user.StringAt("token") is { Length: > 0 } token)
            return new("Bearer", token);
        return user.StringAt("username") is { Length: > 0 } name
            ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{user.StringAt("password")}")))
            : null;
    }

    private Func<X509Certificate2>? Identity(JsonObject user, ComponentContext context)
    {
        if (PathOf(user, "client-certificate") is { } certificateFile && PathOf(user, "client-key") is { } keyFile)
        {
            var files = new ReloadingCertificate(certificateFile, keyFile, context.Time, context.Logs.CreateLogger("Webhook"));
            return () => files.Current;
        }
        if (Pem(user, "client-certificate") is not { Length: > 0 } pem)
            return null;
        var certificate = X509Certificate2.CreateFromPem(pem, Pem(user, "client-key"));
        return () => certificate;
    }

    private string Pem(JsonObject owner, string field)
    {
        if (owner.StringAt(field + "-data") is { Length: > 0 } data)
            return Encoding.UTF8.GetString(Convert.FromBase64String(data));
        return PathOf(owner, field) is { } path ? File.ReadAllText(path) : "";
    }

    private string? PathOf(JsonObject owner, string field) =>
        owner.StringAt(field) is { Length: > 0 } path ? Path.Combine(_folder, path) : null;
}
