using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.Admin.Hosts;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using Ballast.ComponentBase.Processes;

namespace Ballast.Bench.Load.Suites;

/// <summary>
/// What an idle worker asks of three API servers, beside one with upstream's kubelet and kube-proxy. Requests are counted in the audit
/// logs, and bytes by the worker's kernel.
/// </summary>
internal sealed class NodeTrafficSuite : Suite
{
    private const string Case = "node-traffic";
    private const string Policy = "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}";
    private const string Counter = """
        table inet bench {
          counter api {}
          chain in { type filter hook input priority 0; tcp sport 6443 counter name api; }
          chain out { type filter hook output priority 0; tcp dport 6443 counter name api; }
        }
        """;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(20);

    public static Work Requests { get; } =
        new($"{Case}-requests", "an idle worker's requests", "a minute", new(), new()) { Case = Case, GoalRatio = 2 };

    public static Work Bytes { get; } =
        new($"{Case}-bytes", "its KiB to and from the API servers", "a minute", new(), new()) { Case = Case };

    public override string Title => "a node's traffic";

    public override IReadOnlyList<Work> Works => [Requests, Bytes];

    public override Task RunAsync(Programs programs, BenchOptions options, Results results, CancellationToken cancel) =>
        PassAsync(Title, Works, results.Ours, stop => MeasureAsync(programs, options.Rest, results, stop), cancel);

    private static async Task MeasureAsync(Programs programs, TimeSpan window, Results results, CancellationToken cancel)
    {
        await using var cluster = new ThrowawayCluster(programs.Ballast);
        var settings = $$"""
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            apiServer:
              extraArgs: [{name: audit-policy-file, value: {{cluster.Write("audit.yaml", Policy)}}}, {name: audit-log-path, value: "-"}]
            """;
        await cluster.UpAsync(["--runtime", "containerd", "-f", cluster.Write("settings.yaml", settings)], cancel);
        List<Host> planes = [.. Enumerable.Range(1, 3).Select(number => cluster.Host($"control-plane-{number}"))];
        List<(Host Host, Pass Pass)> workers = [(cluster.Host("worker-1"), results.Ours)];
        await using var theirs = programs.IsFolder
            ? new UpstreamNode(programs, cluster.Host("worker-2")) { Server = planes[0].Address }
            : null;
        if (theirs is not null)
        {
            await theirs.TakeOverAsync(cluster, cancel);
            workers.Add((cluster.Host("worker-2"), results.Upstream));
        }
        await Console.Error.WriteLineAsync($"  at rest, for {(Settling + window).TotalSeconds} s", CancellationToken.None);
        await Task.Delay(Settling, cancel);

        foreach (var (worker, _) in workers)
            await NftAsync(worker, [Counter], cancel);
        var (started, before) = (Stopwatch.GetTimestamp(), workers.ConvertAll(worker => RequestsOf(worker.Host, planes).Count));
        await Task.Delay(window, cancel);
        foreach (var ((worker, pass), earlier) in workers.Zip(before))
        {
            var counter = JsonNode.Parse(await NftAsync(worker, ["--json", "list counter inet bench api"], cancel))!["nftables"]![1]![
                "counter"
            ]!;
            var (requests, minutes) = (RequestsOf(worker, planes), Stopwatch.GetElapsedTime(started).TotalMinutes);
            var byPath = requests
                .Skip(earlier)
                .CountBy(request => request)
                .ToDictionary(path => $"{path.Key}, a minute", path => (double?)path.Value / minutes);
            pass.Add(Requests, new() { PerSecond = (requests.Count - earlier) / minutes / 60, Details = byPath });
            pass.Add(Bytes, new() { PerSecond = (long)counter["bytes"]! / 1024.0 / minutes / 60 });
        }
    }

    /// <summary>The verb and resource of each, oldest first.</summary>
    private static List<string> RequestsOf(Host worker, List<Host> planes) =>
        [
            .. from plane in planes
            from log in Directory.EnumerateFiles(plane.Paths.Logs, "*.log", SearchOption.AllDirectories)
            where log.Contains("kube-apiserver", StringComparison.Ordinal)
            from line in File.ReadLines(log)
            where line.Contains($"\"username\":\"system:node:{worker.Name}\"", StringComparison.Ordinal) && line.EndsWith('}')
            let audit = JsonNode.Parse(line[line.IndexOf('{', StringComparison.Ordinal)..])!
            where (string?)audit["stage"] == "RequestReceived"
            orderby (DateTime)audit["requestReceivedTimestamp"]!
            select $"{audit["verb"]} {audit["objectRef"]?["resource"] ?? audit["requestURI"]}",
        ];

    private static async Task<string> NftAsync(Host worker, string[] arguments, CancellationToken cancel) =>
        await new ProcessSpec("nsenter", [$"--net={worker.Paths.NetworkNamespace}", "--", "nft", .. arguments]).RunAsync(cancel) switch
        {
            { ExitCode: 0 } done => done.Output,
            var failed => throw new WorkloadException($"nft has failed: {failed.Error.Trim()}"),
        };
}
