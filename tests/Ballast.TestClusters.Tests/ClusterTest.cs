using System.Net;
using Ballast.Testing;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.TestClusters.Tests;

/// <summary>Each test has a cluster of its own, and the stock client that users have.</summary>
public abstract class ClusterTest : IAsyncDisposable
{
    protected const string Default = "default";

    protected const string WidgetCrd = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.example.com}
        spec:
          group: example.com
          scope: Namespaced
          names: {kind: Widget, plural: widgets}
          versions:
            - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
        """;

    protected const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 2
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {containers: [{name: app, image: nginx}]}
        """;

    private TestCluster? _cluster;

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    protected static TestClusterOptions ApiOnly => TestClusterOptions.ApiServerOnly;

    protected TestCluster Cluster => _cluster!;

    protected Kubernetes Client { get; private set; } = null!;

    protected string Folder { get; } = Directory.CreateTempSubdirectory("ballast-manifests-").FullName;

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        Client?.Dispose();
        Directory.Delete(Folder, recursive: true);
        await (_cluster?.DisposeAsync() ?? default);
    }

    protected async Task StartAsync(TestClusterOptions? options = null)
    {
        options ??= new();
        _cluster = await TestCluster.StartAsync(
            options with
            {
                Log = options.Log ?? TestContext.Current.TestOutputHelper!.WriteLine,
            },
            Cancel
        );
        Client = new(_cluster.ClientConfiguration);
    }

    protected string Write(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        File.WriteAllText(path, text);
        return path;
    }

    protected Task<V1ConfigMap> CreateAsync(string name, IKubernetes? client = null) =>
        (client ?? Client).CoreV1.CreateNamespacedConfigMapAsync(
            new() { Metadata = new() { Name = name } },
            Default,
            cancellationToken: Cancel
        );

    protected async Task<string[]> ConfigMapsAsync() =>
        [.. (await Client.CoreV1.ListNamespacedConfigMapAsync(Default, cancellationToken: Cancel)).Items.Select(item => item.Name())];

    protected async Task<IList<V1Pod>> PodsAsync() =>
        (await Client.CoreV1.ListNamespacedPodAsync(Default, cancellationToken: Cancel)).Items;

    protected async Task<IList<V1Pod>> ReadyPodsAsync(int count, Func<V1Pod, bool>? counts = null)
    {
        List<V1Pod> ready = [];
        await UntilAsync($"{count} ready pods", async () =>
            (ready = [.. (await PodsAsync()).Where(IsReady).Where(counts ?? (_ => true))]).Count == count
        );
        return ready;

        static bool IsReady(V1Pod pod) => pod.Status.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true;
    }

    protected static Task UntilAsync(string what, Func<Task<bool>> holds) => Eventually.TrueAsync(holds, what, TimeSpan.FromSeconds(30));

    protected static async Task<HttpResponseMessageWrapper> RefusedAsync(HttpStatusCode status, Func<Task> request)
    {
        var response = (await Assert.ThrowsAsync<HttpOperationException>(request)).Response;
        Assert.Equal(status, response.StatusCode);
        return response;
    }
}
