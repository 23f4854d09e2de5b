using System.Text.Json.Nodes;
using Ballast.Admin.Hosts;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.NodeBudget;

/// <summary>What one host of <c>up</c> asks of the API servers, as its kernel and their audit logs have it.</summary>
internal sealed class NodeTraffic(TestCluster cluster, string host)
{
    /// <summary>A packet with the flag PSH ends a write, so those are the messages that a server's process sends or has to read.</summary>
    private const string Counters = """
        table inet budget {
            counter handshakes {}
            counter messages {}
            counter traffic {}
            chain sent {
                type filter hook output priority 0
                tcp dport 6443 tcp flags syn counter name handshakes
                tcp dport 6443 tcp flags psh counter name messages
                tcp dport 6443 counter name traffic
            }
            chain received {
                type filter hook input priority 0
                tcp sport 6443 tcp flags psh counter name messages
                tcp sport 6443 counter name traffic
            }
        }
        """;

    /// <summary>The API servers must write their audit log, with this policy, to their standard output.</summary>
    public static string AuditPolicy(string host) =>
        $$"""{"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata", "users": ["system:node:{{host}}"]}]}""";

    /// <summary>Counts for that many minutes. All figures are for one minute.</summary>
    public async Task<Rates> CountAsync(int minutes)
    {
        await RunAsync("nft", Counters);
        var start = DateTimeOffset.UtcNow;
        await Task.Delay(TimeSpan.FromMinutes(minutes));
        var counters = JsonNode.Parse(await RunAsync("nft", "--json", "list", "counters", "table", "inet", "budget"))!["nftables"]!
            .AsArray()
            .Select(entry => entry!["counter"])
            .OfType<JsonNode>()
            .ToDictionary(counter => (string)counter["name"]!);
        var requests = AuditEvents().Where(e => e.Stage == "RequestReceived" && e.Time >= start).ToList();
        await RunAsync("nft", "delete table inet budget");
        return new(
            Requests: requests.CountBy(e => e.Request).ToDictionary(kind => kind.Key, kind => (double)kind.Value / minutes),
            Handshakes: (double)counters["handshakes"]["packets"]! / minutes,
            Messages: (double)counters["messages"]["packets"]! / minutes,
            Bytes: (double)counters["traffic"]["bytes"]! / minutes
        );
    }

    public async Task<int> ConnectionsAsync()
    {
        var sockets = await RunAsync("ss", "--tcp", "--numeric", "--no-header", "state", "established", "dport = :6443");
        return sockets.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length;
    }

    /// <summary>The requests that are open, such as <c>kubelet: watch pods</c>. Heartbeats and revocations are among them.</summary>
    public List<string> OpenStreams()
    {
        var requests = AuditEvents().GroupBy(e => e.Id).Where(stages => stages.All(e => e.Stage != "ResponseComplete"));
        return [.. requests.Select(stages => stages.First().Request).Order(StringComparer.Ordinal)];
    }

    private IEnumerable<AuditEvent> AuditEvents()
    {
        var logs = Directory.EnumerateFiles(cluster.HostsFolder, "*.log", SearchOption.AllDirectories);
        foreach (var line in logs.Where(log => log.Contains("kube-apiserver", StringComparison.Ordinal)).SelectMany(File.ReadLines))
        {
            // The last line may be half written.
            if (line.Contains("\"auditID\"", StringComparison.Ordinal) && line.EndsWith('}'))
                yield return AuditEvent.Parse(line[line.IndexOf('{', StringComparison.Ordinal)..]);
        }
    }

    private async Task<string> RunAsync(params string[] command)
    {
        var network = $"--net={new HostPaths(cluster.HostFolder(host)).NetworkNamespace}";
        return (await Shell.RunAsync("nsenter", [network, .. command])).MustSucceed().Output;
    }

    /// <param name="Bytes">In both directions, with the headers of IP and TCP.</param>
    internal sealed record Rates(IReadOnlyDictionary<string, double> Requests, double Handshakes, double Messages, double Bytes);

    private sealed record AuditEvent(string Id, string Stage, DateTimeOffset Time, string Request)
    {
        public static AuditEvent Parse(string json)
        {
            var logged = JsonNode.Parse(json)!;
            var client = ((string?)logged["userAgent"])?.Split('/')[0] ?? "ballast-load-balancer";
            var target = (string?)logged["objectRef"]?["resource"] ?? ((string)logged["requestURI"]!).Split('?')[0];
            var request = $"{client}: {logged["verb"]} {target}";
            return new((string)logged["auditID"]!, (string)logged["stage"]!, (DateTimeOffset)logged["stageTimestamp"]!, request);
        }
    }
}
