using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Ballast.Admin.Configuration;
using Ballast.ComponentBase.Bgp;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Bird;

/// <summary>
/// A host's <c>bird.conf</c>. It announces the addresses on the <see cref="BgpInterfaces"/>, if they are the cluster's own: a restored copy
/// has Services with those of its original. It imports nothing and has no kernel protocol, so it never changes the host's routes.
/// </summary>
/// <param name="Bgp">With only the host's own peers.</param>
/// <param name="Endpoints">The virtual addresses that it may announce.</param>
/// <param name="Pool">The addresses of Services that it may announce.</param>
public sealed partial record BirdConfiguration(BgpSettings Bgp, IReadOnlyList<string> Endpoints, IReadOnlyList<AddressRange> Pool)
{
    /// <summary>A dead host is noticed in 0.9 s, before its clients have sent their packets a third time.</summary>
    public const string Bfd = """
        protocol bfd {
          interface "*" { interval 300 ms; multiplier 3; };
          multihop { interval 300 ms; multiplier 3; };
        }
        """;

    /// <summary>BIRD's own timers would leave a dead host's route for four minutes, and keep a host out for up to five.</summary>
    public const string Timers = "hold time 9; connect delay time 1; connect retry time 5; error wait time 1, 10; graceful restart off;";

    private const string Own = BirdControl.OwnAddresses;

    /// <summary>That of a node; null if it needs no BIRD. Workers announce only the pool.</summary>
    public static BirdConfiguration? Of(ClusterConfiguration cluster, bool isControlPlane, string? zone)
    {
        var pool = cluster.LoadBalancerServices is { Enabled: true } services ? services.Pool : [];
        var endpoints = cluster.ServedEndpoints.Where(_ => isControlPlane).Select(endpoint => endpoint.VirtualAddress).OfType<string>();
        return cluster.Bgp?.PeersIn(zone) is [_, ..] peers && (isControlPlane || pool.Count > 0)
            ? new(cluster.Bgp with { Peers = peers }, [.. endpoints], pool)
            : null;
    }

    /// <summary>With the endpoints of an earlier file. One that is no longer served does no harm, and is not worth a change.</summary>
    public BirdConfiguration After(string earlier) =>
        this with
        {
            Endpoints = [.. Endpoints, .. EndpointRule().Matches(earlier).Select(rule => rule.Groups[1].Value)],
        };

    /// <param name="host">Its address.</param>
    /// <param name="passwordIn">Reads a <see cref="BgpPeer.PasswordFile"/>.</param>
    public string Render(IPAddress host, Func<string, string> passwordIn) =>
        $$"""
            # Written by ballast, from the cluster's setting "bgp".
            log stderr all;
            router id {{RouterId(host)}};
            protocol device {}
            define {{Own}} = [
              {{string.Join("\n  ", OwnAddresses())}}
            ];
            {{Direct("own_preferred", BgpInterfaces.Preferred, 240)}}
            {{Direct("own_backup", BgpInterfaces.Backup, 230)}}
            # A router inside our AS would take a longer path for a loop, and one outside it gets no local preference.
            {{Export("to_internal", backup: "bgp_local_pref = 50;")}}
            {{Export("to_external", backup: Prepend(Bgp.Asn))}}
            {{(Bgp.Bfd ? Bfd : "# BFD is off.")}}
            {{string.Join('\n', Bgp.Peers.Select(peer => Session(peer, host, passwordIn)))}}

            """;

    /// <summary>The peers whose sessions differ between two files, so that BIRD starts them anew.</summary>
    public static IReadOnlyList<string> ChangedPeers(string earlier, string now) =>
        [
            .. from session in SessionBlock().Matches(now)
            where !earlier.Contains(session.Value, StringComparison.Ordinal)
            select session.Groups[1].Value,
        ];

    private IEnumerable<string> OwnAddresses() =>
        [
            .. Endpoints.Distinct().Order(StringComparer.Ordinal).Select(address => $"{address}, # endpoint"),
            .. Pool.Select(range => $"{range.First} .. {range.Last},"),
            "0.0.0.0 # A set cannot be empty.",
        ];

    private static string Direct(string name, string link, int preference) =>
        $$"""protocol direct {{name}} { interface "{{link}}"; ipv4 { preference {{preference}}; }; ipv6 { preference {{preference}}; }; }""";

    /// <summary>Not on import: BIRD would withdraw all routes for a moment when that filter changes.</summary>
    private static string Export(string name, string backup) =>
        $$"""filter {{name}} { if net.ip !~ {{Own}} then reject; if proto = "own_backup" then { {{backup}} } accept; }""";

    /// <summary>Often enough to lose against a host that is a few routers further away.</summary>
    private static string Prepend(uint asn) => string.Join(' ', Enumerable.Repeat($"bgp_path.prepend({asn});", 5));

    private string Session(BgpPeer peer, IPAddress host, Func<string, string> passwordIn)
    {
        List<string> options = [peer.Multihop ? "multihop" : "direct", "debug { states }"];
        // On a link, BIRD takes the address that the host has there. Across routers, its BFD has to be told one.
        var hasSource = peer.Multihop && peer.Address.AddressFamily == host.AddressFamily;
        if (hasSource)
            options.Add($"source address {host}");
        if (Bgp.Bfd && (hasSource || !peer.Multihop))
            options.Add("bfd on");
        if (peer.PasswordFile is { } file)
            options.Add($"password \"{passwordIn(file)}\"");
        return $$"""
            protocol bgp '{{peer.Address}}' {
              local as {{Bgp.Asn}};
              neighbor {{peer.Address}} as {{peer.Asn}};
              {{string.Join("; ", options)}};
              {{Timers}}
              {{(peer.Address.AddressFamily == AddressFamily.InterNetwork ? "ipv4" : "ipv6")}} {
                import none;
                export filter {{(peer.Asn == Bgp.Asn ? "to_internal" : "to_external")}};
                next hop self;
              };
            }
            """;
    }

    /// <summary>It has 32 bits, and must differ between the hosts.</summary>
    private static string RouterId(IPAddress host) =>
        host.AddressFamily == AddressFamily.InterNetwork
            ? $"{host}"
            : $"{BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(host.GetAddressBytes())) | 1}";

    [GeneratedRegex(@"^  (\S+), # endpoint$", RegexOptions.Multiline)]
    private static partial Regex EndpointRule();

    [GeneratedRegex("^protocol bgp '(.*?)' {.*?^}", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex SessionBlock();
}
