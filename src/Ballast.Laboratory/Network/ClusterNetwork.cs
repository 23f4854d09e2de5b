using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Faults;

namespace Ballast.Laboratory.Network;

/// <summary>
/// The network of a cluster on this machine. Each host is a network namespace with an address of its own, and a switch connects them: a
/// bridge in one more namespace, out of reach of the machine's firewall, whose ports are named after the hosts. The machine has a port too.
/// The hosts have no route to anywhere else. With <see cref="RoutedZones"/>, a router is one more namespace on that switch.
/// </summary>
/// <param name="spec">The cluster, which has a network.</param>
internal sealed class ClusterNetwork(ClusterSpec spec)
{
    private const string Prefix = "ballast-";

    /// <summary>Where <c>ip netns</c> keeps the names.</summary>
    internal const string Names = "/run/netns";

    internal const string MachineResolvers = "/etc/resolv.conf";

    /// <summary>Where faults are recorded. Like the network itself, the records do not survive a reboot.</summary>
    private const string Notes = "/run/ballast/faults";

    /// <summary>A name for this machine's own network, through which the hosts pull images and resolve outside names.</summary>
    public string MachineNamespace => $"{Names}/{Switch}-machine";

    internal string Switch => SwitchOf(spec.Subnet);

    private static string SwitchOf(int subnet) => $"{Prefix}{subnet}";

    internal string NamespaceOf(ClusterHost host) => $"{Switch}-{host.Name}";

    /// <summary>Whether an interface of this machine leads to the hosts of a cluster.</summary>
    public static bool IsOurs(string link) => link.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Tests whether this machine allows it, leaving nothing behind.</summary>
    /// <returns>Null if allowed, otherwise the reason.</returns>
    public static string? Refusal()
    {
        if (!Environment.IsPrivilegedProcess)
            return "only root may create network namespaces";
        if (new[] { "ip", "nsenter" }.FirstOrDefault(p => InstalledPrograms.Find(p) is null) is { } missing)
            return $"the program {missing} is missing";
        return ShellScript.Run(
            $"""
            probe={Prefix}probe-$$
            trap 'ip netns del $probe 2>/dev/null' EXIT
            ip netns add $probe
            ip -n $probe link add bridge type bridge
            ip -n $probe link add port type veth peer name eth0
            nsenter --net={Names}/$probe true
            """
        );
    }

    /// <summary>The first two octets of addresses that are free on this machine.</summary>
    /// <exception cref="ClusterException">There are none.</exception>
    public static string FreeRange() =>
        HostRange.Free(Routes())
        ?? throw new ClusterException("this machine already has routes to every address range that hosts could use")
        {
            Hint = "ballast up --network loopback",
        };

    internal static string Routes() => new ProcessSpec("ip", "-4", "-o", "route", "show", "table", "all").Run().Output;

    /// <summary>Connects hosts. Keeps what exists and creates what is missing or incomplete.</summary>
    /// <exception cref="ClusterException">The machine does not allow it.</exception>
    public void PlugIn(IReadOnlyList<(ClusterHost Host, HostPaths Paths)> hosts)
    {
        var values = new Dictionary<string, string>
        {
            ["namespaces"] = Names,
            ["switch"] = Switch,
            ["removal"] = Removal(spec.Subnet),
            ["hosts"] = $"{HostRange.Of(spec.Network)}",
            ["machine"] = $"{spec.MachineAddress}",
        };
        var interfaces = new HostInterfaces(spec);
        List<string> script = [EmbeddedScript.Read(typeof(ClusterNetwork), "create-switch.sh", values)];
        if (spec.HasRoutedZones)
            script.Add($"plug_in {RoutedZones.RouterName} '{interfaces.OfRouter()}'");
        script.AddRange(hosts.Select(plugged => $"plug_in {plugged.Host.Name} '{interfaces.Of(plugged.Host)}'"));
        Must(string.Join('\n', script));

        foreach (var (host, paths) in hosts)
        {
            AtomicFile.Folder(Path.GetDirectoryName(paths.NetworkNamespace)!);
            AtomicFile.Link(paths.NetworkNamespace, $"{Names}/{NamespaceOf(host)}");
        }
        if (spec.RunsContainers)
            LinkToMachine(hosts);
    }

    private void LinkToMachine(IReadOnlyList<(ClusterHost Host, HostPaths Paths)> hosts)
    {
        Must($"[ -e {MachineNamespace} ] || ip netns attach {Path.GetFileName(MachineNamespace)} $$");
        foreach (var (host, paths) in hosts.Where(h => spec.SettingsOf(h.Host).RunsContainers))
        {
            AtomicFile.Link(paths.MachineNamespace, MachineNamespace);
            AtomicFile.Folder(Path.GetDirectoryName(paths.Resolvers)!);
            if (!File.Exists(paths.Resolvers))
                AtomicFile.Link(paths.Resolvers, MachineResolvers);
            new ServiceAccess(spec).Offer(host);
        }
    }

    /// <summary>Pulls a host's cable: its neighbours hear nothing more from it, not even that a connection is closed.</summary>
    public void Unplug(ClusterHost host) => Must($"ip -n {Switch} link set dev {host.Name} down");

    /// <summary>Deletes a host's namespace. Its processes must have exited.</summary>
    public void Remove(ClusterHost host) => Must($"[ ! -e {Names}/{NamespaceOf(host)} ] || ip netns del {NamespaceOf(host)}");

    /// <summary>The injected faults.</summary>
    public HostFaults Faults =>
        File.Exists(NotesOf(spec.Subnet))
            ? JsonCodec.Default.Deserialize<HostFaults>(File.ReadAllText(NotesOf(spec.Subnet)))!
            : HostFaults.None;

    /// <summary>Replaces the injected faults.</summary>
    /// <param name="change">Computes the new faults from the current ones.</param>
    /// <param name="machineOf">A host as a machine.</param>
    /// <returns>The faults now in effect.</returns>
    /// <exception cref="ClusterException">The kernel cannot do that; nothing has changed then.</exception>
    public HostFaults Change(Func<HostFaults, HostFaults> change, Func<ClusterHost, Host> machineOf)
    {
        AtomicFile.Folder(Notes);
        using var held = BriefLock.Take(NotesOf(spec.Subnet) + ".lock");
        var before = Faults;
        var faults = change(Faults);
        try
        {
            SlowDown(before, faults, machineOf);
            Must($"nsenter --net={Names}/{Switch} nft -f - <<'END'\n{faults.Rules(RoutedAddressesOf)}END");
        }
        catch (ClusterException)
        {
            SlowDown(faults, before, machineOf);
            throw;
        }
        AtomicFile.Write(NotesOf(spec.Subnet), JsonCodec.Default.Serialize(faults), AtomicFile.Public);
        return faults;
    }

    private IEnumerable<string> RoutedAddressesOf(string name) =>
        spec
            .Hosts.Where(host => spec.HasRoutedZones && host.Name == name)
            .SelectMany(host => new[] { host.Address, spec.IPv6AddressOf(host) })
            .OfType<string>();

    /// <summary>Applies a host's disk throttling to newly started processes.</summary>
    public void HoldToFaults(Host host)
    {
        if (Faults.Of(host.Name).DiskDelay > TimeSpan.Zero)
            new SlowDisk(spec.Subnet, host).Hold();
    }

    private void SlowDown(HostFaults before, HostFaults after, Func<ClusterHost, Host> machineOf)
    {
        foreach (var host in spec.Hosts)
        {
            var old = before.Of(host.Name);
            var wanted = after.Of(host.Name);
            if (wanted.Delay != old.Delay || wanted.KilobitsPerSecond != old.KilobitsPerSecond)
                Shape(host, wanted.Delay, wanted.KilobitsPerSecond);
            if (wanted.DiskDelay != old.DiskDelay)
                new SlowDisk(spec.Subnet, machineOf(host)).Limit(wanted.DiskDelay);
        }
    }

    private void Shape(ClusterHost host, TimeSpan delay, int kilobits)
    {
        var milliseconds = delay.TotalMilliseconds.ToString(CultureInfo.InvariantCulture);
        var rate = kilobits > 0 ? $"rate {kilobits}kbit" : "";
        var add = $"tc -n {Switch} qdisc add dev {host.Name} root";
        ShellScript.Run($"tc -n {Switch} qdisc del dev {host.Name} root");
        if (delay > TimeSpan.Zero && ShellScript.Run($"{add} netem delay {milliseconds}ms {rate}") is { } refusal)
            throw new ClusterException(
                $"this machine's kernel cannot delay packets, because it has no netem ({refusal}); --loss and --rate work without it"
            );
        if (delay == TimeSpan.Zero && kilobits > 0)
            Must($"{add} tbf {rate} burst 4kb latency 200ms");
    }

    private static string NotesOf(int subnet) => Path.Combine(Notes, subnet.ToString(CultureInfo.InvariantCulture));

    /// <summary>Removes a cluster's entire network.</summary>
    /// <param name="subnet">The cluster's subnet.</param>
    public static void Remove(int subnet)
    {
        // Other users have no network, and number their subnets themselves: the one with this number would be root's.
        if (!Environment.IsPrivilegedProcess)
            return;
        if (Directory.Exists(Names))
            Must(Removal(subnet));
        SlowDisk.Remove(subnet);
    }

    /// <summary>Links are deleted with their namespaces, but asynchronously, so delete the machine's link explicitly.</summary>
    private static string Removal(int subnet) =>
        $"rm -f {NotesOf(subnet)} {NotesOf(subnet)}.lock; ip link del {SwitchOf(subnet)} 2>/dev/null || :; "
        + $"rm -rf {ServiceAccess.Overlays}/{SwitchOf(subnet)}-machine; rmdir {ServiceAccess.Overlays} 2>/dev/null || :; "
        + $"for name in {Names}/{SwitchOf(subnet)} {Names}/{SwitchOf(subnet)}-*; do [ ! -e $name ] || ip netns del ${{name##*/}}; done";

    internal static void Must(string script)
    {
        if (ShellScript.Run(script) is { } refusal)
            throw new ClusterException($"the network of the hosts cannot be changed: {refusal}");
    }
}
