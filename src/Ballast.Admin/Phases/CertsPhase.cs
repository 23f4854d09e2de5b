using Ballast.Admin.Certificates;
using Ballast.Admin.Pki;

namespace Ballast.Admin.Phases;

/// <summary>
/// The CAs, if they are missing, and every certificate that the host needs: a control plane's, an etcd member's, or both.
/// </summary>
internal sealed class CertsPhase : IPhase
{
    public string Name => "certs";

    public string Title => "Create certificates";

    /// <summary>In kubeadm's order. The etcd parts do nothing if etcd is external.</summary>
    public IReadOnlyList<IPhase> Subphases { get; } =
    [
        Authority("ca", "ca", "the CA of the cluster"),
        Certificate("apiserver", "apiserver"),
        Certificate("apiserver-kubelet-client", "apiserver-kubelet-client"),
        Authority("front-proxy-ca", "front-proxy-ca", "the CA of the front proxy"),
        Certificate("front-proxy-client", "front-proxy-client"),
        Authority("etcd-ca", "etcd/ca", "the CA of etcd"),
        Certificate("etcd-server", "etcd/server"),
        Certificate("etcd-peer", "etcd/peer"),
        Certificate("etcd-healthcheck-client", "etcd/healthcheck-client"),
        new Subphase(
            "apiserver-etcd-client",
            "Create the certificate apiserver-etcd-client",
            c => AsksEtcd(c) ? Pair(c, ControlPlanePki.EtcdClient) : [],
            c =>
            {
                if (AsksEtcd(c))
                    c.Files.Pki.EnsureEtcdClient();
            }
        ),
        new Subphase(
            "sa",
            "Create the key for service-account tokens",
            c => c.IsControlPlane ? [c.Paths.Pki("sa.key"), c.Paths.Pki("sa.pub")] : [],
            c =>
            {
                if (c.IsControlPlane)
                    c.Files.Pki.EnsureServiceAccountKey();
            }
        ),
    ];

    public IEnumerable<string> Writes(PhaseContext context) => Subphases.SelectMany(p => p.Writes(context));

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        foreach (var part in Subphases)
            await part.RunAsync(context, cancel);
        var external = HostCertificate.Authorities.Where(ca => Needs(context, ca) && !File.Exists(context.Paths.Pki(ca + ".key"))).ToList();
        if (external.Count > 0)
            context.Steps.Warn(
                $"without a key here, these CAs count as external, and nothing of them is renewed: {string.Join(", ", external)}"
            );
        return context.Paths.Pki("");
    }

    private static Subphase Authority(string name, string file, string what) =>
        new(
            name,
            $"Create {what}",
            c => Needs(c, file) ? Pair(c, file) : [],
            c =>
            {
                if (Needs(c, file))
                    c.Files.Pki.EnsureAuthority(file);
            }
        );

    private static Subphase Certificate(string name, string file) =>
        new(
            name,
            $"Create the certificate {name}",
            c => Needs(c, file) ? Pair(c, file) : [],
            c =>
            {
                if (Needs(c, file))
                    c.Files.Certificate(file);
            }
        );

    /// <summary>An external etcd has its own CA and certificates, and a host with etcd alone needs no more than those of etcd.</summary>
    private static bool Needs(PhaseContext context, string file) =>
        file == "etcd/ca" ? context.Cluster.ExternalEtcd is null
        : file.StartsWith("etcd/", StringComparison.Ordinal) ? context.HasEtcd
        : context.IsControlPlane;

    /// <summary>The API servers' certificate for etcd is made where the key of etcd's CA is at home.</summary>
    private static bool AsksEtcd(PhaseContext context) =>
        (context.IsControlPlane && context.Cluster.ExternalEtcd is null) || context.ExternalMembers is not null;

    private static IEnumerable<string> Pair(PhaseContext context, string file) =>
        [context.Paths.Pki(file + ".crt"), context.Paths.Pki(file + ".key")];
}
