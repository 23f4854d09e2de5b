using System.Text;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary>Controllers whose work takes an API server's own rules: its checks, its roles, its finalizers.</summary>
[Collection(OneCluster.Name)]
public sealed class ControllerTests(ClusterFixture fixture) : ClusterTest(fixture)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_token_in_a_Secret_lets_its_account_in_until_the_Secret_is_deleted()
    {
        const string Secret = """
            apiVersion: v1
            kind: Secret
            type: kubernetes.io/service-account-token
            metadata:
              name: robot
              annotations: {kubernetes.io/service-account.name: robot}
            """;
        await Cluster.KubectlAsync("create", "namespace", "tokens");
        await Cluster.KubectlAsync("-n", "tokens", "create", "serviceaccount", "robot");
        await Cluster.KubectlWithAsync(Secret, "-n", "tokens", "apply", "-f", "-");
        await Cluster.KubectlAsync("-n", "tokens", "wait", "--for=jsonpath={.data.token}", "secret/robot", "--timeout=60s");
        var data = await Cluster.KubectlAsync("-n", "tokens", "get", "secret", "robot", "-o", "jsonpath={.data.token}");
        var token = Encoding.ASCII.GetString(Convert.FromBase64String(data));

        Assert.Equal("system:serviceaccount:tokens:robot", await UserOfAsync(token));
        Assert.NotEmpty(
            await Cluster.KubectlAsync("-n", "tokens", "get", "secret", "-l", "kubernetes.io/legacy-token-last-used", "-o", "name")
        );

        await Cluster.KubectlAsync("delete", "namespace", "tokens", "--timeout=60s");
        await TestCluster.EventuallyAsync(async () => await UserOfAsync(token) == "", Timeout, "the token to be refused");
    }

    [Fact]
    public async Task Claims_go_with_the_pods_of_a_StatefulSet_that_is_scaled_down()
    {
        const string Set = """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: db}
            spec:
              replicas: 2
              serviceName: db
              persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}
              selector: {matchLabels: {app: db}}
              template:
                metadata: {labels: {app: db}}
                spec:
                  containers: [{name: app, image: "nginx:1.27"}]
              volumeClaimTemplates:
              - metadata: {name: data}
                spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
            """;
        await Cluster.KubectlAsync("create", "namespace", "claims");
        await Cluster.KubectlWithAsync(Volumes("a", "b"), "apply", "-f", "-");
        await Cluster.KubectlWithAsync(Set, "-n", "claims", "apply", "-f", "-");
        await Cluster.KubectlAsync("-n", "claims", "rollout", "status", "statefulset/db", "--timeout=60s");

        await Cluster.KubectlAsync("-n", "claims", "scale", "statefulset/db", "--replicas=1");

        await TestCluster.EventuallyAsync(
            async () => await Cluster.KubectlAsync("-n", "claims", "get", "pvc", "-o", "jsonpath={.items[*].metadata.name}") == "data-db-0",
            Timeout,
            "the claim of db-1 to go"
        );
        await Cluster.KubectlAsync("delete", "namespace", "claims", "--timeout=60s");
        await Cluster.KubectlAsync("delete", "pv", "a", "b", "--timeout=60s");
    }

    [Fact]
    public async Task A_pod_gets_a_ResourceClaim_from_its_template()
    {
        const string Template = """
            apiVersion: resource.k8s.io/v1
            kind: ResourceClaimTemplate
            metadata: {name: gpu}
            spec:
              spec:
                devices:
                  requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: trainer}
            spec:
              resourceClaims: [{name: device, resourceClaimTemplateName: gpu}]
              containers: [{name: app, image: "nginx:1.27", resources: {claims: [{name: device}]}}]
            """;
        await Cluster.KubectlAsync("create", "namespace", "devices");
        await Cluster.KubectlWithAsync(Template, "-n", "devices", "apply", "-f", "-");

        await Cluster.KubectlAsync(
            "-n",
            "devices",
            "wait",
            "--for=jsonpath={.status.resourceClaimStatuses}",
            "pod/trainer",
            "--timeout=60s"
        );

        var claim = await Cluster.KubectlAsync("-n", "devices", "get", "resourceclaims", "-o", "name");
        Assert.StartsWith("resourceclaim.resource.k8s.io/trainer-device-", claim, StringComparison.Ordinal);
        await Cluster.KubectlAsync("delete", "namespace", "devices", "--timeout=60s");
    }

    [Fact]
    public async Task Services_get_addresses_of_a_new_range_and_hold_it()
    {
        const string Range = """
            apiVersion: networking.k8s.io/v1
            kind: ServiceCIDR
            metadata: {name: extra}
            spec: {cidrs: [10.222.0.0/28]}
            """;
        await Cluster.KubectlWithAsync(Range, "apply", "-f", "-");
        await Cluster.KubectlAsync("wait", "--for=condition=Ready", "servicecidr/extra", "--timeout=60s");
        await Cluster.KubectlAsync("create", "service", "clusterip", "ranged", "--tcp=80", "--clusterip=10.222.0.5");

        await Cluster.KubectlAsync("delete", "servicecidr", "extra", "--wait=false");
        await Cluster.KubectlAsync("wait", "--for=condition=Ready=false", "servicecidr/extra", "--timeout=60s");
        await Cluster.KubectlAsync("delete", "service", "ranged");

        await Cluster.KubectlAsync("wait", "--for=delete", "servicecidr/extra", "--timeout=60s");
    }

    /// <summary>Whose token it is; nobody's where it is refused.</summary>
    private Task<string> UserOfAsync(string token)
    {
        var review = $$$"""{"apiVersion":"authentication.k8s.io/v1","kind":"TokenReview","spec":{"token":"{{{token}}}"}}""";
        return Cluster.KubectlWithAsync(review, "create", "-f", "-", "-o", "jsonpath={.status.user.username}");
    }

    private static string Volumes(params string[] names) =>
        string.Join(
            "\n---\n",
            names.Select(name =>
                $$"""
                    apiVersion: v1
                    kind: PersistentVolume
                    metadata: {name: {{name}}}
                    spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /tmp} }
                    """
            )
        );
}
