using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Ballast.Apply.Faults;

/// <summary>The nftables rules that cut a machine off, in a table of their own. They spare SSH, by which they are removed.</summary>
internal sealed record FaultRules(int SshPort)
{
    /// <summary>Succeeds whether or not there is such a table.</summary>
    public const string Remove = "table inet ballast-fault\ndelete table inet ballast-fault\n";

    public bool DropsAll { get; init; }

    public IReadOnlyList<IPAddress> Peers { get; init; } = [];

    public int LostPerMille { get; init; }

    /// <summary>For <c>nft -f</c>. Before and after routing, so that pods' packets are dropped too.</summary>
    public string Render() =>
        $$"""
            {{Remove}}table inet ballast-fault {
            {{Chain("prerouting", "iif", "saddr", "sport")}}
            {{Chain("postrouting", "oif", "daddr", "dport")}}
            }

            """;

    private string Chain(string hook, string link, string peer, string peerPort) =>
        string.Join(
            "\n    ",
            [
                $"  chain {hook} {{ type filter hook {hook} priority -450",
                $"{link} lo accept",
                $"tcp sport {SshPort} accept",
                $"tcp dport {SshPort} accept",
                // sudo may look up the machine's name, and SSH over IPv6 needs its neighbors.
                $"udp {peerPort} 53 accept",
                "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-advert } accept",
                .. Peers.Select(address => $"{(address.AddressFamily == AddressFamily.InterNetwork ? "ip" : "ip6")} {peer} {address} drop"),
                .. LostPerMille > 0
                    ? [string.Create(CultureInfo.InvariantCulture, $"numgen random mod 1000 < {LostPerMille} drop")]
                    : Array.Empty<string>(),
                DropsAll ? "drop" : "accept",
                "}",
            ]
        );
}
