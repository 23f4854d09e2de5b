.anchors:
- &node {create nodes/a: {metadata: {labels: {zone: a}}, spec: {}, status: {allocatable: {cpu: "4", memory: 8Gi, pods: "10"}}}}
- &app [{name: app, image: app}]
- &port {name: port, image: app, ports: [{containerPort: 80, hostPort: 80}]}
- &shy {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchLabels: {app: web}}}]}}
- &refused {status: {conditions: [{reason: Unschedulable}]}}
- &bound {spec: {nodeName: a}}

A sidecar holds its host port, and an init container does not:
  given:
  - *node
  - create pods/init: {spec: {nodeName: a, containers: *app, initContainers: [*port]}}
  - create pods/sidecar: {spec: {nodeName: a, containers: *app, initContainers: &sidecar [{<<: *port, restartPolicy: Always}]}}
  steps:
  - create pods/p: {spec: {containers: *app, initContainers: *sidecar}}
  - until pods/p: *refused
  - delete pods/sidecar: {gracePeriodSeconds: 0}
  - until pods/p: *bound

A nominated pod that is deleted frees its port and its neighbourhood:
  given:
  - *node
  - create pods/first: {metadata: {labels: {app: web}}, spec: {priority: 9, containers: [*port], schedulingGates: [name: wait]}}
  - patch pods/first/status: {status: {nominatedNodeName: a}}
  steps:
  - create pods/port: {spec: {containers: [*port]}}
  - create pods/shy: {spec: {containers: *app, affinity: *shy}}
  - until pods/port: *refused
  - until pods/shy: *refused
  - delete pods/first: {gracePeriodSeconds: 0}
  - until pods: [*bound, *bound]

A pod that another avoids is bound when its labels change or the other goes:
  given: [*node, create pods/shy: {spec: {nodeName: a, containers: *app, affinity: *shy}}]
  steps:
  - create pods/p: &web {metadata: {labels: {app: web}}, spec: {containers: *app}}
  - create pods/q: *web
  - until pods[app=web]: [*refused, *refused]
  - patch pods/p: {metadata: {labels: {app: db}}}
  - until pods/p: *bound
  - delete pods/shy: {gracePeriodSeconds: 0}
  - until pods/q: *bound

Requests of the pod replace those of its containers only for the resources that they name:
  given: [*node]
  steps:
  - create pods/p:
      spec: {resources: {requests: {cpu: "4"}}, containers: [{name: app, image: app, resources: {requests: {cpu: "3", memory: 8Gi}}}]}
  - until pods/p: *bound
  - create pods/q: {spec: {containers: [{name: app, image: app, resources: {requests: {cpu: "1", memory: 1Gi}}}]}}
  - until pods/q: {status: {conditions: [message: "0/1 nodes are available: 1 Insufficient cpu, 1 Insufficient memory*"]}}
