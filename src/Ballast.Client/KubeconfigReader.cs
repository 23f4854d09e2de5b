using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Ballast.ComponentBase.Configuration;
using k8s;
using k8s.Exceptions;
using k8s.KubeConfigModels;

namespace Ballast.Client;

/// <summary>
/// Reads kubeconfigs for the client package. Its own reader looks at every type of the Kubernetes API first, which costs each process a
/// quarter of a second of CPU time and 25 MB at its start; and its errors name neither line nor field.
/// </summary>
public static class KubeconfigReader
{
    // A process reads its kubeconfig many times.
    private static readonly ConcurrentDictionary<string, bool> Warned = new();

    /// <summary>How a client reaches the server of the current context.</summary>
    /// <exception cref="KubeConfigException">Names all that is wrong with the context, its cluster, its user and their files.</exception>
    /// <exception cref="IOException">The kubeconfig cannot be read.</exception>
    public static KubernetesClientConfiguration Load(string path) => Parse(ConfigurationFile.ReadText(path), path).Config;

    /// <inheritdoc cref="Load"/>
    internal static KubeconfigFile.Loaded Parse(string text, string path)
    {
        var file = ConfigurationFile.Parse(text, path);
        var kubeconfig = new KubeconfigDocument(file);
        _ = kubeconfig.Root["current-context"].Required("kubernetes-admin@kubernetes");
        if (kubeconfig.CurrentContext.IsSet)
            _ = kubeconfig.CurrentContext["cluster"].Required("kubernetes");
        var cluster = kubeconfig.CurrentCluster;
        var user = kubeconfig.CurrentUser;
        string[] files =
        [
            .. new[] { (cluster, "certificate-authority"), (user, "client-certificate"), (user, "client-key") }
                .Where(named => KubeconfigDocument.SourceOf(named.Item1, named.Item2) == named.Item1[named.Item2])
                .Select(named => kubeconfig.PathOf(named.Item1[named.Item2]))
                .OfType<string>(),
        ];
        // Before they are used, so that a change in between is noticed the next time.
        var filesText = files.All(File.Exists) ? KubeconfigFile.TextOf(files) : "";
        var named = Model(kubeconfig, Endpoint(kubeconfig, cluster), Credentials(kubeconfig, user));
        var plugin = user["exec"].IsSet ? new ExecPlugin(user["exec"]) : null;
        var certificate = kubeconfig.ClientCertificate(user);
        file.Check(problems => new KubeConfigException(problems));
        foreach (var warning in file.Warnings.Where(warning => Warned.TryAdd(warning, true)))
            Console.Error.WriteLine($"warning: {warning}");
        try
        {
            return new(Build(named, plugin), certificate, text, files, filesText);
        }
        catch (Exception wrong) when (wrong is KubeConfigException or FormatException or CryptographicException or ArgumentException)
        {
            // What is left to go wrong is the user: one without credentials, or a plugin that fails.
            user.Refuse(wrong.Message);
            file.Check(problems => new KubeConfigException(problems, wrong));
            throw new KubeConfigException($"{path}: {wrong.Message}", wrong);
        }
    }

    private static KubernetesClientConfiguration Build(K8SConfiguration named, ExecPlugin? plugin)
    {
        var given = plugin?.Credentials();
        if (given is not null)
        {
            var user = named.Users.Single().UserCredentials;
            (user.Token, user.ClientCertificateData, user.ClientKeyData) = (
                given.Token,
                Base64(given.ClientCertificateData),
                Base64(given.ClientKeyData)
            );
        }
        var config = KubernetesClientConfiguration.BuildConfigFromConfigObject(named);
        if (given is { Token.Length: > 0 })
            config.TokenProvider = plugin;
        return config;

        static string? Base64(string? pem) => pem is null ? null : Convert.ToBase64String(Encoding.ASCII.GetBytes(pem));
    }

    private static K8SConfiguration Model(KubeconfigDocument kubeconfig, ClusterEndpoint endpoint, UserCredentials? credentials)
    {
        var context = kubeconfig.CurrentContext;
        var name = kubeconfig.Root["current-context"].Text();
        var cluster = context["cluster"].Text();
        var user = context["user"].Text();
        var details = new ContextDetails
        {
            Cluster = cluster,
            User = user,
            Namespace = context["namespace"].Text(),
        };
        return new()
        {
            FileName = Path.GetFullPath(kubeconfig.Root.File.Name),
            CurrentContext = name,
            Contexts = [new() { Name = name, ContextDetails = details }],
            Clusters = [new() { Name = cluster, ClusterEndpoint = endpoint }],
            Users = user is null ? [] : [new() { Name = user, UserCredentials = credentials }],
        };
    }

    private static ClusterEndpoint Endpoint(KubeconfigDocument kubeconfig, ConfigurationField cluster)
    {
        cluster["proxy-url"].Ignore("only ballast doctor and ballast token take a proxy, that of HTTPS_PROXY");
        _ = kubeconfig.Authorities(cluster);
        return new()
        {
            Server = KubeconfigDocument.Server(cluster) is null ? null : cluster["server"].Text(),
            CertificateAuthority = cluster["certificate-authority"].Text(),
            CertificateAuthorityData = cluster["certificate-authority-data"].Text(),
            TlsServerName = cluster["tls-server-name"].Text(),
            SkipTlsVerify = cluster["insecure-skip-tls-verify"].Flag() ?? false,
        };
    }

    private static UserCredentials Credentials(KubeconfigDocument kubeconfig, ConfigurationField user)
    {
        foreach (var name in new[] { "as", "as-uid", "as-groups", "as-user-extra" })
            user[name].Ignore("requests are made as the user whose credentials these are");
        user["tokenFile"].Ignore("use token, or a client certificate");
        var provider = user["auth-provider"];
        return new()
        {
            ClientCertificate = kubeconfig.PathOf(user["client-certificate"]),
            ClientCertificateData = user["client-certificate-data"].Text(),
            ClientKey = kubeconfig.PathOf(user["client-key"]),
            ClientKeyData = user["client-key-data"].Text(),
            Token = user["token"].Text(),
            UserName = user["username"].Text(),
            Password = user["password"].Text(),
            AuthProvider = provider.IsSet ? new() { Name = provider["name"].Required("oidc"), Config = Texts(provider["config"]) } : null,
        };
    }

    private static Dictionary<string, string> Texts(ConfigurationField map) =>
        map.Entries().ToDictionary(entry => entry.Key, entry => entry.Value.Text() ?? "");
}
