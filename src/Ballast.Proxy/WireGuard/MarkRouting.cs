using System.Net;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;

namespace Ballast.Proxy.WireGuard;

/// <summary>
/// Routes the packets that <see cref="WireGuardRules"/> has marked into the tunnel. Methods throw <see cref="KernelException"/>.
/// </summary>
internal static class MarkRouting
{
    public const int Bit = 28;
    public const int ArrivedBit = 29;
    public const int Priority = 178;

    private const int Table = WireGuardApi.Port;
    private const int TcpTable = Table + 1;

    public static string Mark { get; } = $"0x{1u << Bit:x}";

    /// <summary>Of a packet that has come out of the tunnel.</summary>
    public static string ArrivedMark { get; } = $"0x{1u << ArrivedBit:x}";

    private static string WayBack => $"priority {Priority - 2} fwmark {Mark}/0x{(1u << Bit) | (1u << ArrivedBit):x}";

    /// <param name="mtu">What fits into one outer packet.</param>
    /// <returns>Whether anything had to be changed.</returns>
    public static async Task<bool> EnsureAsync(string device, int mtu, IPNetwork pods, NetworkTools tools, CancellationToken cancel)
    {
        var ip = IPFamily.Of(pods.BaseAddress);
        var hasChanged = false;
        var routes = await tools.ListAsync("ip", $"-N -{ip.Version} route show table all default dev {device}", cancel);
        // With src_valid_mark, rp_filter looks for a marked packet's sender as if a marked answer had come out of the tunnel.
        if (ip == IPFamily.V4 && !await HasRuleAsync(ip, $"{WayBack} iif {device}", tools, cancel))
            await RunAsync(ip, $"rule add {WayBack} iif {device} table main protocol kernel", tools, cancel);
        // A pod's older connections are told "packet too big". Anything else that is too big is split outside the tunnel: a datagram would
        // be lost, and this node would take the message to be about its way to the other node, which the tunnel itself takes.
        foreach (
            var (table, selector, limit) in new (int, string, int?)[]
            {
                (TcpTable, $"priority {Priority - 1} from {pods} ipproto 6", mtu),
                (Table, $"priority {Priority}", null),
            }
        )
        {
            List<string> changes = [];
            if (
                !routes.Exists(route =>
                    $"{route["table"]}" == $"{table}" && route["metrics"]?.AsArray().Min(metrics => (int?)metrics?["mtu"]) == limit
                )
            )
                changes.Add(
                    $"route replace default dev {device} table {table} proto {PodRoutes.Protocol}"
                        + (limit is null ? "" : $" mtu lock {limit}")
                );
            // systemd-networkd deletes the rules of other programs when it starts, but not those of the kernel.
            if (!await HasRuleAsync(ip, $"table {table}", tools, cancel))
                changes.Add($"rule add {selector} fwmark {Mark}/{Mark} table {table} protocol kernel");
            foreach (var change in changes)
                await RunAsync(ip, change, tools, cancel);
            hasChanged |= changes.Count > 0;
        }
        return hasChanged;
    }

    /// <summary>The routes go with the interface.</summary>
    public static async Task RemoveAsync(NetworkTools tools, CancellationToken cancel)
    {
        string[] rules = [$"table {Table}", $"table {TcpTable}", WayBack];
        foreach (var (ip, rule) in IPFamily.Both.SelectMany(ip => rules.Select(rule => (ip, rule))))
        {
            if (await HasRuleAsync(ip, rule, tools, cancel))
                await RunAsync(ip, $"rule delete {rule}", tools, cancel);
        }
    }

    private static async Task<bool> HasRuleAsync(IPFamily ip, string selector, NetworkTools tools, CancellationToken cancel)
    {
        try
        {
            return (await RunAsync(ip, $"rule show {selector}", tools, cancel)).Length > 0;
        }
        catch (KernelException none) when (none.Message.Contains("not supported", StringComparison.Ordinal))
        {
            return false; // IPv6 is off, or the kernel has no policy routing.
        }
    }

    private static Task<string> RunAsync(IPFamily ip, string command, NetworkTools tools, CancellationToken cancel) =>
        tools.RunAsync(["ip", $"-{ip.Version}", .. command.Split(' ')], cancel);
}
