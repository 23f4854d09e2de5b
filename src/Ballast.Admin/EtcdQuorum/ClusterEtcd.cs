using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Client;
using Ballast.Etcd;
using k8s.Models;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>How an operator's command reaches a cluster's etcd.</summary>
public static class ClusterEtcd
{
    /// <summary>
    /// A client of every member, with the certificate that kubeadm makes for health checks, which etcd trusts with everything. Dial
    /// attempts end after 3 s, so that a dead member does not hold up a command. The caller disposes of it.
    /// </summary>
    /// <param name="endpoints">The members' client URLs.</param>
    /// <param name="paths">A host with a member, which has that certificate.</param>
    /// <param name="timeout">The connect and read timeout; null for 3 s each.</param>
    public static EtcdClient Connect(IReadOnlyList<Uri> endpoints, HostPaths paths, TimeProvider time, TimeSpan? timeout = null) =>
        Connect(endpoints, TlsOf(paths), time, timeout);

    /// <summary>A client of the members of these hosts.</summary>
    public static EtcdClient Connect(IReadOnlyList<Host> hosts, TimeProvider time) =>
        Connect([.. hosts.Select(ClientUrlOf)], hosts[0].Paths, time);

    /// <summary>
    /// A client of every member but the host's, also of those that <paramref name="etcd"/> does not know: they must not pass for dead. What
    /// answers at the host's own address may be of another cluster.
    /// </summary>
    internal static async Task<EtcdClient> ConnectToOthersAsync(EtcdClient etcd, Host host, CancellationToken cancel)
    {
        var others = (await etcd.Members.ListAsync(cancel)).Where(m => !m.PeerUrls.Contains(PeerUrlOf(host)));
        return etcd.For(others.SelectMany(m => m.ClientUrls).Select(url => new Uri(url)).DefaultIfEmpty(ClientUrlOf(host)));
    }

    internal static EtcdTls TlsOf(HostPaths paths) =>
        new(paths.Pki("etcd/ca.crt"), paths.Pki("etcd/healthcheck-client.crt"), paths.Pki("etcd/healthcheck-client.key"));

    internal static Uri ClientUrlOf(Host host) => new($"https://{host.Address.WithPort(2379)}");

    /// <summary>The peer URL of a host's member.</summary>
    public static string PeerUrlOf(Host host) => $"https://{host.Address.WithPort(2380)}";

    /// <summary>As above, with any certificate that etcd trusts.</summary>
    public static EtcdClient Connect(IReadOnlyList<Uri> endpoints, EtcdTls tls, TimeProvider time, TimeSpan? timeout = null)
    {
        var options = new EtcdOptions([.. endpoints]) { Tls = tls, DialTimeout = TimeSpan.FromSeconds(3) };
        return new(timeout is { } longer ? options with { DialTimeout = longer, ReadTimeout = longer } : options, time);
    }

    /// <summary>Where the API server of a control plane keeps its objects: what <c>--etcd-prefix</c> says.</summary>
    public static string PrefixOf(HostPaths controlPlane) =>
        new ControlPlaneLayout(controlPlane).ApiServerFlag("etcd-prefix") ?? ControlPlaneManifests.DefaultEtcdPrefix;

    /// <summary>The EncryptionConfiguration of a control plane's API server; null if it has none.</summary>
    public static string? EncryptionConfigOf(HostPaths controlPlane) => EncryptionConfigOf(new ControlPlaneLayout(controlPlane));

    /// <inheritdoc cref="EncryptionConfigOf(HostPaths)"/>
    public static string? EncryptionConfigOf(ControlPlaneLayout layout) =>
        layout.ApiServerFlag("encryption-provider-config")
        ?? (layout.Paths.Pki(EncryptionKeys.FileName) is var usual && File.Exists(usual) ? usual : null);

    /// <summary>A member's client URL, as its static pod carries it; null if it does not.</summary>
    /// <remarks>Any node can create such a mirror pod. Only TLS proves that a real member answers, so other URLs are ignored.</remarks>
    public static Uri? UrlOf(V1Pod pod) =>
        Uri.TryCreate(pod.GetAnnotation(ControlPlaneManifests.EtcdUrlAnnotation), UriKind.Absolute, out var url)
        && url.Scheme == Uri.UriSchemeHttps
            ? url
            : null;

    /// <summary>The client URLs that the control planes' etcd pods carry. A member whose host is still joining may be missing.</summary>
    /// <remarks>A worker can forge such pods, and each dead URL costs a timeout. It cannot give its node a role.</remarks>
    /// <param name="api">Any administrator's client.</param>
    /// <param name="except">A host whose member is excluded.</param>
    public static async Task<IReadOnlyList<Uri>> MembersOfAsync(ApiClient api, string except, CancellationToken cancel)
    {
        List<Uri> urls = [];
        var nodes = await api.Resources<V1Node>().ListAsync(new(LabelSelector: NodeRoles.ControlPlaneLabel), cancel);
        foreach (var node in nodes.Items.Where(n => n.Name() != except))
        {
            var scope = new ListScope("kube-system", "component=etcd,tier=control-plane", $"spec.nodeName={node.Name()}");
            urls.AddRange((await api.Resources<V1Pod>().ListAsync(scope, cancel)).Items.Select(UrlOf).OfType<Uri>());
        }
        return urls;
    }
}
