using System.Net;
using System.Net.Sockets;
using Ballast.Admin;
using Ballast.Admin.Bird;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Bgp;
using Ballast.ComponentBase.Linux;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Network;

/// <summary>
/// The router of <see cref="RoutedZones"/> as the hosts' BGP peer: another BIRD, which stands in for all peers of a file.
/// </summary>
internal sealed class LabRouter(ClusterSpec spec, ClusterDirectory directory)
{
    private readonly ClusterHost _host = RoutedZones.RouterIn(spec, 1);

    private HostPaths Paths => directory.Paths(_host);

    private HostBird Bird => new(Paths);

    /// <summary>A file's settings, with the router's address in each zone in place of its peers. Their AS and password stay.</summary>
    /// <exception cref="ClusterException">A peer for the hosts without a zone would be every host's.</exception>
    public static BgpSettings StandingIn(BgpSettings file, ClusterSpec spec)
    {
        var zones = spec.Hosts.Except(spec.Fronts).DistinctBy(host => host.Zone).OrderBy(RoutedZones.BlockOf).ToList();
        if (zones.Count > 1 && zones.Exists(host => host.Zone.Length == 0))
            throw new ClusterException("up can apply bgp only if all hosts have a zone, or none has", 2);
        return file with
        {
            Peers =
            [
                .. from host in zones
                let router = RoutedZones.RouterIn(spec, RoutedZones.BlockOf(host))
                from address in new[] { router.Address, spec.IPv6AddressOf(router) }.OfType<string>()
                select new BgpPeer(IPAddress.Parse(address), file.Peers[0].Asn)
                {
                    Zone = host.Zone.Length > 0 ? host.Zone : null,
                    PasswordFile = file.Peers[0].PasswordFile,
                },
            ],
        };
    }

    /// <summary>Starts it, unless the cluster has never had BGP. It must be plugged in. Safe to repeat.</summary>
    public async Task EnsureRunningAsync(CancellationToken cancel)
    {
        var hasChanged = spec.Configuration.Bgp is { } bgp && Configure(bgp);
        if (!File.Exists(Bird.ConfigurationFile))
            return;
        var network = new ClusterNetwork(spec);
        AtomicFile.Folder(Path.GetDirectoryName(Paths.NetworkNamespace)!);
        AtomicFile.Link(Paths.NetworkNamespace, $"{ClusterNetwork.Names}/{network.NamespaceOf(_host)}");
        // The router and this machine are on every link, and would otherwise find these addresses by ARP, announced or not.
        var onRouter = $"ip -n {network.NamespaceOf(_host)} route replace";
        var ranges = RoutedZones.Announced(spec).ToList();
        string[] routes =
        [
            $"{onRouter} {spec.MachineAddress} dev eth0",
            .. ranges.Select(range => $"{onRouter} blackhole {range}"),
            .. ranges.Select(range => $"ip route replace {range} via {_host.Address}"),
        ];
        ClusterNetwork.Must(string.Join('\n', routes));
        string[] command = ["env", "-C", Paths.BirdState, "bird", "-f", "-c", Bird.ConfigurationFile, "-s", Path.GetFileName(Bird.Socket)];
        if (!new Daemon(HostBird.Component, command).EnsureRunning(Paths) && hasChanged)
            await new BirdControl(Bird.Socket).ReloadAsync(cancel);
    }

    private bool Configure(BgpSettings bgp)
    {
        var first = directory.Paths(spec.ControlPlaneHosts.First());
        var text = Render(bgp, bgp.Peers[0].PasswordFile is { } file ? BgpPassword.Read(Path.Join(first.Root, file)) : null);
        if (File.Exists(Bird.ConfigurationFile) && File.ReadAllText(Bird.ConfigurationFile) == text)
            return false;
        AtomicFile.Folder(Paths.BirdState);
        AtomicFile.Write(Bird.ConfigurationFile, text, AtomicFile.Secret);
        return true;
    }

    /// <summary>It uses one path at a time and keeps the older, so that a host that comes back moves no connection.</summary>
    private string Render(BgpSettings bgp, string? password)
    {
        string[] ranges = [$"{spec.Network}.{spec.Subnet}.0/24", .. spec.DualStack ? [spec.IPv6Hosts] : Array.Empty<string>()];
        return $$"""
            log stderr all;
            router id {{_host.Address}};
            protocol device {}
            {{BirdConfiguration.Bfd}}
            {{string.Join('\n', ranges.Select(Hosts))}}

            """;

        string Hosts(string range)
        {
            var family = IPNetwork.Parse(range).BaseAddress.AddressFamily == AddressFamily.InterNetwork ? "ipv4" : "ipv6";
            return $$"""
                protocol kernel { {{family}} { export all; }; }
                protocol bgp {
                  local as {{bgp.Peers[0].Asn}};
                  neighbor range {{range}} as {{bgp.Asn}};
                  dynamic name "{{family}}_host";
                  direct; bfd on; prefer older on;{{(password is null ? "" : $" password \"{password}\";")}}
                  {{BirdConfiguration.Timers}}
                  {{family}} { import all; export none; };
                }
                """;
        }
    }
}
