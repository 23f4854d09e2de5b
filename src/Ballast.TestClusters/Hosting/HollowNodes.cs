using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.Kubelet;

namespace Ballast.TestClusters.Hosting;

/// <summary>The cluster's nodes.</summary>
internal sealed class HollowNodes(ClusterEnvironment environment, ApiServerHost server)
{
    public const int Max = HollowNode.MaxNumber;

    /// <summary>Short enough for the node controller to hear the living in every round.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    /// <summary>Past the controller's grace period, with a few rounds to spare.</summary>
    private static readonly TimeSpan UntilNoticed = TimeSpan.FromSeconds(80);

    /// <summary>For a heartbeat to reach the controller through its watch.</summary>
    private static readonly TimeSpan Delivery = TimeSpan.FromMilliseconds(40);

    private readonly ConcurrentDictionary<string, Lazy<Component>> _running = [];

    public IReadOnlyList<string> Names { get; } = [.. Enumerable.Range(1, environment.Options.Nodes).Select(number => $"node-{number}")];

    public void StartAll()
    {
        foreach (var name in Names)
            Start(name);
    }

    public async Task WaitUntilReadyAsync(CancellationToken cancel)
    {
        foreach (var name in Names)
            await environment.WaitAsync(name, () => NotReadyBecauseAsync(name, cancel), cancel);
    }

    public Task StartAsync(string name, CancellationToken cancel)
    {
        environment.ThrowIfDisposed();
        Start(Known(name));
        return environment.WaitAsync(name, () => NotReadyBecauseAsync(name, cancel), cancel);
    }

    public Task KillAsync(string name, CancellationToken cancel) =>
        _running.TryRemove(Known(name), out var kubelet) ? kubelet.Value.DisposeAsync().AsTask().WaitAsync(cancel) : Task.CompletedTask;

    public Task StopAllAsync() => Task.WhenAll(Names.Select(name => KillAsync(name, CancellationToken.None)));

    /// <summary>
    /// The node controller takes a jump of the clock for a pause of its own, and blames no node for it. So that it finds a dead node, the
    /// clock moves in small steps at first.
    /// </summary>
    public IEnumerable<TimeSpan> StepsOf(TimeSpan jump)
    {
        var moved = TimeSpan.Zero;
        for (; _running.Count < Names.Count && moved < UntilNoticed && jump - moved > Step; moved += Step)
            yield return Step;
        yield return jump - moved;
    }

    /// <summary>Waits until every node that runs has renewed its Lease as often as the clock demands.</summary>
    public async Task WaitForHeartbeatsAsync(CancellationToken cancel)
    {
        var oldest = environment.Clock.GetUtcNow() - HollowNode.LeaseDuration / 4;
        foreach (var name in Names)
            await environment.WaitAsync(name, () => NoHeartbeatBecauseAsync(name), cancel);
        await Task.Delay(Delivery, cancel);

        async Task<string?> NoHeartbeatBecauseAsync(string name)
        {
            var lease = await server.Admin.FindAsync(
                AdminClient.PathOf("coordination.k8s.io/v1", "leases", "kube-node-lease", name),
                cancel
            );
            var renewed = (string?)lease?["spec"]?["renewTime"];
            return
                !_running.ContainsKey(name)
                || (renewed is not null && DateTimeOffset.Parse(renewed, CultureInfo.InvariantCulture) >= oldest)
                ? null
                : "it has not renewed its Lease";
        }
    }

    private void Start(string name) =>
        _ = _running.GetOrAdd(name, _ => new(() => environment.Start(name, stop => RunAsync(name, stop)))).Value;

    private Task RunAsync(string name, CancellationToken stop)
    {
        var number = Names.TakeWhile(other => other != name).Count() + 1;
        var kubeconfig = environment.PathOf($"{name}.conf");
        if (!File.Exists(kubeconfig))
            environment.WriteKubeconfig(
                $"{name}.conf",
                server.Address,
                environment.Authority.Client($"system:node:{name}", "system:nodes")
            );
        var node = HollowNode.Numbered(number, environment.Options.Version.GitVersion, environment.PathOf(name));
        return node.RunAsync(kubeconfig, environment.Context, stop);
    }

    private async Task<string?> NotReadyBecauseAsync(string name, CancellationToken cancel)
    {
        if (await server.Admin.FindAsync(AdminClient.PathOf("v1", "nodes", null, name), cancel) is not { } node)
            return "it has not registered";
        if (!Items(node["status"]?["conditions"]).Any(c => (string?)c["type"] == "Ready" && (string?)c["status"] == "True"))
            return "it does not report Ready";
        return
            Items(node["spec"]?["taints"])
                .Where(taint => (string?)taint["effect"] == "NoSchedule")
                .Select(taint => (string?)taint["key"])
                .FirstOrDefault(key => key is "node.kubernetes.io/not-ready" or "node.kubernetes.io/unreachable")
                is { } left
            ? $"it has the taint {left}"
            : null;

        static IEnumerable<JsonNode> Items(JsonNode? list) => (list as JsonArray)?.OfType<JsonNode>() ?? [];
    }

    private string Known(string name) =>
        Names.Contains(name)
            ? name
            : throw new TestClusterException(
                $"there is no node \"{name}\"; the cluster has {(Names.Count == 0 ? "none" : string.Join(", ", Names))}"
            );
}
