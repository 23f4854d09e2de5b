using Ballast.ApiServer.Groups;
using Ballast.ApiServer.Tests.Server;
using Ballast.ComponentBase;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Compatibility;

/// <summary>A second server on the shared etcd, with every gate the other way round.</summary>
public sealed class ReversedGates(ApiServer136Fixture shared) : IAsyncLifetime
{
    public TestApiServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var gates = KnownFeatures.OffByDefault.Select(g => g + "=true").Concat(KnownFeatures.OnByDefault.Select(g => g + "=false"));
        var flags = await ConfiguredServer.ParseAsync($"--feature-gates={string.Join(',', gates)},NoSuchGate=true");
        Server = await TestApiServer.StartAsync(shared.Etcd, options =>
            options with
            {
                FeatureGates = flags.FeatureGates,
                KubernetesVersion = flags.KubernetesVersion,
            }
        );
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}

public sealed class FeatureGateTests(ApiServer136Fixture usual, ReversedGates reversed) : IClassFixture<ReversedGates>
{
    private const string Containers = "containers: [{name: c, image: i}]";
    private const string Selected = "selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: ";
    private const string Greater = "tolerations: [{key: k, operator: Gt, value: '1'}]";
    private const string Stopping = "os: {name: linux}, containers: [{name: c, image: i, lifecycle: {stopSignal: SIGUSR1}}]";
    private const string Workload = "spec: {" + Selected + "{" + Greater + ", " + Stopping + "}}}";

    [Theory]
    [InlineData("ContainerStopSignals", "pods", "spec: {" + Stopping + "}", "spec.containers.0.lifecycle")]
    [InlineData(
        "ContainerStopSignals",
        "cronjobs",
        "spec: {schedule: '@daily', jobTemplate: {spec: {template: {spec: {restartPolicy: Never, " + Stopping + "}}}}}",
        "spec.jobTemplate.spec.template.spec.containers.0.lifecycle"
    )]
    [InlineData("GenericWorkload", "pods", "spec: {schedulingGroup: {podGroupName: g}, " + Containers + "}", "spec.schedulingGroup")]
    [InlineData(
        "ClusterTrustBundleProjection",
        "pods",
        "spec: {volumes: [{name: v, projected: {sources: [{clusterTrustBundle: {name: b, path: p}}]}}], " + Containers + "}",
        "spec.volumes.0.projected.sources.0.clusterTrustBundle"
    )]
    [InlineData(
        "MaxUnavailableStatefulSet",
        "statefulsets",
        "spec: {updateStrategy: {rollingUpdate: {maxUnavailable: 2}}, " + Selected + "{" + Containers + "}}}",
        "spec.updateStrategy.rollingUpdate.maxUnavailable"
    )]
    [InlineData("CoordinatedLeaderElection", "leases", "spec: {strategy: OldestEmulationVersion}", "spec.strategy")]
    [InlineData("VolumeLimitScaling", "csidrivers", "spec: {preventPodSchedulingIfMissing: true}", "spec.preventPodSchedulingIfMissing")]
    [InlineData(
        "CrossNamespaceVolumeDataSource",
        "persistentvolumeclaims",
        "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}, "
            + "dataSourceRef: {kind: PersistentVolumeClaim, name: a, namespace: b}}",
        "spec.dataSourceRef"
    )]
    [InlineData("HostnameOverride", "pods", "spec: {hostnameOverride: h, " + Containers + "}", "spec.hostnameOverride")]
    [InlineData("PodLevelResources", "pods", "spec: {resources: {limits: {cpu: 1}}, " + Containers + "}", "spec.resources")]
    [InlineData(
        "ContainerRestartRules",
        "pods",
        "spec: {containers: [{name: c, image: i, restartPolicy: Never}]}",
        "spec.containers.0.restartPolicy"
    )]
    [InlineData("DRAExtendedResource", "deviceclasses", "spec: {extendedResourceName: example.com/gpu}", "spec.extendedResourceName")]
    public async Task A_field_is_dropped_with_a_warning_unless_its_gate_is_on(string gate, string resource, string document, string path)
    {
        var (off, on) = ServersFor(gate);
        var (dropped, kept) = ((await off.CreateAsync(resource, document)).Answer, (await on.CreateAsync(resource, document)).Answer);
        Assert.Equal(("201", "201"), (dropped.Verdict, kept.Verdict));
        Assert.Equal("", dropped.At(path));
        Assert.NotEqual("", kept.At(path));
        Assert.EndsWith($": dropped, because the feature gate {gate} is off", dropped.Warnings.First(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "TaintTolerationComparisonOperators",
        "pods",
        "spec: {" + Greater + ", " + Containers + "}",
        "spec.tolerations[0].operator"
    )]
    [InlineData("TaintTolerationComparisonOperators", "deployments", Workload, "spec.template.spec.tolerations[0].operator")]
    [InlineData(
        "SELinuxMount",
        "pods",
        "spec: {securityContext: {seLinuxChangePolicy: MountOption}, " + Containers + "}",
        "spec.securityContext.seLinuxChangePolicy"
    )]
    [InlineData(
        "UserNamespacesHostNetworkSupport",
        "pods",
        "spec: {hostUsers: false, hostNetwork: true, " + Containers + "}",
        "spec.hostNetwork"
    )]
    [InlineData(
        "HPAScaleToZero",
        "horizontalpodautoscalers",
        "spec: {minReplicas: 0, maxReplicas: 1, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}, "
            + "metrics: [{type: External, external: {metric: {name: m}, target: {type: Value, value: 1}}}]}",
        "spec.minReplicas"
    )]
    [InlineData("RelaxedServiceNameValidation", "services", "{metadata: {name: 1web}, spec: {clusterIP: None}}", "metadata.name")]
    public async Task A_value_is_refused_unless_its_gate_is_on(string gate, string resource, string document, string field)
    {
        var (off, on) = ServersFor(gate);
        var refused = (await off.CreateAsync(resource, document)).Answer;
        Assert.Equal(("422 " + field, "201"), (refused.Verdict, (await on.CreateAsync(resource, document)).Answer.Verdict));
        Assert.Contains($"{field}: needs the feature gate {gate}, which is off", refused.Warnings);
    }

    [Fact]
    public async Task The_node_affinity_of_a_volume_changes_only_with_its_gate()
    {
        const string Term = "nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: KEY, operator: Exists}]}]}}";
        var (_, path) = await usual.Server.CreateAsync(
            "persistentvolumes",
            $"spec: {{capacity: {{storage: 1}}, accessModes: [ReadWriteOnce], local: {{path: /a}}, {Term}}}"
        );
        var patch = $"spec: {{{Term.Replace("KEY", "other", StringComparison.Ordinal)}}}";
        Assert.Equal("422 nodeAffinity", (await usual.Server.PatchAsync(path, patch)).Verdict);
        Assert.Equal("200", (await reversed.Server.PatchAsync(path, patch)).Verdict);
    }

    [Fact]
    public async Task What_is_stored_keeps_its_features_and_so_do_the_copies_that_its_controller_makes()
    {
        const string Signal = "spec.template.spec.containers.0.lifecycle.stopSignal";
        var (_, path) = await reversed.Server.CreateAsync("deployments", Workload);
        var scaled = await usual.Server.PatchAsync(path, "spec: {replicas: 2}");
        Assert.Equal(("200", "\"SIGUSR1\""), (scaled.Verdict, scaled.At(Signal)));

        var controller = usual.Server.ClientFor("system:serviceaccount:kube-system:deployment-controller");
        var (copy, _) = await usual.Server.CreateAsync("replicasets", Workload, controller);
        Assert.Equal(("201", "\"SIGUSR1\""), (copy.Verdict, copy.At(Signal)));
    }

    [Theory]
    [InlineData("--feature-gates=", false, "")]
    [InlineData("--feature-gates=HPAScaleToZero=1", true, "")]
    [InlineData("--feature-gates=HPAScaleToZero=true --feature-gates=HPAScaleToZero=False", false, "")]
    [InlineData("--feature-gates=AllAlpha=true,HPAScaleToZero=true", true, "AllAlpha has no effect")]
    [InlineData("--feature-gates=HPAScaleToZero", false, "is not like NAME=true")]
    public async Task No_gate_stops_the_server(string arguments, bool isOn, string warning)
    {
        using var log = new RecordedLog();
        var gates = KnownFeatures.Parse((await ConfiguredServer.ParseAsync(arguments)).FeatureGates, [], KubernetesVersion.Unstated, log);
        Assert.Equal((isOn, warning.Length > 0 ? 1 : 0), (gates.IsEnabled("HPAScaleToZero"), log.Lines.Count));
        Assert.Contains(warning, string.Concat(log.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("certificates.k8s.io/v1beta1", "EnvFiles=true", true)]
    [InlineData("certificates.k8s.io/v1beta1", "ClusterTrustBundleProjection=false", false)]
    [InlineData("storagemigration.k8s.io/v1beta1", "EnvFiles=true", false)]
    public void Trust_bundles_can_be_mounted_where_they_are_served(string api, string gate, bool isOn)
    {
        using var log = new RecordedLog();
        var gates = KnownFeatures.Parse(
            [gate],
            OptionalApis.Select([api], KubernetesVersion.Unstated, TimeProvider.System, log),
            KubernetesVersion.Unstated,
            log
        );
        Assert.Equal(isOn, gates.IsEnabled("ClusterTrustBundleProjection"));
    }

    private (TestApiServer Off, TestApiServer On) ServersFor(string gate) =>
        KnownFeatures.OffByDefault.Contains(gate) ? (usual.Server, reversed.Server) : (reversed.Server, usual.Server);
}
