namespace Ballast.ApiServer.Tests.Groups.Kinds;

/// <summary>The rules that the twin has shown, so that they hold without upstream's server. Rows as in <see cref="Writes"/>.</summary>
internal static class TwinFindings
{
    public const string Rules = """
        # pods spec: {$P}
        {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: '010'}}} => 422 must be a 32bit integer
        {} -> patch {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: '01'}}} => 422 must be a 32bit integer
        {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: '-10'}}} => {}
        {metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: a}}} => 422 must be a valid seccomp profile
        {metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: localhost/../a}}} => 422 must not contain '..'
        {metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: unconfined}}, spec: {securityContext: {seccompProfile: {type: RuntimeDefault}}}} => 422 seccomp type in annotation and field must match
        {spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a, labelSelector: {}, matchLabelKeys: [a], mismatchLabelKeys: [a]}]}}}} => 422 exists in both matchLabelKeys and mismatchLabelKeys
        {metadata: {labels: {a: b}}, spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a, labelSelector: {matchLabels: {a: c}}, matchLabelKeys: [a]}]}}}} => 422 exists in both matchLabelKeys and labelSelector
        {metadata: {labels: {a: b}}, spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a, labelSelector: {}, matchLabelKeys: [a]}]}}}} => {}
        {spec: {containers: [{name: a, image: a, env: [{name: A, valueFrom: {fileKeyRef: {volumeName: v, path: a, key: A}}}]}]}} => 422 fileKeyRef.volumeName: Not found
        {spec: {volumes: [{name: v, configMap: {name: c}}], containers: [{name: a, image: a, env: [{name: A, valueFrom: {fileKeyRef: {volumeName: v, path: a, key: A}}}]}]}} => 422 must be of type emptyDir
        {spec: {volumes: [{name: v, emptyDir: {}}], containers: [{name: a, image: a, volumeMounts: [{name: v, mountPath: /v, recursiveReadOnly: Enabled}]}]}} => 422 may only be specified when readOnly is true
        {spec: {resourceClaims: [{name: c, resourceClaimName: c}], containers: [{name: a, image: a, resources: {claims: [{name: c}, {name: c, request: r}]}}]}} => 422 claims[1]: Duplicate value
        {spec: {initContainers: [{name: b, image: a, ports: [{containerPort: 1, hostPort: 1}, {containerPort: 2, hostPort: 1}]}]}} => 422 hostPort: Duplicate value
        {spec: {hostNetwork: true, initContainers: [{name: b, image: a, securityContext: {windowsOptions: {hostProcess: true}}}]}} => 422 all containers must be HostProcess containers
        {spec: {securityContext: {windowsOptions: {runAsUserName: a/b}}}} => 422 cannot contain the following characters
        {spec: {hostIPC: true, securityContext: {sysctls: [{name: kernel.shmmax, value: a}]}}} => 422 may not be specified when 'hostIPC' is true
        {spec: {securityContext: {appArmorProfile: {type: Localhost, localhostProfile: 'a '}}}} => 422 must not be padded with whitespace
        {spec: {securityContext: {appArmorProfile: {type: Localhost, localhostProfile: $4096}}}} => 422 may not be more than 4095 bytes
        {spec: {dnsConfig: {searches: [$4096]}}} => 422 must not have more than 2048 characters
        {spec: {dnsConfig: {searches: [a_.b]}}} => 422 an underscore may not end a label
        {spec: {dnsConfig: {searches: [_sip._tcp.b], nameservers: ['FE80::1']}}} => 201 should be in RFC 5952 canonical format
        {spec: {containers: [{name: a, image: a, resources: {requests: {cpu: 1, memory: 1}}}]}} -> resize {spec: {containers: [{name: a, image: a, resources: {requests: {cpu: 1}}}]}} => 422 resource requests cannot be removed
        {spec: {containers: [{name: a, image: a, resources: {limits: {cpu: 1}}}]}} -> resize {spec: {containers: [{name: a, image: a, resources: {requests: {cpu: 1}}}]}} => 422 resource limits cannot be removed
        {spec: {os: {name: windows}}} -> resize {} => 422 windows pods cannot be resized
        {spec: {containers: [{name: a, image: a, ports: [{containerPort: 1, hostIP: 192.0.2.1}]}]}} => 201 hostIP set without hostPort
        {spec: {volumes: [{name: v, projected: {sources: [{}]}}]}} => 201 has no sources provided
        {spec: {volumes: [{name: v, flocker: {datasetName: a/b}}]}} => 422 must not contain '/'
        {spec: {volumes: [{name: v, iscsi: {targetPortal: a, lun: 0, iqn: eui.01}}]}} => 422 must be valid format
        {spec: {volumes: [{name: v, quobyte: {registry: a, volume: a}}]}} => 422 must be a host:port pair
        {spec: {volumes: [{name: v, csi: {driver: a, nodePublishSecretRef: {name: /a}}}]}} => 422 nodePublishSecretRef.name: Invalid value
        {metadata: {name: p}, spec: {volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}}}, {name: w, persistentVolumeClaim: {claimName: p-v}}]}} => 422 must not reference a PVC that gets created

        # podtemplates $T
        {template: {spec: {overhead: {a.b/c: 100m}}}} => 422 must be an integer
        {template: {spec: {overhead: {memory: 100m}}}} => 201 fractional byte value

        # persistentvolumes spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce]}
        {spec: {csi: {driver: d, volumeHandle: a}}} -> patch {spec: {csi: {controllerExpandSecretRef: {name: a, namespace: a}}}} => {}
        {spec: {csi: {driver: d, volumeHandle: a, controllerExpandSecretRef: {name: a, namespace: a}}}} -> patch {spec: {csi: {controllerExpandSecretRef: {name: b}}}} => 422 is immutable after creation
        {spec: {local: {path: /a}, nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: failure-domain.beta.kubernetes.io/zone, operator: In, values: [a]}]]}}}} -> patch {spec: {nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]]}}}} => {}
        {spec: {local: {path: /a}, nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: failure-domain.beta.kubernetes.io/zone, operator: In, values: [a]}]]}}}} -> patch {spec: {nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [b]}]]}}}} => 422 field is immutable
        {spec: {local: {path: /a/..}, nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: a, operator: In, values: [a]}]]}}}} => 422 must not contain '..'
        {spec: {local: {path: /a}, nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: a, operator: In, values: [-a]}]]}}}} => 422 a valid label must be
        {spec: {hostPath: {path: /a, type: Folder}}} => 422 Unsupported value: "Folder"

        # persistentvolumeclaims spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeAttributesClassName: typo}
        {} -> status {status: {phase: Bound}} -> patch {spec: {volumeAttributesClassName: null}} => {}
        {} -> status {status: {phase: Bound, currentVolumeAttributesClassName: typo}} -> patch {spec: {volumeAttributesClassName: ''}} => 422 update to empty string is forbidden
        {spec: {dataSource: {kind: PersistentVolumeClaim, name: a}, dataSourceRef: {kind: PersistentVolumeClaim, name: b}}} => 422 must match dataSourceRef

        # services spec: {ports: [port: 80]}
        {metadata: {annotations: {service.beta.kubernetes.io/load-balancer-source-ranges: 10.0.0.0/8}}} => 422 may only be used when `type` is 'LoadBalancer'
        {spec: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.1/8]}} => 422 must not have bits set beyond the prefix length
        {metadata: {annotations: {service.kubernetes.io/topology-mode: a, service.kubernetes.io/topology-aware-hints: b}}} => 422 when both are specified
        {spec: {externalIPs: [224.0.0.1]}} => 422 may not be in the link-local multicast range
        {spec: {externalIPs: [127.0.0.1]}} => 422 may not be in the loopback range
        {spec: {ipFamilies: [IPv4, IPv4], ipFamilyPolicy: PreferDualStack}} => 422 ipFamilies[1]: Duplicate value
        {spec: {clusterIP: None, ipFamilyPolicy: RequireDualStack}} -> patch {spec: {ipFamilies: [IPv4]}} => 422 must be 'SingleStack' to release the secondary IP family

        # endpoints subsets: []
        {subsets: [{addresses: [ip: 192.0.2.1], ports: [{port: 1, appProtocol: '~a'}]}]} => 422 appProtocol: Invalid value

        # endpointslices addressType: IPv4
        {endpoints: [{addresses: [192.0.2.1], hints: {forZones: [name: a, name: a]}}]} => 422 forZones[1].name: Duplicate value
        {endpoints: [{addresses: [192.0.2.1], hints: {forNodes: [name: A]}}]} => 422 forNodes[0].name: Invalid value
        {endpoints: [{addresses: [192.0.2.1], deprecatedTopology: {'-': a}}]} => {}
        {addressType: FQDN, endpoints: [addresses: [example.com.]]} => 201 FQDN endpoints are deprecated

        # events involvedObject: {namespace: a}, eventTime: '2026-01-01T00:00:00.000000Z'
        {} => 422 reportingComponent: Required value

        # nodes spec: {}
        {spec: {podCIDRs: [10.0.0.0/24, 10.0.1.0/24]}} => 422 no more than one CIDR for each IP family
        {spec: {podCIDR: 10.0.0.0/24, podCIDRs: [10.0.1.0/24]}} => {spec: {podCIDRs: [10.0.0.0/24]}}
        {status: {addresses: [{type: InternalIP, address: 192.0.2.1}, {type: InternalIP, address: 192.0.2.1}]}} => 422 addresses[1]: Duplicate value
        {} -> patch {spec: {externalID: a}} => 422 externalID: Forbidden

        # namespaces spec: {}
        {spec: {finalizers: [wait]}} => 422 name is neither a standard finalizer name

        # roles rules: []
        {metadata: {finalizers: [wait]}} => 422 name is neither a standard finalizer name

        # poddisruptionbudgets spec: {minAvailable: 1}
        {metadata: {name: My_Budget}} => {}

        # replicationcontrollers spec: {$T}
        {spec: {selector: {'a b': c}}} => 422 spec.selector: Invalid value

        # resourcequotas spec: {}
        {spec: {hard: {pods: 100m}}} => 422 must be an integer
        {spec: {hard: {requests.a.io/b: 500m}}} => {}
        {spec: {hard: {storage: 1Gi}}} => 422 must be a standard resource for quota

        # limitranges spec: {}
        {spec: {limits: [type: PersistentVolumeClaim]}} => 422 either minimum or maximum storage value is required
        {spec: {limits: [{type: Pod, min: {cpu: 1}, max: {cpu: 4}, maxLimitRequestRatio: {cpu: 10}}]}} => 422 ratio 10 is greater than max/min = 4.000000
        {spec: {limits: [{type: Container, max: {storage: 1}}]}} => 422 must be a standard resource for containers

        # networkpolicies spec: {}
        {spec: {ingress: [from: [ipBlock: {cidr: 10.0.0.1/8}]]}} => 422 must not have bits set beyond the prefix length

        # secrets type: kubernetes.io/tls
        {stringData: {tls.crt: a, tls.key: a}} => 201 failed to find any PEM data in certificate input

        # csidrivers spec: {}
        {spec: {serviceAccountTokenInSecrets: true}} => 422 no tokenRequests are specified
        {spec: {tokenRequests: [audience: a]}} => 201 serviceAccountTokenInSecrets is unset
        {} -> patch {spec: {requiresRepublish: true}} => {metadata: {generation: 1}}

        # storageclasses provisioner: a
        {allowedTopologies: [matchLabelExpressions: [{key: failure-domain.beta.kubernetes.io/zone, values: [a]}]]} => 201 deprecated since v1.17

        # runtimeclasses handler: a
        {scheduling: {tolerations: [key: a, key: a]}} => 422 tolerations[1]: Duplicate value

        # priorityclasses value: 1
        {} -> patch {description: a} => {metadata: {generation: 1}}

        # horizontalpodautoscalers spec: {maxReplicas: 1}
        {spec: {scaleTargetRef: {apiVersion: apps/v1/v2, kind: Deployment, name: a}}} => 422 unexpected GroupVersion string

        # mutatingadmissionpolicybindings spec: {policyName: a}
        {spec: {matchResources: {resourceRules: [{apiGroups: [a], apiVersions: [a], resources: [a], operations: [DELETE]}]}}} => 422 Unsupported value: "DELETE"

        # resourceslices spec: {driver: d, nodeName: a, pool: {name: p, resourceSliceCount: 1}}
        {spec: {devices: [{name: x, consumesCounters: [{counterSet: a, counters: {a: {value: 1}}}, {counterSet: a, counters: {a: {value: 1}}}]}]}} => 422 counterSet: Duplicate value

        # resourceclaims spec: {}
        {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: c, tolerations: [{key: a, effect: None, tolerationSeconds: 1}]}}]}}} => {}
        """;

    /// <summary>A restore stands for an earlier release that has stored the object.</summary>
    public const string OfStoredObjects = """
        # deployments metadata: {finalizers: [a.io/b]}, spec: {selector: {matchLabels: {a: b}}, $T}
        restore {spec: {template: {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: x}}}}} -> patch {spec: {replicas: 2}} => 200 must be a 32bit integer
        restore {spec: {template: {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: x}}}}} -> scale {spec: {replicas: 3}} => {}
        restore {spec: {template: {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: x}}}}} -> patch {spec: {template: {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: z}}}}} => 422 must be a 32bit integer
        restore {spec: {template: {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: x}}}}} -> delete {} -> patch {metadata: {finalizers: null}} => {}

        # networkpolicies spec: {ingress: [from: [ipBlock: {cidr: 10.0.0.1/8}]]}
        restore {} -> patch {spec: {ingress: [from: [ipBlock: {cidr: 10.1.0.0/16}, ipBlock: {cidr: 10.0.0.1/8}]]}} => {}
        restore {} -> patch {spec: {ingress: [from: [ipBlock: {cidr: 10.0.0.1/8}, ipBlock: {cidr: 10.0.0.1/8}]]}} => 422 must not have bits set

        # networkpolicies spec: {ingress: [from: [$2000FAULTS]]}
        restore {} -> patch {metadata: {labels: {a: b}}} => 200 further warnings are left out
        restore {} -> patch {spec: {policyTypes: [Other]}} => 422 policyTypes[0]: Unsupported value

        # roles metadata: {finalizers: [wait]}
        restore {} -> patch {metadata: {labels: {a: b}}} => {}
        """;
}
