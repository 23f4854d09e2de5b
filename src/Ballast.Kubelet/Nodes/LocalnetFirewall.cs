using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Kubelet.Nodes;

/// <summary>
/// Keeps the <see cref="LocalnetRule"/>, which a firewall may flush. The kubelet does it, because kube-proxy can be replaced.
/// </summary>
internal sealed class LocalnetFirewall(TimeProvider time, ILogger logger)
{
    private const int NFT_MSG_GETRULE = 0xa07;
    private const byte NFPROTO_IPV4 = 2;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var failure = await EnsureAsync(cancel);
            if (failure is not null)
                logger.LogError("Cannot keep pods from this node's 127.0.0.1: {Error}", failure);
            await Ticker.NextAsync(failure is null ? Interval : AfterFailure, time, cancel);
        }
    }

    private static async Task<string?> EnsureAsync(CancellationToken cancel)
    {
        try
        {
            using var netlink = new Netlink(Netlink.NetfilterProtocol, error => new IOException($"netlink fails with error {error}"));
            var rules = netlink.Ask(NFT_MSG_GETRULE, [NFPROTO_IPV4, 0, 0, 0, .. Netlink.Attribute(1, LocalnetRule.Table)], Netlink.Dump);
            return rules.Count == LocalnetRule.Rules ? null : (await new ProcessSpec("nft", LocalnetRule.Script).RunAsync(cancel)).Failure;
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
    }
}
