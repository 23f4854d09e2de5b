using Ballast.Admin.Tokens;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>The input of <c>init</c>: kubeadm's InitConfiguration and ClusterConfiguration, as far as they are supported.</summary>
public sealed record InitConfiguration
{
    public ClusterConfiguration Cluster { get; init; } = new();

    public HostConfiguration Host { get; init; } = new();

    /// <summary>Tokens to create; one is generated if there are none.</summary>
    public IReadOnlyList<BootstrapToken> Tokens { get; init; } = [];

    /// <summary>The key that <c>upload-certs</c> encrypts with, in hexadecimal; generated if empty.</summary>
    public string CertificateKey { get; init; } = "";

    public IReadOnlyList<string> SkipPhases { get; init; } = [];

    /// <summary>Whether a key for Secrets is made, if the host has none.</summary>
    public bool EncryptSecrets { get; init; }

    public bool IsOfFile { get; init; }

    public bool DryRun { get; init; }

    /// <summary>What in the file has no effect, or is likely a mistake.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <exception cref="ClusterException">The file is unreadable or invalid. The message names every problem.</exception>
    public static InitConfiguration Read(string path, ComponentDocuments components) => Read(ConfigurationFile.Read(path), components);

    /// <summary>For <c>upload-config</c>, which needs only the cluster's part, and so takes a cluster file too.</summary>
    /// <inheritdoc cref="Read(string, ComponentDocuments)" path="/exception"/>
    public static InitConfiguration ReadShared(string path, ComponentDocuments components) =>
        ClusterFile.UseOf(path) == ClusterFileUse.Machines
            ? new() { Cluster = ClusterFile.Read(path, components: components).Cluster, IsOfFile = true }
            : Read(path, components);

    internal static InitConfiguration Read(ConfigurationFile source, ComponentDocuments components)
    {
        var file = new KubeadmFile(source);
        var init = file.Own(nameof(InitConfiguration));
        var shared = file.Own(ClusterDocument.Kind);
        var host = HostConfiguration.From(init, init["localAPIEndpoint"]);
        var cluster = ClusterDocument.Read(shared, host.BindPort ?? ClusterConfiguration.DefaultPort);
        new ClusterChecks(shared, cluster).Run();
        if (host.BindPort is { } port and not ClusterConfiguration.DefaultPort)
        {
            if (cluster.ApiPort != ClusterConfiguration.DefaultPort && cluster.ApiPort != port)
                init["localAPIEndpoint"]
                    ["bindPort"]
                    .Refuse($"differs from secure-port in apiServer.extraArgs, {cluster.ApiPort}: set only one");
            cluster = cluster.WithApiPort(port);
        }
        AddressChecks.Run(shared, cluster);
        return new()
        {
            Cluster = components.AddTo(cluster, file),
            Host = host,
            IsOfFile = true,
            Tokens = [.. init["bootstrapTokens"].Items().Select(TokenFrom)],
            CertificateKey = init["certificateKey"].Parsed(Admin.Tokens.CertificateKey.Parse)?.Text ?? "",
            SkipPhases = init["skipPhases"].Texts(),
            DryRun = init["dryRun"].Flag() ?? false,
            Warnings = file.Check("init"),
        };
    }

    private static BootstrapToken TokenFrom(ConfigurationField entry)
    {
        const string Bootstrappers = "system:bootstrappers:";
        var token = entry["token"].Parsed(BootstrapToken.Parse) ?? BootstrapToken.Generate();
        entry["expires"].Unsupported("give a ttl, like 24h");
        if (entry["ttl"].Duration() < TimeSpan.Zero)
            entry["ttl"].Refuse("must not be negative; 0s is for a token that never expires");
        foreach (var group in entry["groups"].Items())
            group.Check(name => name.StartsWith(Bootstrappers, StringComparison.Ordinal) ? [] : [$"should begin with {Bootstrappers}"]);
        return token with
        {
            Description = entry["description"].Text() ?? "",
            Lifetime = entry["ttl"].Duration() ?? BootstrapToken.DefaultLifetime,
            Groups = entry["groups"].Texts() is [_, ..] groups ? groups : token.Groups,
            Usages = entry["usages"].Items() is [_, ..] usages
                ? [.. usages.Select(usage => usage.OneOf(token.Usages) ?? "")]
                : token.Usages,
        };
    }
}
