namespace Ballast.Bench.Load.Scheduling;

/// <summary>Objects of the sizes that upstream's <c>scheduler_perf</c> uses, as JSON. Each gets its number.</summary>
internal static class Templates
{
    private const string Driver = "bench.ballast.dev";
    private const string Room = """{"cpu": "4", "memory": "32Gi", "pods": "110"}""";
    private const string Green = """ "labels": {"color": "green"}, """;
    private const string SelectsGreen = """ "labelSelector": {"matchLabels": {"color": "green"}} """;

    public static string Node(int i) =>
        $$"""
            {"metadata": {"name": "node-{{i}}", "labels": {"kubernetes.io/hostname": "node-{{i}}", "topology.kubernetes.io/zone": "zone-{{i
                % 3}}"} },
             "status": {"capacity": {{Room}}, "allocatable": {{Room}}, "conditions": [{"type": "Ready", "status": "True"}]} }
            """;

    public static string CsiNode(int i) =>
        $$"""
            {"metadata": {"name": "node-{{i}}"}, "spec": {"drivers": [{"name": "{{Driver}}", "nodeID": "{{i}}", "allocatable": {"count": 39} }]} }
            """;

    public static string Volume(string ns, int i) =>
        $$"""
            {"metadata": {"name": "{{ns}}-{{i}}"},
             "spec": {"accessModes": ["ReadOnlyMany"], "capacity": {"storage": "1Gi"}, "csi": {"driver": "{{Driver}}", "volumeHandle": "{{ns}}-{{i}}"},
                      "claimRef": {"kind": "PersistentVolumeClaim", "namespace": "{{ns}}", "name": "claim-{{i}}"} } }
            """;

    public static string Claim(string ns, int i) =>
        $$"""
            {"metadata": {"name": "claim-{{i}}", "annotations": {"pv.kubernetes.io/bind-completed": "yes"} },
             "spec": {"accessModes": ["ReadOnlyMany"], "resources": {"requests": {"storage": "1Gi"} }, "volumeName": "{{ns}}-{{i}}"} }
            """;

    public static string Plain(int i) => Pod(i);

    public static string Placed(int i, int node) => Pod(i, $""" "nodeName": "node-{node}", """);

    public static string Spread(int i) =>
        Pod(
            i,
            $$"""
            "topologySpreadConstraints": [{"maxSkew": 5, "topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "DoNotSchedule", {{SelectsGreen}} }],
            """,
            Green
        );

    public static string Apart(int i) =>
        Pod(
            i,
            $$"""
            "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
                {"topologyKey": "kubernetes.io/hostname", "namespaces": ["initial", "measured"], {{SelectsGreen}} }]} },
            """,
            Green
        );

    public static string WithVolume(int i) =>
        Pod(i, $$""" "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "claim-{{i}}"} }], """);

    /// <summary>Four of them fill a node. They go at once, since no kubelet would confirm their end.</summary>
    public static string Victim(int i) => Pod(i, """ "terminationGracePeriodSeconds": 0, """, cpu: "900m");

    /// <summary>Needs the room of three victims.</summary>
    public static string Preemptor(int i) => Pod(i, """ "priority": 10, """, cpu: "3");

    private static string Pod(int i, string spec = "", string metadata = "", string cpu = "100m") =>
        $$"""
            {"metadata": { {{metadata}} "name": "pod-{{i}}"},
             "spec": { {{spec}} "containers": [{"name": "pause", "image": "registry.k8s.io/pause:3.10", "ports": [{"containerPort": 80}],
                 "resources": {"requests": {"cpu": "{{cpu}}", "memory": "500Mi"}, "limits": {"cpu": "{{cpu}}", "memory": "500Mi"} } }]} }
            """;
}
