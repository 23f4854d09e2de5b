using System.Net;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Configuration;

/// <summary>Whether the parts of a <see cref="ClusterFile"/> fit together, and fit what it is read for.</summary>
internal sealed class ClusterFileChecks(ConfigurationField root, ClusterFile file, ClusterFileUse use)
{
    /// <summary>The keys with which <c>up</c> makes up hosts.</summary>
    private static readonly string[] Counts = ["controlPlanes", "workers", "zones", "topology"];

    private static readonly string[] OnlyForUp = ["loadBalancer", "network", "runtime", "routedZones", "tracing"];

    /// <summary>Those whose address could be read.</summary>
    private readonly List<(ClusterFileHost Host, ConfigurationField Entry)> _hosts =
    [
        .. file.Hosts.Zip(root["hosts"].Items()).Where(host => !host.First.Address.Equals(IPAddress.None)),
    ];

    public void Run()
    {
        KeysOfUp();
        Duplicates();
        Roles();
        foreach (var (host, entry) in _hosts)
            OutsideNetworks(entry["address"], new(host.Address, host.Address));
        VirtualAddress();
        new BgpChecks(root[BgpSettings.Field]["peers"], file).Run();
        Pool();
        Ingress();
        Images();
    }

    private void KeysOfUp()
    {
        if (file.Hosts.Count == 0 && use == ClusterFileUse.Machines)
            root["hosts"].Mistyped("is required: list the machines, like \"- {address: 10.0.0.11, role: control-plane}\"");
        foreach (var count in Counts.Select(key => root[key]).Where(field => field.IsSet && file.Hosts.Count > 0))
            count.Refuse("cannot be combined with hosts, whose roles and zones say that: remove it");
        if (use != ClusterFileUse.Machines)
            return;
        foreach (var key in OnlyForUp)
            root[key].Ignore("only ballast up has it");
        if (file.Laboratory.DualStack == true && !(file.Cluster.PodSubnet.Contains(',') && file.Cluster.ServiceSubnet.Contains(',')))
            root["dualStack"].Refuse("only ballast up chooses ranges itself: give networks.pods and networks.services one of each family");
    }

    private void Duplicates()
    {
        Unique(host => host.Name, "name", "name");
        Unique(host => $"{host.Address}", "address", "address");
        Unique(
            host => host.Ssh.Host == $"{host.Address}" ? null : $"{host.Ssh.Host} {host.Ssh.Port} {host.Ssh.JumpHost}",
            "ssh",
            "SSH server"
        );

        void Unique(Func<ClusterFileHost, string?> key, string field, string what)
        {
            foreach (var same in _hosts.GroupBy(host => key(host.Host)).Where(group => group.Key is not null))
            {
                foreach (var (_, entry) in same.Skip(1))
                    entry[field].Refuse($"{same.First().Entry.Path} has the same {what}: each host needs its own");
            }
        }
    }

    /// <summary>Says nothing while a role is misspelled, since every count would be wrong.</summary>
    private void Roles()
    {
        var entries = root["hosts"].Items();
        if (entries.Count == 0 || file.Hosts.Zip(entries).Any(h => h.First.Role == ClusterFileRole.Worker && !SaysWorker(h.Second)))
            return;
        var members = file.EtcdMembers.Count();
        if (!file.ControlPlanes.Any())
            root["hosts"].Refuse("no host has \"role: control-plane\"");
        else if (Has(ClusterFileRole.Witness) && Has(ClusterFileRole.Etcd))
            root["hosts"].Refuse("a witness adds a vote to etcd on the control planes: beside hosts of the role etcd, give it that role");
        else if (members > 0 && members % 2 == 0 && !file.AllowEvenEtcd)
            root["hosts"]
                .Refuse(
                    $"{members} etcd members survive no more failures than {members - 1}: add a host of the role "
                        + $"{(Has(ClusterFileRole.Etcd) ? "etcd" : "control-plane or witness")}, or set allowEvenEtcd"
                );

        bool Has(ClusterFileRole role) => file.Hosts.Any(host => host.Role == role);

        static bool SaysWorker(ConfigurationField entry) => entry["role"].Text()?.ToLowerInvariant() is null or "worker";
    }

    private void VirtualAddress()
    {
        if (file.VirtualAddress is not { } address)
            return;
        Free(root["virtualAddress"], new(address, address));
        if (_hosts.Exists(h => h.Host.Role == ClusterFileRole.ControlPlane && h.Host.Address.AddressFamily != address.AddressFamily))
            root["virtualAddress"].Refuse("must be in the control planes' subnet, but is of another IP family");
    }

    private void Pool()
    {
        var pool = root["loadBalancerServices"]["pool"];
        if (!file.LoadBalancerServices.Enabled && pool.Items().Count > 0)
            pool.Warn("has no effect: enabled is false");
        List<(AddressRange Range, string Path)> earlier = [];
        foreach (var item in pool.Items())
        {
            if (AddressRange.Parse(item.Text() ?? "") is not { } range)
            {
                item.Refuse("should be an address, a range like 10.0.0.200-10.0.0.220, or a CIDR like 10.0.0.192/28");
                continue;
            }
            Free(item, range);
            if (file.VirtualAddress is { } address && range.Contains(address))
                item.Refuse($"includes virtualAddress, {address}");
            foreach (var other in earlier.Where(other => other.Range.Overlaps(range)))
                item.Refuse($"overlaps {other.Path}");
            earlier.Add((range, item.Path));
        }
    }

    private void Ingress()
    {
        if (file.Ingress is not { } ingress || !file.LoadBalancerServices.Enabled)
            return;
        var pool = file.LoadBalancerServices.Pool.Select(AddressRange.Parse).OfType<AddressRange>().ToList();
        if (ingress.Address is { } address && !pool.Exists(range => range.Contains(address)))
            root["ingress"]["address"].Refuse($"{address} is not in loadBalancerServices.pool: add it there");
        else if (pool.Count == 0 && use == ClusterFileUse.Machines)
            root["ingress"].Warn("gets the nodes' addresses, which do not move when a node fails: add loadBalancerServices.pool");
    }

    private void Images()
    {
        if (
            file.Images.Count > 0
            && file.Hosts.Any(host => file.SettingsOf(host).CriSocket?.Contains("crio", StringComparison.Ordinal) == true)
        )
            root["images"].Refuse("can only be loaded into containerd, and criSocket names CRI-O: put them into a registry");
    }

    private void Free(ConfigurationField field, AddressRange range)
    {
        foreach (var (host, entry) in _hosts.Where(h => range.Contains(h.Host.Address)))
            field.Refuse($"{host.Address} is the address of {entry.Path}: choose what no machine has");
        OutsideNetworks(field, range);
    }

    private void OutsideNetworks(ConfigurationField field, AddressRange range)
    {
        foreach (var (name, ranges) in new[] { ("pods", file.Cluster.PodSubnet), ("services", file.Cluster.ServiceSubnet) })
        {
            foreach (var network in ranges.Split(',').Where(text => range.Overlaps(IPNetwork.Parse(text))))
                field.Refuse($"overlaps the network of {name}, {network}: choose another range in networks.{name}");
        }
    }
}
