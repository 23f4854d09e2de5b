using Ballast.Client.Fencing;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.TaintEviction;
using Ballast.ControllerManager.Tests.Nodes;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.TaintEviction;

/// <summary>Each pod gets either the event or its deletion, so no test has to wait for nothing to happen.</summary>
[Collection(nameof(Idle))]
public sealed class EarlyEvictionTests : IAsyncDisposable
{
    private const string Dead = "w1-a";
    private const string Data = "its volume v may have data that only one pod may write";
    private const string Zone = "topology.kubernetes.io/zone";
    private const string Spread =
        $"topologySpreadConstraints: [{{topologyKey: {Zone}, whenUnsatisfiable: DoNotSchedule, "
        + "labelSelector: {matchExpressions: [{key: app, operator: Exists}]}, ";
    private const string OnePerZone = $$"""
        affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: {{Zone}}, labelSelector: {} }]} }
        """;

    private readonly FailingNodes _nodes = new();

    [Theory]
    [InlineData("volumes: [{name: a, emptyDir: {}}, {name: b, configMap: {}}, {name: c, secret: {}}, {name: d, projected: {}}]", null)]
    [InlineData("volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]", Data)]
    [InlineData("volumes: [{name: v, ephemeral: {}}]", Data)]
    [InlineData("volumes: [{name: v, nfs: {server: s, path: /}}]", Data)]
    [InlineData("volumes: [{name: v, csi: {driver: d}}]", Data)]
    [InlineData("volumes: [{name: v, iscsi: {iqn: i, lun: 0, targetPortal: t}}]", Data)]
    [InlineData("{volumes: [{name: v, hostPath: {path: /}}], containers: [{name: c, volumeMounts: [{name: v}]}]}", Data)]
    [InlineData("{volumes: [{name: v, hostPath: {path: /}}], containers: [{name: c, volumeMounts: [{name: v, readOnly: true}]}]}", null)]
    [InlineData("resourceClaims: [{name: gpu, resourceClaimName: gpu}]", "it has a resource claim")]
    [InlineData($"nodeSelector: {{{Zone}: a}}", EarlyEviction.NoOtherNode)] // Only the control plane is left there.
    [InlineData($"nodeSelector: {{{Zone}: b}}", null)]
    [InlineData(OnePerZone, null)]
    public async Task A_pod_of_a_ReplicaSet_goes_early_unless_its_spec_speaks_against_it(string spec, string? obstacle)
    {
        await _nodes.AddPodAsync("web", Dead, change: pod => Give(pod, spec));
        await AssertAsync(obstacle);
    }

    [Theory]
    [InlineData("containers: [{name: c, ports: [{containerPort: 80, hostPort: 80}]}]", "a host port")]
    [InlineData("affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [topologyKey: k]}}", "required pod affinity")]
    [InlineData("schedulerName: volcano", "another scheduler")]
    public async Task A_constraint_that_is_not_evaluated_keeps_the_pod(string spec, string constraint)
    {
        await _nodes.AddPodAsync("web", Dead, change: pod => Give(pod, spec));
        await AssertAsync($"it has {constraint}, so its replacement may not start");
    }

    [Theory]
    [InlineData(Spread + "maxSkew: 1}]", "{}", false)]
    [InlineData(Spread + "maxSkew: 2}]", "{}", true)]
    [InlineData(Spread + "maxSkew: 1, nodeTaintsPolicy: Honor}]", "{}", true)]
    [InlineData(Spread + "maxSkew: 1, nodeTaintsPolicy: Honor, minDomains: 2}]", "{}", false)]
    [InlineData(OnePerZone, "{}", false)]
    [InlineData("{}", OnePerZone, false)]
    [InlineData("overhead: {cpu: 1}", "overhead: {cpu: 1}", true)]
    [InlineData("overhead: {cpu: 1}", "overhead: {cpu: 1001m}", false)]
    [InlineData("overhead: {example.com/gpu: 1}", "{}", false)]
    public async Task A_pod_goes_only_if_it_fits_beside_that_of_the_other_worker(string spec, string other, bool fits)
    {
        await _nodes.AddPodAsync("web", Dead, change: pod => Give(pod, spec));
        await _nodes.AddPodAsync("other", "w2-b", change: pod => Give(pod, other));
        await AssertAsync(fits ? null : EarlyEviction.NoOtherNode);
    }

    [Theory]
    [InlineData("StatefulSet", null, "it does not belong to a ReplicaSet")]
    [InlineData("Job", null, "it does not belong to a ReplicaSet")]
    [InlineData("Job", "true", null)]
    [InlineData("ReplicaSet", "false", "its label ballast.dev/early-eviction is not \"true\"")]
    [InlineData(null, "true", "it has no controller")]
    public async Task Other_pods_go_early_only_if_they_opt_in(string? owner, string? label, string? obstacle)
    {
        var job = await _nodes.CreateAsync(Make.Job("web"));
        await _nodes.AddPodAsync("web", Dead, change: pod =>
        {
            if (owner != "ReplicaSet")
                pod.Metadata.OwnerReferences = owner is null ? null : [OwnerOf(owner, owner == "Job" ? job.Uid() : "another")];
            if (label is not null)
                pod.Metadata.Labels[EarlyEviction.Label] = label;
        });
        await AssertAsync(obstacle);
    }

    [Theory]
    [InlineData("RollingUpdate", null)]
    [InlineData("Recreate", "its Deployment has the strategy Recreate, or is gone")]
    public async Task A_Deployment_says_by_its_strategy_whether_two_may_run(string strategy, string? obstacle)
    {
        var deployment = Make.Deployment("web", 1);
        deployment.Spec.Strategy = new() { Type = strategy };
        var owner = OwnerOf("Deployment", (await _nodes.CreateAsync(deployment)).Uid());
        await _nodes.AddPodAsync("web", Dead, changeSet: set => set.Metadata.OwnerReferences = [owner]);
        await AssertAsync(obstacle);
    }

    [Fact]
    public async Task A_pod_that_has_opted_in_to_fencing_waits_for_that()
    {
        await _nodes.AddPodAsync("web", Dead, change: pod => pod.Metadata.Labels[FencingMarks.Label] = "true");
        await AssertAsync("it has opted in to fencing, and its node is not fenced");
    }

    [Fact]
    public async Task A_pod_whose_template_names_its_node_waits()
    {
        await _nodes.AddPodAsync("web", Dead, changeSet: set => set.Spec.Template.Spec.NodeName = Dead);
        await AssertAsync(EarlyEviction.NoOtherNode);
    }

    [Fact]
    public async Task A_replica_that_must_be_alone_in_its_zone_goes_when_there_is_another_zone()
    {
        var web = await _nodes.AddPodAsync("web", Dead, change: pod => Give(pod, OnePerZone));
        await _nodes.AddPodAsync("twin", "w2-b", change: pod => pod.Metadata.OwnerReferences = web.Metadata.OwnerReferences);
        await AssertAsync(EarlyEviction.NoOtherNode);

        await _nodes.AddNodesAsync("w3-c");
        await _nodes.Cluster.UntilAsync(
            async () =>
            {
                await _nodes.PassAsync(5);
                return await _nodes.LeavingAsync() is ["web"];
            },
            "the pod to leave"
        );
    }

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    private static void Give(V1Pod pod, string yaml)
    {
        var spec = KubernetesYaml.Deserialize<V1PodSpec>(yaml);
        pod.Spec = spec with
        {
            NodeName = pod.Spec.NodeName,
            Tolerations = pod.Spec.Tolerations,
            Containers = spec.Containers ?? pod.Spec.Containers,
        };
    }

    private static V1OwnerReference OwnerOf(string kind, string uid) =>
        new()
        {
            ApiVersion = "apps/v1",
            Kind = kind,
            Name = "web",
            Uid = uid,
            Controller = true,
        };

    private async Task AssertAsync(string? obstacle)
    {
        await _nodes.AddNodesAsync("cp-a", Dead, "w2-b");
        _nodes.Hosts.Gone = [Dead];
        var dead = (await _nodes.NodeAsync(Dead)).AsDead(DateTime.UnixEpoch);
        await _nodes.Cluster.Client.Resources<V1Node>().UpdateStatusAsync(dead, Cluster.Cancel);
        await _nodes.Cluster.RunAsync(c => new TaintEvictionController(c));

        Assert.Equal(
            obstacle is null
                ? "Normal TaintManagerEviction Marking for deletion Pod default/web"
                : $"Normal NoEarlyEviction The pod waits for its dead node {Dead}: {obstacle}",
            (await _nodes.Cluster.Events.UntilAsync("*"))[0]
        );
        await _nodes.UntilLeavingAsync(obstacle is null ? ["web"] : []);
    }
}
