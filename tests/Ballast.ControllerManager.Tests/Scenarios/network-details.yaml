.anchors:
- &service {selector: {app: web}, ports: [{port: 80}]}
- &ready [{type: Ready, status: "True"}]
- &running {phase: Running, podIP: 10.0.0.1, podIPs: [{ip: 10.0.0.1}, {ip: "FD00:0::1"}], conditions: *ready}
- &pod {metadata: {labels: {app: web}}, spec: {nodeName: a}, status: *running}
- &node
  create nodes/a: {metadata: {labels: {topology.kubernetes.io/zone: east}}, status: {allocatable: {cpu: "4"}, conditions: *ready}}
- &ours {kubernetes.io/service-name: web, endpointslice.kubernetes.io/managed-by: endpointslice-controller.k8s.io}
- &subset {addresses: [{ip: 10.0.0.1}], ports: [{port: 80}]}

Endpoints have the addresses of the Service's family, also one that a pod gets later:
  once: true
  controllers: [endpoint]
  given:
  - create pods/web: {<<: *pod, status: {<<: *running, podIPs: [{ip: 10.0.0.1}]}}
  - create services/web: {spec: {<<: *service, ipFamilies: [IPv6]}}
  steps: [until endpoints/web: {subsets: []}, patch pods/web/status: {status: *running}]
  outcome: [until endpoints/web: {subsets: [{addresses: [{ip: "fd00::1"}]}]}]

An ExternalName has no Endpoints, whatever it selects:
  once: true
  controllers: [endpoint]
  given: [create services/alias: {spec: {<<: *service, type: ExternalName}}, create services/web: {spec: *service}]
  steps: [until endpoints/web: {}, create pods/web: *pod]
  outcome: [until endpoints: [{subsets: [{}]}]]

Endpoints that a user wrote go with their Service too:
  once: true
  controllers: [endpoint]
  given: [create services/db: {spec: {}}, create endpoints/db: {subsets: [*subset]}, create services/web: {spec: *service}]
  steps: [until endpoints/web: {}, delete services/db: {}]
  outcome: [until endpoints/db: null]

A slice keeps its name when its first pod comes, its ports change and its last pod goes:
  once: true
  controllers: [endpointslice]
  given: [*node, create services/web: {spec: *service}]
  steps:
  - until endpointslices as SLICE: [{}]
  - create pods/web: *pod
  - until endpointslices: [{metadata: {uid: $SLICE}, ports: [{port: 80}]}]
  - patch services/web: {spec: {ports: [{port: 81}]}}
  - until endpointslices: [{metadata: {uid: $SLICE}, ports: [{port: 81}]}]
  - patch pods/web/status: {status: {phase: Failed, conditions: [{type: Ready, status: "False"}]}} # upstream does not watch the phase
  outcome: [until endpointslices: [{metadata: {uid: $SLICE}, ports: [], endpoints: []}]]

Each family has a slice, and one that is given up loses it:
  once: true
  controllers: [endpointslice]
  given: [create services/web: {spec: {<<: *service, ipFamilyPolicy: RequireDualStack, ipFamilies: [IPv6, IPv4]}}]
  steps: [until endpointslices: [{addressType: IPv4}, {addressType: IPv6}], patch services/web: {spec: {ipFamilyPolicy: SingleStack, ipFamilies: [IPv6]}}]
  outcome: [until endpointslices: [{addressType: IPv6}]]

A Service does not rely on the slice of a former one, or on one that is being deleted:
  onlyHere: 1.34 leaves the empty slice of the former one in place
  once: true
  controllers: [endpointslice]
  given:
  - create services/web as WEB: {spec: *service}
  - create endpointslices/former: {metadata: {labels: *ours, ownerReferences: [{apiVersion: v1, kind: Service, name: web, uid: former}]}, addressType: IPv4}
  - create endpointslices/going:
      metadata: {labels: *ours, finalizers: [example.com/keep], ownerReferences: [{apiVersion: v1, kind: Service, name: web, uid: $WEB}]}
      addressType: IPv4
  - delete endpointslices/going:
  outcome: [until endpointslices: [{metadata: {name: going}}, {metadata: {generateName: web-, ownerReferences: [{uid: $WEB}]}}]]

A Service that is being deleted gets no new slice:
  once: true
  controllers: [endpointslice]
  given:
  - *node
  - create services/going: {metadata: {finalizers: [example.com/keep]}, spec: *service}
  - delete services/going:
  - create services/web: {spec: *service}
  steps: [until endpointslices: [{}], create pods/web: *pod]
  outcome: [until endpointslices: [{metadata: {generateName: web-}, endpoints: [{}]}]]

A slice that somebody takes away is replaced:
  onlyHere: upstream does not replace it
  once: true
  controllers: [endpointslice]
  given: [create services/web: {spec: *service}]
  steps:
  - until endpointslices: [{}]
  - patch endpointslices[kubernetes.io/service-name=web]: {metadata: {labels: {kubernetes.io/service-name: other}}}
  outcome: [until endpointslices: [{}, {}]]

A pod gets no traffic while its Node is gone:
  once: true
  controllers: [endpointslice]
  given: [create pods/web: *pod, create services/web: {spec: *service}]
  steps: [until endpointslices: [{endpoints: []}], *node]
  outcome: [until endpointslices: [{endpoints: [{nodeName: a}]}]]
  reports: ["Warning FailedToUpdateEndpointSlices Error updating Endpoint Slices for Service default/web: skipping Pod web"]

Hints leave out the nodes of an old control plane, and say when they end:
  once: true
  controllers: [endpointslice]
  given:
  - *node
  - create nodes/b: {metadata: {labels: {topology.kubernetes.io/zone: west}}, status: {allocatable: {cpu: "4"}, conditions: *ready}}
  - create nodes/master: {metadata: {labels: {node-role.kubernetes.io/master: ""}}, status: {conditions: *ready}}
  - create pods/one: *pod
  - create pods/two: *pod
  - create services/web: {metadata: {annotations: {service.kubernetes.io/topology-mode: Auto}}, spec: *service}
  steps:
  - until endpointslices: [{endpoints: [{hints: {forZones: [{name: west}]}}]}]
  - patch services/web: {metadata: {annotations: null}}
  reports: [Warning TopologyAwareHintsDisabled Topology Aware Hints has been disabled]

A mirror has each address once, and follows Endpoints that are made anew:
  once: true
  controllers: [endpointslicemirroring]
  given: [create services/db: {spec: {}}, create endpoints/db: {subsets: [*subset, *subset]}]
  steps:
  - until endpointslices: [{}]
  - delete endpoints/db:
  - create endpoints/db as SECOND: {subsets: [*subset, *subset]}
  outcome: [until endpointslices: [{metadata: {ownerReferences: [{uid: $SECOND}]}}]]
  reports: [endpoint_slice_mirroring_controller_endpoints_desired 1]

A Service from before dual-stack has the family of its address:
  once: true
  onlyHere: an API server fills ipFamilies in
  controllers: [endpoint, endpointslice]
  given:
  - create services/web: {spec: {selector: {app: web}, clusterIP: "fd02::5", ports: [port: 80]}}
  - create pods/web: {metadata: {labels: {app: web}}, spec: {containers: [name: app]}}
  - patch pods/web/status: {status: {podIP: "fd01::5"}}
  outcome:
  - until endpoints/web: {subsets: [notReadyAddresses: [ip: "fd01::5"]]}
  - until endpointslices: [addressType: IPv6]

A Service finds the named port of a sidecar:
  once: true
  controllers: [endpoint]
  given:
  - create services/web: {spec: {selector: {app: web}, ports: [{port: 80, targetPort: side}]}}
  - create pods/web:
      metadata: {labels: {app: web}}
      spec:
        nodeName: a
        containers: [name: app]
        initContainers: [{name: side, image: app, restartPolicy: Always, ports: [{name: side, containerPort: 81}]}]
  - patch pods/web/status: {status: {podIP: 10.1.0.5}}
  outcome: [until endpoints/web: {subsets: [ports: [port: 81]]}]

A headless Service without ports keeps its slice:
  once: true
  controllers: [endpointslice]
  given: [*node, create pods/web: *pod, create services/web: {spec: {selector: {app: web}, clusterIP: None, ports: []}}]
  steps:
  - until endpointslices as SLICE: [endpoints: [{}]]
  - patch services/web: {metadata: {annotations: {wake: up}}}
  - patch pods/web/status: {status: {conditions: [{type: Ready, status: "False"}]}}
  outcome: [until endpointslices: [{metadata: {uid: $SLICE}, endpoints: [conditions: {ready: false}]}]]
