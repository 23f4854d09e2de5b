using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

/// <summary>A test with a namespace of its own on the shared <see cref="ContainerCluster"/>, which it leaves whole.</summary>
[Collection(OneContainerCluster.Name)]
public abstract class ApplicationTest(ContainerCluster fixture) : IAsyncLifetime
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private bool _hasNamespace;

    protected TestCluster Cluster => fixture.Cluster;

    protected string Namespace { get; } = $"test-{Guid.NewGuid().ToString()[..8]}";

    public async ValueTask InitializeAsync()
    {
        await Cluster.KubectlAsync("create", "namespace", Namespace);
        _hasNamespace = true;
        await SeenAsync("serviceaccount/default", "{.metadata.name}", "default");
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (!_hasNamespace)
            return;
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

    protected Task ReadyAsync(string pod) => SeenAsync($"pod/{pod}", """{.status.conditions[?(@.type=="Ready")].status}""", "True");

    protected Task<string> FieldAsync(string resource, string jsonPath) => KubectlAsync("get", resource, "-o", "jsonpath=" + jsonPath);

    /// <summary>Waits until a field has a value.</summary>
    protected Task SeenAsync(string resource, string jsonPath, string value) =>
        TestCluster.EventuallyAsync(
            async () => await FieldAsync(resource, jsonPath) == value,
            Patience,
            $"{jsonPath} of {resource} is {value}"
        );
}
