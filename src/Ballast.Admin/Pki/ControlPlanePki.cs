using System.Net;
using System.Security.Cryptography;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Pki;

/// <summary>What the names in a host's certificates depend on.</summary>
/// <param name="HostName">The host's name.</param>
/// <param name="Address">The host's address.</param>
public sealed record PkiNames(string HostName, IPAddress Address)
{
    /// <summary>DNS names of the API endpoint, the load balancer's among them.</summary>
    public IReadOnlyList<string> EndpointNames { get; init; } = [];

    public IReadOnlyList<IPAddress> EndpointAddresses { get; init; } = [];

    /// <summary>The first address of the service range, which the <c>kubernetes</c> Service gets.</summary>
    public required IPAddress FirstServiceAddress { get; init; }

    public string DnsDomain { get; init; } = "cluster.local";

    /// <summary>Further names and addresses of an etcd member.</summary>
    public IReadOnlyList<string> EtcdServerNames { get; init; } = [];

    public IReadOnlyList<string> EtcdPeerNames { get; init; } = [];
}

/// <summary>
/// The certificates kubeadm makes, at its paths below <c>/etc/kubernetes/pki</c>. What exists is kept; what is missing is made. The three
/// CAs and <c>sa.key</c> are the cluster's: they are made once and copied to every further control plane (<see cref="CopyShared"/>).
/// </summary>
public sealed class ControlPlanePki(HostPaths paths, KeyAlgorithm algorithm, TimeProvider time)
{
    /// <summary>The files that all control planes share, below <c>pki/</c>.</summary>
    public static IReadOnlyList<string> SharedFiles { get; } =
    ["ca.crt", "ca.key", "etcd/ca.crt", "etcd/ca.key", "front-proxy-ca.crt", "front-proxy-ca.key", "sa.key", "sa.pub"];

    public CertificateAuthority ClusterCa() => CertificateAuthority.LoadOrCreate(paths.Pki("ca"), "kubernetes", algorithm, time);

    public CertificateAuthority EtcdCa() => CertificateAuthority.LoadOrCreate(paths.Pki("etcd/ca"), "etcd-ca", algorithm, time);

    public CertificateAuthority FrontProxyCa() =>
        CertificateAuthority.LoadOrCreate(paths.Pki("front-proxy-ca"), "front-proxy-ca", algorithm, time);

    /// <summary>Whether a shared file is the key of a CA, which a cluster with an external CA does not have.</summary>
    public static bool IsAuthorityKey(string path) => Path.GetFileName(path) is "ca.key" or "front-proxy-ca.key";

    /// <summary>Creates a CA, unless there is one or it is external.</summary>
    /// <param name="name"><c>ca</c>, <c>etcd/ca</c> or <c>front-proxy-ca</c>.</param>
    public void EnsureAuthority(string name)
    {
        if (ExternalAuthority.Find(paths, name, time) is null)
            Authority(name).Dispose();
    }

    /// <summary>Creates the CAs and the service-account key if they are missing.</summary>
    /// <param name="withEtcd">False if etcd's CA is externally managed.</param>
    public void EnsureShared(bool withEtcd = true)
    {
        EnsureAuthority("ca");
        if (withEtcd)
            EnsureAuthority("etcd/ca");
        EnsureAuthority("front-proxy-ca");
        EnsureServiceAccountKey();
    }

    /// <summary>Creates the key that service-account tokens are signed with.</summary>
    public void EnsureServiceAccountKey()
    {
        if (File.Exists(paths.Pki("sa.key")) && File.Exists(paths.Pki("sa.pub")))
            return;
        // A key that is there may have signed tokens.
        var isNew = !File.Exists(paths.Pki("sa.key"));
        using var key = isNew ? algorithm.NewKey() : KeptServiceAccountKey();
        if (isNew)
            AtomicFile.Write(paths.Pki("sa.key"), key.PrivateKeyPem(), AtomicFile.Secret);
        AtomicFile.Write(paths.Pki("sa.pub"), key.ExportSubjectPublicKeyInfoPem() + "\n", AtomicFile.Public);
    }

    private AsymmetricAlgorithm KeptServiceAccountKey()
    {
        try
        {
            return KeyAlgorithms.FromPem(File.ReadAllText(paths.Pki("sa.key")));
        }
        catch (CryptographicException damaged)
        {
            throw new PkiException($"{paths.Pki("sa.key")} cannot be read: {damaged.Message}");
        }
    }

    /// <summary>Copies the shared files of <paramref name="source"/> to this host, except those that it already has.</summary>
    public void CopyShared(HostPaths source, Func<string, bool>? which = null)
    {
        var files = File.Exists(source.Pki(EncryptionKeys.FileName)) ? SharedFiles.Append(EncryptionKeys.FileName) : SharedFiles;
        foreach (var file in files.Where(f => which?.Invoke(f) ?? true))
        {
            if (!File.Exists(paths.Pki(file)))
                AtomicFile.Write(
                    paths.Pki(file),
                    File.ReadAllText(source.Pki(file)),
                    Path.GetExtension(file) is ".crt" or ".pub" ? AtomicFile.Public : AtomicFile.Secret
                );
        }
    }

    /// <summary>The serving and client certificates of this host's API server.</summary>
    public static IReadOnlyList<string> OfApiServer { get; } = ["apiserver", "apiserver-kubelet-client", "front-proxy-client"];

    /// <summary>The API server's client certificate for etcd.</summary>
    public const string EtcdClient = "apiserver-etcd-client";

    /// <summary>Makes <see cref="OfApiServer"/>.</summary>
    public void EnsureApiServer(PkiNames names)
    {
        foreach (var name in OfApiServer)
            Ensure(name, names);
    }

    /// <summary>Makes <see cref="EtcdClient"/>.</summary>
    public void EnsureEtcdClient() => Ensure(EtcdClient, "etcd/ca", new("kube-apiserver-etcd-client") { Client = true });

    /// <summary>
    /// Creates one of <see cref="OfApiServer"/>, or an etcd member's certificate: <c>etcd/server</c>, <c>etcd/peer</c>,
    /// <c>etcd/healthcheck-client</c>.
    /// </summary>
    public void Ensure(string name, PkiNames names)
    {
        var ca =
            name.StartsWith("etcd/", StringComparison.Ordinal) ? "etcd/ca"
            : name == "front-proxy-client" ? "front-proxy-ca"
            : "ca";
        Ensure(name, ca, SpecOf(name, names));
    }

    internal static CertificateSpec SpecOf(string name, PkiNames names) =>
        name switch
        {
            "apiserver" => new CertificateSpec("kube-apiserver")
            {
                Server = true,
                DnsNames =
                [
                    "kubernetes",
                    "kubernetes.default",
                    "kubernetes.default.svc",
                    $"kubernetes.default.svc.{names.DnsDomain}",
                    names.HostName,
                    "localhost",
                    .. names.EndpointNames,
                ],
                Addresses = [names.FirstServiceAddress, names.Address, .. names.EndpointAddresses],
                ServedAt = names.Address,
            },
            "apiserver-kubelet-client" => new CertificateSpec("kube-apiserver-kubelet-client") { Client = true },
            "front-proxy-client" => new CertificateSpec("front-proxy-client") { Client = true },
            "etcd/server" or "etcd/peer" when (name == "etcd/peer" ? names.EtcdPeerNames : names.EtcdServerNames) is var more =>
                new CertificateSpec(names.HostName)
                {
                    Server = true,
                    Client = true,
                    DnsNames = [names.HostName, "localhost", .. more.Where(other => !IPAddress.TryParse(other, out _))],
                    Addresses =
                    [
                        names.Address,
                        IPAddress.Loopback,
                        IPAddress.IPv6Loopback,
                        .. more.Where(other => IPAddress.TryParse(other, out _)).Select(IPAddress.Parse),
                    ],
                    ServedAt = names.Address,
                },
            "etcd/healthcheck-client" => new CertificateSpec("kube-etcd-healthcheck-client") { Client = true },
            _ => throw new ArgumentOutOfRangeException(nameof(name), name, "no certificate of a control plane"),
        };

    private CertificateAuthority Authority(string name) =>
        name switch
        {
            "ca" => ClusterCa(),
            "etcd/ca" => EtcdCa(),
            _ => FrontProxyCa(),
        };

    private void Ensure(string name, string authority, CertificateSpec spec)
    {
        var path = paths.Pki(name);
        if (ExternalAuthority.Find(paths, authority, time) is { } external)
        {
            external.CheckPair(path, spec);
            return;
        }
        using var ca = Authority(authority);
        if (File.Exists(path + ".crt") && File.Exists(path + ".key"))
            return;
        var pair = ca.Issue(spec, algorithm, time);
        AtomicFile.Write(path + ".key", pair.KeyPem, AtomicFile.Secret);
        AtomicFile.Write(path + ".crt", pair.CertificatePem, AtomicFile.Public);
    }
}
