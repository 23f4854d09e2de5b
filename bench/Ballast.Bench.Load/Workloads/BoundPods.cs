using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Ballast.Bench.Load.Api;

namespace Ballast.Bench.Load.Workloads;

/// <summary>Counts the pods of a namespace that have a node, as a watch tells.</summary>
internal static partial class BoundPods
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    /// <summary>Watches while <paramref name="act"/> runs, and returns when as many pods are bound.</summary>
    /// <returns>When each was seen, in seconds from the start, in order.</returns>
    /// <exception cref="WorkloadException">They were not in time.</exception>
    public static async Task<List<double>> WaitAsync(ApiTarget target, string ns, int count, Func<Task> act, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var patient = Timeout + TimeSpan.FromMilliseconds(50) * count;
        deadline.CancelAfter(patient);
        var bound = new HashSet<string>(StringComparer.Ordinal);
        var (started, seen) = (Stopwatch.GetTimestamp(), new List<double>(count));
        // A connection of its own: its events must not wait behind others' answers.
        using var api = target.Connect();
        var watching = WatchAsync();
        try
        {
            await act();
            await watching;
            return seen;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new WorkloadException($"{bound.Count} of {count} pods were bound after {patient.TotalSeconds} s");
        }

        async Task WatchAsync()
        {
            // The server cuts off slow readers. The next watch begins with all pods.
            while (bound.Count < count)
            {
                var events = await api.OpenAsync($"/api/v1/namespaces/{ns}/pods?watch=true", deadline.Token);
                using var lines = new StreamReader(events, Encoding.UTF8, bufferSize: 64 * 1024);
                while (bound.Count < count && await lines.ReadLineAsync(deadline.Token) is { } line)
                    if (line.Contains("\"nodeName\":", StringComparison.Ordinal) && bound.Add(FirstUid().Match(line).Value))
                        seen.Add(Stopwatch.GetElapsedTime(started).TotalSeconds);
            }
        }
    }

    // Parsing each pod would take processor time from what is measured.
    [GeneratedRegex("\"uid\":\"[^\"]+")]
    private static partial Regex FirstUid();
}
