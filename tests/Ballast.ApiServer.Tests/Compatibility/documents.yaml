# Each document is created as a dry run. answers.jsonl has what upstream's kube-apiserver answered; see UpstreamAnswerTests.
apiVersion: v1
kind: ConfigMap
metadata: {name: empty-fields, resourceVersion: "0", creationTimestamp: null, labels: {}, annotations: {z: "", a: null}}
data: {}
binaryData: {b: AP8=, a: null}
---
apiVersion: v1
kind: Secret
metadata: {name: empty-certificate}
type: kubernetes.io/tls
data: {tls.crt: "", tls.key: null}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: no-rules}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: defaults}
roleRef: {kind: Role, name: a}
subjects: [{kind: User, name: a}, {kind: ServiceAccount, name: a, apiGroup: ""}]
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: zeros}
globalDefault: false
description: ""
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: empty.fields}
spec:
  paused: false
  replicas: 0
  strategy: {type: ""}
  selector: {matchLabels: {a: b}}
  template:
    metadata: {creationTimestamp: null, labels: {a: b}}
    spec:
      hostNetwork: true
      automountServiceAccountToken: false
      nodeSelector: {}
      affinity: {}
      tolerations: []
      containers:
        - name: a
          image: "a:latest@sha256:0000000000000000000000000000000000000000000000000000000000000000"
          imagePullPolicy: ""
          command: []
          args: ["", "é\n"]
          ports: [{containerPort: 80, name: http}]
          env: [{name: A, value: ""}, {name: B, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}]
          resources: {limits: {}, requests: {memory: 1024Mi, cpu: 0.75}}
          volumeMounts: [{name: v, mountPath: /v, readOnly: false, subPath: null}]
          readinessProbe: {httpGet: {port: http}, initialDelaySeconds: 0}
          securityContext: {runAsUser: 0, privileged: false}
        - {name: b, image: b, resources: {limits: {cpu: 1000m}}}
      volumes: [{name: v, emptyDir: null}, {name: w, configMap: {name: w, optional: false}}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: deprecated.fields}
spec:
  selector: {matchLabels: {a: b}}
  template:
    metadata:
      labels: {a: b}
      annotations:
        scheduler.alpha.kubernetes.io/critical-pod: ""
        seccomp.security.alpha.kubernetes.io/pod: runtime/default
        container.seccomp.security.alpha.kubernetes.io/a: runtime/default
        container.apparmor.security.beta.kubernetes.io/a: unconfined
    spec:
      nodeSelector: {node-role.kubernetes.io/master: ""}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: node-role.kubernetes.io/master, operator: Exists}]}]
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, preference: {matchExpressions: [{key: beta.kubernetes.io/instance-type, operator: Exists}]}}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a}]
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: a}}]
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: failure-domain.beta.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}]
      containers:
        - {name: a, image: a, ports: [{name: web, containerPort: 80}], resources: {limits: {memory: 100m}}}
        - {name: b, image: b, ports: [{name: web, containerPort: 80}]}
      volumes:
        - {name: a, glusterfs: {endpoints: a, path: a}}
        - {name: b, gitRepo: {repository: a}}
        - {name: c, cephfs: {monitors: [a]}}
        - {name: d, storageos: {volumeName: a}}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: duplicates}
template:
  spec:
    hostAliases: [{ip: 192.0.2.1}, {ip: 192.0.2.1}]
    imagePullSecrets: [{name: a}, {name: a}, {name: ""}]
    containers: [{name: a, image: a, env: [{name: A}, {name: A, value: "$(A):x"}, {name: A, value: x}]}]
---
apiVersion: v1
kind: Pod
metadata: {name: a.pod}
spec:
  automountServiceAccountToken: false
  hostNetwork: true
  nodeSelector: {beta.kubernetes.io/os: linux}
  containers: [{name: a, image: a, ports: [{containerPort: 80}], resources: {limits: {cpu: 1}}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: claims}
spec:
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}
  volumeClaimTemplates:
    - metadata: {name: a, annotations: {volume.beta.kubernetes.io/storage-class: a}}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1.1Gi}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: rolling}
spec:
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: a.set}
spec:
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: a.controller}
spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}
---
apiVersion: batch/v1
kind: Job
metadata: {generateName: generated-}
spec: {template: {metadata: {labels: {a: b}}, spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: own.labels, labels: {c: d}}
spec:
  podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: a.schedule}
spec:
  schedule: "@daily"
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, nodeSelector: {beta.kubernetes.io/arch: a}, containers: [{name: a, image: a}]}}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-source, annotations: {volume.beta.kubernetes.io/storage-class: a}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, dataSource: {kind: PersistentVolumeClaim, name: a}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-source-ref}
spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, dataSourceRef: {apiGroup: a.io, kind: A, name: a}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: unknown-data-source}
spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, dataSource: {apiGroup: a.io, kind: A, name: a}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: removed-type, annotations: {volume.beta.kubernetes.io/storage-class: a}}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  persistentVolumeReclaimPolicy: Recycle
  rbd: {monitors: [a], image: a}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: beta.kubernetes.io/os, operator: Exists}]}]}}
---
apiVersion: v1
kind: Service
metadata: {name: ipv6}
spec: {ipFamilies: [IPv6], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: require-dual-stack}
spec: {ipFamilyPolicy: RequireDualStack, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: both-families}
spec: {ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv4, IPv6], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: both-families-without-policy}
spec: {ipFamilies: [IPv4, IPv6], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: ipv6-address}
spec: {clusterIP: "fd00::1", ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: prefer-dual-stack}
spec: {ipFamilyPolicy: PreferDualStack, clusterIP: None, selector: {a: b}, type: "", ports: [{port: 80, nodePort: null}]}
---
apiVersion: v1
kind: Service
metadata: {name: headless-without-selector}
spec: {clusterIP: None}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: no-group}
spec: {maxReplicas: 2, scaleTargetRef: {kind: Deployment, name: a}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: core-group}
spec: {maxReplicas: 2, scaleTargetRef: {kind: ReplicationController, name: a}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: class-annotation, annotations: {kubernetes.io/ingress.class: a}}
spec: {rules: [{host: "", http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: empty-rules}
spec: {ingress: [{}], egress: []}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: zero}
spec: {maxUnavailable: 0, selector: {}}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: times}
spec: {holderIdentity: "", renewTime: "1969-01-02T03:04:05.123456+02:00"}
---
apiVersion: v1
kind: Event
metadata: {name: times}
involvedObject: {namespace: compatibility}
firstTimestamp: "2001-01-02T03:04:05.678-01:00"
---
apiVersion: v1
kind: Node
metadata: {name: empty-status}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: {name: zeros}
spec: {type: Limited, limited: {limitResponse: {type: Queue, queuing: {queues: 0}}}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: inlined-twice}
spec:
  matchConstraints: {resourceRules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods], resourceNames: [a]}]}
  validations: [{expression: "true"}]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.compatibility.example.com}
spec: {group: compatibility.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: a, name: a}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.compatibility.example.com}
spec:
  group: compatibility.example.com
  scope: Cluster
  preserveUnknownFields: false
  names: {plural: things, kind: Thing}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          required: []
          properties:
            list: {type: array, items: {type: number, minimum: 0, maximum: 1.5, nullable: false}, default: []}
            map: {type: object, additionalProperties: {type: string, nullable: true, enum: ["", a, null]}}
            closed: {type: object, additionalProperties: false}
            open: {type: object, additionalProperties: true}
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: first-version}
spec: {maxReplicas: 3, targetCPUUtilizationPercentage: 50, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}
---
apiVersion: apps/v1
kind: ControllerRevision
metadata: {name: atomic-data}
revision: 1
data: {spec: {a: b}}
---
apiVersion: events.k8s.io/v1
kind: Event
metadata: {name: other-namespace}
regarding: {kind: Pod, namespace: other, name: a}
eventTime: "2001-01-01T00:00:00.000000Z"
type: Normal
action: Do
reason: Test
note: done
reportingController: test
reportingInstance: one
---
apiVersion: v1
kind: Pod
metadata:
  name: completed
  labels: {app: a, tenant: b}
  annotations: {container.apparmor.security.beta.kubernetes.io/a: localhost/mine}
spec:
  automountServiceAccountToken: false
  containers: [{name: a, image: a, resources: {limits: {cpu: 1500u}, requests: {cpu: "0.0001"}}}]
  topologySpreadConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: DoNotSchedule, labelSelector: {}, matchLabelKeys: [app, none]}]
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a, labelSelector: {}, mismatchLabelKeys: [tenant]}]
---
apiVersion: v1
kind: Pod
metadata:
  name: wrong-apparmor
  annotations: {container.apparmor.security.beta.kubernetes.io/none: strict}
spec: {containers: [{name: a, image: a}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: two-apparmor-profiles
  annotations: {container.apparmor.security.beta.kubernetes.io/a: unconfined}
spec: {containers: [{name: a, image: a, securityContext: {appArmorProfile: {type: RuntimeDefault}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: windows}
spec:
  os: {name: windows}
  hostPID: true
  securityContext: {runAsUser: 0}
  containers: [{name: a, image: a, securityContext: {allowPrivilegeEscalation: true, capabilities: {add: [CHOWN]}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: linux}
spec: {os: {name: linux}, containers: [{name: a, image: a, securityContext: {windowsOptions: {runAsUserName: a}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: sysctls}
spec:
  securityContext: {sysctls: [{name: foo-, value: a}, {name: kernel.shmmax, value: "1"}, {name: bar.., value: a}]}
  containers: [{name: a, image: a}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.lenient.example.com}
spec:
  group: lenient.example.com
  scope: Cluster
  names: {plural: things, kind: Thing}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            amount:
              x-kubernetes-int-or-string: true
              x-kubernetes-validations: [{rule: "type(self) == string ? self.endsWith('%') : self >= 0"}]
            either: {anyOf: [{type: integer}, {type: string}], x-kubernetes-preserve-unknown-fields: true}
            incomplete: {type: object, oneOf: [{properties: {a: {}}, required: [a]}]}
            template:
              type: object
              x-kubernetes-embedded-resource: true
              properties: {metadata: {type: object, properties: {labels: {type: object, additionalProperties: {type: string}}}}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.incomplete.example.com}
spec:
  group: incomplete.example.com
  scope: Cluster
  names: {plural: things, kind: Thing}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          anyOf: [{properties: {a: {minLength: 1}}}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: admin-access}
spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a, adminAccess: true}}]}}
---
apiVersion: v1
kind: Pod
metadata: {name: unmasked}
spec: {schedulerName: "any:name", containers: [{name: a, image: a, securityContext: {procMount: Unmasked}}]}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: unusual}
template:
  spec:
    nodeName: a
    schedulingGates: [{name: a}]
    dnsConfig: {searches: [., example.com., _sip.example.com]}
    resourceClaims: [{name: gpu, resourceClaimName: gpu}]
    volumes: [{name: a, csi: {driver: Mixed.example.com}}]
    containers:
    - name: a
      image: " "
      resources:
        requests: {kubernetes.io/batch-cpu: 1}
        claims: [{name: gpu, request: first}, {name: gpu, request: second}]
---
apiVersion: v1
kind: Service
metadata: {name: ignored-fields}
spec: {clusterIP: None, selector: {app: a}, sessionAffinity: ClientIP, loadBalancerIP: 192.0.2.1, externalName: a}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: oddities.example.com}
spec:
  group: example.com
  scope: Cluster
  names: {plural: oddities, kind: Oddity}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {x-kubernetes-preserve-unknown-fields: true}}}
  - name: v2
    served: true
    storage: false
    schema:
      openAPIV3Schema:
        type: object
        properties:
          closed: {type: object, anyOf: [{additionalProperties: false}]}
          defaulted: {type: object, additionalProperties: {type: string, default: 1}}
          host: {type: string}
          hosts: {type: array, maxItems: 100, items: {type: string}}
        x-kubernetes-validations:
        - rule: self.host.split('/', 2).all(part, part.matches('^[a-z]+$'))
        - rule: self.hosts.filter(h, h != '').all(h, isCIDR(h))
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: repeated-owner
  ownerReferences:
  - {apiVersion: v1, kind: Pod, name: a, uid: one}
  - {apiVersion: v1, kind: Pod, name: b, uid: two}
  - {apiVersion: v1, kind: Pod, name: a, uid: one}
