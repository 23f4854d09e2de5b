using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.Etcd;

namespace Ballast.Admin.Sites;

/// <summary>
/// The hosts that can be reached from here: all of a cluster of <c>up</c>, or the one that this machine is. Files and processes of other
/// machines cannot be reached: the API tells what is there, and the operator is told what to do there.
/// </summary>
public interface ISite
{
    /// <summary>Whether these are all hosts of the cluster.</summary>
    bool IsWhole { get; }

    /// <summary>Manual steps for hosts that cannot be reached from here; empty if all can.</summary>
    /// <param name="todo">Sentences.</param>
    IEnumerable<string> Elsewhere(string todo) => IsWhole ? [] : [todo];

    /// <summary>The options that a follow-up command needs to select the same target, with a leading space; empty if none.</summary>
    string Flags { get; }

    /// <summary>What commands ask the API with.</summary>
    string Kubeconfig { get; }

    /// <summary>The files of the first control plane; of the one host, if that is all there is.</summary>
    HostPaths First { get; }

    /// <summary>In the order in which they are changed.</summary>
    /// <exception cref="ClusterException">It is not known how one is started.</exception>
    IReadOnlyList<SiteHost> Hosts { get; }

    /// <summary>The hosts with etcd, for what changes its members or their data.</summary>
    /// <exception cref="ClusterException">Etcd is external, or there is no control plane.</exception>
    IEtcdHosts EtcdHosts { get; }

    /// <summary>Who sees the hosts, for the cluster's status.</summary>
    /// <exception cref="ClusterException">There is no control plane.</exception>
    IStatusSource StatusSource { get; }

    /// <summary>Whether etcd is on hosts that someone else looks after.</summary>
    /// <exception cref="ClusterException">There is no control plane.</exception>
    bool HasExternalEtcd { get; }

    /// <summary>A client of every etcd member, also while no API server answers; the caller disposes of it.</summary>
    /// <exception cref="ClusterException">There is no control plane.</exception>
    Task<EtcdClient> ConnectEtcdAsync(CancellationToken cancel);

    /// <summary>Prevents other commands from changing these hosts until it is disposed.</summary>
    /// <exception cref="ClusterException">Another command holds the lock, or a restore has to be finished first.</exception>
    IDisposable Lock();

    /// <summary>What a change of these hosts has to know of the cluster around them.</summary>
    Task<RolloutScope> RolloutAsync(ApiClient api, ClusterConfiguration cluster, CancellationToken cancel);

    /// <summary>Remembers the cluster's configuration for hosts that are made while the API does not answer.</summary>
    void Keep(ClusterConfiguration cluster);
}
