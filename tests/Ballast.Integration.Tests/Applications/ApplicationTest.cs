using Ballast.Client;
using Ballast.Integration.Tests.Clusters;
using k8s.Models;

namespace Ballast.Integration.Tests.Applications;

/// <summary>A test with a namespace of its own on the shared <see cref="ContainerCluster"/>, which it leaves whole.</summary>
[Collection(OneContainerCluster.Name)]
public abstract class ApplicationTest(ContainerCluster fixture) : IAsyncLifetime
{
    protected static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private bool _hasNamespace;

    protected TestCluster Cluster => fixture.Cluster;

    /// <summary>The administrator's client, for what is asked often: it costs far less than starting kubectl.</summary>
    protected ApiClient Api => field ??= ClientFactory.Create(Cluster.Kubeconfig, "test");

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    protected string Namespace { get; } = $"test-{Guid.NewGuid().ToString()[..8]}";

    public async ValueTask InitializeAsync()
    {
        await Api.Resources<V1Namespace>().CreateAsync(new() { Metadata = new() { Name = Namespace } }, Cancel);
        _hasNamespace = true;
        await UntilAsync<V1ServiceAccount>("default", _ => true, "exists");
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (!_hasNamespace)
            return;
        Api.Dispose();
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine((await Cluster.TryKubectlAsync("-n", Namespace, "describe", "pods")).Output);
            TestContext.Current.TestOutputHelper?.WriteLine(await ClusterReport.OfAsync(Cluster));
        }
        await Cluster.KubectlAsync("delete", "namespace", Namespace, "--wait=false");
    }

    /// <summary>Runs kubectl in the test's namespace. It must succeed.</summary>
    protected Task<string> KubectlAsync(params string[] arguments) => Cluster.KubectlAsync(["-n", Namespace, .. arguments]);

    protected Task ApplyAsync(string yaml) => Cluster.KubectlWithAsync(yaml, "-n", Namespace, "apply", "--validate=false", "-f", "-");

    /// <summary>Creates a pod that runs a shell script on a node.</summary>
    /// <param name="name">The pod's; its container is <c>app</c>.</param>
    /// <param name="node">Where it runs.</param>
    /// <param name="script">Without single quotes.</param>
    /// <param name="container">Further fields of the container, separated by commas.</param>
    /// <param name="spec">Further fields of the pod, likewise.</param>
    protected Task CreatePodAsync(string name, string node, string script, string container = "", string spec = "") =>
        ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}} }
            spec: {nodeName: {{node}}, terminationGracePeriodSeconds: 1,
              containers: [{name: app, image: "{{ContainerCluster.Image}}", command: [sh, -c, '{{script}}'], {{container}} }], {{spec}} }
            """
        );

    /// <summary>Lets the namespace's pods use <c>hostPath</c>, host ports and the like.</summary>
    protected Task AllowPrivilegedAsync() => KubectlAsync("label", "namespace", Namespace, "pod-security.kubernetes.io/enforce=privileged");

    protected Task ReadyAsync(string pod) =>
        UntilAsync<V1Pod>(pod, p => p.Status.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true, "is ready");

    protected Task<string> FieldAsync(string resource, string jsonPath) => KubectlAsync("get", resource, "-o", "jsonpath=" + jsonPath);

    /// <summary>Waits until a field has a value.</summary>
    protected Task SeenAsync(string resource, string jsonPath, string value) =>
        TestCluster.EventuallyAsync(
            async () => await FieldAsync(resource, jsonPath) == value,
            Timeout,
            $"{jsonPath} of {resource} is {value}"
        );

    private Task UntilAsync<T>(string name, Func<T, bool> holds, string what)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta> =>
        TestCluster.EventuallyAsync(
            async () => await Api.Resources<T>().FindAsync(Namespace, name, Cancel) is { } found && holds(found),
            Timeout,
            $"{typeof(T).Name} {name} {what}"
        );
}
