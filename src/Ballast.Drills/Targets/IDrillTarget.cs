using System.Net;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Status;
using Ballast.Etcd;

namespace Ballast.Drills.Targets;

/// <summary>A cluster as a drill reaches it: on this machine alone, in the laboratory, or over SSH.</summary>
public interface IDrillTarget
{
    /// <inheritdoc cref="IHostSet.Flags"/>
    string Flags { get; }

    /// <summary>The hosts on which faults can be injected.</summary>
    IReadOnlyList<string> Hosts { get; }

    /// <summary>Null if only the components of this machine can be broken.</summary>
    IFaultInjector? Faults { get; }

    /// <summary>The hosts whose files are on this machine; null if none is.</summary>
    IHostSet? Local { get; }

    /// <summary>The hosts of <c>up</c>, whose files and clocks may be damaged; null on real machines.</summary>
    IHostSet? Laboratory => null;

    /// <summary>The hosts of the load balancers in front, as far as a drill can watch them.</summary>
    IReadOnlyList<string> Balancers { get; }

    /// <summary>The hosts that may hold the endpoint's virtual address, if a drill is on their link.</summary>
    IReadOnlyList<string> AddressCandidates => [];

    /// <summary>The one of those to which the workload's packets go now.</summary>
    string? AddressHolder => null;

    /// <summary>Whether the load balancers in front are Ballast's own; null if only the cluster's status can tell.</summary>
    bool? BalancersAreBuiltin { get; }

    /// <summary>A file on this machine with the cluster's CA.</summary>
    string CaFile { get; }

    /// <summary>The host to which a drill on its link sends the packets for a Service's address.</summary>
    string? HolderOf(IPAddress address) => null;

    Task<ClusterStatus> StatusAsync(CancellationToken cancel);

    /// <inheritdoc cref="IHostSet.ConnectEtcdAsync"/>
    Task<EtcdClient> ConnectEtcdAsync(CancellationToken cancel);

    /// <summary>The state of each control plane's API server as a load balancer sees it; null if it does not hold the endpoint.</summary>
    Task<IReadOnlyDictionary<string, string>?> BackendsAsync(string balancer, CancellationToken cancel);

    /// <summary>The ids of a component's processes.</summary>
    Task<IReadOnlyList<int>> ProcessesAsync(string host, string component, CancellationToken cancel);

    Task<HostUsage> UsageAsync(string host, CancellationToken cancel);

    /// <returns>False if the component is not running.</returns>
    Task<bool> SignalAsync(string host, string component, ComponentSignal signal);

    /// <summary>Puts an image with busybox on every worker.</summary>
    /// <returns>Its name; null if the workers are out of reach, or run no containers.</returns>
    Task<string?> LoadImageAsync(CancellationToken cancel);

    /// <summary>Puts an image with PostgreSQL and Patroni on these hosts.</summary>
    /// <returns>Its name; null if they are not on this machine, or run no containers.</returns>
    Task<string?> LoadDatabaseImageAsync(IReadOnlyList<string> hosts, CancellationToken cancel);

    /// <summary>Tells the cluster's Prometheus, if it has one, that a scenario has added or removed a component.</summary>
    Task UpdateMonitoringAsync(ISteps steps, CancellationToken cancel);
}
