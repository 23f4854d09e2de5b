using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using k8s;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>
/// The CoreDNS that <c>dns.coreDNS</c> asks for, with kubeadm's names. Only objects with our label are ever changed or deleted. The nodes
/// answer whenever none of its pods is ready, so nothing here has to wait.
/// </summary>
/// <param name="admin">Has administrator credentials.</param>
internal sealed class CoreDns(ApiClient admin, ISteps steps)
{
    public const string Name = "coredns";

    private const string Namespace = "kube-system";
    public const string Role = "system:coredns";
    private const string ManagedBy = "app.kubernetes.io/managed-by";
    private const string Key = nameof(Corefile);

    /// <summary>The hash of the Corefile as it was written, which tells whether somebody has edited it since.</summary>
    private const string Written = "ballast.dev/corefile";

    private const string Labels = $"labels: {{k8s-app: kube-dns, {ManagedBy}: ballast}}";
    private const string Metadata = $"metadata: {{name: {Name}, namespace: {Namespace}, {Labels}}}";
    private const string Selector = "{matchLabels: {k8s-app: kube-dns}}";

    private const string ClusterRole = $$"""
        metadata: {name: "{{Role}}", {{Labels}} }
        rules:
        - {apiGroups: [""], resources: [endpoints, services, pods, namespaces], verbs: [list, watch]}
        - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
        """;

    private const string Binding = $$"""
        metadata: {name: "{{Role}}", {{Labels}} }
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{Role}}"}
        subjects: [{kind: ServiceAccount, name: {{Name}}, namespace: {{Namespace}} }]
        """;

    private const string Budget = $$"""
        {{Metadata}}
        spec: {maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: {{Selector}} }
        """;

    private const string Deployment = $$"""
        {{Metadata}}
        spec:
          replicas: 2
          strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 1} }
          selector: {{Selector}}
          template:
            metadata: {labels: {k8s-app: kube-dns} }
            spec:
              priorityClassName: system-cluster-critical
              serviceAccountName: {{Name}}
              dnsPolicy: Default
              nodeSelector: {kubernetes.io/os: linux}
              tolerations:
              - {key: CriticalAddonsOnly, operator: Exists}
              - {key: {{NodeRoles.ControlPlaneLabel}}, effect: NoSchedule}
              affinity:
                podAntiAffinity:
                  preferredDuringSchedulingIgnoredDuringExecution:
                  - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {{Selector}} } }
              containers:
              - name: {{Name}}
                imagePullPolicy: IfNotPresent
                args: ["-conf", /etc/coredns/Corefile]
                resources: {limits: {memory: 170Mi}, requests: {cpu: 100m, memory: 70Mi} }
                ports:
                - {name: dns, containerPort: 53, protocol: UDP}
                - {name: dns-tcp, containerPort: 53, protocol: TCP}
                - {name: metrics, containerPort: 9153, protocol: TCP}
                livenessProbe: {httpGet: {path: /health, port: 8080}, initialDelaySeconds: 60, timeoutSeconds: 5, failureThreshold: 5}
                readinessProbe: {httpGet: {path: /ready, port: 8181} }
                securityContext:
                  allowPrivilegeEscalation: false
                  readOnlyRootFilesystem: true
                  capabilities: {add: [NET_BIND_SERVICE], drop: [ALL]}
                volumeMounts:
                - {name: config-volume, mountPath: /etc/coredns, readOnly: true}
                - {name: custom-config-volume, mountPath: {{Corefile.CustomFolder}}, readOnly: true}
              volumes:
              - {name: config-volume, configMap: {name: {{Name}}, items: [{key: {{Key}}, path: Corefile}]} }
              - {name: custom-config-volume, configMap: {name: coredns-custom, optional: true} }
        """;

    /// <summary>Of a Deployment that exists only the image is changed, so its replicas and limits are the administrator's.</summary>
    public async Task EnsureAsync(ClusterConfiguration cluster, string image, CancellationToken cancel)
    {
        var access = new ClusterAccess(admin);
        var deployments = admin.Resources<V1Deployment>();
        var found = await deployments.FindAsync(Namespace, Name, cancel);
        if (found is not null && !IsOurs(found))
        {
            steps.Warn(
                $"dns.coreDNS has no effect: somebody else has made the Deployment {Namespace}/{Name}; delete that, or remove the line"
            );
            return;
        }
        await access.EnsureAsync(Parse<V1ServiceAccount>(Metadata), cancel);
        await access.EnsureAsync(Parse<V1ClusterRole>(ClusterRole), cancel);
        await access.EnsureAsync(Parse<V1ClusterRoleBinding>(Binding), cancel);
        await EnsureCorefileAsync(Corefile.Of(cluster.Dns, cluster.DnsDomain), cancel);
        await access.EnsureAsync(Parse<V1PodDisruptionBudget>(Budget), cancel);
        if (found is null)
        {
            var deployment = Parse<V1Deployment>(Deployment);
            deployment.Spec.Template.Spec.Containers[0].Image = image;
            await access.EnsureAsync(deployment, cancel);
        }
        else if (!found.Spec.Template.Spec.Containers.Any(container => container.Name == Name && container.Image == image))
        {
            var patch = new JsonObject
            {
                ["spec"] = new JsonObject
                {
                    ["template"] = new JsonObject
                    {
                        ["spec"] = new JsonObject { ["containers"] = new JsonArray(new JsonObject { ["name"] = Name, ["image"] = image }) },
                    },
                },
            };
            await Retry.IdempotentAsync(() => deployments.StrategicMergePatchAsync(Namespace, Name, patch, cancel), cancel);
        }
    }

    /// <summary>The pods go first, and answer for five more seconds, in which the nodes take over.</summary>
    public async Task RemoveAsync(CancellationToken cancel)
    {
        await RemoveAsync<V1Deployment>(Namespace, Name, cancel);
        // It may depend on the rest.
        if (await admin.Resources<V1Deployment>().FindAsync(Namespace, Name, cancel) is { } other && !IsOurs(other))
            return;
        await RemoveAsync<V1PodDisruptionBudget>(Namespace, Name, cancel);
        await RemoveAsync<V1ClusterRoleBinding>(null, Role, cancel);
        await RemoveAsync<V1ClusterRole>(null, Role, cancel);
        await RemoveAsync<V1ServiceAccount>(Namespace, Name, cancel);
        if (await admin.Resources<V1ConfigMap>().FindAsync(Namespace, Name, cancel) is { } map && IsUnedited(map))
            await RemoveAsync<V1ConfigMap>(Namespace, Name, cancel);
    }

    private static T Parse<T>(string yaml) => ApiYaml.Deserialize<T>(yaml);

    private static bool IsOurs(IKubernetesObject<V1ObjectMeta> item) => item.GetLabel(ManagedBy) == "ballast";

    private static bool IsUnedited(V1ConfigMap map) =>
        map.Data?.TryGetValue(Key, out var text) == true && map.GetAnnotation(Written) == Hash(text);

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private async Task EnsureCorefileAsync(string text, CancellationToken cancel)
    {
        var maps = admin.Resources<V1ConfigMap>();
        var found = await maps.FindAsync(Namespace, Name, cancel);
        if (found is not null && !IsUnedited(found))
        {
            steps.Warn(
                $"CoreDNS uses the ConfigMap {Namespace}/{Name} as somebody has written it, without the other settings of dns; "
                    + "to get those, delete it and run: ballast upgrade apply"
            );
            return;
        }
        if (found?.Data[Key] == text)
            return;
        var map = found ?? Parse<V1ConfigMap>(Metadata);
        (map.Data ??= new Dictionary<string, string>())[Key] = text;
        map.SetAnnotation(Written, Hash(text));
        await (found is null ? maps.CreateAsync(map, cancel) : maps.UpdateAsync(map, cancel));
    }

    private async Task RemoveAsync<T>(string? ns, string name, CancellationToken cancel)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (await admin.Resources<T>().FindAsync(ns, name, cancel) is { } found && IsOurs(found))
            await admin.Resources<T>().TryDeleteAsync(ns, name, found.Uid(), cancel);
    }
}
