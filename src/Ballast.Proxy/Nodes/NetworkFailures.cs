using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>Says in this node's status what is wrong with its own network, and could not be repaired.</summary>
/// <remarks>Not with <c>NetworkUnavailable</c>: that taints the node, and network plugins set it.</remarks>
/// <param name="causes">Each gives null or a sentence. Earlier ones explain later ones.</param>
/// <param name="hasStarted">Whether the first rules are in the kernel.</param>
/// <param name="condition">Where to say it.</param>
/// <param name="repairs">Sets the pace.</param>
internal sealed class NetworkFailures(
    IReadOnlyList<(string Reason, Func<string?> Failure)> causes,
    Func<bool> hasStarted,
    NodeCondition condition,
    Repairs repairs
)
{
    public const string Type = "PodNetworkFailing";
    public const string DnsDropped = nameof(DnsDropped);

    /// <summary>Long enough for the probes to fail again, so that a restart does not withdraw a report that still holds.</summary>
    private const int LooksAfterStart = 10;

    private long _looks;

    /// <summary>The first that also harms the traffic which only passes through this node.</summary>
    public string? OfForwarding => causes.Where(c => c.Reason != DnsDropped).Select(c => c.Failure()).FirstOrDefault(f => f is not null);

    public Task RunAsync(CancellationToken cancel) => repairs.WatchAsync($"the condition {Type}", ReportAsync, cancel);

    private async Task ReportAsync(CancellationToken cancel)
    {
        var (reason, message) = causes.Select(cause => (cause.Reason, Message: cause.Failure())).FirstOrDefault(c => c.Message is not null);
        ProxyMetrics.NetworkFailing.Set(message is null ? 0 : 1);
        _looks += hasStarted() ? 1 : 0;
        if (message is not null)
            await condition.ReportAsync(holds: true, reason, message, cancel);
        else if (_looks > LooksAfterStart)
            await condition.ReportAsync(holds: false, "PodNetworkWorks", "the node's network is as kube-proxy has set it up", cancel);
    }
}
