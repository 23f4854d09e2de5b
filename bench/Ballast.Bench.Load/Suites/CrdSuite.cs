using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.OpenApi;
using Ballast.Bench.Load.Objects;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using static Ballast.Bench.Load.Workloads.Works;

namespace Ballast.Bench.Load.Suites;

/// <summary>Hundreds of large CRDs at once, as a provider for a cloud brings them, and then the clients that read about them.</summary>
internal sealed partial class CrdSuite : SerialSuite
{
    private const string Aggregated = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
    private const int Installers = 8;

    public override string Title => "CRDs";

    public override IReadOnlyList<Work> Works => [Crds, CrdsDiscovery, CrdsOpenApi, CrdsMemory];

    protected override bool IsLargest => true;

    protected override async Task MeasureAsync(Programs programs, BenchOptions options, Pass pass, CancellationToken cancel)
    {
        await using var server = await StandaloneServer.StartAsync(programs, [], etcdTls: true, cancel);
        await using var bench = server.Bench(options);
        pass.Add(Crds, await EstablishAsync(bench, cancel));
        await pass.MeasureAsync(CrdsOpenApi, () => ReadOpenApiAsync(bench, cancel), cancel);
        await pass.MeasureAsync(
            CrdsDiscovery,
            () => RequestLoop.ForAWhileAsync(bench, (api, _, stop) => api.GetAsync("/apis", Aggregated, stop), cancel),
            cancel
        );
        pass.Add(CrdsMemory, new() { MebiBytes = bench.Processes.MebiBytes });
    }

    private static async Task<Figures> EstablishAsync(Bench bench, CancellationToken cancel)
    {
        var bodies = Enumerable.Range(0, bench.Options.Crds).Select(LargeCrds.Definition).ToList();
        var (started, cpu) = (Stopwatch.GetTimestamp(), bench.Processes.Cpu);
        var established = AllEstablishedAsync(bench, cancel);
        await Parallel.ForEachAsync(
            bodies,
            new ParallelOptions { MaxDegreeOfParallelism = Installers, CancellationToken = cancel },
            async (body, stop) => await bench.Connections[0].SendAsync(HttpMethod.Post, Routes.Definitions, body, Bench.Json, stop)
        );
        await established;
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        // Upstream goes on with discovery and OpenAPI, which must not count as the cost of what is measured next.
        await bench.Processes.UntilIdleAsync(cancel);
        return new()
        {
            Seconds = seconds,
            CpuMilliseconds = (bench.Processes.Cpu - cpu)?.TotalMilliseconds,
            Details =
            {
                ["each, bytes"] = bodies[0].Length,
                ["CPU s, until the server is idle"] = (bench.Processes.Cpu - cpu)?.TotalSeconds,
            },
        };
    }

    private static async Task AllEstablishedAsync(Bench bench, CancellationToken cancel)
    {
        var established = new HashSet<string>();
        using var api = bench.Target.Connect();
        // The server cuts off slow readers. The next watch begins with all CRDs.
        while (established.Count < bench.Options.Crds)
        {
            using var lines = new StreamReader(await api.OpenAsync($"{Routes.Definitions}?watch=true", cancel), bufferSize: 64 * 1024);
            while (established.Count < bench.Options.Crds && await lines.ReadLineAsync(cancel) is { } line)
                if (line.Contains("\"InitialNamesAccepted\"", StringComparison.Ordinal))
                    established.Add(Plural().Match(line).Value);
        }
    }

    /// <summary>The first clients: one reads the index of v3 and the document of each new group, another all of v2 as protobuf.</summary>
    private static async Task<Figures> ReadOpenApiAsync(Bench bench, CancellationToken cancel)
    {
        var (api, groups) = (bench.Connections[0], LargeCrds.GroupsOf(bench.Options.Crds));
        var before = bench.Processes.Cpu;
        List<JsonNode> documents = [];
        await Wait.UntilAsync("all groups in /openapi/v3", async () => (documents = await IndexAsync()).Count == groups, cancel);
        var afterIndex = bench.Processes.Cpu;
        long v3 = 0;
        // Without the hash: upstream's index lags, and a hash that is outdated is redirected.
        foreach (var document in documents)
            v3 += await api.GetAsync(((string)document["serverRelativeURL"]!).Split('?')[0], cancel);
        var afterV3 = bench.Processes.Cpu;
        var v2 = await api.GetAsync("/openapi/v2", OpenApiV2.AcceptedProtobufMediaType, cancel);
        var after = bench.Processes.Cpu;
        if (Math.Min(v2, v3) < (long)bench.Options.Crds * LargeCrds.Definition(0).Length / 2)
            throw new WorkloadException($"OpenAPI lacks CRDs: v2 has only {v2:N0} bytes, and v3 {v3:N0}");
        return new()
        {
            CpuMilliseconds = (after - before)?.TotalMilliseconds,
            Details =
            {
                ["the index of v3, CPU ms"] = (afterIndex - before)?.TotalMilliseconds,
                ["its documents, CPU ms"] = (afterV3 - afterIndex)?.TotalMilliseconds,
                ["v2, CPU ms"] = (after - afterV3)?.TotalMilliseconds,
            },
        };

        async Task<List<JsonNode>> IndexAsync() =>
            [
                .. (await api.GetObjectAsync("/openapi/v3", cancel))["paths"]!
                    .AsObject()
                    .Where(path => path.Key.EndsWith($"{LargeCrds.Domain}/v1", StringComparison.Ordinal))
                    .Select(path => path.Value!),
            ];
    }

    [GeneratedRegex("\"plural\":\"[^\"]+")]
    private static partial Regex Plural();
}
