using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Configuration;
using Ballast.Etcd;

namespace Ballast.Admin.Configuration;

/// <summary>An externally managed etcd: kubeadm's <c>etcd.external</c>.</summary>
/// <param name="Endpoints">The client URL of every member.</param>
/// <param name="CaFile">The CA of the members' serving certificates. Like the other two files, a path under the host's root folder.</param>
/// <param name="CertFile">The API server's client certificate.</param>
/// <param name="KeyFile">Its private key.</param>
public sealed record ExternalEtcd(IReadOnlyList<string> Endpoints, string CaFile, string CertFile, string KeyFile)
{
    /// <summary>The files as they are on a host.</summary>
    public EtcdTls On(HostPaths paths) => new(On(paths, CaFile), On(paths, CertFile), On(paths, KeyFile));

    private static string On(HostPaths paths, string file) => Path.Combine(paths.Root, file.TrimStart('/'));

    /// <summary>With the files that <c>etcd init</c> makes.</summary>
    internal static ExternalEtcd OfEtcdHosts(IReadOnlyList<string> endpoints) =>
        new(
            endpoints,
            "/etc/kubernetes/pki/etcd/ca.crt",
            "/etc/kubernetes/pki/apiserver-etcd-client.crt",
            "/etc/kubernetes/pki/apiserver-etcd-client.key"
        );

    /// <summary>Null if the file has none.</summary>
    internal static ExternalEtcd? From(ConfigurationField etcd)
    {
        var external = etcd["external"];
        if (!external.IsSet)
            return null;
        if (etcd["local"].IsSet)
            external.Refuse("cannot be combined with etcd.local: etcd is either on the control planes or elsewhere");
        var endpoints = external["endpoints"];
        if (endpoints.Items().Count == 0)
            endpoints.Refuse("is required: name the client URL of every member");
        // Members are only ever contacted over mutual TLS.
        foreach (
            var endpoint in endpoints.Items().Where(e => !Uri.TryCreate(e.Text(), UriKind.Absolute, out var url) || url.Scheme != "https")
        )
            endpoint.Refuse($"is \"{endpoint.Text()}\", but should be a URL like https://10.0.0.51:2379");
        external["httpEndpoints"].Ignore("members are asked by gRPC only");
        return new(
            endpoints.Texts(),
            external["caFile"].AbsolutePath("/etc/kubernetes/pki/etcd/ca.crt"),
            external["certFile"].AbsolutePath("/etc/kubernetes/pki/apiserver-etcd-client.crt"),
            external["keyFile"].AbsolutePath("/etc/kubernetes/pki/apiserver-etcd-client.key")
        );
    }
}
