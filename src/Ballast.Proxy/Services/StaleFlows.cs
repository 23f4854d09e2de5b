using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Services;

/// <summary>
/// Deletes conntrack entries that lead to endpoints that are gone. Only the first packet of a flow sees the rules. A UDP client that
/// keeps sending, or a TCP client that repeats its SYN, would never get another endpoint. Established connections are left alone.
/// </summary>
internal sealed partial class StaleFlows(ProxyOptions options, NetworkTools tools, ComponentContext context)
{
    private readonly ConcurrentDictionary<Destination, IReadOnlyList<IPEndPoint>> _pending = [];
    private readonly SyncLoop _loop = new("conntrack entries", TimeSpan.FromMilliseconds(100), options.SyncPeriod, context);

    /// <summary>Call this once the kernel has the new rules, or the flows would come back.</summary>
    public void KeepOnly(Destination destination, IReadOnlyList<IPEndPoint> endpoints)
    {
        _pending[destination] = endpoints;
        _loop.Request();
    }

    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync((_, stop) => SyncAsync(stop), cancel);

    private async Task SyncAsync(CancellationToken cancel)
    {
        foreach (var batch in _pending.ToArray().GroupBy(p => (p.Key.Family, p.Key.Protocol)))
        {
            var ((family, protocol), valid) = (batch.Key, batch.ToDictionary());
            string[] filter =
            [
                "-f",
                $"ipv{family.Version}",
                "-p",
                protocol,
                .. protocol == "tcp" ? ["--state", "SYN_SENT"] : Array.Empty<string>(),
            ];
            var flows = Flow().Matches(await tools.RunAsync(["conntrack", "-L", .. filter], cancel));
            foreach (var ((asked, given), count) in flows.CountBy(flow => (EndPoint(flow, 1), EndPoint(flow, 3))))
            {
                if (!valid.TryGetValue(new(asked.Address, protocol, asked.Port), out var endpoints) || endpoints.Contains(given))
                    continue;
                await DeleteAsync(filter, asked, given, cancel);
                ProxyMetrics.DeletedFlows.WithLabels($"IPv{family.Version}").Inc(count);
            }
            // What has changed again in the meantime stays.
            foreach (var done in batch)
                _pending.TryRemove(done);
        }
    }

    private async Task DeleteAsync(string[] filter, IPEndPoint asked, IPEndPoint given, CancellationToken cancel)
    {
        string[] original = ["--orig-dst", $"{asked.Address}", "--orig-port-dst", $"{asked.Port}"];
        string[] reply = ["--reply-src", $"{given.Address}", "--reply-port-src", $"{given.Port}"];
        try
        {
            await tools.RunAsync(["conntrack", "-D", .. filter, .. original, .. reply], cancel);
        }
        catch (KernelException none) when (none.Message.Contains(" 0 flow entries", StringComparison.Ordinal))
        {
            // They have expired since they were listed.
        }
    }

    private static IPEndPoint EndPoint(Match flow, int group) =>
        new(IPAddress.Parse(flow.Groups[group].ValueSpan), int.Parse(flow.Groups[group + 1].ValueSpan, CultureInfo.InvariantCulture));

    /// <summary>The destination of the request, then the source of the reply.</summary>
    [GeneratedRegex(@"dst=(\S+) sport=\d+ dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+)")]
    private static partial Regex Flow();
}
