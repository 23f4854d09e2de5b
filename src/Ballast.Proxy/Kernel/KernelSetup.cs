using Ballast.ComponentBase.Commands;

namespace Ballast.Proxy.Kernel;

/// <summary>What a node needs from its kernel before any rule is of use.</summary>
internal static class KernelSetup
{
    private const string Probe = """
        table ip kube-proxy-probe {
            chain probe {
                type nat hook output priority 0
                ct state new numgen random mod 2 0 dnat to 127.0.0.1
            }
        }
        """;

    /// <summary>Checks nftables and connection tracking.</summary>
    /// <exception cref="UsageException">The kernel or a program is missing something.</exception>
    public static async Task CheckAsync(NetworkTools tools, CancellationToken cancel)
    {
        try
        {
            await tools.RunScriptAsync(["nft", "--check", "-f"], [Probe], cancel);
            await tools.RunAsync(["conntrack", "--count"], cancel);
        }
        catch (KernelException failure)
        {
            throw new UsageException(
                $"this needs root, a kernel with nftables and NAT, and the packages nftables and conntrack ({failure.Message})"
            );
        }
    }
}
