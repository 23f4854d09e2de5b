using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Kubelet.Nodes;

/// <summary>
/// Keeps the empty chain <c>KUBE-IPTABLES-HINT</c>. Calico, Cilium and others bring both kinds of iptables, and use the one that has it.
/// </summary>
internal sealed class IptablesHint(TimeProvider time, ILogger logger)
{
    /// <summary>The host's own iptables knows its kind. Without one, all rules are those of nftables. IPv6 may be off.</summary>
    private static string Script => EmbeddedScript.Read(typeof(IptablesHint), "iptables-hint.sh");

    private const string Chain = "KUBE-IPTABLES-HINT";

    /// <summary>Upstream's. A firewall's reload deletes the chain.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    public async Task RunAsync(CancellationToken cancel)
    {
        for (string? said = null; ; await Ticker.NextAsync(Interval, time, cancel))
        {
            var failure = await EnsureAsync(cancel);
            if (failure is not null && failure != said)
                logger.LogInformation("Not creating the chain {Chain}: {Error}", Chain, failure);
            said = failure;
        }
    }

    private static async Task<string?> EnsureAsync(CancellationToken cancel)
    {
        try
        {
            return (await new ProcessSpec("sh", "-c", Script, Chain).RunAsync(cancel)).Failure;
        }
        catch (ProcessException failure)
        {
            return failure.Message;
        }
    }
}
