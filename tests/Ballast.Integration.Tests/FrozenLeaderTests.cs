using Ballast.Client;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Integration.Tests;

/// <summary>A leader is frozen with writes under way, loses its lease, and wakes up. Every component writes through a
/// <see cref="WriteRecorder"/>.</summary>
public sealed class FrozenLeaderTests
{
    private static readonly string[] Hosts = ["control-plane-1", "control-plane-2"];

    private static readonly string[] Unfenced = ["/leases", "/events", "/tokenreviews", "/subjectaccessreviews"];

    [Fact]
    [Trait("Category", "Long")]
    public async Task Nothing_of_it_lands_after_the_first_write_of_its_successor()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "2", "--allow-even-etcd", "--workers", "1");
        await cluster.KubectlAsync("create", "deployment", "load", "--image=nginx", "--replicas=4");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var load = RollOutAsync(cluster, stop.Token);
        // Until the end: the components know no other way to their servers.
        var recorders = new List<WriteRecorder>();
        try
        {
            await FreezeAsync(cluster, "kube-controller-manager", "controller-manager.conf", recorders);
            await FreezeAsync(cluster, "kube-scheduler", "scheduler.conf", recorders);
        }
        finally
        {
            await stop.CancelAsync();
            await load;
            foreach (var recorder in recorders)
                await recorder.DisposeAsync();
        }
    }

    private static async Task FreezeAsync(TestCluster cluster, string component, string kubeconfig, List<WriteRecorder> all)
    {
        var recorders = new Dictionary<string, WriteRecorder>();
        foreach (var host in Hosts)
        {
            all.Add(recorders[host] = await WriteRecorder.StartAsync(Path.Combine(cluster.HostFolder(host), "etc/kubernetes", kubeconfig)));
            (await cluster.BallastAsync("component", "kill", $"{component}@{host}")).MustSucceed();
        }
        // A process may have led for a moment before it was killed.
        var killed = Environment.TickCount64 + 1000;
        var (leader, old) = await LeaderAsync(recorders, w => w.SentAt > killed);
        // An event first: whatever the successor does, nothing but the lease stands against it.
        recorders[leader].Hold("/events");
        await TestCluster.EventuallyAsync(
            () => Task.FromResult(recorders[leader].Waiting > 0),
            TimeSpan.FromSeconds(60),
            $"an event of {old} is under way"
        );
        recorders[leader].Hold();
        var process = await ProcessAsync(cluster, component, leader);
        (await cluster.BallastAsync("component", "pause", $"{component}@{leader}")).MustSucceed();

        var (_, successor) = await LeaderAsync(recorders, w => w.SentAt > killed && w.Holder != old);
        recorders[leader].Release();
        (await cluster.BallastAsync("component", "resume", $"{component}@{leader}")).MustSucceed();
        await TestCluster.EventuallyAsync(
            () => Task.FromResult(recorders[leader].Waiting == 0 && recorders[leader].Writes.Any(w => w.Holder == old && w.Code == 412)),
            TimeSpan.FromSeconds(30),
            $"what was under way of {old} is answered, and refused"
        );
        await TestCluster.EventuallyAsync(
            async () => await ProcessAsync(cluster, component, leader) != process,
            TimeSpan.FromSeconds(30),
            $"{old} has ended"
        );

        var made = recorders.Values.SelectMany(r => r.Writes).Where(w => w.WasMade).ToList();
        var first = made.Where(w => w.Holder == successor).MinBy(w => w.AnsweredAt)!;
        // A binding's answer says no version.
        Assert.Equal(
            "",
            string.Join(
                '\n',
                made.Where(w => w.Holder == old && (w.SentAt > first.AnsweredAt || (first.Version > 0 && w.Version > first.Version)))
            )
        );
        // What names no leadership is of candidates: the Lease itself, events about it, and questions about who asks for metrics.
        Assert.Equal(
            "",
            string.Join('\n', made.Where(w => w.Holder.Length == 0).Select(w => w.Request).Where(r => !Unfenced.Any(r.Contains)).Distinct())
        );
    }

    /// <summary>Whoever has written as the leader.</summary>
    private static async Task<(string Host, string Holder)> LeaderAsync(
        Dictionary<string, WriteRecorder> recorders,
        Func<RecordedWrite, bool> counts
    )
    {
        (string Host, string Holder) found = default;
        await TestCluster.EventuallyAsync(
            () =>
                Task.FromResult(
                    (
                        found = recorders
                            .SelectMany(r =>
                                r.Value.Writes.Where(w => w.WasMade && counts(w) && w.Holder.Length > 0).Select(w => (r.Key, w.Holder))
                            )
                            .LastOrDefault()
                    ) != default
                ),
            TimeSpan.FromSeconds(60),
            "somebody leads and writes"
        );
        return found;
    }

    /// <summary>Its id; empty while it does not run.</summary>
    private static async Task<string> ProcessAsync(TestCluster cluster, string component, string host) =>
        $"{(await cluster.StatusAsync())["hosts"]!.AsArray().Single(h => (string)h!["name"]! == host)!["components"]!.AsArray()
            .FirstOrDefault(c => (string)c!["name"]! == component)?["processId"]}";

    /// <summary>Work for the controllers and the scheduler: pods go, come and are bound, all the time.</summary>
    private static async Task RollOutAsync(TestCluster cluster, CancellationToken cancel)
    {
        using var client = ClientFactory.Create(cluster.Kubeconfig, "load");
        await PersistentClient.AgainAsync(
            async round =>
            {
                var template = new
                {
                    metadata = new { annotations = new { round = $"{round}" } },
                    spec = new { terminationGracePeriodSeconds = 1 },
                };
                await client.Resources<V1Deployment>().MergePatchAsync("default", "load", new { spec = new { template } }, cancel);
                await Task.Delay(500, cancel);
            },
            cancel
        );
    }
}
