using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Configuration;

/// <summary>What lets a host into a cluster.</summary>
/// <param name="Endpoint"><c>HOST:PORT</c> of the endpoint, or of any API server.</param>
/// <param name="Token">A bootstrap token.</param>
/// <param name="CaCertHash"><c>sha256:…</c></param>
/// <param name="CertificateKey">That of the uploaded certificates. Workers are not given it.</param>
public sealed record JoinTicket(string Endpoint, string Token, string CaCertHash, string? CertificateKey = null)
{
    public override string ToString() => Endpoint;
}

/// <summary>How one host of a file is set up: write the files, then run <c>ballast ARGUMENTS --config FILE</c>.</summary>
/// <param name="Arguments">The command and its flags. They hold no secret.</param>
/// <param name="Yaml">kubeadm's documents for <c>--config</c>. They hold secrets.</param>
/// <param name="Files">Registries' settings, BGP passwords and patches.</param>
public sealed record HostSetup(IReadOnlyList<string> Arguments, string Yaml, IReadOnlyList<HostFile> Files)
{
    internal const string PatchesFolder = "/etc/kubernetes/patches";

    /// <summary>The first control plane.</summary>
    /// <param name="file">The cluster.</param>
    /// <param name="host">One of its control planes.</param>
    /// <param name="certificateKey">Uploads the shared certificates with this key; null not to.</param>
    public static HostSetup Init(ClusterFile file, ClusterFileHost host, string? certificateKey = null)
    {
        var init = Document(nameof(InitConfiguration), file, host);
        init["localAPIEndpoint"] = new JsonObject { ["advertiseAddress"] = $"{host.Address}" };
        if (certificateKey is not null)
            init["certificateKey"] = certificateKey;
        if (file.ControlPlaneDefaults.SkipPhases is [_, ..] skipped)
            init["skipPhases"] = List(skipped);
        string?[] arguments = ["init", certificateKey is null ? null : "--upload-certs", file.EncryptSecrets ? "--encrypt-secrets" : null];
        var cluster = file.Cluster;
        return new(
            [.. arguments.OfType<string>()],
            Together(YamlWriter.Write(init), cluster.Render(), cluster.KubeletConfiguration, cluster.ProxyConfiguration),
            FilesOf(file, host)
        );
    }

    /// <summary>A further control plane, a witness or a worker.</summary>
    public static HostSetup Join(ClusterFile file, ClusterFileHost host, JoinTicket ticket)
    {
        if (host.Role == ClusterFileRole.Etcd)
            throw new ArgumentException("a host of the role etcd does not join through the API", nameof(host));
        var join = Document(nameof(JoinConfiguration), file, host);
        join["discovery"] = new JsonObject
        {
            ["bootstrapToken"] = new JsonObject
            {
                ["apiServerEndpoint"] = ticket.Endpoint,
                ["token"] = ticket.Token,
                ["caCertHashes"] = List([ticket.CaCertHash]),
            },
        };
        if (host.Role != ClusterFileRole.Worker)
            join["controlPlane"] = new JsonObject { ["certificateKey"] = ticket.CertificateKey ?? "" };
        string[] role = host.Role == ClusterFileRole.Witness ? ["--witness"] : [];
        return new(["join", .. role, $"--apiserver-advertise-address={host.Address}"], YamlWriter.Write(join), FilesOf(file, host));
    }

    /// <summary>A host of the role etcd.</summary>
    /// <param name="file">The cluster.</param>
    /// <param name="host">One of its etcd hosts.</param>
    /// <param name="members">Those that run already; none for the first.</param>
    public static HostSetup Etcd(ClusterFile file, ClusterFileHost host, IEnumerable<ClusterFileHost> members)
    {
        var init = Document(nameof(InitConfiguration), file, host);
        init["localAPIEndpoint"] = new JsonObject { ["advertiseAddress"] = $"{host.Address}" };
        return new(
            ["etcd", "init", .. members.Select(member => $"--join=https://{member.Address.WithPort(2379)}")],
            Together(YamlWriter.Write(init), file.ClusterOfEtcdHosts.Render()),
            FilesOf(file, host)
        );
    }

    /// <summary>The files that a host should have, whether it is new or not.</summary>
    /// <exception cref="ClusterException">A registry's CA or password cannot be read.</exception>
    public static IReadOnlyList<HostFile> FilesOf(ClusterFile file, ClusterFileHost host) =>
        [
            .. host.IsNode ? RegistrySettings.FilesOf(file.Registries) : [],
            .. from password in file.BgpPasswords
            where host.IsNode && file.Cluster.Bgp!.PeersIn(file.SettingsOf(host).Zone).Any(peer => peer.PasswordFile == password.Path)
            select password.Copy,
            .. (file.DefaultsOf(host).Settings.Patches?.Files ?? []).Select(patch => new HostFile(
                $"{PatchesFolder}/{patch.Name}",
                patch.Text,
                AtomicFile.Secret
            )),
        ];

    public override string ToString() => string.Join(' ', Arguments);

    private static JsonObject Document(string kind, ClusterFile file, ClusterFileHost host)
    {
        var defaults = file.DefaultsOf(host);
        var registration = new JsonObject
        {
            ["name"] = host.Name ?? "",
            ["criSocket"] = host.IsNode ? defaults.Settings.CriSocket ?? "" : "",
            ["ignorePreflightErrors"] = List(defaults.Settings.IgnorePreflightErrors),
            ["kubeletExtraArgs"] = new JsonArray([
                .. defaults.KubeletArgumentsOf(host).Select(flag => new JsonObject { ["name"] = flag.Key, ["value"] = flag.Value }),
            ]),
        };
        if (host.Taints is { } taints)
            registration["taints"] = new JsonArray([
                .. taints.Select(taint => new JsonObject
                {
                    ["key"] = taint.Key,
                    ["value"] = taint.Value ?? "",
                    ["effect"] = taint.Effect,
                }),
            ]);
        var document = new JsonObject
        {
            ["apiVersion"] = KubeadmFile.Version,
            ["kind"] = kind,
            ["nodeRegistration"] = registration,
        };
        if (defaults.Settings.Patches?.Files.Any() == true)
            document["patches"] = new JsonObject { ["directory"] = PatchesFolder };
        return document;
    }

    private static JsonArray List(IEnumerable<string> items) => [.. items.Select(item => (JsonNode)item)];

    private static string Together(params string?[] documents) => string.Join("---\n", documents.OfType<string>());
}
