using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.ClusterFiles;

/// <summary>Places the hosts of a file in a cluster of <c>up</c>: the same names, roles and zones, at other addresses.</summary>
internal sealed class NamedHosts(ClusterFile file)
{
    private static readonly string[] Reserved = ["load-balancer", "load-balancer-1", "load-balancer-2", "machine", RoutedZones.RouterName];

    /// <summary>A host without a name would have its machine's. Here it gets the first free one of its role.</summary>
    private readonly OrderedDictionary<string, ClusterFileHost> _entries = file.Hosts.Aggregate(
        new OrderedDictionary<string, ClusterFileHost>(),
        (named, host) =>
        {
            var numbered = Enumerable.Range(1, file.Hosts.Count).Select(number => $"{host.RoleName}-{number}");
            named.Add(host.Name ?? numbered.First(name => !named.ContainsKey(name) && file.Hosts.All(other => other.Name != name)), host);
            return named;
        }
    );

    public ClusterFileHost? EntryOf(string name) => _entries.GetValueOrDefault(name);

    /// <summary>In place of the hosts that were counted.</summary>
    public ClusterSpec New(ClusterSpec spec) => Added(spec with { Hosts = [.. spec.Fronts], Leaving = [] });

    /// <exception cref="ClusterException">The hosts cannot get from here to there.</exception>
    public ClusterSpec Changed(ClusterSpec spec)
    {
        var leaving = spec.Hosts.Except(spec.Fronts).Where(host => !_entries.ContainsKey(host.Name)).ToList();
        foreach (var host in spec.Hosts.Where(host => _entries.ContainsKey(host.Name)))
        {
            if (RoleOf(_entries[host.Name]) != host.Role || (spec.HasRoutedZones && ZoneOf(host) != host.Zone))
                throw new ClusterException(
                    $"{host.Name} cannot change its role or subnet: remove it from the file, run up, and add it again",
                    2
                );
        }
        if (!spec.Settled.ControlPlaneHosts.Except(leaving).Any())
            throw new ClusterException($"none of the control planes of \"{spec.Name}\" is in the file: is it that of another cluster?", 2);
        var changed = Added(spec with { Hosts = [.. spec.Hosts.Select(host => host with { Zone = ZoneOf(host) })] });
        var added = changed.Hosts.Skip(spec.Hosts.Count).ToList();

        return changed with
        {
            Joining = (spec.Joining ?? []).Concat(added.Select(host => host.Name)).ToList() is [_, ..] joining ? joining : null,
            Leaving = [.. leaving.Select(host => host.Name)],
        };

        string ZoneOf(ClusterHost host) => EntryOf(host.Name) is { } entry ? entry.Zone ?? "" : host.Zone;
    }

    private static HostRole RoleOf(ClusterFileHost host) => Enum.Parse<HostRole>($"{host.Role}");

    /// <summary>Control planes come first: they are started and joined in this order.</summary>
    private ClusterSpec Added(ClusterSpec spec)
    {
        if (_entries.Keys.FirstOrDefault(Reserved.Contains) is { } reserved)
            throw new ClusterException($"up has a host of its own named {reserved}: choose another name", 2);
        List<ClusterHost> hosts = [.. spec.Hosts];
        foreach (var (name, entry) in _entries.Where(e => spec.Hosts.All(host => host.Name != e.Key)).OrderBy(e => RoleOf(e.Value)))
        {
            var role = RoleOf(entry);
            var zone = entry.Zone ?? "";
            var numbers = spec.HasRoutedZones ? RoutedZones.NumbersOf(role, BlockOf(zone, hosts, spec.Zones)) : ClusterSpec.NumbersOf(role);
            hosts.Add(
                numbers.Except(hosts.Select(host => (int)host.Number)).ToList() is [var number, ..]
                    ? new(name, role, $"{spec.Network}.{spec.Subnet}.{number}", zone)
                    : throw new ClusterException($"up has no address left for {name}: list fewer hosts of the role {entry.RoleName}", 2)
            );
        }
        return spec with
        {
            Hosts = hosts,
            ControlPlanes = file.ControlPlanes.Count(),
            Workers = file.Hosts.Count(host => host.Role == ClusterFileRole.Worker),
        };
    }

    private static int BlockOf(string zone, List<ClusterHost> hosts, int zones) =>
        hosts.Find(host => host.Role != HostRole.LoadBalancer && host.Zone == zone) is { } neighbour ? RoutedZones.BlockOf(neighbour)
        : Enumerable.Range(1, zones).Except(hosts.Select(RoutedZones.BlockOf)).ToList() is [var free, ..] ? free
        : throw new ClusterException($"the router of this cluster has no subnet left for the zone \"{zone}\"", 2);
}
