using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load;

/// <summary>
/// What the workloads share: connections, the server's processes, and a namespace with ConfigMaps of 1 KB. Disposing removes what was made.
/// </summary>
internal sealed class Bench(ApiTarget target, ServerProcesses processes, BenchOptions options) : IAsyncDisposable
{
    public const string Json = "application/json";

    private const int PayloadBytes = 1024;

    private readonly string _payload = Payload();
    private readonly HashSet<string> _namespaces = [];
    private readonly List<string> _leftovers = [];
    private bool _filled;
    private int _values;

    /// <summary>The server is thrown away afterwards, so nothing needs to be removed.</summary>
    public bool IsThrowaway { get; init; }

    public BenchOptions Options => options;

    public ServerProcesses Processes => processes;

    public ApiTarget Target => target;

    public IReadOnlyList<ApiConnection> Connections { get; } = [.. Enumerable.Range(0, options.Connections).Select(_ => target.Connect())];

    /// <summary>Named after the process, so that two runs against one server do not meet.</summary>
    public string Namespace { get; } = $"bench-{Environment.ProcessId}";

    public string ConfigMaps => $"/api/v1/namespaces/{Namespace}/configmaps";

    public static string NameOf(int index) => $"object-{index:D6}";

    /// <summary>A value that no object has had. A write that changes nothing would not reach etcd, and cost less.</summary>
    public int NewValue() => Interlocked.Increment(ref _values);

    public byte[] ConfigMap(string ns, int index) =>
        Encoding.UTF8.GetBytes(
            $$$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"{{{NameOf(index)}}}","namespace":"{{{ns}}}"},"data":{"payload":"{{{_payload}}}"}}"""
        );

    /// <summary>Creates a namespace of this run.</summary>
    public async Task NamespaceAsync(string name, CancellationToken cancel)
    {
        if (_namespaces.Contains(name))
            return;
        await Connections[0]
            .ObjectAsync(
                HttpMethod.Post,
                "/api/v1/namespaces",
                new JsonObject { ["metadata"] = new JsonObject { ["name"] = name } },
                Json,
                cancel
            );
        _namespaces.Add(name);
        _leftovers.AddRange([$"/api/v1/namespaces/{name}/configmaps", $"/api/v1/namespaces/{name}"]);
    }

    public void RemoveAtTheEnd(string path) => _leftovers.Add(path);

    /// <summary>
    /// Returns what tells when the server is warm. It compiles while it runs, which takes processor time: on a busy machine that is
    /// longer than <see cref="BenchOptions.WarmUp"/> by the clock.
    /// </summary>
    public Func<bool> BeginWarmUp()
    {
        var (started, cpu) = (Stopwatch.GetTimestamp(), processes.Cpu);
        return () =>
            Stopwatch.GetElapsedTime(started) is var elapsed
            && elapsed >= options.WarmUp
            && (elapsed >= 8 * options.WarmUp || !(processes.Cpu - cpu < 0.75 * options.WarmUp));
    }

    public void Filled() => _filled = true;

    /// <summary>Ensures that the namespace holds its objects.</summary>
    public async Task FillAsync(CancellationToken cancel)
    {
        if (_filled)
            return;
        await NamespaceAsync(Namespace, cancel);
        await RequestLoop.CountAsync(this, options.Objects, CreateAsync, cancel);
        _filled = true;

        ValueTask<long> CreateAsync(ApiConnection api, int index, CancellationToken stop) =>
            api.SendAsync(HttpMethod.Post, ConfigMaps, ConfigMap(Namespace, index), Json, stop);
    }

    public async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        foreach (var path in IsThrowaway ? [] : _leftovers)
            await ForgetAsync(path, deadline.Token);
        foreach (var connection in Connections)
            connection.Dispose();
    }

    /// <summary>Deletes an object, ignoring one that is already gone or unreachable.</summary>
    public async Task ForgetAsync(string path, CancellationToken cancel)
    {
        try
        {
            await Connections[0]
                .SendAsync(
                    HttpMethod.Delete,
                    path,
                    "{\"kind\":\"DeleteOptions\",\"apiVersion\":\"v1\",\"gracePeriodSeconds\":0}"u8.ToArray(),
                    Json,
                    cancel
                );
        }
        catch (Exception failure) when (failure is ApiException or HttpRequestException or OperationCanceledException or IOException)
        {
            if (failure is not ApiException { Code: HttpStatusCode.NotFound or HttpStatusCode.Conflict })
                await Console.Error.WriteLineAsync(
                    $"ballast bench: {path} could not be removed: {failure.Message}",
                    CancellationToken.None
                );
        }
    }

    /// <summary>Text that does not shrink when it is compressed; the same in every run.</summary>
    private static string Payload()
    {
        const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/";
#pragma warning disable CA5394 // a load, not a secret
        var random = new Random(1);
        return string.Create(PayloadBytes, random, static (text, source) =>
        {
            foreach (ref var c in text)
                c = Letters[source.Next(Letters.Length)];
        });
#pragma warning restore CA5394
    }
}
