using Ballast.ControllerManager.Nodes;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.Nodes;

/// <summary>A cluster on fake time whose kubelets renew their leases every ten seconds, if they reach the control plane.</summary>
internal sealed class FailingNodes : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly List<string> _nodes = [];
    private int _ticks;

    public FailingNodes() => (Cluster, Hosts) = (new(_time), new(_time));

    public Cluster Cluster { get; }

    public FakeHosts Hosts { get; }

    /// <summary>Hosts that answer, but renew no lease.</summary>
    public HashSet<string> Overloaded { get; } = [];

    /// <summary>These renew their leases even if nobody reaches them.</summary>
    public HashSet<string> BehindFirewall { get; } = [];

    /// <summary>Called twice a second.</summary>
    public Action EveryTick { get; set; } = () => { };

    public static V1Toleration Unreachable(long? seconds) =>
        new()
        {
            Key = Taints.Unreachable,
            OperatorProperty = "Exists",
            Effect = Taints.NoExecute,
            TolerationSeconds = seconds,
        };

    public Task ConfigureAsync(string key, string value) =>
        CreateAsync(
            new V1ConfigMap
            {
                Metadata = new() { NamespaceProperty = "kube-system", Name = "kubeadm-config" },
                Data = new Dictionary<string, string> { [key] = value },
            }
        );

    /// <param name="names">Those that begin with "cp" are control planes. The last letter is the zone.</param>
    public async Task AddNodesAsync(params string[] names)
    {
        foreach (var name in names)
        {
            _nodes.Add(name);
            var isControlPlane = name.StartsWith("cp", StringComparison.Ordinal);
            var node = Make.Node(name);
            node.Metadata.Labels = new Dictionary<string, string> { ["topology.kubernetes.io/zone"] = name[^1..] };
            if (isControlPlane)
            {
                node.Metadata.Labels["node-role.kubernetes.io/control-plane"] = "";
                node.Spec.Taints = [new() { Key = "node-role.kubernetes.io/control-plane", Effect = Taints.NoSchedule }];
            }
            node.Status = new()
            {
                Conditions = [new() { Type = "Ready", Status = "True" }],
                Addresses = [new() { Type = "InternalIP", Address = $"198.18.{_nodes.Count / 256}.{_nodes.Count % 256}" }],
                Allocatable = new Dictionary<string, ResourceQuantity> { ["pods"] = new("110"), ["cpu"] = new("2") },
                DaemonEndpoints = new() { KubeletEndpoint = new() { Port = 10250 } },
            };
            await CreateAsync(node);
            await CreateAsync(
                new V1Lease
                {
                    Metadata = new() { Name = name, NamespaceProperty = "kube-node-lease" },
                    Spec = new() { LeaseDurationSeconds = 40, RenewTime = _time.GetUtcNow().UtcDateTime },
                }
            );
        }
    }

    /// <summary>A pod of a ReplicaSet, as admission leaves it.</summary>
    /// <param name="written">What its template has; null for nothing.</param>
    public async Task<V1Pod> AddPodAsync(
        string name,
        string node,
        V1Toleration? written = null,
        Action<V1Pod>? change = null,
        Action<V1ReplicaSet>? changeSet = null
    )
    {
        var set = Make.ReplicaSet(name, 1);
        set.Spec.Template.Spec.Tolerations = written is null ? null : [written];
        changeSet?.Invoke(set);
        set = await CreateAsync(set);
        var pod = Make.Pod(name, name);
        pod.Metadata.OwnerReferences =
        [
            new()
            {
                ApiVersion = "apps/v1",
                Kind = "ReplicaSet",
                Name = name,
                Uid = set.Uid(),
                Controller = true,
            },
        ];
        (pod.Spec.NodeName, pod.Spec.Tolerations) = (node, [written ?? Unreachable(300)]);
        pod.Status = new() { Phase = "Running", Conditions = [new() { Type = "Ready", Status = "True" }] };
        change?.Invoke(pod);
        return await CreateAsync(pod);
    }

    public async Task PassAsync(double seconds)
    {
        for (var tick = 0; tick < seconds * 2; tick++)
        {
            foreach (var node in _ticks++ % 20 == 0 ? _nodes.Where(Hosts.Reaches).Union(BehindFirewall).Except(Overloaded) : [])
                await RenewAsync(node);
            EveryTick();
            await Idle.WaitAsync();
            _time.Advance(TimeSpan.FromMilliseconds(500));
        }
        await Idle.WaitAsync();
    }

    public Task<V1Node> NodeAsync(string name) => Cluster.GetAsync<V1Node>(name, null);

    public async Task<string[]> LeavingAsync() =>
        [.. (await Cluster.ListAsync<V1Pod>()).Where(pod => pod.DeletionTimestamp() is not null).Select(pod => pod.Name()).Order()];

    public async Task UntilLeavingAsync(params string[] pods)
    {
        await Cluster.UntilAsync(async () => (await LeavingAsync()).Length >= pods.Length, "the pods to leave");
        Assert.Equal(pods, await LeavingAsync());
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    public Task<T> CreateAsync<T>(T item)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta> => Cluster.Client.Resources<T>().CreateAsync(item, Cluster.Cancel);

    private async Task RenewAsync(string node)
    {
        var renewal = new { spec = new { renewTime = _time.GetUtcNow().UtcDateTime.AddMilliseconds(1) } };
        await Cluster.Client.Resources<V1Lease>().MergePatchAsync("kube-node-lease", node, renewal, Cluster.Cancel);
        var ready = new { status = new { conditions = new[] { new { type = "Ready", status = "True" } } } };
        if (!(await NodeAsync(node)).IsReady)
            await Cluster.Client.Resources<V1Node>().MergePatchAsync(null, node, ready, Cluster.Cancel, "status");
    }
}
