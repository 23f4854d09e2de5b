using Ballast.Admin.Configuration;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.Apply.AddOns;

/// <summary>The objects of the file's <c>ingress</c>. They are applied and pruned with its manifests.</summary>
/// <param name="zones">For each node that takes ordinary pods, its zone or null.</param>
internal sealed class IngressManifest(IngressSettings settings, IReadOnlyList<string?> zones)
{
    public const string Label = "app.kubernetes.io/name";

    private const string Name = IngressSettings.Name;
    private const string Namespace = IngressSettings.Namespace;
    private const string Metadata = $"metadata: {{name: {Name}, namespace: {Namespace}}}";
    private const string Labels = $"{{{Label}: {Name}}}";

    private const string GatewayRules =
        """
            - {apiGroups: [""], resources: [namespaces, configmaps], verbs: [get, list, watch]}
            - apiGroups: [gateway.networking.k8s.io]
              resources: [gatewayclasses, gateways, httproutes, grpcroutes, tlsroutes, referencegrants, backendtlspolicies]
              verbs: [get, list, watch]
            - apiGroups: [gateway.networking.k8s.io]
              resources: [gatewayclasses/status, gateways/status, httproutes/status, grpcroutes/status, tlsroutes/status, backendtlspolicies/status]
              verbs: [update]
            ---
            apiVersion: gateway.networking.k8s.io/v1
            kind: GatewayClass
            """
        + $$"""

            metadata: {name: {{IngressSettings.ClassName}} }
            spec: {controllerName: traefik.io/gateway-controller}
            """;

    private readonly bool _hasZones = zones.OfType<string>().Distinct().Count() > 1;

    public IEnumerable<string> Warnings =>
        zones.Count < 2 ? ["the ingress is a single point of failure: it needs two nodes without taints"] : [];

    public static bool TakesPods(ClusterFileHost host) =>
        host.IsNode && (host.Taints?.All(IsTolerable) ?? host.Role == ClusterFileRole.Worker);

    /// <remarks>
    /// With <c>externalTrafficPolicy: Local</c> only a node with a ready pod holds the address, so no request goes to a pod on a dead
    /// node. A pod goes on serving for 5 s after it is told to stop, in which the address moves.
    /// </remarks>
    public string Render() =>
        $$"""
            apiVersion: v1
            kind: ServiceAccount
            {{Metadata}}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: {name: {{Name}} }
            rules:
            - {apiGroups: [""], resources: [services, secrets, nodes], verbs: [get, list, watch]}
            - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
            - {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [get, list, watch]}
            - {apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update]}
            {{(settings.Gateway ? GatewayRules : "")}}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: {name: {{Name}} }
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{Name}} }
            subjects: [{kind: ServiceAccount, name: {{Name}}, namespace: {{Namespace}} }]
            ---
            apiVersion: networking.k8s.io/v1
            kind: IngressClass
            metadata:
              name: {{IngressSettings.ClassName}}
              annotations: {ingressclass.kubernetes.io/is-default-class: "{{Json(settings.IsDefaultClass)}}"}
            spec: {controller: traefik.io/ingress-controller}
            ---
            apiVersion: v1
            kind: Service
            {{Metadata}}
            spec:
              type: LoadBalancer
              ipFamilyPolicy: PreferDualStack
              externalTrafficPolicy: Local
              {{(settings.Address is { } address ? $"loadBalancerIP: \"{address}\"" : "")}}
              selector: {{Labels}}
              ports: [{name: web, port: 80}, {name: websecure, port: 443}]
            ---
            apiVersion: policy/v1
            kind: PodDisruptionBudget
            {{Metadata}}
            spec: {maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: {matchLabels: {{Labels}} } }
            ---
            apiVersion: apps/v1
            kind: Deployment
            {{Metadata}}
            spec:
              replicas: {{Math.Clamp(zones.Count, 1, 2)}}
              strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0} }
              selector: {matchLabels: {{Labels}} }
              template:
                metadata: {labels: {{Labels}} }
                spec:
                  serviceAccountName: {{Name}}
                  priorityClassName: system-cluster-critical
                  nodeSelector: {kubernetes.io/os: linux}
                  affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{{string.Join(
                ", ",
                Domains.Select(Apart)
            )}}]} }
                  securityContext:
                    runAsNonRoot: true
                    runAsUser: 65532
                    runAsGroup: 65532
                    seccompProfile: {type: RuntimeDefault}
                    sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]
                  containers:
                  - name: traefik
                    image: {{Json(settings.Image)}}
                    imagePullPolicy: IfNotPresent
                    terminationMessagePolicy: FallbackToLogsOnError
                    args: {{Json(Arguments)}}
                    ports: [{name: web, containerPort: 80}, {name: websecure, containerPort: 443}, {name: metrics, containerPort: 8080}]
                    resources: {requests: {cpu: 100m, memory: 64Mi} }
                    readinessProbe: {httpGet: {path: /ping, port: 8080}, initialDelaySeconds: 2, periodSeconds: 2, timeoutSeconds: 5}
                    livenessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 60, timeoutSeconds: 5, failureThreshold: 5}
                    securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]} }
                    lifecycle: {preStop: {sleep: {seconds: 5} } }
            """;

    private string[] Domains => _hasZones ? ["kubernetes.io/hostname", ClusterFileHost.ZoneLabel] : ["kubernetes.io/hostname"];

    private string[] Arguments => [.. OwnArguments.ExceptBy(settings.ExtraArguments.Select(NameOf), NameOf), .. settings.ExtraArguments];

    private string[] OwnArguments =>
        [
            "--global.checknewversion=false",
            "--entrypoints.web.address=:80",
            "--entrypoints.websecure.address=:443",
            "--entrypoints.websecure.http.tls=true",
            "--entrypoints.traefik.address=:8080",
            "--ping=true",
            "--metrics.prometheus=true",
            $"--providers.kubernetesingress.ingressendpoint.publishedservice={Namespace}/{Name}",
            // Otherwise a path without pods goes to the application of a shorter one.
            "--providers.kubernetesingress.allowemptyservices=true",
            "--providers.kubernetesingress.strictprefixmatching=true",
            // For a whole request with its body. Without any, a client that sends nothing would keep its connection for ever.
            "--entrypoints.web.transport.respondingtimeouts.readtimeout=6h",
            "--entrypoints.websecure.transport.respondingtimeouts.readtimeout=6h",
            // The default, two seconds, would be added to every failover.
            "--providers.providersthrottleduration=500ms",
            .. settings.IsDefaultClass ? [] : (string[])[$"--providers.kubernetesingress.ingressclass={IngressSettings.ClassName}"],
            .. settings.Gateway
                ? (string[])
                    [
                        $"--providers.kubernetesgateway.statusaddress.service.name={Name}",
                        $"--providers.kubernetesgateway.statusaddress.service.namespace={Namespace}",
                    ]
                : [],
        ];

    /// <summary>Required, or both replicas would start on the node that is Ready first. A new revision may surge.</summary>
    private static string Apart(string domain) =>
        $"{{topologyKey: {domain}, labelSelector: {{matchLabels: {Labels}}}, matchLabelKeys: [pod-template-hash]}}";

    private static string NameOf(string argument) => argument.Split('=')[0].ToLowerInvariant();

    private static bool IsTolerable(V1Taint taint) => taint.Effect == "PreferNoSchedule";

    private static string Json<T>(T value) => JsonCodec.Default.Serialize(value);
}
