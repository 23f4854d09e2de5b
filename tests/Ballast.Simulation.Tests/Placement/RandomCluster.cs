using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.Simulation.Tests.Placement;

/// <summary>A few nodes, of which the first is dead, and their pods. All choices are from small sets, so that constraints meet.</summary>
internal sealed class RandomCluster
{
    private const string Host = "kubernetes.io/hostname";
    private const string Zone = "topology.kubernetes.io/zone";
    private const string Gpu = "example.com/gpu";

    private readonly Random _random;

    public RandomCluster(int seed)
    {
        _random = new(seed);
        Nodes = [.. Enumerable.Range(0, _random.Next(2, 6)).Select(NewNode)];
        Template = NewPod("web", "default");
        Pods = [Replica(0, Nodes[0]), .. Enumerable.Range(1, _random.Next(4)).Select(i => Replica(i, Pick(Nodes)))];
        Pods.AddRange(Enumerable.Range(0, _random.Next(6)).Select(Neighbour));
    }

    public V1Node[] Nodes { get; }

    /// <summary>The first is the one to replace, on the dead node.</summary>
    public List<V1Pod> Pods { get; }

    /// <summary>Its replacement, as the ReplicaSet makes it.</summary>
    public V1Pod Template { get; }

    public bool OneIn(int cases) => _random.Next(cases) == 0;

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private V1Node NewNode(int index)
    {
        var node = new V1Node
        {
            Metadata = new()
            {
                Name = $"n{index}",
                Labels = new Dictionary<string, string> { [Host] = $"n{index}" },
            },
            Spec = new()
            {
                Unschedulable = OneIn(12),
                Taints = OneIn(6) ? [new() { Key = "own", Effect = Pick("NoSchedule", "NoExecute", "PreferNoSchedule") }] : [],
            },
            Status = new()
            {
                Conditions =
                [
                    new() { Type = "Ready", Status = index == 0 ? "Unknown" : Pick("True", "True", "True", "True", "False", "Unknown") },
                ],
                Allocatable = new Dictionary<string, ResourceQuantity>
                {
                    ["cpu"] = new(Pick("1", "2", "4")),
                    ["memory"] = new(Pick("1Gi", "4Gi")),
                    ["pods"] = new(Pick("2", "110", "110")),
                },
                DeclaredFeatures = OneIn(2) ? ["RestartAllContainersOnContainerExits"] : null,
            },
        };
        if (!OneIn(10))
            node.Metadata.Labels[Zone] = Pick("a", "b", "c");
        if (OneIn(2))
            node.Status.Allocatable[Gpu] = new("1");
        if (node.IsUnknown && (index == 0 || OneIn(2)))
            node = node.AsDead(DateTime.UnixEpoch);
        node.Spec.Taints = Taints.WithNoSchedule(node, DateTime.UnixEpoch);
        return node;
    }

    private V1Pod Replica(int index, V1Node node) =>
        Template with
        {
            Metadata = Template.Metadata with { Name = $"web-{index}", Uid = $"web-{index}" },
            Spec = Template.Spec with { NodeName = node.Name() },
            Status = new() { Phase = "Running" },
        };

    private V1Pod Neighbour(int index)
    {
        var pod = NewPod($"other-{index}", Pick("default", "default", "default", "other"));
        pod.Spec.NodeName = Pick(Nodes).Name();
        pod.Status = new() { Phase = OneIn(10) ? "Succeeded" : "Running" };
        // It terminates, perhaps for much longer than it should.
        if (OneIn(6))
            (pod.Metadata.DeletionTimestamp, pod.Metadata.DeletionGracePeriodSeconds) = (DateTime.UnixEpoch.AddYears(Pick(0, 500)), 30);
        // It is being resized.
        if (OneIn(6))
            pod.Status.ContainerStatuses =
            [
                new()
                {
                    Name = "c0",
                    Resources = NewRequests(),
                    AllocatedResources = NewRequests().Requests,
                },
            ];
        if (pod.Spec.Resources is not null && OneIn(2))
            pod.Status.Resources = new() { Requests = Cpu() };
        return pod;
    }

    private V1Pod NewPod(string name, string ns) =>
        new()
        {
            Metadata = new()
            {
                Name = name,
                Uid = name,
                NamespaceProperty = ns,
                Labels = new Dictionary<string, string> { ["app"] = Pick("x", "x", "y"), ["version"] = Pick("1", "2") },
                OwnerReferences =
                [
                    new()
                    {
                        ApiVersion = "apps/v1",
                        Kind = "ReplicaSet",
                        Name = name,
                        Uid = $"set-{name}",
                        Controller = true,
                    },
                ],
            },
            Spec = new()
            {
                Containers = [.. Enumerable.Range(0, Pick(1, 1, 2)).Select(i => NewContainer($"c{i}"))],
                InitContainers =
                [
                    .. Enumerable
                        .Range(0, Pick(0, 0, 0, 1, 2))
                        .Select(i => NewContainer($"i{i}") with { RestartPolicy = Pick("Always", null) }),
                ],
                Overhead = OneIn(10) ? Cpu() : null,
                Resources = OneIn(10) ? new() { Requests = Cpu() } : null,
                NodeSelector = OneIn(8) ? new Dictionary<string, string> { [Zone] = Pick("a", "b") } : null,
                Tolerations =
                [
                    .. new[] { "own", Taints.NotReady, Taints.Unreachable, Taints.Unschedulable }
                        .Where(_ => OneIn(4))
                        .Select(key => new V1Toleration { Key = key, OperatorProperty = "Exists" }),
                ],
                TopologySpreadConstraints = [.. new[] { Zone, Host }.Where(_ => OneIn(3)).Select(NewSpread)],
                Affinity = new()
                {
                    NodeAffinity = OneIn(8) ? NewNodeAffinity() : null,
                    PodAntiAffinity = OneIn(5) ? new() { RequiredDuringSchedulingIgnoredDuringExecution = [NewTerm()] } : null,
                    PodAffinity = OneIn(30) ? new() { RequiredDuringSchedulingIgnoredDuringExecution = [NewTerm()] } : null,
                },
            },
        };

    private V1Container NewContainer(string name) =>
        new()
        {
            Name = name,
            Resources = NewRequests(),
            Ports = OneIn(30)
                ?
                [
                    new()
                    {
                        ContainerPort = 80,
                        HostPort = 80,
                        Protocol = "TCP",
                    },
                ]
                : null,
            RestartPolicyRules = OneIn(30) ? [new() { Action = "RestartAllContainers" }] : null,
        };

    private Dictionary<string, ResourceQuantity> Cpu() => new() { ["cpu"] = new(Pick("0", "100m", "250m", "500m", "1")) };

    private V1ResourceRequirements NewRequests()
    {
        var requests = OneIn(4) ? [] : Cpu();
        if (OneIn(3))
            requests["memory"] = new(Pick("256Mi", "1Gi"));
        if (OneIn(15))
            requests[Gpu] = new("1");
        return new() { Requests = requests };
    }

    private V1TopologySpreadConstraint NewSpread(string key) =>
        new()
        {
            TopologyKey = key,
            MaxSkew = Pick(1, 1, 2),
            MinDomains = Pick<int?>(null, null, 2, 3),
            WhenUnsatisfiable = OneIn(6) ? "ScheduleAnyway" : "DoNotSchedule",
            LabelSelector = NewSelector(),
            MatchLabelKeys = OneIn(4) ? ["version"] : null,
            NodeAffinityPolicy = Pick(null, "Honor", "Ignore"),
            NodeTaintsPolicy = Pick(null, "Honor", "Ignore"),
        };

    private V1NodeAffinity NewNodeAffinity()
    {
        var zones = new V1NodeSelectorRequirement
        {
            Key = Zone,
            OperatorProperty = Pick("In", "NotIn"),
            Values = [Pick("a", "b"), "c"],
        };
        return new()
        {
            RequiredDuringSchedulingIgnoredDuringExecution = new() { NodeSelectorTerms = [new() { MatchExpressions = [zones] }] },
        };
    }

    private V1PodAffinityTerm NewTerm() =>
        new()
        {
            TopologyKey = Pick(Zone, Host),
            LabelSelector = NewSelector(),
            Namespaces = OneIn(8) ? [Pick("default", "other")] : null,
            NamespaceSelector = OneIn(8) ? new() : null,
        };

    private V1LabelSelector? NewSelector() =>
        OneIn(8)
            ? Pick(null, new V1LabelSelector())
            : new() { MatchLabels = new Dictionary<string, string> { ["app"] = Pick("x", "x", "y") } };
}
