using System.Net;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Status;
using Ballast.Etcd;

namespace Ballast.Drills.Targets;

/// <summary>Hosts whose processes run on this machine.</summary>
public class LocalTarget(IHostSet hostSet, TimeProvider time) : IDrillTarget
{
    public string Flags => hostSet.Flags;

    public IReadOnlyList<string> Hosts { get; } = [.. hostSet.Hosts.Select(h => h.Host.Name)];

    public virtual IFaultInjector? Faults => null;

    public IHostSet Local => hostSet;

    public virtual IHostSet? Laboratory => null;

    public virtual IReadOnlyList<string> Balancers => [];

    public virtual IReadOnlyList<string> AddressCandidates => [];

    public virtual string? AddressHolder => null;

    public virtual string? HolderOf(IPAddress address) => null;

    public virtual bool? BalancersAreBuiltin => null;

    public string CaFile => hostSet.First.Pki("ca.crt");

    public Task<ClusterStatus> StatusAsync(CancellationToken cancel) => new StatusReader(hostSet.StatusSource, time).ReadAsync(cancel);

    public Task<EtcdClient> ConnectEtcdAsync(CancellationToken cancel) => hostSet.ConnectEtcdAsync(cancel);

    public virtual Task<IReadOnlyDictionary<string, string>?> BackendsAsync(string balancer, CancellationToken cancel) =>
        Task.FromResult<IReadOnlyDictionary<string, string>?>(null);

    public Task<IReadOnlyList<int>> ProcessesAsync(string host, string component, CancellationToken cancel) =>
        Task.FromResult<IReadOnlyList<int>>([.. ProcessesOf(host).List().Where(p => p.Component == component).Select(p => p.Id)]);

    public Task<HostUsage> UsageAsync(string host, CancellationToken cancel) => HostUsage.ReadAsync(PathsOf(host), cancel);

    public Task<bool> SignalAsync(string host, string component, ComponentSignal signal) =>
        Task.FromResult(ProcessesOf(host).Signal(component, signal));

    public virtual Task<string?> LoadImageAsync(CancellationToken cancel) => Task.FromResult<string?>(null);

    public virtual Task<string?> LoadDatabaseImageAsync(IReadOnlyList<string> hosts, CancellationToken cancel) =>
        Task.FromResult<string?>(null);

    public virtual Task UpdateMonitoringAsync(ISteps steps, CancellationToken cancel) => Task.CompletedTask;

    private HostProcesses ProcessesOf(string host) => new(PathsOf(host));

    private HostPaths PathsOf(string host) => hostSet.Hosts.Single(h => h.Host.Name == host).Host.Paths;
}
