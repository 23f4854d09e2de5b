using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.Bench.Load.Measuring;

namespace Ballast.Bench.Load.Workloads;

/// <summary>From the creation of a pod until a watch shows it Ready, on nodes that run containers and have the image.</summary>
internal sealed class PodStartWorkload(Work work, int atOnce, int rounds, string? node = null) : IWorkload
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public static IReadOnlyList<IWorkload> All { get; } =
    [
        new PodStartWorkload(Works.PodStart, atOnce: 1, rounds: 30),
        new PodStartWorkload(Works.PodStart50, atOnce: 50, rounds: 2),
        new PodStartWorkload(Works.PodStart100, atOnce: 100, rounds: 1),
    ];

    public Work Work => work;

    public async Task<Figures> RunAsync(Bench bench, CancellationToken cancel)
    {
        await bench.NamespaceAsync(NamespaceOf(bench), cancel);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(Timeout);
        var latencies = new Latencies();
        try
        {
            await AwaitServiceAccountAsync(bench, deadline.Token);
            await RoundAsync(bench, 2, new(), deadline.Token); // Warms up.
            for (var round = 0; round < rounds; round++)
                await RoundAsync(bench, atOnce, latencies, deadline.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new WorkloadException($"{latencies.Count} of {atOnce * rounds} pods were Ready after {Timeout.TotalMinutes} minutes");
        }
        return new()
        {
            Seconds = latencies.Percentile(0.99) / 1000,
            P50Milliseconds = latencies.Percentile(0.5),
            P99Milliseconds = latencies.Percentile(0.99),
        };
    }

    /// <summary>Its own, so that the pods of a case that failed are not in the way of the next.</summary>
    private string NamespaceOf(Bench bench) => $"{bench.Namespace}-{node ?? "start"}-{atOnce}";

    /// <summary>Pods are refused until a controller has given the new namespace its account.</summary>
    private async Task AwaitServiceAccountAsync(Bench bench, CancellationToken cancel)
    {
        var accounts = $"/api/v1/namespaces/{NamespaceOf(bench)}/serviceaccounts?watch=true";
        using var watch = new StreamReader(await bench.Connections[0].OpenAsync(accounts, cancel));
        await watch.ReadLineAsync(cancel);
    }

    /// <summary>Starts pods, deletes them, and waits until they are gone.</summary>
    private async Task RoundAsync(Bench bench, int count, Latencies latencies, CancellationToken cancel)
    {
        var pods = $"/api/v1/namespaces/{NamespaceOf(bench)}/pods";
        var created = new ConcurrentDictionary<string, long>();
        using var api = bench.Target.Connect();
        using var watch = new StreamReader(await api.OpenAsync($"{pods}?watch=true", cancel), bufferSize: 64 * 1024);
        await Task.WhenAll(Enumerable.Range(0, count).Select(i => CreateAsync($"start-{i}")));
        while (!created.IsEmpty)
        {
            var pod = (await NextAsync())["object"]!;
            if (IsReady(pod) && created.TryRemove((string)pod["metadata"]!["name"]!, out var begun))
                latencies.Record(Stopwatch.GetTimestamp() - begun);
        }
        await bench.Connections[0].ObjectAsync(HttpMethod.Delete, pods, [], Bench.Json, cancel);
        for (var gone = 0; gone < count; )
            gone += (string?)(await NextAsync())["type"] == "DELETED" ? 1 : 0;

        Task CreateAsync(string name)
        {
            created[name] = Stopwatch.GetTimestamp();
            return bench.Connections[0].ObjectAsync(HttpMethod.Post, pods, Pod(name, node), Bench.Json, cancel);
        }

        async Task<JsonNode> NextAsync() =>
            JsonNode.Parse(await watch.ReadLineAsync(cancel) ?? throw new WorkloadException("the watch was cut off"))!;
    }

    private static bool IsReady(JsonNode pod)
    {
        if (((string?)pod["status"]?["containerStatuses"]?[0]?["containerID"])?.StartsWith("hollow:", StringComparison.Ordinal) == true)
            throw new WorkloadException("this cluster's pods are hollow");
        return pod["status"]?["conditions"]?.AsArray().Any(c => ((string?)c!["type"], (string?)c["status"]) is ("Ready", "True")) == true;
    }

    private static JsonObject Pod(string name, string? node) =>
        new()
        {
            ["metadata"] = new JsonObject { ["name"] = name },
            // The pause program ignores SIGTERM.
            ["spec"] = JsonNode.Parse(
                $$"""
                {"terminationGracePeriodSeconds": 1, "nodeSelector": { {{(
                    node is null ? "" : $"\"kubernetes.io/hostname\": \"{node}\""
                )}} },
                 "containers": [{"name": "a", "image": "localhost/ballast/pause:1", "imagePullPolicy": "Never"}]}
                """
            ),
        };
}
