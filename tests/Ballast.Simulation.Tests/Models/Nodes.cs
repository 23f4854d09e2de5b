using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Client.Fencing;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.ControllerManager;
using Ballast.ControllerManager.DeadNodes;
using Ballast.ControllerManager.Fencing;
using Ballast.ControllerManager.Nodes;
using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;
using k8s;
using k8s.Models;
using Prometheus;

namespace Ballast.Simulation.Tests.Models;

/// <summary>
/// Workers in three zones, the real controllers that watch over them, and a StatefulSet of one pod that has opted in to fencing. The pod is
/// replaced as soon as the API has it as deleted or fenced. It checks that two of them never run.
/// </summary>
internal sealed class Nodes
{
    private readonly World _world;
    private readonly ObjectStore _store;
    private readonly OrderedDictionary<string, V1Node> _nodes = [];
    private V1Pod? _pod;
    private int _pods;

    public Nodes(IReadOnlyList<Host> hosts, ObjectStore store, Func<Process, Channel> connect, bool hasWatchdogs = true)
    {
        (_world, _store) = (hosts[0].World, store);
        Workers = [.. hosts.Select(host => new Worker(host, connect) { HasWatchdog = hasWatchdogs })];
        store.Written += OnWritten;
        var settings = new Dictionary<string, string> { [DeadNodeSetting.Key] = "true", [FencingSettings.Key] = "true" };
        Create(
            new V1ConfigMap
            {
                Metadata = new() { NamespaceProperty = "kube-system", Name = "kubeadm-config" },
                Data = settings,
            }
        );
        foreach (var (index, worker) in Workers.Index())
        {
            var zone = new Dictionary<string, string> { ["topology.kubernetes.io/zone"] = $"zone-{index % 3}" };
            Create(
                new V1Node
                {
                    Metadata = new() { Name = worker.Host.Name, Labels = zone },
                    Spec = new(),
                    Status = Worker.ReadyStatusOf(worker.Host),
                }
            );
            worker.StartedPod += Check;
        }
        _world.Every(0.5, ReplacePod);
    }

    public IReadOnlyList<Worker> Workers { get; }

    /// <summary>Where the newest pod runs; null if it does not.</summary>
    public Worker? Hosting => Workers.FirstOrDefault(worker => _pod is not null && worker.Running.Contains(_pod.Uid()));

    public string? Problem =>
        _nodes.Values.FirstOrDefault(node => !IsUsable(node) || !Reachability.IsProven(node)) is { } node
            ? $"{node.Name()} is not in service"
        : Workers.FirstOrDefault(worker => worker.Host.Find(Worker.Service) is null) is { } off ? $"{off.Host} has no kubelet"
        : Hosting is not { } hosting ? "the pod does not run"
        : FencingPromise.Of(_nodes[hosting.Host.Name]) is not { } promise || !promise.Pods.Contains(_pod!.Uid())
            ? $"{hosting.Host} has made no promise"
        : !promise.Peers.SequenceEqual(FencingMarks.PeersOf(_nodes[hosting.Host.Name])) ? $"{hosting.Host} has other peers than it should"
        : null;

    public bool IsDead(Host host) => _nodes[host.Name].IsDead;

    /// <summary>Fencing is about one node, which a fault at random would seldom hit for long enough.</summary>
    public void AimAtThePod(Faults faults)
    {
        var (worker, seconds) = (Hosting ?? Workers[0], faults.Spread(5, 90));
        if (_world.Chance(0.3))
            worker.RuntimeHangsUntil = faults.Begin($"the runtime of {worker.Host} hangs", faults.Spread(20, 90));
        faults.InjectAny(worker.Host, seconds);
    }

    public IEnumerable<Host> PeersOf(Host host) =>
        FencingMarks.PeersOf(_nodes[host.Name]).Select(peer => _world.Network.HostAt(peer.Endpoint.Address));

    /// <summary>The only controller manager, without an election.</summary>
    public static void AddController(Host host, Host api) =>
        host.AddService(Candidates.Service, process =>
            process.RunMain(
                ControlAsync(process, ApiTransport.ClientOf(process, ApiTransport.StraightTo(process, api)), CancellationToken.None)
            )
        );

    /// <summary>A leader's work, from its first lists on.</summary>
    public static async Task ControlAsync(Process process, ApiClient client, CancellationToken cancel)
    {
        var (informers, events) = (new SharedInformerFactory(client, process, process.Logs), new TracedEvents(process));
        var context = new ControllerContext(client, informers, events, process, process.Logs, new())
        {
            Metrics = new(Metrics.NewCustomRegistry()),
        };
        var access = new NodeAccess(client, new KubeletsModel(process), events, Kubeconfig: "/nonexistent/kubeconfig");
        IController[] controllers =
        [
            new NodeLifecycleController(context with { Nodes = access }),
            new DeadNodeController(context, access),
            new FencingController(context, access),
        ];
        informers.Start(cancel);
        await informers.WaitForSyncAsync(cancel);
        await Task.WhenAll(controllers.Select(controller => process.ObserveAsync(controller.RunAsync(cancel))));
    }

    private static bool IsUsable(V1Node node) => node.IsReady && node.Spec.Taints is null or [];

    private void Check()
    {
        if (Workers.Where(worker => worker.Running.Count > 0).ToList() is [var one, var other, ..])
            _world.Fail($"the pod runs on two nodes: {one.Host} and {other.Host}");
    }

    private void OnWritten(JsonObject item, bool isDeleted)
    {
        if (item.Kind == "Pod" && isDeleted && item.Name == _pod?.Name())
            _pod = null;
        if (item.Kind != "Node")
            return;
        var (was, now) = (_nodes.GetValueOrDefault(item.Name), KubernetesJson.Deserialize<V1Node>(item.ToJsonString()));
        _nodes[item.Name] = now;
        if (now.IsUnknown && was?.IsUnknown == false)
            _world.Moved($"{item.Name} is given up");
    }

    private void ReplacePod()
    {
        if (_pod is not null && _nodes[_pod.Spec.NodeName].HasFenced(_pod))
            _store.Direct.Resources<V1Pod>().DeleteIfExistsAsync("default", _pod.Name(), default).Wait();
        if (_pod is not null || _nodes.Values.Where(IsUsable).ToList() is not [_, ..] usable)
            return;
        var optedIn = new Dictionary<string, string> { [FencingMarks.Label] = "true" };
        _pod = Create(
            new V1Pod
            {
                Metadata = new()
                {
                    NamespaceProperty = "default",
                    Name = $"db-{++_pods}",
                    Labels = optedIn,
                },
                Spec = new() { NodeName = _world.OneOf(usable).Name(), TerminationGracePeriodSeconds = 0 },
            }
        );
    }

    private T Create<T>(T item)
        where T : class, IKubernetesObject<V1ObjectMeta> => _store.Direct.Resources<T>().CreateAsync(item, default).Result;
}
