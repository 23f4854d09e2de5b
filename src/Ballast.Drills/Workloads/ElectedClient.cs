using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.LeaderElection;
using Ballast.Drills.Recordings;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Drills.Workloads;

/// <summary>
/// One replica of an operator with leader election. It steps down after a few writes, so that every fault meets an election. Once its
/// successor has written, it sends one more write, like a leader that wakes from a freeze. The API has to refuse that one.
/// </summary>
internal sealed class ElectedClient(string name, ApiClient api, Sandbox sandbox, string journal, Recording seen, TimeProvider time)
{
    private const int WritesPerTerm = 6;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(400);
    private static readonly LeaderElectionOptions Timing = new(TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(1));
    private int _terms;

    public async Task ServeTermAsync(CancellationToken cancel)
    {
        var lease = new LeaseLock(api, sandbox.Namespace, journal, $"{name}.{++_terms}");
        // The fence never holds a write back here: only the server's side is on trial.
        using var fenced = sandbox.Connect(new(lease.Description, lease.Identity, mayWrite: () => true, lost: _ => { }));
        await new LeaderElector(lease, Timing, Sandbox.UserAgent, time, Random.Shared, NullLogger.Instance).RunAsync(LeadAsync, cancel);

        var deposed = seen.Now;
        var unfollowed = await Outage.WaitOutAsync(
            _ => Task.FromResult(seen.LeaderWrites.Any(w => w.At > deposed) ? null : "no successor"),
            Timing.RetryPeriod * 2,
            time,
            cancel
        );
        if (unfollowed is null)
            await WriteAsync(cancel);

        async Task LeadAsync(CancellationToken term)
        {
            for (var i = 0; i < WritesPerTerm; i++)
            {
                await WriteAsync(term);
                await Task.Delay(Pause, time, term);
            }
        }

        async Task WriteAsync(CancellationToken token)
        {
            var patch = new JsonObject { ["data"] = new JsonObject { ["last"] = $"{lease.Identity} at {seen.Now}" } };
            var written = await fenced.Resources<V1ConfigMap>().MergePatchAsync(sandbox.Namespace, journal, patch, token);
            seen.LeaderWrites.Enqueue(new(lease.Identity, seen.Now, journal, Sandbox.Number(written.Metadata.ResourceVersion)));
        }
    }
}
