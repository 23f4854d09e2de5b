# One tenant, with an object of every stored kind. They refer to each other, and affect nobody else.
# NAME and NUMBER are the tenant's. Tenant.cs fills in the other words in capitals, and the metadata that is missing.
- {apiVersion: v1, kind: Namespace}
- {apiVersion: v1, kind: ServiceAccount}
- {apiVersion: v1, kind: ConfigMap, data: {a: b}}
- {apiVersion: v1, kind: Secret, stringData: {a: b}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, value: 7, preemptionPolicy: Never}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, handler: runc, overhead: {podFixed: {memory: 1Mi}}}

# Who may do what
- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, rules: &rules [{apiGroups: [""], resources: [configmaps], verbs: [list]}]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, rules: *rules}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  roleRef: {kind: Role, name: NAME}
  subjects: [{kind: ServiceAccount, name: NAME}]
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  roleRef: {kind: ClusterRole, name: NAME}
  subjects: [{kind: User, name: NAME}]
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: PriorityLevelConfiguration
  spec: {type: Limited, limited: {nominalConcurrencyShares: 1, limitResponse: {type: Queue, queuing: {handSize: 1}}}}
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: FlowSchema
  spec:
    priorityLevelConfiguration: {name: NAME}
    rules:
      - subjects: [{kind: User, user: {name: NAME}}]
        resourceRules: [{verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"]}]
- apiVersion: certificates.k8s.io/v1
  kind: CertificateSigningRequest
  spec: {signerName: NAME.test/signer, request: REQUEST, usages: [client auth]}
- {apiVersion: certificates.k8s.io/v1, kind: ClusterTrustBundle, spec: {trustBundle: "AUTHORITY"}}
- apiVersion: certificates.k8s.io/v1
  kind: PodCertificateRequest
  spec:
    {signerName: NAME.test/signer, stubPKCS10Request: STUB, podName: NAME, podUID: a, nodeName: NAME, nodeUID: a,
     serviceAccountName: NAME, serviceAccountUID: a}

# An operator
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: things.NAME.test}
  spec:
    group: NAME.test
    scope: Namespaced
    names: {plural: things, kind: Thing}
    versions:
      - name: v1
        served: true
        storage: true
        additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .size}]
        schema: {openAPIV3Schema: {type: object, properties: {size: {type: integer, x-kubernetes-validations: [{rule: self > 0}]}}}}
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1.local.NAME.test}
  spec: {group: local.NAME.test, version: v1, groupPriorityMinimum: 1, versionPriority: 1}
- apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  webhooks: &webhooks
    - name: hook.NAME.test
      rules: &things [{apiGroups: [NAME.test], apiVersions: [v1], operations: [CREATE], resources: [things]}]
      clientConfig: {service: {namespace: NAME, name: missing}}
      failurePolicy: Ignore
      sideEffects: None
      admissionReviewVersions: [v1]
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, webhooks: *webhooks}
- apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingAdmissionPolicy
  spec:
    reinvocationPolicy: Never
    matchConstraints: {resourceRules: *things}
    mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{size: NUMBER}"}}]
- {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding, spec: {policyName: NAME}}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  spec: {matchConstraints: {resourceRules: *things}, validations: [{expression: "!object.metadata.name.matches('NAME')"}]}
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, spec: {policyName: NAME, validationActions: [Warn]}}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, spec: {holderIdentity: NAME}}
- {apiVersion: v1, kind: Event, involvedObject: &pod {kind: Pod, name: NAME, namespace: NAME}, reason: Seen}
- apiVersion: events.k8s.io/v1
  kind: Event
  metadata: {name: NAME.new}
  regarding: *pod
  eventTime: "2020-01-01T00:00:00.000000Z"
  reportingController: NAME.test/operator
  reportingInstance: NAME
  action: See
  reason: Seen
  type: Normal

# A node without a kubelet, with storage and devices. The series of a storage driver stay, so all tenants use one.
- apiVersion: v1
  kind: Node
  spec: {taints: [{key: NAME, effect: NoExecute}]}
  status: {allocatable: {cpu: "1", memory: 1Gi, pods: "1"}, conditions: [{type: Ready, status: "True"}]}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {namespace: kube-node-lease}, spec: {holderIdentity: NAME}}
- {apiVersion: storage.k8s.io/v1, kind: CSIDriver, spec: {storageCapacity: true}}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, spec: {drivers: [{name: NAME, nodeID: NAME}]}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: disk.test}
- {apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, storageClassName: NAME, capacity: 1Gi}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, driverName: NAME, parameters: {a: b}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, spec: {attacher: disk.test, nodeName: NAME, source: {persistentVolumeName: NAME}}}
- apiVersion: v1
  kind: PersistentVolume
  spec: {storageClassName: NAME, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: disk.test, volumeHandle: NAME}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  spec: {storageClassName: NAME, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
- {apiVersion: resource.k8s.io/v1, kind: DeviceClass, spec: {selectors: [{cel: {expression: "device.driver == 'NAME'"}}]}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  spec:
    {driver: NAME, nodeName: NAME, pool: {name: NAME, generation: 1, resourceSliceCount: 1},
     devices: [{name: a, capacity: {memory: {value: 1Gi}}}]}
- {apiVersion: resource.k8s.io/v1, kind: DeviceTaintRule, spec: {deviceSelector: {driver: NAME}, taint: {key: NAME, effect: NoExecute}}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaim, spec: &claim {devices: {requests: [{name: a, exactly: {deviceClassName: NAME}}]}}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, spec: {spec: *claim}}

# Workloads
- apiVersion: v1
  kind: Pod
  metadata: {labels: &labels {app: NAME}, annotations: {NAME: NAME}}
  spec: &spec
    serviceAccountName: NAME
    priorityClassName: NAME
    terminationGracePeriodSeconds: 1
    tolerations: [{key: NAME.test/other, operator: Exists, effect: NoExecute}]
    topologySpreadConstraints:
      [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: *labels}}]
    volumes: [{name: a, projected: {sources: [{configMap: {name: NAME}}, {serviceAccountToken: {path: token}}]}}, {name: b, emptyDir: {}}]
    containers: &containers
      - name: NAME
        image: IMAGE
        command: [httpd, -f]
        envFrom: [{secretRef: {name: NAME}}]
        volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b}]
        resources: {requests: {cpu: 1m, memory: 1Mi}, limits: {memory: 64Mi, ephemeral-storage: 1Mi}}
        readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 2}
- apiVersion: v1
  kind: Pod
  metadata: {name: NAME.pending}
  spec:
    serviceAccountName: NAME
    containers: *containers
    resourceClaims: [{name: a, resourceClaimTemplateName: NAME}]
    volumes: [{name: a, persistentVolumeClaim: {claimName: NAME}}, {name: b, emptyDir: {}}]
- apiVersion: v1
  kind: Pod
  metadata: {name: NAME.stranded}
  spec:
    serviceAccountName: NAME
    nodeName: NAME
    terminationGracePeriodSeconds: 0
    tolerations: [{key: NAME, operator: Exists, effect: NoExecute, tolerationSeconds: 3600}]
    containers: [{name: a, image: IMAGE}]
- {apiVersion: v1, kind: PodTemplate, template: &template {metadata: {labels: &owned {owned: NAME}}, spec: *spec}}
- {apiVersion: v1, kind: ReplicationController, spec: {replicas: 0, template: *template}}
- {apiVersion: apps/v1, kind: ReplicaSet, spec: {replicas: 0, selector: &selector {matchLabels: *owned}, template: *template}}
- {apiVersion: apps/v1, kind: Deployment, spec: {selector: *selector, template: *template, strategy: {rollingUpdate: {}}}}
- {apiVersion: apps/v1, kind: DaemonSet, spec: {selector: *selector, template: *template, updateStrategy: {rollingUpdate: {}}}}
- {apiVersion: apps/v1, kind: StatefulSet, spec: {selector: *selector, template: *template, updateStrategy: {rollingUpdate: {}}}}
- {apiVersion: apps/v1, kind: ControllerRevision, revision: 1, data: {a: b}}
- apiVersion: batch/v1
  kind: Job
  spec: &job
    activeDeadlineSeconds: 3600
    ttlSecondsAfterFinished: 3600
    template:
      metadata: {annotations: {hollow.ballast.dev/exit-after: 100ms, hollow.ballast.dev/exit-code: "1"}}
      spec: {serviceAccountName: NAME, restartPolicy: Never, containers: [{name: a, image: IMAGE, command: ["true"]}]}
- {apiVersion: batch/v1, kind: CronJob, spec: {schedule: "0 0 29 2 *", jobTemplate: {spec: *job}}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  spec: {maxReplicas: 1, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME}, behavior: {scaleDown: {}}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, spec: {maxUnavailable: 1, selector: *selector}}

# Their network
- {apiVersion: v1, kind: Service, spec: {type: LoadBalancer, selector: *labels, ports: [{port: 80}]}}
- {apiVersion: v1, kind: Endpoints, metadata: {name: NAME.own}, subsets: [{addresses: [{ip: 192.0.2.NUMBER}], ports: [{port: 80}]}]}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, endpoints: [{addresses: [192.0.2.NUMBER]}], ports: [{port: 80}]}
- {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, spec: {podSelector: *selector, ingress: [{ports: [{port: 80}]}]}}
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, spec: {controller: NAME.test/ingress}}
- {apiVersion: networking.k8s.io/v1, kind: Ingress, spec: {defaultBackend: {service: {name: NAME, port: {number: 80}}}}}
- {apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, spec: {cidrs: ["2001:db8:NUMBER::/120"]}}
- {apiVersion: networking.k8s.io/v1, kind: IPAddress, metadata: {name: 192.0.2.NUMBER}, spec: {parentRef: {resource: things, name: NAME}}}

# Last, because they need the definition to be served, or could refuse the others
- {apiVersion: NAME.test/v1, kind: Thing, size: 1}
- {apiVersion: storagemigration.k8s.io/v1, kind: StorageVersionMigration, spec: {resource: {group: NAME.test, resource: things}}}
- {apiVersion: v1, kind: LimitRange, spec: {limits: [{type: Container, defaultRequest: {memory: 1Mi}}]}}
- {apiVersion: v1, kind: ResourceQuota, spec: {hard: {count/things.NAME.test: "9", requests.memory: 1Gi}}}
