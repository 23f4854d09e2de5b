using System.Diagnostics;
using System.Net;
using Ballast.Testing.Commands;
using k8s;

namespace Ballast.TestClusters.Tests;

public sealed class ManifestTests : ClusterTest
{
    private const string Widget = "{apiVersion: example.com/v1, kind: Widget, metadata: {name: one}}";

    [Fact]
    public async Task CrdPaths_installs_only_the_definitions_and_kubectl_sees_them()
    {
        Write("widgets.yaml", $"{WidgetCrd}\n---\n{Widget}");
        Write("kustomization.yaml", "resources: [widgets.yaml]");
        await StartAsync(ApiOnly with { CrdPaths = [Folder] });

        var kubectl = await new ProcessStartInfo(
            "kubectl",
            ["--kubeconfig", Cluster.KubeconfigPath, "--cache-dir", Folder, "get", "widgets"]
        ).RunAsync(cancel: Cancel);
        Assert.Equal((0, "No resources found in default namespace."), (kubectl.ExitCode, kubectl.Error.Trim()));
    }

    [Fact]
    public async Task An_object_may_come_before_its_definition()
    {
        await StartAsync(ApiOnly with { ManifestPaths = [Write("all.yaml", $"{Widget}\n---\n{WidgetCrd}")] });
        Assert.NotNull(await Client.CustomObjects.GetNamespacedCustomObjectAsync("example.com", "v1", Default, "widgets", "one", Cancel));
    }

    [Fact]
    public async Task A_service_account_may_do_what_its_role_says()
    {
        await StartAsync(ApiOnly);
        await Cluster.ApplyAsync(
            """
            {apiVersion: v1, kind: ServiceAccount, metadata: {name: operator}}
            ---
            {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: maker}, rules: [{apiGroups: [""], resources: [configmaps], verbs: [create]}]}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: maker}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: maker}
            subjects: [{kind: ServiceAccount, name: operator, namespace: default}]
            """,
            Cancel
        );
        using var own = new Kubernetes(await Cluster.ConfigurationForServiceAccountAsync(Default, "operator", Cancel));

        await CreateAsync("allowed", own);
        await RefusedAsync(HttpStatusCode.Forbidden, () => own.CoreV1.ListNamespacedSecretAsync(Default, cancellationToken: Cancel));
        var missing = await Assert.ThrowsAsync<TestClusterException>(() =>
            Cluster.ConfigurationForServiceAccountAsync(Default, "x", Cancel)
        );
        Assert.Equal("serviceaccounts \"x\" not found", missing.Message);
    }

    [Theory]
    [InlineData(Widget, "the manifest:1: Widget one: no such kind is served in example.com/v1: install its CRD first")]
    [InlineData("{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, date: {}}", "date")]
    [InlineData("{apiVersion: v1, kind: ConfigMap}", "an object needs apiVersion, kind and metadata.name")]
    [InlineData("- a", "the manifest:1: this is not an object")]
    [InlineData("a: b\nc: [", "the manifest:")]
    public async Task A_wrong_manifest_is_named(string yaml, string message)
    {
        await StartAsync(ApiOnly);
        var failure = await Assert.ThrowsAsync<TestClusterException>(() => Cluster.ApplyAsync(yaml, Cancel));
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wrong_option_is_named()
    {
        await FailsAsync(new() { CrdPaths = ["no/such/folder"] }, "CrdPaths: there is no \"no/such/folder\" in ");
        await FailsAsync(new() { CrdPaths = [Folder] }, $"CrdPaths: {Folder} has no CustomResourceDefinition");
        await FailsAsync(new() { Controllers = ["deploymnet"] }, "Controllers: \"deploymnet\" is not in the list of known controllers: ");
        await FailsAsync(new() { Nodes = -1 }, "Nodes is -1");
        await FailsAsync(new() { EtcdPath = Path.Combine(Folder, "etcd") }, "EtcdPath: ");

        static async Task FailsAsync(TestClusterOptions options, string start) =>
            Assert.StartsWith(
                start,
                (await Assert.ThrowsAsync<TestClusterException>(() => TestCluster.StartAsync(options, Cancel))).Message,
                StringComparison.Ordinal
            );
    }
}
