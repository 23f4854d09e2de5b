using System.Globalization;
using System.Text;
using Ballast.ApiMachinery.Protobuf;
using Ballast.Bench.Load.Objects;
using Ballast.Client.Nodes;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>What live nodes and their user write.</summary>
internal static class LiveObjects
{
    public const string Pods = "/api/v1/namespaces/default/pods";
    public const int Services = 10;

    /// <summary>What our kube-proxy watches beyond upstream's.</summary>
    public const string OurProxyRole = """
        {"metadata": {"name": "bench:proxy"},
         "rules": [{"apiGroups": ["", "networking.k8s.io"], "resources": ["configmaps", "networkpolicies"],
           "verbs": ["get", "list", "watch"]}]}
        """;

    /// <summary>With it our controller manager looks for dead nodes, as it does in a new cluster.</summary>
    public const string ClusterConfiguration =
        $$"""{"metadata": {"name": "kubeadm-config"}, "data": {"{{DeadNodeSetting.Key}}": "true"} }""";

    // Each such pod changes an EndpointSlice, which goes to every node.
    private const int PodsPerEndpoint = 100;
    private const string Room = """{"cpu": "32", "memory": "128Gi", "ephemeral-storage": "100Gi", "pods": "250"}""";

    private static readonly string[] ConditionTypes = ["MemoryPressure", "DiskPressure", "PIDPressure", "Ready"];
    private static readonly string Images = string.Join(
        ',',
        Enumerable
            .Range(1, 10)
            .Select(i => $$"""{"names": ["example.com/app@sha256:{{i:D64}}", "example.com/app:{{i}}"], "sizeBytes": 50000000}""")
    );

    public static string NodeName(int number) => $"node-{StoredCopies.First + number}";

    public static ReadOnlyMemory<byte> Encode(string json) => ProtobufObject.Encode(Encoding.UTF8.GetBytes(json))!.Value;

    public static string Node(int number, int kubeletPort)
    {
        var (name, zone) = (NodeName(number), number % 3);
        return $$"""
            {"metadata": {"name": "{{name}}",
               "labels": {"kubernetes.io/hostname": "{{name}}", "topology.kubernetes.io/zone": "zone-{{zone}}"} },
             "status": {"capacity": {{Room}}, "allocatable": {{Room}}, "conditions": [{{Conditions()}}], "images": [{{Images}}],
               "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
               "daemonEndpoints": {"kubeletEndpoint": {"Port": {{kubeletPort}} } } } }
            """;
    }

    public static byte[] NodeStatus() => Encoding.UTF8.GetBytes($$"""{"status": {"conditions": [{{Conditions()}}]} }""");

    public static string Lease(string node, string uid, string version) =>
        $$"""
            {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
             "metadata": {"name": "{{node}}", "resourceVersion": "{{version}}",
               "ownerReferences": [{"apiVersion": "v1", "kind": "Node", "name": "{{node}}", "uid": "{{uid}}"}]},
             "spec": {"holderIdentity": "{{node}}", "leaseDurationSeconds": 40, "renewTime": "{{Now(".ffffff")}}"} }
            """;

    public static string Service(int number) =>
        $$"""{"metadata": {"name": "app-{{number}}"}, "spec": {"selector": {"app": "app-{{number}}"}, "ports": [{"port": 80}]} }""";

    public static string AppOf(int pod) => pod % PodsPerEndpoint == 0 ? $"app-{pod / PodsPerEndpoint % Services}" : "batch";

    public static string Pod(string name, string app, string node = "") =>
        $$"""
            {"metadata": {"name": "{{name}}", "labels": {"app": "{{app}}"} },
             "spec": {"nodeName": "{{node}}", "containers": [
               {"name": "shop", "image": "example.com/shop", "resources": {"requests": {"cpu": "50m", "memory": "64Mi"} } },
               {"name": "proxy", "image": "example.com/proxy", "ports": [{"containerPort": 80}]}]} }
            """;

    public static string Binding(string role, string group) =>
        $$"""
            {"metadata": {"name": "bench:{{role}}"}, "roleRef": {"kind": "ClusterRole", "name": "{{role}}"},
             "subjects": [{"kind": "Group", "name": "{{group}}"}]}
            """;

    private static string Conditions() => string.Join(',', ConditionTypes.Select(type => Condition(type, holds: type == "Ready")));

    private static string Condition(string type, bool holds) =>
        $$"""{"type": "{{type}}", "status": "{{holds}}", "reason": "Simulated", "lastHeartbeatTime": "{{Now("")}}"}""";

    private static string Now(string fraction) => DateTime.UtcNow.ToString($"yyyy-MM-ddTHH:mm:ss{fraction}Z", CultureInfo.InvariantCulture);
}
