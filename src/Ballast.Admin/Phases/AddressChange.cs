using System.Net;
using System.Net.NetworkInformation;
using System.Text.RegularExpressions;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Phases;

/// <summary>
/// Takes a worker to another address of its machine. Its certificate names no address, so this needs neither a token nor the API. It can
/// be interrupted and repeated: the kubelet's configuration, which says where the host is, changes last.
/// </summary>
/// <param name="host">The host, at the address that its files name.</param>
public sealed class AddressChange(Host host, ISteps steps, TimeProvider time)
{
    /// <summary>Whether the machine has lost the address that the host's files name.</summary>
    public bool IsNeeded => !IsOfThisMachine(host.Address);

    /// <summary>
    /// The machine's address in the subnet of the old one. No other is chosen unasked: the right interface may just not be up yet.
    /// </summary>
    /// <exception cref="ClusterException">There is none, or this is a control plane.</exception>
    public IPAddress Successor()
    {
        RefuseControlPlane();
        return OfThisMachine().FirstOrDefault(a => SharesSubnet(a.Address, a.PrefixLength, host.Address))?.Address
            ?? throw new ClusterException($"this machine has lost the address {host.Address}, and has no other in that subnet")
            {
                Hint = $"name the new one: ballast rejoin --address ADDRESS{host.Paths.Flags}",
            };
    }

    /// <inheritdoc cref="CloneCheck.RefuseAsync"/>
    public Task RefuseCloneAsync(bool isUnasked, CancellationToken cancel) => new CloneCheck(host).RefuseAsync(isUnasked, cancel);

    /// <exception cref="ClusterException">This is a control plane, or the machine does not have that address.</exception>
    public Task RunAsync(IPAddress address, CancellationToken cancel) =>
        steps.RunAsync(
            $"Move {host.Name} to its new address",
            async token =>
            {
                RefuseControlPlane();
                RefuseUnusable(address);
                using var held = HostLock.Take(host.Paths);
                var paths = host.Paths;
                Rewrite(paths.Kubeconfig("kubelet.conf"), address);
                Rewrite(paths.Manifest(HostBalancer.Component), address);
                Rewrite(paths.Manifest(HostProxy.Component), address);
                Rewrite(paths.KubeletFlags, address);
                var kubelet = KubeletDaemon.Kept(paths, Environment.ProcessPath!);
                kubelet.EnsureRunning(paths);
                Rewrite(paths.KubeletConfig, address);
                await kubelet.RestartAsync(paths, time, token);
                return $"{host.Address} → {address}";
            },
            cancel
        );

    /// <summary>Waits until the kubelet has made its Node Ready again.</summary>
    /// <exception cref="ClusterException">It has not in time.</exception>
    public Task WaitAsync(TimeSpan timeout, CancellationToken cancel) =>
        steps.RunAsync(
            "Wait for the node",
            async token =>
            {
                using var api = ClientFactory.Create(host.Paths.Kubeconfig("kubelet.conf"), "ballast");
                await new KubeletHealth(host, api, time).WaitAsync(timeout, TimeSpan.MaxValue, token);
                return $"{host.Name} is Ready";
            },
            cancel
        );

    /// <summary>Only where it is the host's address: a node's name, a path or a backend may look the same.</summary>
    internal static string Replace(string text, IPAddress old, IPAddress address) =>
        Regex.Replace(
            text,
            $"""(?<=(address=|node-ip=|address: |host: |server: |value: )["']?(https://)?\[?){Regex.Escape(old.ToString())}(?![0-9a-f])""",
            address.ToString()
        );

    internal static bool SharesSubnet(IPAddress own, int prefixLength, IPAddress other)
    {
        var bytes = own.GetAddressBytes();
        for (var bit = prefixLength; bit < bytes.Length * 8; bit++)
            bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        return new IPNetwork(new(bytes), prefixLength).Contains(other);
    }

    internal static bool IsOfThisMachine(IPAddress address) =>
        IPAddress.IsLoopback(address) || OfThisMachine().Any(a => a.Address.Equals(address));

    private static IEnumerable<UnicastIPAddressInformation> OfThisMachine() =>
        NetworkInterface.GetAllNetworkInterfaces().SelectMany(i => i.GetIPProperties().UnicastAddresses);

    /// <summary>Keeps the file's mode. One that is missing or would not change is left alone.</summary>
    internal static void Rewrite(string file, Func<string, string> change)
    {
        if (File.Exists(file) && File.ReadAllText(file) is var text && change(text) is var changed && changed != text)
            AtomicFile.Write(file, changed, File.GetUnixFileMode(file));
    }

    private void Rewrite(string file, IPAddress address) => Rewrite(file, text => Replace(text, host.Address, address));

    private void RefuseControlPlane()
    {
        if (HostIdentity.IsControlPlane(host.Paths) || File.Exists(host.Paths.Manifest("etcd")))
            throw new ClusterException(
                $"the control plane {host.Name} cannot leave {host.Address} by itself: etcd and its certificates name it"
            )
            {
                Hint = "give the machine that address back, or write its new one into the cluster file and run ballast apply",
            };
    }

    private void RefuseUnusable(IPAddress address)
    {
        if (address.AddressFamily != host.Address.AddressFamily)
            throw new ClusterException($"{address} is not of the IP family of {host.Address}: run ballast reset, and join again", 2);
        if (!IsOfThisMachine(address))
            throw new ClusterException($"{address} is not an address of this machine", 2);
    }
}
