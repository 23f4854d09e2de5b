using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Configuration;

/// <summary>A kubeconfig that describes a webhook: its cluster is the webhook, and its user is this server.</summary>
internal sealed class WebhookKubeconfig
{
    private readonly string? _serverName;
    private readonly ClientCredentials _credentials;

    private WebhookKubeconfig(ConfigurationFile file, ComponentContext context)
    {
        var kubeconfig = new KubeconfigDocument(file);
        var cluster = kubeconfig.CurrentCluster;
        foreach (var name in new[] { "insecure-skip-tls-verify", "proxy-url" })
            cluster[name].Unsupported("name the webhook itself in server, and its CA in certificate-authority");
        if (!cluster.IsSet)
            cluster.Mistyped("current-context must lead to a cluster whose server is a URL like https://HOST/PATH");
        var url = KubeconfigDocument.Server(cluster);
        var authorities = kubeconfig.Authorities(cluster);
        _credentials = ClientCredentials.Of(kubeconfig, UserOf(kubeconfig), context);
        _serverName = cluster["tls-server-name"].Text();
        file.Check(problems => new FormatException(problems));
        foreach (var warning in file.Warnings)
            context.Logs.CreateLogger("Configuration").LogWarning("{Warning}", warning);

        Url = url!;
        Client = OutboundHttps.Client(authorities ?? "", _credentials.Certificate);
    }

    public Uri Url { get; }

    public HttpClient Client { get; }

    /// <exception cref="FormatException">The file, or one that it names, cannot be used.</exception>
    public static WebhookKubeconfig Load(string path, ComponentContext context) => new(ConfigurationFile.Read(path), context);

    /// <exception cref="UsageException">The file, or one that it names, cannot be used.</exception>
    public static WebhookKubeconfig FromFlag(string flag, string path, ComponentContext context) =>
        new FlagFile(flag, path).Load(_ => Load(path, context));

    /// <summary>A webhook may need no credentials, so the user that the context names need not exist.</summary>
    private static ConfigurationField UserOf(KubeconfigDocument kubeconfig)
    {
        var reference = kubeconfig.CurrentContext["user"];
        if (
            reference.Text() is not { } name
            || kubeconfig.Entries("user").Any(user => name.Equals(user.Name, StringComparison.OrdinalIgnoreCase))
        )
            return kubeconfig.CurrentUser;
        reference.Warn($"there is no user \"{name}\", so the webhook gets no credentials");
        return kubeconfig.Root.File.Absent();
    }

    public HttpRequestMessage Post(ReadOnlyMemory<byte> json) =>
        new(HttpMethod.Post, Url)
        {
            Content = new ReadOnlyMemoryContent(json) { Headers = { ContentType = new("application/json") } },
            Headers =
            {
                Host = _serverName,
                // Credentials are never sent in the clear.
                Authorization = Url.Scheme == "https" ? _credentials.Authorization() : null,
            },
        };
}
