using System.Diagnostics;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Objects;
using Ballast.Bench.Load.Workloads;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>The whole load: the nodes, and a user who creates pods.</summary>
internal sealed class Fleet : IAsyncDisposable
{
    private const int PodsPerNode = 6;
    private const string Users = "kubeadm:cluster-admins";

    private static readonly TimeSpan PodInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FillPause = TimeSpan.FromMilliseconds(500);

    private readonly Supervisor _tasks = new(NullLogger.Instance);
    private readonly ControlPlanes _planes;
    private readonly ApiConnection _user;

    public Fleet(ControlPlanes planes, int nodes)
    {
        _planes = planes;
        _user = planes.Connect(planes.Admit(new("user") { Client = true, Organizations = [Users] }));
        Nodes = [.. Enumerable.Range(0, nodes).Select(number => new LiveNode(number, planes, Timings))];
    }

    public Slos<Timings> Timings { get; } = new(new(), new(), new());

    public IReadOnlyList<LiveNode> Nodes { get; }

    /// <summary>Faults when a server has refused something that it should allow.</summary>
    public Task Failed => _tasks.Failed;

    /// <summary>The nodes of the server that has the fewest, as a part of its even share.</summary>
    public double SmallestShare =>
        Enumerable.Range(0, ControlPlanes.Count).Min(server => Nodes.Count(node => node.Server == server))
        * (double)ControlPlanes.Count
        / Nodes.Count;

    public async Task JoinAsync(int atOnce, CancellationToken cancel)
    {
        const string Bindings = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";
        using var administrator = _planes.Leader.Target.Connect();
        await administrator.EnsureAsync(Bindings, LiveObjects.Binding("cluster-admin", Users), cancel);
        await administrator.EnsureAsync(Bindings, LiveObjects.Binding("system:node-proxier", "system:nodes"), cancel);
        await administrator.EnsureAsync("/apis/rbac.authorization.k8s.io/v1/clusterroles", LiveObjects.OurProxyRole, cancel);
        await administrator.EnsureAsync(Bindings, LiveObjects.Binding("bench:proxy", "system:nodes"), cancel);
        await administrator.EnsureAsync("/api/v1/namespaces/kube-system/configmaps", LiveObjects.ClusterConfiguration, cancel);
        for (var i = 0; i < LiveObjects.Services; i++)
            await administrator.EnsureAsync("/api/v1/namespaces/default/services", LiveObjects.Service(i), cancel);
        await Parallel.ForEachAsync(
            Nodes,
            new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancel },
            async (node, stop) =>
            {
                await node.RegisterAsync(stop);
                lock (_tasks)
                    _ = _tasks.Start("node", node.RunAsync);
            }
        );
        await UntilAllAsync("all nodes to be schedulable", node => node.IsSchedulable, cancel);
    }

    /// <summary>Gives each node its running pods.</summary>
    public async Task FillAsync(CancellationToken cancel)
    {
        var name = $"pod-{StoredCopies.First}";
        await CreateAsync(LiveObjects.Pod(name, "batch", LiveObjects.NodeName(0)), cancel);
        await Wait.UntilAsync("the first pod to run", async () => await ReadAsync("status", "phase") == "Running", cancel);
        var uid = await ReadAsync("metadata", "uid");
        using var etcd = _planes.Leader.ConnectToEtcd();
        await StoredCopies.CopyAsync(
            etcd.KeyValues,
            "/registry/pods/default/pod-",
            uid,
            Nodes.Count * PodsPerNode,
            Nodes.Count,
            cancel,
            FillPause
        );

        async Task<string> ReadAsync(string part, string field) =>
            (string)(await _user.GetObjectAsync($"{LiveObjects.Pods}/{name}", cancel))[part]![field]!;
    }

    /// <summary>At a fixed rate, however slow the answers are.</summary>
    public void StartCreatingPods() => _tasks.Start("user", async stop =>
        {
            var (started, created) = (Stopwatch.GetTimestamp(), 0);
            using var timer = new PeriodicTimer(PodInterval);
            await using var requests = new Supervisor(NullLogger.Instance, stop);
            while (!requests.Failed.IsFaulted && await timer.WaitForNextTickAsync(stop))
            {
                while (created < Stopwatch.GetElapsedTime(started) / PodInterval)
                {
                    var number = created++;
                    _ = requests.Start("pod", cancel => CreateTimedAsync(number, cancel));
                }
            }
            await requests.Failed;
        });

    /// <summary>It need not hold for all at once: while servers rebalance, some node is always between two of them.</summary>
    public Task UntilAllAsync(string what, Predicate<LiveNode> holds, CancellationToken cancel)
    {
        var left = Nodes.ToList();
        return Wait.UntilAsync(what, IsNoneLeftAsync, cancel);

        Task<bool> IsNoneLeftAsync()
        {
            left.RemoveAll(holds);
            return Task.FromResult(left.Count == 0);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _tasks.DisposeAsync();
        _user.Dispose();
        foreach (var node in Nodes)
            node.Dispose();
    }

    private async Task CreateTimedAsync(int number, CancellationToken cancel)
    {
        var name = $"new-{number}";
        Timings.PodStart.Begin(name);
        Timings.PodCreation.Begin(name);
        await CreateAsync(LiveObjects.Pod(name, LiveObjects.AppOf(number)), cancel);
        Timings.PodCreation.End(name);
    }

    private Task CreateAsync(string pod, CancellationToken cancel) =>
        Retry.UntilDoneAsync(attempt => _user.EnsureAsync(LiveObjects.Pods, pod, attempt), cancel);
}
