using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Client;
using Ballast.Etcd;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>What a rollout has to know of the cluster around a host.</summary>
/// <param name="Kubeconfig">An admin kubeconfig that uses the endpoint.</param>
/// <param name="CaFile">The CA of the API servers' serving certificates.</param>
/// <param name="ApiServers">Where each of them listens.</param>
/// <param name="Etcd">A client of every member; the caller disposes of the client.</param>
/// <param name="Look">The command that shows what is wrong.</param>
public sealed record RolloutScope(string Kubeconfig, string CaFile, IReadOnlyList<IPAddress> ApiServers, Func<EtcdClient> Etcd, string Look)
{
    /// <summary>A cluster of machines, as one of its control planes sees it.</summary>
    public static async Task<RolloutScope> OfAsync(
        Host host,
        ClusterConfiguration cluster,
        ApiClient api,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        var controlPlanes = await api.Resources<V1Node>().ListAsync(new ListScope(LabelSelector: NodeRoles.ControlPlaneLabel), cancel);
        var addresses = controlPlanes
            .Items.Select(n => n.Status?.Addresses?.FirstOrDefault(a => a.Type == "InternalIP")?.Address)
            .OfType<string>()
            .Select(IPAddress.Parse);
        return new(host.Paths.Kubeconfig("admin.conf"), host.Paths.Pki("ca.crt"), [.. addresses], await EtcdAsync(), Looking(host));

        async Task<Func<EtcdClient>> EtcdAsync()
        {
            if (cluster.ExternalEtcd is { } external)
                return () => ClusterEtcd.Connect([.. external.Endpoints.Select(e => new Uri(e))], external.On(host.Paths), time);
            var members = await new MachineEtcd(host, time).MembersAsync(cancel);
            return () => ClusterEtcd.Connect([.. members.Select(m => new Uri(m))], host.Paths, time);
        }
    }

    /// <summary>A host of an external etcd knows only the other members.</summary>
    internal static async Task<RolloutScope> OfEtcdHostAsync(Host host, TimeProvider time, CancellationToken cancel)
    {
        var members = await new MachineEtcd(host, time).MembersAsync(cancel);
        return new(
            "",
            "",
            [],
            () => ClusterEtcd.Connect([.. members.Select(m => new Uri(m))], host.Paths, time),
            $"ballast etcd health{host.Paths.Flags}"
        );
    }

    /// <summary>Asks nobody, so it is there while the API is down. The host's own member of etcd tells of the others.</summary>
    internal static RolloutScope OfHostAlone(Host host, TimeProvider time) =>
        new(
            host.Paths.Kubeconfig(HostIdentity.IsAdministrator(host.Paths) ? "admin.conf" : "kubelet.conf"),
            host.Paths.Pki("ca.crt"),
            [],
            () => ClusterEtcd.Connect([host], time),
            Looking(host)
        );

    /// <summary>A worker has no static pods that the cluster depends on.</summary>
    public static RolloutScope OfWorker(Host host) =>
        new(
            host.Paths.Kubeconfig("kubelet.conf"),
            host.Paths.Pki("ca.crt"),
            [],
            () => throw new InvalidOperationException("a worker does not reach etcd"),
            Looking(host)
        );

    private static string Looking(Host host) => $"kubectl get nodes, and {host.Paths.LogHint("kubelet")}";
}
