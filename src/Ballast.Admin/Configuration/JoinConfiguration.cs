using Ballast.Admin.Tokens;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>The input of <c>join</c>: kubeadm's JoinConfiguration, as far as it is supported.</summary>
public sealed record JoinConfiguration
{
    public HostConfiguration Host { get; init; } = new();

    /// <summary><c>HOST:PORT</c>.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>What the host asks for its certificate with.</summary>
    public string Token { get; init; } = "";

    /// <summary>The token that vouches for the cluster's CA; null if it is <see cref="Token"/>.</summary>
    public string? DiscoveryToken { get; init; }

    /// <summary>The cluster as a file describes it; null if it is to be discovered with the token.</summary>
    public ClusterInfo? Cluster { get; init; }

    /// <summary><c>sha256:…</c> of the public key of a CA that is accepted.</summary>
    public IReadOnlyList<string> CaCertHashes { get; init; } = [];

    /// <summary>Trust whatever CA the token's signature vouches for.</summary>
    public bool UnsafeSkipCAVerification { get; init; }

    public bool ControlPlane { get; init; }

    /// <summary>Joins with an etcd member only, whatever <see cref="ControlPlane"/> says.</summary>
    public bool Witness { get; init; }

    /// <summary>Decrypts what <c>upload-certs</c> left; hexadecimal.</summary>
    public string CertificateKey { get; init; } = "";

    public bool DryRun { get; init; }

    /// <summary>What in the file has no effect.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <exception cref="ClusterException">The file is unreadable or invalid. The message names every problem.</exception>
    public static JoinConfiguration Read(string path) => Read(ConfigurationFile.Read(path));

    /// <summary>All API servers of a cluster have one port.</summary>
    /// <exception cref="ClusterException">This host asks for another.</exception>
    internal void CheckPort(ClusterConfiguration cluster, ISteps steps)
    {
        if (Host.BindPort is not { } port || port == cluster.ApiPort)
            return;
        var sentence = $"bindPort is {port}, but the API servers of this cluster listen on {cluster.ApiPort}";
        // kubeadm prints the default into every file.
        if (port != ClusterConfiguration.DefaultPort)
            throw new ClusterException(sentence, 2) { Hint = "leave it out" };
        steps.Warn($"{sentence}, and so will this one");
    }

    internal static JoinConfiguration Read(ConfigurationFile source)
    {
        var file = new KubeadmFile(source);
        var join = file.Own(nameof(JoinConfiguration));
        var discovery = join["discovery"];
        var controlPlane = join["controlPlane"];
        var bootstrap = discovery["bootstrapToken"];
        var tlsToken = discovery["tlsBootstrapToken"].Parsed(BootstrapToken.Parse)?.Text;
        var token = bootstrap["token"].Parsed(BootstrapToken.Parse)?.Text;
        var (cluster, fileToken) = discovery["file"].IsSet ? DiscoveryFile(discovery, hasToken: tlsToken is not null) : default;
        join["caCertPath"].Unsupported("the CA is kept in /etc/kubernetes/pki/ca.crt", "/etc/kubernetes/pki/ca.crt");
        join["skipPhases"].Unsupported("join runs all its phases; ignorePreflightErrors turns checks into warnings");
        discovery["timeout"].IgnoreTimeout("5m");
        return new()
        {
            Host = HostConfiguration.From(join, controlPlane["localAPIEndpoint"]),
            Cluster = cluster,
            Endpoint = cluster is null
                ? bootstrap["apiServerEndpoint"].Parsed(text => ClusterConfiguration.WithPort(text)) ?? ""
                : new Uri(cluster.Server).Authority,
            Token = tlsToken ?? token ?? fileToken ?? "",
            DiscoveryToken = tlsToken is not null && token != tlsToken ? token : null,
            CaCertHashes = [.. bootstrap["caCertHashes"].Items().Select(hash => hash.Parsed(PublicKeyPin.Check)).OfType<string>()],
            UnsafeSkipCAVerification = bootstrap["unsafeSkipCAVerification"].Flag() ?? false,
            ControlPlane = controlPlane.IsSet,
            CertificateKey = controlPlane["certificateKey"].Parsed(Tokens.CertificateKey.Parse)?.Text ?? "",
            DryRun = join["dryRun"].Flag() ?? false,
            Warnings = file.Check("join"),
        };
    }

    private static (ClusterInfo? Cluster, string? Token) DiscoveryFile(ConfigurationField discovery, bool hasToken)
    {
        var field = discovery["file"]["kubeConfigPath"];
        if (discovery["bootstrapToken"].IsSet)
            discovery["file"].Refuse("cannot be combined with discovery.bootstrapToken: remove one of the two");
        if (field.Required("/etc/kubernetes/discovery.conf").StartsWith("https://", StringComparison.Ordinal))
            field.Mistyped("a URL is not supported: download the file, and name its path");
        return
            field.Parsed(path =>
            {
                var file = ConfigurationFile.Read(path);
                var kubeconfig = new KubeconfigDocument(file);
                var token = hasToken ? null : kubeconfig.CurrentUser["token"].Parsed(BootstrapToken.Parse)?.Text;
                return Tuple.Create(ClusterInfo.From(kubeconfig), token);
            })
                is var (cluster, token)
            ? (cluster, token)
            : default;
    }
}
