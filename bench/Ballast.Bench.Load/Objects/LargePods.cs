using System.Text;
using Ballast.ApiMachinery.Protobuf;
using Ballast.Bench.Load.Api;

namespace Ballast.Bench.Load.Objects;

/// <summary>Pods of a Deployment with a sidecar: 8 KB as JSON once they run. Their scheduler does not exist, so none starts.</summary>
internal sealed class LargePods : ObjectKind
{
    public const string StrategicMergePatch = "application/strategic-merge-patch+json";

    private const string Time = "2026-01-01T00:00:00Z";
    private const string Digest = "5f70bf18a086007016e948b04aed3b82103a36bea41755b6cddfaf10ace3c6ef";

    /// <summary>The patch with which a kubelet reports that it has started one.</summary>
    public static readonly byte[] Running = Encoding.UTF8.GetBytes(
        $$"""
        {"status": {"phase": "Running", "startTime": "{{Time}}", "hostIP": "192.0.2.1", "hostIPs": [{"ip": "192.0.2.1"}],
          "podIP": "198.51.100.7", "podIPs": [{"ip": "198.51.100.7"}],
          "conditions": [{{Condition("PodReadyToStartContainers")}}, {{Condition("Initialized")}}, {{Condition("ContainersReady")}},
            {"type": "Ready", "status": "True", "lastTransitionTime": "{{Time}}", "message": "{{Counter}}999999999"}],
          "containerStatuses": [{{ContainerStatus("shop")}}, {{ContainerStatus("proxy")}}]} }
        """
    );

    private static readonly byte[] First = ProtobufObject
        .Encode(
            Encoding.UTF8.GetBytes(
                $$"""
                {"apiVersion": "v1", "kind": "Pod",
                 "metadata": {"name": "{{Bench.NameOf(0)}}",
                   "labels": {"app.kubernetes.io/name": "shop", "app.kubernetes.io/version": "4.12.0", "pod-template-hash": "7d9f8c6b54"},
                   "annotations": {"checksum/config": "{{Digest}}", "prometheus.io/port": "9090"} },
                 "spec": {"schedulerName": "ballast-bench", "securityContext": {"runAsNonRoot": true, "fsGroup": 2000},
                   "containers": [
                     {"name": "shop", "image": "example.com/shop:4.12.0", "args": ["serve", "--config=/etc/shop/config.yaml"],
                      "ports": [{"name": "http", "containerPort": 8080}, {"name": "metrics", "containerPort": 9090}],
                      "env": [{"name": "LOG_LEVEL", "value": "info"}, {"name": "DATABASE_HOST", "value": "orders.storage.svc"},
                        {"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"} } },
                        {"name": "DATABASE_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "orders", "key": "password"} } }],
                      "resources": {"requests": {"cpu": "250m", "memory": "256Mi"}, "limits": {"memory": "512Mi"} },
                      "livenessProbe": {"httpGet": {"path": "/livez", "port": "http"} },
                      "readinessProbe": {"httpGet": {"path": "/readyz", "port": "http"} },
                      "volumeMounts": [{"name": "config", "mountPath": "/etc/shop", "readOnly": true}]},
                     {"name": "proxy", "image": "example.com/proxy:1.31.2", "ports": [{"name": "https", "containerPort": 8443}],
                      "resources": {"requests": {"cpu": "50m", "memory": "64Mi"}, "limits": {"memory": "128Mi"} },
                      "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]} } }],
                   "volumes": [{"name": "config", "configMap": {"name": "shop"} }]} }
                """
            )
        )!
        .Value.ToArray();

    public override string MediaType => ProtobufObject.MediaType;

    /// <summary>A scheduler, a controller manager and a kubelet.</summary>
    public override int Watchers => 3;

    /// <summary>What a kubelet sends when one condition changes.</summary>
    public static byte[] StatusPatch(int count) =>
        Encoding.UTF8.GetBytes(
            $$"""
            {"status":{"$setElementOrder/conditions":[{"type":"PodReadyToStartContainers"},{"type":"Initialized"},{"type":"ContainersReady"},
            {"type":"Ready"}],"conditions":[{"message":"{{Counter}}{{count:D9}}","type":"Ready"}]} }
            """
        );

    public override string PathIn(string ns) => $"/api/v1/namespaces/{ns}/pods";

    public override Task PrepareAsync(Bench bench, string ns, CancellationToken cancel) =>
        bench.Connections[0].EnsureAsync($"/api/v1/namespaces/{ns}/serviceaccounts", """{"metadata": {"name": "default"}}""", cancel);

    public override byte[] New(int index) => Named(First, index);

    public override Task<byte[]> SettleAsync(ApiConnection api, string path, byte[] created, CancellationToken cancel) =>
        api.ExchangeAsync(HttpMethod.Patch, $"{path}/status?fieldManager=kubelet", Running, StrategicMergePatch, MediaType, cancel);

    private static string Condition(string type) => $$"""{"type": "{{type}}", "status": "True", "lastTransitionTime": "{{Time}}"}""";

    private static string ContainerStatus(string name) =>
        $$"""
            {"name": "{{name}}", "ready": true, "started": true, "restartCount": 0, "state": {"running": {"startedAt": "{{Time}}"} },
             "image": "example.com/{{name}}", "imageID": "example.com/{{name}}@sha256:{{Digest}}", "containerID": "containerd://{{Digest}}"}
            """;
}
