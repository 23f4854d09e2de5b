using System.Net;
using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Admin.LoadBalancers;
using Ballast.Drills.Targets;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Hosts;

namespace Ballast.Laboratory.Faults;

/// <summary>A cluster of <c>up</c> as the target of drills.</summary>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class LabTarget(
    ClusterDirectory directory,
    string program,
    DrillImage image,
    DatabaseImage database,
    ISteps steps,
    TimeProvider time
) : LocalTarget(new LabHostSet(directory, program, time), time)
{
    private readonly ClusterSpec _spec = directory.Load();
    private readonly ClusterPrometheus _prometheus = new(directory, time);

    public override IHostSet Laboratory => Local;

    public override IFaultInjector Faults { get; } = new LabFaultInjector(directory, program, steps, time);

    public override IReadOnlyList<string> Balancers => [.. _spec.Fronts.Select(front => front.Name)];

    public override bool? BalancersAreBuiltin => _spec.LoadBalancer == LoadBalancerKind.Builtin;

    public override IReadOnlyList<string> AddressCandidates => [.. Candidates.Select(host => host.Name)];

    public override string? AddressHolder => HolderOf(new Uri(_spec.Endpoint).Host, Candidates);

    private IEnumerable<ClusterHost> Candidates =>
        _spec.ServedEndpoints[0].VirtualAddress is not null ? (_spec.HasRoutedZones ? [] : _spec.ControlPlaneHosts)
        : _spec.VirtualAddress is not null ? _spec.Fronts
        : [];

    public override string? HolderOf(IPAddress address) => HolderOf($"{address}", _spec.Hosts);

    public override async Task<IReadOnlyDictionary<string, string>?> BackendsAsync(string balancer, CancellationToken cancel)
    {
        var front = _spec.Fronts.Single(front => front.Name == balancer);
        var backends = await new BackendReader(_spec, directory) { Asked = front }.ReadAsync(cancel);
        return _spec.VirtualAddress is not null && HardwareAddress(new Uri(_spec.Endpoint).Host) != HardwareAddress(front.Address)
            ? null
            : _spec
                .ControlPlaneHosts.Zip(_spec.ApiServers, (host, server) => (host.Name, Server: server))
                .ToDictionary(h => h.Name, h => backends.FirstOrDefault(b => b.Address == h.Server)?.State ?? "Removed");
    }

    public override Task<string?> LoadImageAsync(CancellationToken cancel) =>
        image.LoadAsync(_spec.Hosts.Select(directory.Paths), Flags, cancel);

    public override Task<string?> LoadDatabaseImageAsync(IReadOnlyList<string> hosts, CancellationToken cancel) =>
        database.LoadAsync(_spec.Hosts.Where(host => hosts.Contains(host.Name)).Select(directory.Paths), cancel);

    public override Task UpdateMonitoringAsync(ISteps steps, CancellationToken cancel) =>
        _prometheus.ApplyAsync(enabled: null, steps, cancel);

    private static string? HolderOf(string address, IEnumerable<ClusterHost> candidates) =>
        HardwareAddress(address) is { } holder and not "00:00:00:00:00:00"
            ? candidates.FirstOrDefault(host => HardwareAddress(host.Address) == holder)?.Name
            : null;

    /// <summary>Where this machine sends packets for an address, which is what counts for the workload.</summary>
    private static string? HardwareAddress(string address) =>
        File.ReadLines("/proc/net/arp")
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(row => row[0] == address)
            ?[3];
}
