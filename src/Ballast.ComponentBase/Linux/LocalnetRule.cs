namespace Ballast.ComponentBase.Linux;

/// <summary>
/// The kubelet's firewall rule. For host ports, network plugins set <c>route_localnet</c>, with which pods and neighbours would reach what
/// listens on the node's 127.0.0.1 (CVE-2020-8558).
/// </summary>
public static class LocalnetRule
{
    public const string Table = "ballast-kubelet";

    /// <summary>As nft lists it.</summary>
    public const string Drop = "ip daddr 127.0.0.0/8 ip saddr != 127.0.0.0/8 drop";

    public const string Removal = $"add table ip {Table}; delete table ip {Table}";

    /// <summary>One transaction. Upstream's exceptions are for the answers of host ports, and for what was redirected on purpose.</summary>
    public const string Script = $$"""
        {{Removal}}
        table ip {{Table}} {
          chain input {
            type filter hook input priority 0
            ct state established,related accept
            ct status dnat accept
            iif lo accept
            {{Drop}}
          }
        }
        """;

    public const int Rules = 4;
}
