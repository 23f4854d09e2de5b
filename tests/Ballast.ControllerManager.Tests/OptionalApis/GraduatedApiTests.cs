using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Flags;
using Ballast.Testing.Scenarios;

namespace Ballast.ControllerManager.Tests.OptionalApis;

/// <summary>The controllers that 1.37 runs by default, under their own roles, on a real API server that serves no beta.</summary>
public sealed class GraduatedApiTests(GraduatedApiTests.ControlPlane plane) : IClassFixture<GraduatedApiTests.ControlPlane>
{
    [Theory]
    [InlineData("- until clustertrustbundles: {items: [{spec: {signerName: kubernetes.io/kube-apiserver-serving}}]}")]
    [InlineData(
        """
            - create storageversionmigrations/roles: {spec: {resource: {group: rbac.authorization.k8s.io, resource: roles}}}
            - until storageversionmigrations/roles: {status: {conditions: [{type: Succeeded, status: "True"}]}}
            """
    )]
    [InlineData(
        """
            - create devicetaintrules/all: {spec: {deviceSelector: {}, taint: {key: broken, effect: NoExecute}}}
            - until devicetaintrules/all: {status: {conditions: [{reason: Completed, observedGeneration: 1}]}}
            """
    )]
    [InlineData("- until clusterroles/system:controller:node-controller: {rules: [{resources: [leases]}, {resources: [nodes]}]}")]
    public Task Scenario(string steps) => new ScenarioPlayer(plane.Admin, "kube-system").PlayAsync(YamlBody.Parse(steps).Value);

    [Fact]
    public void They_run_without_a_gate_and_not_before()
    {
        Assert.Equal(
            ["ClusterTrustBundle", "PersistentVolumeClaimUnusedSinceTime", "PodCertificateRequest", "StorageVersionMigrator"],
            GatesOfRunning(37)
        );
        Assert.Empty(GatesOfRunning(36));

        static IEnumerable<string> GatesOfRunning(int minor) =>
            KnownControllers
                .Select(["*"], FeatureGates.DefaultsOf(KubernetesVersion.Find(minor)!))
                .Select(d => d.Gate)
                .OfType<string>()
                .Order();
    }

    public sealed class ControlPlane : OptionalApiTests.ControlPlane
    {
        protected override KubernetesVersion Version => KubernetesVersion.Find(37)!;

        protected override string RuntimeConfig => "api/alpha=true";
    }
}
